// producer/stall_watch.hpp: decides when a producer that cannot ship reports that. A producer is stalled when it has
// had something to ship, and no acknowledgement, for `stalled_after`. An ordinary failover is much shorter.
// Threads: one. No clock and no I/O.
#pragma once

#include <chrono>
#include <cstddef>
#include <optional>
#include <set>
#include <string>

namespace bellwether::producer {

// Each function returns the line to report, or nullopt.
class StallWatch {
 public:
  using TimePoint = std::chrono::steady_clock::time_point;
  static constexpr std::chrono::seconds stalled_after{10};
  // A stall reports at most this many reasons, because their texts come from the network.
  static constexpr std::size_t reasons_max = 64;

  // The caller repeats this call at short intervals. `has_work` is true if something waits for the cluster.
  std::optional<std::string> on_tick(bool has_work, TimePoint now);
  std::optional<std::string> on_waiting(std::string reason, TimePoint now);
  std::optional<std::string> on_acknowledged(TimePoint now);

 private:
  std::optional<std::string> report(TimePoint now);

  std::optional<TimePoint> waiting_since_;
  std::string reason_;
  // These two describe the reported stall, which only an acknowledgement ends.
  std::optional<TimePoint> stalled_since_;
  std::set<std::string> reported_;
};

}  // namespace bellwether::producer
