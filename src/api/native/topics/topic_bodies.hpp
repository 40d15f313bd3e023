// api/native/topics/topic_bodies.hpp: parses the paths and bodies of requests about topics.
// Errors:  400 for a name that is none, a body that is no object, a wrong value or an unknown field; 413 for a long body.
#pragma once

#include <cstdint>
#include <expected>
#include <nlohmann/json_fwd.hpp>
#include <string>
#include <string_view>

#include "api/http/limits.hpp"
#include "api/http/request.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::http {

// A body is short and has few values, so it cannot hold up the node (CA18). A field that is repeated or not in the list
// `fields` is refused, because the call would otherwise succeed without doing what was meant.
std::expected<nlohmann::json, Refusal> parse_object(std::string_view body, std::string_view fields,
                                                    std::string_view example,
                                                    std::size_t bytes_max = limits::json_body_bytes_max);
bool is_number_up_to(const nlohmann::json& value, std::uint64_t max);
std::unexpected<Refusal> not_understood(std::string message, std::string_view hint);
// Positions count from 0: /v1/topics/orders has orders at position 2.
std::string_view name_in_path(const Request& request, std::size_t position);

// The path is that of a route with a {topic}.
std::expected<std::string, Refusal> log_in_path(const Request& request);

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

// The fields from "name" on only describe a topic. They are accepted so that a client can send back what a GET has
// returned.
constexpr std::string_view topic_fields =
    "partitions,retention,retention_ms,retention_bytes,cleanup,configs,keep_tombstones,keep_tombstones_ms,"
    "compact_after,compact_after_ms,compact_within,compact_within_ms,"
    "name,id,messages,messages_is_upper_bound,next,appended,bytes,live_bytes,disk_bytes,oldest,offsets,"
    "timers,"
    "defaults";

struct TopicChange : ChangeTopicRequest {
  // These are the config edits that the field "configs" has asked for.
  std::string edits_by_name = {};
};
// Fills in the topic's name, the partition count, the retention time and the config edits. An empty body requests no change.
std::expected<TopicChange, Refusal> read_topic_settings(std::string_view body, std::string_view topic);

}  // namespace bellwether::http
