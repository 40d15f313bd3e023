// protocol/topic_change.hpp: the requests that create, change, trim and delete a topic (docs/internals/logs.md, LG1 to LG6).
// Threads: none, values.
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
    // Changes no log. The cluster gets the level that logs and readers need, or says which members are too old for it.
    prepare,
    // Makes the log unless it is there, as its first message would. `--no-new-logs` refuses that with `no_log`.
    ensure,
    // Makes the log, or fails with `log_exists`.
    make,
    // Makes the log or changes it. With an `id` it makes none, and fails with `no_log`.
    set,
    // Removes the log that has the `id`. A log that is gone already is no error, so the request can be repeated.
    remove,
    // Moves the first offsets of the log that has the `id` on.
    trim,
  };
  Action action = Action::prepare;
  std::string log = {};
  // Keeps a request that is repeated from changing a later log of the same name.
  TopicId id = no_log_id;
  // A new topic has the TopicDefaults unless these say otherwise. A retention of 0 is none.
  std::optional<std::uint32_t> parts = {};
  std::optional<std::uint64_t> retain_ms = {};
  // The new first offset of each part, by its number. An offset behind a part's end counts as its end, and none goes back.
  std::vector<Offset> firsts = {};
  // The leader applies these edits (topic_configs.hpp), so concurrent changes of different configs all hold.
  std::string config_edits = {};
  // A member forwards the request for its client, and writes the audit line itself.
  bool is_forwarded = false;
  // Only the leader fills in TrimLog::empty_ranges, so packets do not carry them.
  std::vector<OffsetRange> empty_ranges = {};
  // `prepare` raises the log to this level, if that is higher. Packets do not carry it either.
  std::uint32_t level = 0;
};
using ChangeLogRequest = ChangeTopicRequest;

// Kafka Streams deletes the records of its repartition topics once it has processed them.
inline bool is_purge(const ChangeTopicRequest& change) {
  return change.action == ChangeTopicRequest::Action::trim && change.log.ends_with("-repartition");
}

// Where an append goes. The leader chooses the part, since only its table of logs is certain to be up to date (LG3).
struct Destination {
  // An empty name stands for `messages`.
  std::string log = {};
  std::optional<std::uint32_t> part = {};
  // The hash is murmur2 of the message's key without its highest bit. The leader takes `part` if that is given, else the hash
  // modulo the parts, else the part whose turn it is.
  std::optional<std::uint32_t> hash = {};

  // Returns true for what releases without topics can do.
  bool is_messages() const { return (log.empty() || log == messages_log_name) && part.value_or(0) == 0; }
  std::string_view name() const { return log.empty() ? messages_log_name : std::string_view(log); }
};

}  // namespace bellwether
