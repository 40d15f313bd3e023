// api/kafka/groups/group_messages.hpp: the requests and responses of the membership protocol, as the coordinator
// uses them.
// Source:  the definitions of JoinGroup, SyncGroup, Heartbeat and LeaveGroup in Apache Kafka.
// Threads: values. The views of a request point into its frame.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/error_codes.hpp"
#include "api/kafka/wire.hpp"
#include "base/bytes.hpp"

namespace bellwether::kafka {

// Identifies a group member. A static member has a group_instance_id, which survives restarts (KIP-345).
struct MemberIdentity {
  std::string_view member_id;
  std::optional<std::string_view> group_instance_id = {};
};

struct JoinGroupRequest {
  struct Protocol {
    std::string_view name;
    // For a consumer, the metadata is its subscription.
    Bytes metadata;
    void fields(Wire& io) {
      io.field(name);
      io.field(metadata);
    }
  };
  std::string_view group_id;
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = -1;
  MemberIdentity member;
  std::string_view protocol_type;
  // The protocols are in the member's order of preference.
  std::vector<Protocol> protocols;

  // These fields come from the request's context, not from its body.
  std::int16_t version = 0;
  std::string_view client_id;
  std::string_view client_host;

  void fields(Wire& io) {
    io.field(group_id);
    io.field(session_timeout_ms);
    if (io.from(1)) io.field(rebalance_timeout_ms);
    io.field(member.member_id);
    if (io.from(5)) io.field(member.group_instance_id);
    io.field(protocol_type);
    io.field(protocols);
    if (io.from(8)) io.constant(std::string_view());  // reason
  }
};

struct JoinGroupResponse {
  struct Member {
    std::string member_id;
    std::optional<std::string> group_instance_id;
    Bytes metadata;
    void fields(Wire& io) {
      io.field(member_id);
      if (io.from(5)) io.field(group_instance_id);
      io.field(metadata);
    }
  };
  Code error_code = Code::none;
  std::int32_t generation_id = -1;
  std::string protocol_type = {};
  std::string protocol_name = {};
  std::string leader = {};
  bool skip_assignment = false;
  std::string member_id = {};
  // Only the group leader, which assigns the partitions, receives the members.
  std::vector<Member> members = {};

  void fields(Wire& io) {
    if (io.from(2)) io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(error_code);
    io.field(generation_id);
    if (io.from(7)) io.field(protocol_type);
    io.field(protocol_name);
    io.field(leader);
    if (io.from(9)) io.field(skip_assignment);
    io.field(member_id);
    io.field(members);
  }
};

struct SyncGroupRequest {
  struct Assignment {
    std::string_view member_id;
    Bytes assignment;
    void fields(Wire& io) {
      io.field(member_id);
      io.field(assignment);
    }
  };
  std::string_view group_id;
  std::int32_t generation_id = -1;
  MemberIdentity member;
  std::optional<std::string_view> protocol_type = {};
  std::optional<std::string_view> protocol_name = {};
  std::vector<Assignment> assignments = {};

  void fields(Wire& io) {
    io.field(group_id);
    io.field(generation_id);
    io.field(member.member_id);
    if (io.from(3)) io.field(member.group_instance_id);
    if (io.from(5)) io.field(protocol_type);
    if (io.from(5)) io.field(protocol_name);
    io.field(assignments);
  }
};

struct SyncGroupResponse {
  Code error_code = Code::none;
  std::optional<std::string> protocol_type = {};
  std::optional<std::string> protocol_name = {};
  Bytes assignment = {};

  void fields(Wire& io) {
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(error_code);
    if (io.from(5)) io.field(protocol_type);
    if (io.from(5)) io.field(protocol_name);
    io.field(assignment);
  }
};

struct HeartbeatRequest {
  std::string_view group_id;
  std::int32_t generation_id = -1;
  MemberIdentity member;

  void fields(Wire& io) {
    io.field(group_id);
    io.field(generation_id);
    io.field(member.member_id);
    if (io.from(3)) io.field(member.group_instance_id);
  }
};

struct HeartbeatResponse {
  Code error_code = Code::none;
  void fields(Wire& io) {
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(error_code);
  }
};

struct LeaveGroupRequest {
  struct Member {
    MemberIdentity identity;
    void fields(Wire& io) {
      io.field(identity.member_id);
      io.field(identity.group_instance_id);
      if (io.from(5)) io.constant(std::string_view());  // reason
    }
  };
  std::string_view group_id;
  // Versions 0 to 2 have exactly one member.
  std::vector<Member> members;

  void fields(Wire& io) {
    io.field(group_id);
    if (io.upto(2)) io.field(members.emplace_back().identity.member_id);
    if (io.from(3)) io.field(members);
  }
};

struct LeaveGroupResponse {
  struct Member {
    MemberIdentity identity;
    Code error_code = Code::none;
    void fields(Wire& io) {
      io.field(identity.member_id);
      io.field(identity.group_instance_id);
      io.field(error_code);
    }
  };
  Code error_code = Code::none;
  std::vector<Member> members = {};

  void fields(Wire& io) {
    if (io.upto(2) && error_code == Code::none && !members.empty()) error_code = members.front().error_code;
    if (io.from(1)) io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(error_code);
    if (io.from(3)) io.field(members);
  }
};

// Returns the topics of a ConsumerProtocolSubscription, or nullopt if the bytes are malformed. Every version
// starts with its number and the topics, and none is flexible.
inline std::optional<std::vector<std::string_view>> subscribed_topics(const Bytes& subscription) {
  Wire io = Wire::reading(subscription, {});
  std::vector<std::string_view> topics;
  io.constant(std::int16_t{0});  // version
  io.field(topics);
  if (!io.error().empty()) return std::nullopt;
  return topics;
}

}  // namespace bellwether::kafka
