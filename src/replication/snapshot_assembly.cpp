#include "replication/snapshot_assembly.hpp"

#include <memory>
#include <utility>

#include "base/assert.hpp"
#include "base/leftovers.hpp"
#include "protocol/limits.hpp"
#include "state/state_pieces.hpp"

namespace bellwether::replication {
namespace {

// A large chunk was received in a buffer of its own (protocol/frame.hpp), and to copy 4 MiB takes 11 ms where the system has
// to find the memory. A small one is copied, since it would keep alive all that came beside it.
constexpr std::size_t kept_bytes_min = 256 * limits::kib;

// Frees its bytes as one part of a structure, which weighs as much as it has pages.
struct WeighedPart {
  explicit WeighedPart(Bytes part) : bytes(std::move(part)) {}
  ~WeighedPart() { const Leftovers::Freeing freeing(bytes.size() / 4096); }
  Bytes bytes;
};

std::uint64_t bytes_in(const state::Pieces& encoded) {
  std::uint64_t bytes = 0;
  for (auto piece = encoded(); piece && !piece->empty(); piece = encoded()) bytes += piece->size();
  return bytes;
}

}  // namespace

SnapshotAssembly::Parts::~Parts() {
  const Leftovers::Freeing freeing(0);
  for (Bytes& part : all) freeing.let_go(std::make_unique<WeighedPart>(std::move(part)));
}

void SnapshotAssembly::add(std::uint64_t position, const Bytes& bytes) {
  if (position > held_ || bytes.size() <= held_ - position) return;
  if (position > name_.total || bytes.size() > name_.total - position) return;
  const std::uint64_t known = held_ - position;
  const Bytes rest = bytes.slice(known, bytes.size() - known);
  parts_->all.push_back(rest.size() >= kept_bytes_min ? rest : Bytes::copy_of(rest.text()));
  held_ += rest.size();
}

// Each part is freed as soon as it is decoded. The disk gets its bytes by encoding the state again (KV12).
Result<SnapshotAssembly::Whole> SnapshotAssembly::decode() {
  BELLWETHER_ASSERT(is_whole());
  const auto take_part = [&parts = parts_->all]() -> Result<Bytes> {
    if (parts.empty()) return Bytes();
    Bytes part = std::move(parts.front());
    parts.pop_front();
    return part;
  };
  auto state = state::decode_pieces(take_part, held_, limits_);
  parts_->all.clear();
  if (!state) return std::unexpected(std::move(state.error()));
  if (state->applied() != name_.index) {
    return failure(std::errc::bad_message, "it is the state after entry " + std::to_string(state->applied()));
  }
  auto open = state::encode_in_pieces(*state);
  // Equal states have equal bytes. They are counted all the same, so that no sender can make a base differ from its file.
  const StoredState stored{.bytes = bytes_in(open()),
                           .next_offset = state->next_offset(),
                           .next_offsets = state->logs().next_offsets()};
  Snapshot base{.index = name_.index,
                .ballot = name_.last_ballot,
                .state = {},
                .stored = stored,
                .open = std::move(open)};
  return Whole{.base = std::make_shared<const Snapshot>(std::move(base)), .state = *std::move(state)};
}

}  // namespace bellwether::replication
