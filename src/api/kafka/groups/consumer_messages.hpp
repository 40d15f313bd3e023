// api/kafka/groups/consumer_messages.hpp: the request and response of ConsumerGroupHeartbeat (KIP-848).
// Threads: values. The views of a request point into its frame.
#pragma once

#include <algorithm>

#include "api/kafka/groups/group_messages.hpp"
#include "api/kafka/groups/topic_regex.hpp"

namespace bellwether::kafka {

struct PartitionsByTopicId {
  Uuid topic_id{};
  std::vector<std::int32_t> partitions;

  void fields(Wire& io) {
    io.field(topic_id);
    io.field(partitions);
  }
};

// A field that is null or -1 has not changed since the member's last heartbeat.
struct ConsumerHeartbeatRequest {
  static constexpr std::int32_t join_epoch = 0;
  static constexpr std::int32_t leave_epoch = -1;
  static constexpr std::int32_t static_leave_epoch = -2;

  std::string_view group_id;
  MemberIdentity member;
  std::int32_t member_epoch = join_epoch;
  std::optional<std::string_view> rack_id = {};
  std::int32_t rebalance_timeout_ms = -1;
  std::optional<std::vector<std::string_view>> subscribed_topic_names = {};
  std::optional<std::string_view> subscribed_topic_regex = {};
  std::optional<std::string_view> server_assignor = {};
  // This report lists the partitions that the client reads.
  std::optional<std::vector<PartitionsByTopicId>> topic_partitions = {};

  // The handler adds these fields.
  std::string_view client_id = {};
  std::string_view client_host = {};
  RegexMatchPtr match = {};

  bool is_join() const { return member_epoch == join_epoch; }

  void fields(Wire& io) {
    io.field(group_id);
    io.field(member.member_id);
    io.field(member_epoch);
    io.field(member.group_instance_id);  // instance_id
    io.field(rack_id);
    io.field(rebalance_timeout_ms);
    io.field(subscribed_topic_names);
    io.field(subscribed_topic_regex);
    io.field(server_assignor);
    io.field(topic_partitions);
    io.limit_topics(topic_partitions ? topic_partitions->size() : 0);
  }

  void prepare(std::int16_t) {
    if (!subscribed_topic_names) return;
    auto& names = *subscribed_topic_names;
    std::ranges::sort(names);
    names.erase(std::unique(names.begin(), names.end()), names.end());
  }
};

struct ConsumerHeartbeatResponse {
  static constexpr std::int32_t heartbeat_interval_ms = 1'000;

  Code error_code = Code::none;
  std::optional<std::string> error_message = {};
  std::int32_t member_epoch = 0;
  std::optional<std::vector<PartitionsByTopicId>> assignment = {};
  std::int32_t interval_ms = heartbeat_interval_ms;

  void fields(Wire& io) {
    io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(error_code);
    io.field(error_message);
    // Clients choose their own id. librdkafka would read this one up to the next zero byte, and so take a part of a
    // restored cluster's large epoch for it.
    io.constant(std::optional<std::string>());  // member_id
    io.field(member_epoch);
    io.field(interval_ms);
    // A byte says whether a nullable struct follows (KIP-893).
    io.constant(static_cast<std::int8_t>(assignment ? 1 : -1));
    if (!assignment) return;
    io.field(*assignment);
    io.tagged_fields();
  }
};

}  // namespace bellwether::kafka
