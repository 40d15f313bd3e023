#include "storage/checkpoint/checkpoint_file.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

#include "base/assert.hpp"
#include "base/little_endian.hpp"
#include "protocol/entry_fields.hpp"
#include "protocol/limits.hpp"
#include "storage/checkpoint/state_file.hpp"
#include "storage/files/file_names.hpp"
#include "storage/files/side_file.hpp"

namespace bellwether::storage {
namespace {

constexpr std::string_view checkpoint_magic = "BELLWCKP";
constexpr std::string_view checkpoint_suffix = ".checkpoint";
constexpr std::uint32_t checkpoint_version = 2;
constexpr std::uint32_t version_without_base = 1;
constexpr std::size_t ballot_run_bytes = 32;
constexpr std::size_t runs_at = 12;
constexpr std::size_t state_bytes_at = 32;
constexpr std::size_t is_for_base_at = 40;
constexpr std::uint64_t file_bytes_max =
    2 * limits::snapshot_bytes_max;  // far more than the state's bounds allow
// The ballots are read before the sum is known, so damage must not make them take gigabytes.
constexpr std::size_t front_bytes_max = 1024 * limits::mib;
constexpr std::size_t read_step_bytes = limits::mib;

std::unexpected<Error> broken(Index index, const std::string& why) {
  return failure(std::errc::bad_message, checkpoint_name(index) + " cannot be used: " + why);
}

void put_run(FieldWriter& out, Index first, const Ballot& ballot) {
  out.put(first);
  out.put(ballot.round);
  out.put(number(ballot.id));
  out.put(ballot.priority);
  out.put(std::uint32_t{0});
}

// What is to be written, wherever it comes from.
struct Contents {
  Index index;
  const replication::BallotRuns& ballots;
  std::span<const std::byte> state;
  state::Pieces more;  // none: `state` is all
  bool is_for_base;
};

Contents contents_of(const EncodedCheckpoint& checkpoint) {
  state::Pieces more;
  if (checkpoint.more) more = [&checkpoint]() -> Result<Bytes> { return Bytes::of(checkpoint.more()); };
  return {.index = checkpoint.index,
          .ballots = checkpoint.ballots,
          .state = std::as_bytes(std::span(checkpoint.state)),
          .more = std::move(more),
          .is_for_base = false};
}

Contents contents_of(const replication::Snapshot& snapshot, const replication::BallotRuns& ballots,
                     bool is_for_base) {
  return {.index = snapshot.index,
          .ballots = ballots,
          .state = snapshot.state.span(),
          .more = snapshot.open ? snapshot.open() : state::Pieces(),
          .is_for_base = is_for_base};
}

// The header and the ballots, without the sum.
std::vector<std::byte> encode_front(StorageId log, const Contents& contents) {
  const replication::BallotRuns& ballots = contents.ballots;
  BELLWETHER_ASSERT(ballots.last() == contents.index);
  FieldWriter out;
  out.put(checkpoint_version);
  out.put(static_cast<std::uint32_t>(ballots.runs().size() + 1));
  out.put(static_cast<std::uint64_t>(log));
  out.put(contents.index);
  out.put(static_cast<std::uint64_t>(contents.state.size()));
  out.put(std::uint64_t{contents.is_for_base ? 1u : 0u});
  for (int i = 0; i < 2; ++i) out.put(std::uint64_t{0});  // in reserve, and the sum's place
  put_run(out, ballots.base().index, ballots.base().ballot);
  for (const auto& run : ballots.runs()) put_run(out, run.first, run.ballot);
  std::vector<std::byte> bytes(checkpoint_magic.size() + out.bytes().size());
  std::memcpy(bytes.data(), checkpoint_magic.data(), checkpoint_magic.size());
  std::memcpy(bytes.data() + checkpoint_magic.size(), out.bytes().data(), out.bytes().size());
  return bytes;
}

void seal_front(std::span<std::byte> front, std::span<const std::byte> state) {
  SideFileSum sum(front);
  sum.add(front.subspan(side_header_bytes));
  sum.add(state);
  sum.seal(front);
}

// The sum begins with the header, which says how large the state is. That is known only when all pieces are written, so
// the file is read once more. Its second sum tells whether it reads as it was written: else the seal would hide damage.
Result<void> seal_what_was_written(StagedFile& file, std::vector<std::byte>& front, std::uint64_t written) {
  SideFileSum sum(front);
  sum.add(std::span(front).subspan(side_header_bytes));
  Checksum read(0);
  std::vector<std::byte> buffer(read_step_bytes);
  for (std::uint64_t at = front.size(); at < file.size();) {
    const auto count = file.disk().read(at, buffer);
    if (!count) return std::unexpected(count.error());
    if (*count == 0) break;
    sum.add(std::span(buffer).first(*count));
    read.add(std::span(buffer).first(*count));
    at += *count;
  }
  if (read.value() != written)
    return failure(std::errc::io_error, file.disk().name() + " reads back differently from what was written");
  sum.seal(front);
  return file.overwrite(0, front);
}

Result<void> append_pieces(StagedFile& file, std::vector<std::byte>& front, const Contents& contents) {
  Checksum written(0);
  written.add(contents.state);
  for (;;) {
    const auto bytes = contents.more();
    if (!bytes) return std::unexpected(bytes.error());
    if (bytes->empty()) break;
    const Piece piece = bytes->span();
    written.add(piece);
    if (auto appended = file.append({&piece, 1}); !appended) return appended;
  }
  store_little_endian(front.data() + state_bytes_at, file.size() - front.size());
  return seal_what_was_written(file, front, written.value());
}

Result<StagedFile> stage(Folder& folder, StorageId log, const Contents& contents) {
  auto file = StagedFile::create(folder, checkpoint_name(contents.index));
  if (!file) return file;
  std::vector<std::byte> front = encode_front(log, contents);
  if (!contents.more) seal_front(front, contents.state);
  const std::array<Piece, 2> pieces{front, contents.state};
  auto written = file->append(pieces);
  if (written && contents.more) written = append_pieces(*file, front, contents);
  if (written) written = file->sync();
  if (!written) return std::unexpected(std::move(written.error()));
  return file;
}

std::optional<replication::BallotRuns> decode_runs(std::span<const std::byte> bytes, Index last,
                                                   bool has_base) {
  FieldReader in(bytes);
  std::vector<replication::BallotRuns::Run> runs;
  while (in.left() > 0) {
    replication::BallotRuns::Run run{};
    run.first = in.take<std::uint64_t>();
    run.ballot.round = in.take<std::uint64_t>();
    run.ballot.id = NodeId{in.take<std::uint64_t>()};
    run.ballot.priority = in.take<std::uint32_t>();
    if (in.take<std::uint32_t>() != 0) return {};
    runs.push_back(run);
  }
  replication::BallotRuns::Base base{};
  if (has_base) {
    if (runs.empty()) return {};
    base = {.index = runs.front().first, .ballot = runs.front().ballot};
    runs.erase(runs.begin());
  }
  return replication::BallotRuns::of(std::move(runs), last, base);
}

// Takes the file, which is checked, and returns its snapshot with the state.
replication::Snapshot snapshot_in(StateFile checked) {
  const auto file = std::make_shared<StateFile>(std::move(checked));
  replication::Snapshot snapshot = *file->snapshot();
  snapshot.open = [file]() -> state::Pieces {
    return [file, position = std::uint64_t{0}]() mutable {
      const std::uint64_t count =
          std::min<std::uint64_t>(read_step_bytes, file->front().state_bytes - position);
      return file->read(std::exchange(position, position + count), count);
    };
  };
  return snapshot;
}

}  // namespace

std::string checkpoint_name(Index index) { return numbered_name(index, checkpoint_suffix); }

std::vector<std::byte> encode_checkpoint(StorageId log, const EncodedCheckpoint& checkpoint) {
  const Contents contents = contents_of(checkpoint);
  std::vector<std::byte> bytes = encode_front(log, contents);
  seal_front(bytes, contents.state);
  bytes.insert(bytes.end(), contents.state.begin(), contents.state.end());
  return bytes;
}

Result<std::size_t> checkpoint_front_bytes(Index index, std::span<const std::byte> header,
                                           std::uint64_t file_bytes) {
  if (!has_side_header(header, checkpoint_magic)) return broken(index, "it has no checkpoint header");
  const std::size_t bytes =
      side_header_bytes + ballot_run_bytes * load_little_endian<std::uint32_t>(header.data() + runs_at);
  if (bytes > file_bytes || bytes > front_bytes_max || file_bytes > file_bytes_max)
    return broken(index, "its size or index differs from its header");
  return bytes;
}

Result<CheckpointFront> decode_checkpoint_front(StorageId log, Index index, std::span<const std::byte> front,
                                                std::uint64_t file_bytes) {
  const auto its_version = load_little_endian<std::uint32_t>(front.data() + 8);
  if (its_version != checkpoint_version && its_version != version_without_base)
    return broken(index, "its version is unknown");
  if (load_little_endian<std::uint64_t>(front.data() + 16) != static_cast<std::uint64_t>(log))
    return broken(index, "it belongs to another log");
  const auto state_bytes = load_little_endian<std::uint64_t>(front.data() + state_bytes_at);
  if (load_little_endian<std::uint64_t>(front.data() + 24) != index ||
      file_bytes - front.size() != state_bytes) {
    return broken(index, "its size or index differs from its header");
  }
  auto runs = decode_runs(front.subspan(side_header_bytes), index, its_version == checkpoint_version);
  if (!runs) return broken(index, "its ballots contradict themselves");
  return CheckpointFront{
      .ballots = *std::move(runs),
      .state_at = front.size(),
      .state_bytes = state_bytes,
      .is_for_base = load_little_endian<std::uint64_t>(front.data() + is_for_base_at) != 0};
}

Result<StagedFile> stage_checkpoint(Folder& folder, StorageId log, const EncodedCheckpoint& checkpoint) {
  return stage(folder, log, contents_of(checkpoint));
}

Result<StagedFile> stage_checkpoint(Folder& folder, StorageId log, const BaseCheckpoint& checkpoint) {
  const replication::BallotRuns ballots({.index = checkpoint.base->index, .ballot = checkpoint.base->ballot});
  return stage(folder, log, contents_of(*checkpoint.base, ballots, true));
}

// Only the mark is another one, and the sum.
Result<std::optional<StagedFile>> stage_settled(Folder& folder, StorageId log, Index index) {
  if (const auto unchecked = StateFile::open(folder, log, index); !unchecked || !unchecked->is_for_base())
    return std::nullopt;
  auto stored = open_checked(folder, log, index);
  if (!stored) return std::nullopt;
  const replication::BallotRuns ballots = stored->front().ballots;
  const replication::Snapshot snapshot = snapshot_in(*std::move(stored));
  auto file = stage(folder, log, contents_of(snapshot, ballots, false));
  if (!file) return std::unexpected(std::move(file.error()));
  return std::optional(*std::move(file));
}

Result<void> write_checkpoint(Folder& folder, StorageId log, const EncodedCheckpoint& checkpoint) {
  auto file = stage_checkpoint(folder, log, checkpoint);
  return file ? file->commit() : std::unexpected(std::move(file.error()));
}

Result<void> write_checkpoint(Folder& folder, StorageId log, const BaseCheckpoint& checkpoint) {
  auto file = stage_checkpoint(folder, log, checkpoint);
  return file ? file->commit() : std::unexpected(std::move(file.error()));
}

Result<std::vector<Index>> list_checkpoints(Folder& folder) {
  const auto names = folder.list();
  if (!names) return std::unexpected(names.error());
  std::vector<Index> found;
  for (const std::string& name : *names) {
    if (const auto index = number_in_name(name, checkpoint_suffix)) found.push_back(*index);
  }
  std::ranges::sort(found, std::greater());
  return found;
}

Result<void> remove_checkpoints_after(Folder& folder, Index last) {
  const auto all = list_checkpoints(folder);
  if (!all) return std::unexpected(all.error());
  for (const Index index : *all) {
    if (index <= last) continue;
    if (auto removed = folder.remove(checkpoint_name(index)); !removed) return removed;
  }
  return folder.sync();
}

std::uint64_t staged_checkpoint_bytes(Folder& folder) {
  std::uint64_t bytes = 0;
  for (const std::string& name : folder.list().value_or(std::vector<std::string>())) {
    if (!name.ends_with(staging_suffix) || name.find(checkpoint_suffix) == std::string::npos) continue;
    if (const auto disk = folder.open(name)) bytes += (*disk)->size();
  }
  return bytes;
}

Result<StoredCheckpoint> read_checkpoint(Folder& folder, StorageId log, Index index) {
  auto file = open_checked(folder, log, index);
  if (!file) return std::unexpected(std::move(file.error()));
  CheckpointFront front = file->front();
  auto state = replication::decoded_state_of(snapshot_in(*std::move(file)));
  if (!state) return broken(index, state.error().what);
  if (state->applied() != index) return broken(index, "its state is that of another entry");
  return StoredCheckpoint{.checkpoint = {.ballots = std::move(front.ballots), .state = *std::move(state)},
                          .is_for_base = front.is_for_base};
}

Result<replication::SnapshotPtr> read_snapshot(Folder& folder, StorageId log, Index index) {
  auto file = open_checked(folder, log, index);
  if (!file) return std::unexpected(std::move(file.error()));
  return std::make_shared<const replication::Snapshot>(snapshot_in(*std::move(file)));
}

}  // namespace bellwether::storage
