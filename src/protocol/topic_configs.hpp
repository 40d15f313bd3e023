// protocol/topic_configs.hpp: the configs that Kafka's clients have set for a topic (docs/internals/logs.md,
// LG15). The cluster stores them as one text, so that the table of topics stays cheap to copy: a line
// `name=value` for each, in the order of the names. Those of TopicPolicy have a meaning outside of the Kafka
// front end.
// Threads: any; no state.
#pragma once

#include <cstdint>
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

// The configs that say which messages a topic keeps. `retention.ms` has a field of its own in the table.
struct TopicPolicy {
  static constexpr std::uint64_t day_ms = 86'400'000;

  bool deletes = true;                           // cleanup.policy
  bool compacts = false;                         // cleanup.policy
  std::optional<std::uint64_t> retain_bytes;     // retention.bytes
  std::uint64_t keep_tombstones_ms = day_ms;     // delete.retention.ms
  std::uint64_t compact_after_ms = 0;            // min.compaction.lag.ms
  std::uint64_t compact_within_ms = 7 * day_ms;  // max.compaction.lag.ms

  friend bool operator==(const TopicPolicy&, const TopicPolicy&) = default;
};

// A value that is negative or no number counts as not set.
TopicPolicy policy_of(std::string_view configs);

}  // namespace bellwether
