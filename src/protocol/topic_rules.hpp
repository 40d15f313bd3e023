// protocol/topic_rules.hpp: what a topic's configs demand of each batch, whichever protocol brings it. Kafka producers are
// refused if they violate a rule. Other writers are only warned, since earlier releases took their messages (LG16).
// Threads: values.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>

namespace bellwether {

// A set of violations has one bit for each rule. Packets carry the number.
using Violations = std::uint32_t;
namespace violation {
constexpr Violations missing_key = 1;
constexpr Violations too_large = 2;
constexpr Violations timestamp = 4;
}  // namespace violation

struct TopicRules {
  struct Batch {
    std::size_t bytes = 0;
    bool lacks_key = true;
    // A negative time stands for none.
    std::int64_t base_time_ms = -1;
    std::int64_t max_time_ms = -1;
  };

  std::int64_t max_message_bytes = INT64_MAX;
  std::int64_t timestamp_before_max_ms = INT64_MAX;
  std::int64_t timestamp_after_max_ms = INT64_MAX;
  // The leader replaces the writer's timestamps by its own time.
  bool is_log_append_time = false;
  bool needs_keys = false;

  Violations judge(const Batch& batch, std::int64_t now_ms) const;
  friend bool operator==(const TopicRules&, const TopicRules&) = default;
};

// Returns one line of ASCII for a writer whose batch was stored in spite of the violations.
std::string warning_of(Violations violations);

}  // namespace bellwether
