#include "protocol/timer_topics.hpp"

#include "base/ascii.hpp"
#include "protocol/topic_configs.hpp"
#include "protocol/topic_name.hpp"

namespace bellwether {

// A job has no time any more, so it would be an invalid record in another topic of timers.
std::string_view target_of_timers(std::string_view timer_topic) {
  if (!timer_topic.ends_with(timers_suffix)) return {};
  timer_topic.remove_suffix(timers_suffix.size());
  return is_log_name(timer_topic) && !timer_topic.ends_with(timers_suffix) ? timer_topic : std::string_view();
}

// Edits may name the config several times, and the last one counts.
bool enables_timers(std::string_view configs) {
  if (configs.find(timers_config) == std::string_view::npos) return false;
  const std::string edited = edit_configs({}, configs);
  return ascii::equals_ignoring_case(find_config(edited, timers_config).value_or(""), "true");
}

std::string timers_are_off(std::string_view topic) {
  const std::string name(topic);
  return "the topic " + name + " has no timers; enable them with bellwetherctl topic " + name + " --timers";
}

std::size_t Firing::bytes() const {
  std::size_t sum = tombstones.bytes.size();
  for (const RecordBatch& batch : jobs) sum += batch.bytes.size();
  return sum;
}

}  // namespace bellwether
