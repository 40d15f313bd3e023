#include "node/report/timer_metrics.hpp"

#include <algorithm>
#include <functional>
#include <utility>

#include "metrics/exposition.hpp"
#include "node/report/topic_metrics.hpp"

namespace bellwether::node {

std::string timer_metrics(std::vector<service::TimerStatus> topics) {
  std::ranges::stable_sort(topics, std::greater(),
                           [](const auto& status) { return std::pair(status.overdue_ms, status.pending); });
  topics.resize(std::min(topics.size(), series_by_name_max));
  std::vector<metrics::Exposition::Sample> pending;
  std::vector<metrics::Exposition::Sample> overdue;
  for (const service::TimerStatus& status : topics) {
    pending.push_back({{{"log", status.topic}}, static_cast<double>(status.pending)});
    overdue.push_back({{{"log", status.topic}}, static_cast<double>(status.overdue_ms) / 1000});
  }
  metrics::Exposition exposition;
  exposition.gauges("bellwether_timers_pending", "Timers that have neither fired nor been cancelled.",
                    pending);
  exposition.gauges("bellwether_timers_overdue_seconds", "How long the earliest pending timer has been due.",
                    overdue);
  return exposition.text();
}

}  // namespace bellwether::node
