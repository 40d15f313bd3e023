#include "compaction/key_map.hpp"

#define XXH_INLINE_ALL
#include <xxhash.h>

#include <algorithm>
#include <tuple>
#include <utility>

#include "base/assert.hpp"
#include "records/fields.hpp"

namespace bellwether::compaction {
namespace {

constexpr std::uint64_t partition_bits = 0xffff;
constexpr std::size_t unsorted_keys_min = 16 * 1024;

}  // namespace

KeyMap::KeyMap(std::size_t partitions, std::size_t keys_max, std::uint64_t seed)
    : keys_max_(keys_max), seed_(seed), survivors_(partitions) {
  BELLWETHER_ASSERT(keys_max >= 2 && partitions <= partition_bits);
}

void KeyMap::add(std::uint16_t partition, std::string_view key, Offset offset) {
  const XXH128_hash_t sum = XXH3_128bits_withSeed(key.data(), key.size(), seed_);
  const Hash hash{sum.high64, (sum.low64 & ~partition_bits) | partition};
  if (hash < from_ || (until_ && hash >= *until_)) return;
  // A large vector that grew step by step would briefly need its memory twice.
  if (latest_.size() == 4 * unsorted_keys_min) latest_.reserve(keys_max_);
  latest_.push_back({hash, offset});
  if (latest_.size() >= std::min(keys_max_, 2 * distinct_ + unsorted_keys_min)) make_space();
}

void KeyMap::remove_superseded() {
  std::ranges::sort(latest_, [](const Latest& a, const Latest& b) {
    return std::tie(a.hash.high, a.hash.low, b.offset) < std::tie(b.hash.high, b.hash.low, a.offset);
  });
  latest_.erase(std::ranges::unique(latest_, {}, &Latest::hash).begin(), latest_.end());
}

void KeyMap::make_space() {
  const bool is_full = latest_.size() == keys_max_;
  remove_superseded();
  if (const std::size_t kept = keys_max_ * 3 / 4; is_full && latest_.size() > kept) {
    until_ = latest_[kept].hash;
    latest_.resize(kept);
  }
  distinct_ = latest_.size();
}

bool KeyMap::end_round() {
  remove_superseded();
  std::ranges::sort(latest_, {}, &Latest::offset);
  for (auto& rounds : survivors_) rounds.emplace_back();
  std::vector<Offset> nexts(survivors_.size());
  for (const auto& [hash, offset] : latest_) {
    const std::size_t partition = hash.low & partition_bits;
    const Offset before = std::exchange(nexts[partition], offset + 1);
    records::append_varint(survivors_[partition].back().deltas,
                           static_cast<std::int64_t>(offset + 1 - before));
  }
  latest_ = std::vector<Latest>();
  distinct_ = 0;
  if (!until_) return true;
  from_ = *std::exchange(until_, std::nullopt);
  return false;
}

bool KeyMap::is_latest(std::uint16_t partition, Offset offset) {
  for (Survivors& round : survivors_[partition]) {
    records::FieldReader in(std::string_view(round.deltas).substr(round.read_bytes));
    while (round.next <= offset && !in.rest().empty()) round.next += static_cast<Offset>(in.varint());
    round.read_bytes = round.deltas.size() - in.rest().size();
    if (round.next == offset + 1) return true;
  }
  return false;
}

}  // namespace bellwether::compaction
