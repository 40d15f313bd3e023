// records/placeholder.hpp: recognises the explanation that a member sends in the place of a message that it cannot deliver.
// Threads: no state.
#pragma once

#include "protocol/topic_message.hpp"

namespace bellwether::records {

inline bool is_placeholder(const TopicMessage& message) {
  return !message.own_time_ms && !message.key && message.value.value_or("").starts_with("This message ") &&
         (message.value->ends_with("a client of Kafka can read it.") ||
          message.value->starts_with("This message is in a batch that"));
}

}  // namespace bellwether::records
