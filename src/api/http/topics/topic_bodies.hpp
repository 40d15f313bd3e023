// api/http/topics/topic_bodies.hpp: parses the paths and bodies of requests about topics.
// Errors:  400 for a name that is none, a body that is no object, a wrong value or an unknown field; 413 for a long body.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "api/http/request.hpp"
#include "base/expected.hpp"
#include "protocol/field_names.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::http {

struct BodyField {
  std::string name;
  std::string older_name = {};
};
// A body is short and flat, so it cannot hold up the node (CA18). An unknown field is refused, because the call would
// otherwise succeed without doing what was meant.
tl::expected<nlohmann::json, Refusal> parse_object(std::string_view body,
                                                   std::initializer_list<BodyField> fields,
                                                   std::string_view example);
bool is_number_up_to(const nlohmann::json& value, std::uint64_t max);
tl::unexpected<Refusal> not_understood(std::string message, std::string_view hint);
// Positions count from 0: /v1/topics/orders has orders at position 2.
std::string_view name_in_path(const Request& request, std::size_t position);

// Returns the field names for the response: the older ones at /v1/logs and /v1/readers.
const FieldNames& vocabulary_of(const Request& request);

// The path is that of a route with a {topic}.
tl::expected<std::string, Refusal> log_in_path(const Request& request);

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
// Fills in the partition count, the retention time and the config edits. An empty body requests no change.
tl::expected<TopicChange, Refusal> read_topic_settings(std::string_view body);

}  // namespace bellwether::http
