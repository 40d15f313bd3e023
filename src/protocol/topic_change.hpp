// protocol/topic_change.hpp: the requests that create, change, trim and delete a topic (docs/internals/logs.md, LG1 to LG6).
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/offset_range.hpp"
#include "protocol/topic_ids.hpp"
#include "protocol/topic_name.hpp"

namespace bellwether {

// A new topic gets these settings unless the request that creates it has its own. A retention of 0 is none.
struct TopicDefaults {
  std::uint32_t partitions = 1;
  std::uint64_t retain_ms = 0;
  std::uint64_t retain_bytes = 0;
};

struct ChangeTopicRequest {
  enum class Action : std::uint8_t {
    // Changes no topic. A leader of 0.4.0 raises the log to the level for topics and consumer groups.
    prepare,
    // Creates the topic unless it exists, as its first message would. `--no-new-logs` refuses that with `no_log`.
    ensure,
    // Creates the topic, or fails with `log_exists`.
    make,
    // Creates or changes the topic. A request with an `id` never creates a topic, and fails with `no_log` instead.
    set,
    // Deletes the topic with this `id`. A topic that is already gone is no error, so the request can be retried.
    remove,
    // Advances the start offsets of the topic with this `id`.
    trim,
  };
  Action action = Action::prepare;
  std::string log = {};
  // The id keeps a retried request from changing a later topic of the same name.
  TopicId id = no_log_id;
  // A new topic has the TopicDefaults unless these say otherwise. A retention of 0 is none.
  std::optional<std::uint32_t> parts = {};
  std::optional<std::uint64_t> retain_ms = {};
  // These are the new start offsets, by partition number. An offset past a partition's end counts as its end, and none moves back.
  std::vector<Offset> firsts = {};
  // The leader applies these edits (topic_configs.hpp), so concurrent changes of different configs all hold.
  std::string config_edits = {};
  // A member forwards the request for its client, and writes the audit line itself.
  bool is_forwarded = false;
  // Only the leader fills in TrimLog::empty_ranges, so packets do not carry them.
  std::vector<OffsetRange> empty_ranges = {};
  // The leader first raises the log to this level of a feature above the floor (KV11). Packets do not carry it either.
  std::uint32_t level = 0;
};
using ChangeLogRequest = ChangeTopicRequest;

// Kafka Streams deletes the records of its repartition topics once it has processed them.
inline bool is_purge(const ChangeTopicRequest& change) {
  return change.action == ChangeTopicRequest::Action::trim && change.log.ends_with("-repartition");
}

// The leader chooses the partition of an append, since only its table of topics is certain to be up to date (LG3).
struct Destination {
  // An empty name stands for `messages`.
  std::string log = {};
  std::optional<std::uint32_t> part = {};
  // The hash is murmur2 of the message's key without its highest bit. The leader takes `part` if that is given, else the hash
  // modulo the number of partitions, else the partitionwhose turn it is.
  std::optional<std::uint32_t> hash = {};

  // Returns true for what releases without topics can do.
  bool is_messages() const { return (log.empty() || log == messages_log_name) && part.value_or(0) == 0; }
  std::string_view name() const { return log.empty() ? messages_log_name : std::string_view(log); }
};

}  // namespace bellwether
