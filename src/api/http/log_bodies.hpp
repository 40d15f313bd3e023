// api/http/log_bodies.hpp: what the calls for logs and readers name in their paths, and what their bodies of JSON ask for.
// Errors:  400 for a name that is none, a body that is no object, a wrong value or an unknown field; 413 for a long body.
// Threads: no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <tl/expected.hpp>
#include <vector>

#include "api/http/request.hpp"
#include "protocol/field_names.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::http {

// Returns the field names for the response: the older ones at /v1/logs and /v1/readers.
const FieldNames& vocabulary_of(const Request& request);

// The path is that of a route with a {topic}, or with a {group}.
tl::expected<std::string, Refusal> log_in_path(const Request& request);
tl::expected<std::string, Refusal> group_in_path(const Request& request);
tl::expected<std::string, Refusal> reader_name_in(std::string_view encoded);

struct PolicyDuration {
  // The field of this name has words such as "7d". With the suffix _ms it has a number.
  const char* field;
  const char* config;
  std::uint64_t TopicPolicy::*value_ms;
};

inline constexpr PolicyDuration policy_durations[] = {
    {"keep_tombstones", "delete.retention.ms", &TopicPolicy::keep_tombstones_ms},
    {"compact_after", "min.compaction.lag.ms", &TopicPolicy::compact_after_ms},
    {"compact_within", "max.compaction.lag.ms", &TopicPolicy::compact_within_ms}};

struct TopicChange : ChangeTopicRequest {
  // The body has the field "configs".
  bool names_configs = false;
};
// Fills in `parts`, `retain_ms` and `config_edits`. An empty body asks for nothing.
tl::expected<TopicChange, Refusal> read_topic_settings(std::string_view body);

struct OffsetReset {
  enum class To { offsets, start, end, time, shift };
  To to = To::offsets;
  // One for each part that is moved.
  std::vector<Offset> offsets = {};
  std::uint64_t time_ms = 0;
  // The reader is moved in all parts unless this names one.
  std::optional<std::uint32_t> partition = {};
  std::optional<TopicId> topic_id = {};
  bool may_rewind = false;
  std::int64_t shift = 0;
  bool is_dry_run = false;
  bool may_create = true;
  // The body has "shift", "dry_run" or "create", which no consumer sends with a commit.
  bool is_reset = false;
};
// `now_ms` is what a time such as 2h counts from.
tl::expected<OffsetReset, Refusal> read_offset_reset(std::string_view body, std::uint64_t now_ms);

}  // namespace bellwether::http
