// protocol/group_configs.hpp: the configs of a group's name, and what they mean for a share group (QU2). They are
// stored in the format of topic_configs.hpp.
// Source:  Apache Kafka's documentation, "Group Configs".
// Threads: any; no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/config_definitions.hpp"

namespace bellwether {

constexpr std::string_view dead_letter_topic_config = "errors.deadletterqueue.topic.name";
constexpr std::string_view dead_letter_copy_config = "errors.deadletterqueue.copy.record.enable";
// Kafka lacks this config.
constexpr std::string_view dead_letter_source_config = "errors.deadletterqueue.copy.topic";
// This is a config of the dead-letter topic.
constexpr std::string_view dead_letter_allowance_config = "errors.deadletterqueue.group.enable";
constexpr std::string_view offset_reset_config = "share.auto.offset.reset";
// Kafka lacks all of the following configs.
constexpr std::string_view retry_backoff_config = "share.retry.backoff.ms";
constexpr std::string_view retry_backoff_max_config = "share.retry.backoff.max.ms";
constexpr std::string_view worker_limit_config = "share.worker.max.record.locks";
constexpr std::string_view delivery_delay_config = "share.delivery.delay.ms";
constexpr std::string_view window_mode_config = "share.window.mode";
constexpr std::string_view failed_records_config = "share.failed.records";
// This is a config of a topic.
constexpr std::string_view keep_unfinished_config = "share.keep.unfinished";
// docs/internals/job-order.md describes these three configs.
constexpr std::string_view order_config = "share.order";
constexpr std::string_view delivery_rate_config = "share.delivery.rate";
constexpr std::string_view delivery_paused_config = "share.delivery.paused";

// `bellwetherctl redrive` commits as the consumer group whose name is that of the share group with this ending.
constexpr std::string_view redrive_group_suffix = ".redrive";

constexpr std::uint8_t share_attempts_max = 10;
constexpr std::uint32_t share_window_max = 4'000;

// The definitions are in the order of their names.
std::span<const ConfigDefinition> group_config_definitions();
// Returns null if there is no such group config.
const ConfigDefinition* find_group_definition(std::string_view name);

// Returns the line of an edit that sets the config, or resets it if there is no value. The error is a text for the user.
std::expected<std::string, std::string> group_config_edit(std::string_view name,
                                                          std::optional<std::string_view> value);
// Returns the edits for a group that a `take` creates: those of its defaults that these configs lack (QU23).
std::string edits_for_http_group(std::string_view configs);

// Returns the topics in a value of `dead_letter_source_config`, which has commas between them.
std::vector<std::string> copied_topics_in(std::string_view value);

struct ShareSettings {
  enum class Start : std::uint8_t { latest, earliest, by_duration };

  // A config that is not set has its default.
  explicit ShareSettings(std::string_view configs = {});

  // Returns how long a record waits after this many attempts have ended without failing it (QU12).
  std::uint32_t backoff_after(std::uint8_t ended_attempts) const;

  bool copies_records_of(std::string_view topic) const;

  // The start is nullopt unless it is set, because its default differs between Kafka's workers and HTTP's.
  std::optional<Start> start;
  std::int64_t start_ago_ms = 0;
  bool reads_committed = false;
  std::int32_t lock_ms = 0;
  std::uint8_t attempts = 0;
  std::uint32_t window = 0;
  // The window counts the records that are not done, instead of the offsets from the start (QU17).
  bool counts_unfinished = false;
  bool allows_renewal = true;
  std::int32_t session_timeout_ms = 0;
  std::int32_t heartbeat_interval_ms = 0;
  // The name is empty if failed records are skipped.
  std::string dead_letter_topic;
  // Letters have copies of the records of all topics, or else only of the topic with this name, which may be empty.
  bool copies_records = false;
  std::vector<std::string> copied_topics;
  // A record that has run out of attempts, and gets no dead letter, repeats its last attempt (QU23).
  bool retries_failed = false;
  // The first three are 0 if they are turned off.
  std::uint32_t backoff_ms = 0;
  std::uint32_t worker_locks_max = 0;
  std::uint32_t delay_ms = 0;
  std::uint32_t backoff_ms_max = 0;
  // A record is delivered only when all earlier records of its partition with the same key are done (OR1).
  bool orders_by_key = false;
  // The group begins at most this many attempts in an hour, unless the value is 0 (PA1).
  std::uint64_t attempts_per_hour = 0;
  bool is_paused = false;
};

// Returns true if a topic with these configs has errors.deadletterqueue.group.enable=true (QU11).
bool takes_dead_letters(std::string_view topic_configs);
// Returns true if a topic with these configs has share.keep.unfinished=true (QU24).
bool keeps_unfinished(std::string_view topic_configs);

}  // namespace bellwether
