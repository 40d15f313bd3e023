// node/report/timer_metrics.hpp: the leader's metrics for each topic of timers.
// Bounds:  `series_by_name_max` topics, those with the most overdue timers first.
// Threads: any; no state.
#pragma once

#include <string>
#include <vector>

#include "service/timer_status.hpp"

namespace bellwether::node {

// Returns Prometheus' text.
std::string timer_metrics(std::vector<service::TimerStatus> topics);

}  // namespace bellwether::node
