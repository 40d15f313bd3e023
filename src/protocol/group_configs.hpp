// protocol/group_configs.hpp: the configs of a group's name, and what they mean for a share group (QU2). They are
// stored in the format of topic_configs.hpp.
// Source:  Apache Kafka's documentation, "Group Configs".
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <tl/expected.hpp>

#include "protocol/config_definitions.hpp"

namespace bellwether {

constexpr std::string_view dead_letter_topic_config = "errors.deadletterqueue.topic.name";
constexpr std::string_view dead_letter_copy_config = "errors.deadletterqueue.copy.record.enable";

constexpr std::uint8_t share_attempts_max = 10;
constexpr std::uint32_t share_window_max = 4'000;

// The definitions are in the order of their names.
std::span<const ConfigDefinition> group_config_definitions();
// Returns null if Kafka has no such group config.
const ConfigDefinition* find_group_definition(std::string_view name);

// Returns the line of an edit that sets the config, or resets it if there is no value. The error is a text for the user.
tl::expected<std::string, std::string> group_config_edit(std::string_view name,
                                                         std::optional<std::string_view> value);

struct ShareSettings {
  enum class Start : std::uint8_t { latest, earliest, by_duration };

  // A config that is not set has its default.
  explicit ShareSettings(std::string_view configs = {});

  Start start = Start::latest;
  std::int64_t start_ago_ms = 0;
  bool reads_committed = false;
  std::int32_t lock_ms = 0;
  std::uint8_t attempts = 0;
  std::uint32_t window = 0;
  bool allows_renewal = true;
  std::int32_t session_timeout_ms = 0;
  std::int32_t heartbeat_interval_ms = 0;
  // The name is empty if failed records are skipped.
  std::string dead_letter_topic;
  bool copies_records = false;
};

// Returns true if a topic with these configs has errors.deadletterqueue.group.enable=true (QU11).
bool takes_dead_letters(std::string_view topic_configs);

}  // namespace bellwether
