// protocol/topic_configs.hpp: the configs that Kafka's clients have set for a topic (docs/internals/logs.md,
// LG15). The cluster stores them as one text, so that the table of topics stays cheap to copy: a line
// `name=value` for each, in the order of the names. Only the Kafka front end knows what they mean.
// Threads: any; no state.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace bellwether {

// Returns nullopt if the config is not set.
std::optional<std::string_view> find_config(std::string_view configs, std::string_view name);

// Returns the line of an edit that sets the config, or removes it if there is no value. Neither name nor
// value may contain a line break.
std::string config_edit(std::string_view name, std::optional<std::string_view> value);

// Returns the configs after the edits, which are applied in order.
std::string edit_configs(std::string_view configs, std::string_view edits);

}  // namespace bellwether
