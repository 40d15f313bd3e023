// api/kafka/config_definitions.hpp: the topic configs of Kafka 3 and 4, their valid values, and their effect here.
// Source:  Apache Kafka's documentation, "Topic-Level Configs".
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace bellwether::kafka {

// The values are those of the protocol.
enum class ConfigType : std::int8_t { boolean = 1, text = 2, int32 = 3, int64 = 5, ratio = 6, list = 7 };

struct ConfigDefinition {
  std::string_view name;
  ConfigType type = ConfigType::text;
  // A config that Kafka 4 has dropped has no default, and is shown only if it is set.
  std::optional<std::string_view> default_value;
  std::string_view documentation;
  std::int64_t integer_min = 0;
  // If this list is not empty, the value may have only its items.
  std::string_view choices = {};

  // Returns what a value has to be, or nullopt if `value` is valid.
  std::optional<std::string> refuse(std::string_view value) const;
};

// The definitions are in the order of their names.
std::span<const ConfigDefinition> config_definitions();
// Returns null if Kafka has no such topic config.
const ConfigDefinition* find_definition(std::string_view name);

std::optional<std::int64_t> parse_integer(std::string_view text);
std::string_view trim_blanks(std::string_view text);
// Returns the trimmed items of a comma-separated list.
std::vector<std::string_view> items_of(std::string_view list);

// These configs apply to each batch that a producer sends to the topic.
struct ProduceConfigs {
  explicit ProduceConfigs(std::string_view configs);

  std::int64_t max_message_bytes;
  std::int64_t timestamp_before_max_ms;
  std::int64_t timestamp_after_max_ms;
  bool is_log_append_time;
};

}  // namespace bellwether::kafka
