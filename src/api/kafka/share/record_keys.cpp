#include "api/kafka/share/record_keys.hpp"

#include <algorithm>
#include <utility>

#include "base/checksum.hpp"
#include "base/random_name.hpp"
#include "records/unpacked.hpp"

namespace bellwether::kafka {
namespace {

// A plain message has no key. Neither has a record of an unreadable batch, which no worker can run.
KeyRun keys_in_batch(const WantedKeys& wanted) {
  KeyRun run{wanted.first, std::vector(wanted.end - wanted.first, RecordKey::none)};
  if (!wanted.batch.is_record_batch) return run;
  const records::Unpacked unpacked(wanted.batch.bytes, wanted.batch.count);
  if (!unpacked.is_readable()) return run;
  auto delta = static_cast<std::uint32_t>(wanted.first - wanted.batch.offset);
  for (RecordKey& hash : run.keys) {
    const auto position = unpacked.find(delta++);
    if (!position) {
      hash = RecordKey::removed;
    } else if (const auto key = unpacked.key(*position)) {
      hash = hash_record_key(std::as_bytes(std::span(*key)));
    }
  }
  return run;
}

}  // namespace

// The seed is secret, so that no producer can choose keys that crowd one part of KeyOrder's table.
RecordKey hash_record_key(std::span<const std::byte> key) {
  static const std::uint64_t seed = random_number();
  return RecordKey{std::max(Checksum::of(key, seed), std::to_underlying(RecordKey::removed) + 1)};
}

Cost cost_to_hash_keys(std::span<const WantedKeys> wanted) {
  Cost sum;
  for (const auto& [batch, first, end] : wanted)
    sum += batch.is_record_batch ? records::cost_to_unpack(batch.bytes.span()) : Cost{.records = end - first};
  return sum;
}

RecordKeys hash_keys(std::span<const WantedKeys> wanted) {
  RecordKeys keys;
  for (const WantedKeys& each : wanted) keys[each.batch.part].push_back(keys_in_batch(each));
  return keys;
}

}  // namespace bellwether::kafka
