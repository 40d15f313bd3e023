// bench/measure.hpp: one load on a cluster that is there, and the CPU times meanwhile.
// Errors:  of the load (load.hpp), a signal, a server that is gone.
// Threads: the one that made the loop.
#pragma once

#include <sys/types.h>

#include <cstdint>
#include <expected>
#include <string>
#include <vector>

#include "interruptible_loop.hpp"
#include "load.hpp"
#include "measurement.hpp"
#include "options.hpp"
#include "readers.hpp"
#include "report.hpp"

namespace bellwether::bench {

struct Measured {
  Measurement measurement;
  CpuTimes cpu;
  std::uint64_t leader_changes = 0;
  std::uint64_t unacknowledged = 0;
  ReaderCounts tails;
};

// `servers`: whose CPU time counts; empty: nobody knows.
std::expected<Measured, LoadFailure> measure(InterruptibleLoop& loop, const std::vector<std::string>& members,
                                             const std::vector<pid_t>& servers, const LoadOptions& options);

}  // namespace bellwether::bench
