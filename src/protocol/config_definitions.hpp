// protocol/config_definitions.hpp: the topic configs of Kafka 3 and 4, their valid values, and their effect here.
// Source:  Apache Kafka's documentation, "Topic-Level Configs".
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace bellwether {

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
  // The type may have a lower maximum.
  std::int64_t integer_limit = INT64_MAX;

  // Returns what a value has to be, or nullopt if `value` is valid.
  std::optional<std::string> refuse(std::string_view value) const;
  // Takes a valid value. Returns nullopt if the text of the configs does not need it, because retain_ms says the same.
  std::optional<std::string> stored_form(std::string_view value) const;
};

// The definitions are in the order of their names.
std::span<const ConfigDefinition> config_definitions();
// Returns null if Kafka has no such topic config.
const ConfigDefinition* find_definition(std::string_view name);

std::optional<std::int64_t> parse_config_integer(std::string_view text);
std::string_view trim_blanks(std::string_view text);
// Returns the trimmed items of a comma-separated list.
std::vector<std::string_view> items_of(std::string_view list);

// Returns the topic's retain_ms for a valid value of `retention.ms`.
std::uint64_t retain_ms_of(std::optional<std::string_view> retention_ms);
// Returns the stored configs together with `retention.ms`.
std::string configs_as_set(std::string_view configs, std::uint64_t retain_ms);

}  // namespace bellwether
