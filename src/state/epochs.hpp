// state/epochs.hpp: where the counters that clients can hold continue after a restore or a forced recovery
// (docs/internals/backups.md, "Counters").
//
// Two restores of one backup know nothing of each other, and share only the clock. So a cluster's epoch is the Unix
// time in milliseconds of its restore, and each counter continues at the value that it would have if it had grown at a
// fixed rate since 2025. No real counter keeps up with that rate, so a later restore begins above all earlier ones.
// Threads: values.
#pragma once

#include <algorithm>
#include <cstdint>

namespace bellwether::state {

// These are the first moments of 2025 and 2090.
constexpr std::uint64_t first_dated_epoch = 1'735'689'600'000;
constexpr std::uint64_t last_dated_epoch = 3'786'912'000'000;

// Releases before level 7 numbered the epochs 1, 2, 3, and skipped fixed amounts. Their logs keep that meaning.
constexpr bool is_dated(std::uint64_t epoch) { return epoch >= first_dated_epoch; }

struct CounterRate {
  std::uint64_t per_second = 0;

  // Returns the lowest value of the counter in a dated epoch.
  constexpr std::uint64_t first_in(std::uint64_t epoch) const {
    return (epoch - first_dated_epoch) * per_second / 1000;
  }
  // Returns the value to which the beginning of `epoch` raises the counter.
  constexpr std::uint64_t raised(std::uint64_t value, std::uint64_t epoch,
                                 std::uint64_t skipped_if_undated) const {
    return is_dated(epoch) ? std::max(value + 1, first_in(epoch)) : value + skipped_if_undated;
  }
  // Returns the time at which first_in() reaches the value.
  constexpr std::uint64_t time_of(std::uint64_t value) const {
    return first_dated_epoch + value * 1000 / per_second;
  }
};

// Clients subtract offsets, so these follow the clock only on request (backup/offset_skips.hpp) and in older logs.
constexpr CounterRate offset_rate{4'000'000};
constexpr CounterRate producer_id_rate{1'000'000};
constexpr CounterRate revision_rate{100'000};
constexpr CounterRate leader_epoch_rate{1};

// JavaScript and jq read numbers as doubles, and Kafka's epochs are signed 32-bit numbers.
static_assert(offset_rate.first_in(last_dated_epoch) < std::uint64_t{1} << 53);
static_assert(leader_epoch_rate.first_in(last_dated_epoch) < std::uint64_t{1} << 31);

}  // namespace bellwether::state
