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
#include <utility>
#include <vector>

#include "protocol/topic_rules.hpp"

namespace bellwether {

// Kafka has no such config, so its clients set and see the factor only as the number of replicas (KA19).
constexpr std::string_view replication_factor_config = "replication.factor";

// Returns the names and values.
std::vector<std::pair<std::string_view, std::string_view>> list_configs(std::string_view configs);
// Returns nullopt if the config is not set.
std::optional<std::string_view> find_config(std::string_view configs, std::string_view name);

// Returns the line of an edit that sets the config, or removes it if there is no value. Neither name nor
// value may contain a line break.
std::string config_edit(std::string_view name, std::optional<std::string_view> value);

// Returns the configs after the edits, which are applied in order.
std::string edit_configs(std::string_view configs, std::string_view edits);

// The configs that say which messages a topic takes and keeps. `retention.ms` has a field of its own in the table.
struct TopicPolicy {
  static constexpr std::uint64_t day_ms = 86'400'000;

  bool deletes = true;                           // cleanup.policy
  bool compacts = false;                         // cleanup.policy
  std::optional<std::uint64_t> retain_bytes;     // retention.bytes
  std::uint64_t keep_tombstones_ms = day_ms;     // delete.retention.ms
  std::uint64_t compact_after_ms = 0;            // min.compaction.lag.ms
  std::uint64_t compact_within_ms = 7 * day_ms;  // max.compaction.lag.ms
  TopicRules rules;
  // With 0 all voters are shown as replicas.
  std::size_t replication_factor = 0;
  // If segment.ms is set, a partition is also compacted after that time, once min.cleanable.dirty.ratio of it is new.
  std::optional<std::uint64_t> segment_ms = {};
  double dirty_ratio = 0.5;

  friend bool operator==(const TopicPolicy&, const TopicPolicy&) = default;
};

// A value that is negative or no number counts as not set.
TopicPolicy policy_of(std::string_view configs);

}  // namespace bellwether
