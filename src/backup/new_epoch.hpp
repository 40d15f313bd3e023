// backup/new_epoch.hpp: chooses the epoch of a restored or recovered cluster by the clock (state/epochs.hpp).
// Errors:  counters that have no range left; a clock that contradicts the data.
// Threads: any.
#pragma once

#include <cstdint>

#include "base/result.hpp"

namespace bellwether::backup {

struct NewEpoch {
  std::uint64_t epoch = 0;
  // The clock contradicts the data, so the epoch is not the clock's time.
  bool doubts_clock = false;
};

inline constexpr const char* doubtful_clock_warning =
    "this machine's clock contradicts the times in the data, so it or an earlier clock is wrong. Offsets, "
    "revisions and ids continue above all known ones, but another restore or recovery may hand out lower "
    "ones: restart all clients then";

// The epoch is later than `reached_ms`, which the former counters have reached. It is also later than `written_ms`, at
// which a former cluster still wrote, unless that time is absurd.
Result<NewEpoch> epoch_for(std::uint64_t clock_ms, std::uint64_t reached_ms, std::uint64_t written_ms);
// Does the same with this machine's clock, and waits for a clock that is only seconds behind. A guessed epoch may lie in
// the future, so that the next restore would hand out lower numbers. It is therefore refused unless the operator insists.
Result<NewEpoch> choose_epoch(std::uint64_t reached_ms, std::uint64_t written_ms, bool accepts_clock);

}  // namespace bellwether::backup
