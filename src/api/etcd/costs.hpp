// api/etcd/costs.hpp: how much work it is to read and write protobuf's messages (docs/internals/calm.md, CA1).
// Threads: no state.
#pragma once

#include <cstdint>
#include <string_view>

#include "base/cost.hpp"
#include "protocol/outcome.hpp"

namespace bellwether::etcd {

// An estimate that counts records one by one stops behind this number, because the work is large in any case.
constexpr std::uint64_t records_counted_max = 1'000;
inline bool is_counted_out(const Cost& cost) { return cost.records > records_counted_max; }

// Keys and values go into a message as they are, which takes a fraction of the time that text takes.
inline Cost copying(std::uint64_t bytes) { return {.bytes = bytes / 8}; }
inline Cost cost_of_showing(const KeyRecord& record) {
  return Cost{.records = 1} + copying(record.key.size() + record.value.size());
}
Cost cost_of_showing(const Outcome& outcome);

// `is_flat` says that no field of this type of message is a message or a list of numbers.
Cost cost_of_parsing(std::string_view message, bool is_flat);

}  // namespace bellwether::etcd
