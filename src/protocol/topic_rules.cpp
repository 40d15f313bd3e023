#include "protocol/topic_rules.hpp"

#include <string_view>
#include <utility>

#include "base/join.hpp"

namespace bellwether {

Violations TopicRules::judge(const Batch& batch, std::int64_t now_ms) const {
  Violations violations = 0;
  if (needs_keys && batch.lacks_key) violations |= violation::missing_key;
  if (std::cmp_greater(batch.bytes, max_message_bytes)) violations |= violation::too_large;
  for (const std::int64_t time_ms : {batch.base_time_ms, batch.max_time_ms}) {
    if (is_log_append_time || time_ms < 0) continue;
    if (now_ms - time_ms > timestamp_before_max_ms || time_ms - now_ms > timestamp_after_max_ms)
      violations |= violation::timestamp;
  }
  return violations;
}

std::string warning_of(Violations violations) {
  std::string text;
  const auto add = [&](Violations one, std::string_view sentence) {
    if ((violations & one) != 0) add_to_list(text, sentence, "; ");
  };
  add(violation::missing_key,
      "a message without a key was stored in a compacted topic, and compaction will never remove it");
  add(violation::too_large, "a batch was stored although it exceeds the topic's max.message.bytes");
  add(violation::timestamp,
      "a message was stored although its timestamp is outside the topic's message.timestamp limits");
  return text.empty() ? "a message was stored although it violates one of the topic's configs" : text;
}

}  // namespace bellwether
