// library/topic_name.hpp: validates a topic's name and a partition's number before anything is sent.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/printable.hpp"
#include "bellwether/error.hpp"
#include "protocol/limits.hpp"
#include "protocol/topic_name.hpp"

namespace bellwether::library {

// Returns nullopt if both are valid.
inline std::optional<ClientError> refuse_topic_name(std::string_view topic,
                                                    std::optional<std::uint32_t> partition) {
  if (!is_log_name(topic)) {
    return ClientError(ClientError::Kind::invalid,
                       "\"" + printable(topic.substr(0, limits::log_name_bytes_max)) +
                           "\" is not a valid topic name: " + std::string(log_name_rule));
  }
  if (partition.value_or(0) < limits::log_parts_max) return std::nullopt;
  return ClientError(ClientError::Kind::invalid, "no topic has a partition " + std::to_string(*partition) +
                                                     ": the last possible one is " +
                                                     std::to_string(limits::log_parts_max - 1));
}

}  // namespace bellwether::library
