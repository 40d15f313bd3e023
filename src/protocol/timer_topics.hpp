// protocol/timer_topics.hpp: the topic NAME.timers, whose records become jobs of NAME at their times (docs/internals/timers.md).
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/bytes.hpp"
#include "protocol/topic_ids.hpp"

namespace bellwether {

constexpr std::string_view timers_config = "timers.enable";
constexpr std::string_view timers_suffix = ".timers";
// The leader refuses new timers while all topics together have this many pending ones.
constexpr std::size_t pending_timers_max = 4'000'000;

inline std::string timer_topic_of(std::string_view topic) { return std::string(topic).append(timers_suffix); }
// Returns the topic that gets the jobs, or an empty name if no topic of this name can have timers.
std::string_view target_of_timers(std::string_view timer_topic);

// Returns true if these configs, or these edits of configs, leave `timers.enable` set to true.
bool enables_timers(std::string_view configs);
inline bool is_timer_topic(std::string_view name, std::string_view configs) {
  return !target_of_timers(name).empty() && enables_timers(configs);
}

// Returns the sentence with which every protocol refuses a timer for a topic that has none.
std::string timers_are_off(std::string_view topic);

// One entry stores the jobs of due timers together with the tombstones of those timers (TM5).
struct Firing {
  struct RecordBatch {
    PartitionId partition{};
    std::uint32_t count = 0;
    Bytes bytes;
  };
  // There is one batch for each partition that gets a job. All partitions belong to one topic.
  std::vector<RecordBatch> jobs;
  RecordBatch tombstones;

  std::size_t bytes() const;
};

}  // namespace bellwether
