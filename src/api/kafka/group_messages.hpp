// api/kafka/group_messages.hpp: the requests by which members join a group, learn what they are to read, stay and leave, and the
// answers. The coordinator takes and makes these structs as they are.
// Source:  the definitions of JoinGroup, SyncGroup, Heartbeat and LeaveGroup in Apache Kafka.
// Threads: values. The views of a request point into its call.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/code.hpp"
#include "api/kafka/wire.hpp"
#include "base/bytes.hpp"

namespace bellwether::kafka {

// Says who sends a request. A static member has an `instance` (KIP-345), which stays when its program starts again.
struct MemberName {
  std::string_view id;
  std::optional<std::string_view> instance = {};
};

struct JoinGroupRequest {
  struct Protocol {
    std::string_view name;
    Bytes subscription;
    void fields(Wire& io);
  };
  std::string_view group;
  std::int32_t session_timeout_ms = 0;
  std::int32_t rebalance_timeout_ms = -1;
  MemberName member;
  std::string_view kind;
  // The member prefers the earlier ones.
  std::vector<Protocol> protocols;

  // These fields are not on the wire, but come from the call.
  std::int16_t version = 0;
  std::string_view client_id;
  std::string_view client_host;

  void fields(Wire& io);
};

struct JoinGroupAnswer {
  struct Member {
    std::string id;
    std::optional<std::string> instance;
    Bytes subscription;
    void fields(Wire& io);
  };
  Code code = Code::none;
  std::int32_t generation = -1;
  std::string kind = {};
  std::string protocol = {};
  std::string leader = {};
  bool skips_assignment = false;
  std::string member = {};
  // Only the group's leader, which is the member that assigns the parts, gets the list.
  std::vector<Member> members = {};
  void fields(Wire& io);
};

struct SyncGroupRequest {
  struct Assignment {
    std::string_view member;
    Bytes bytes;
    void fields(Wire& io);
  };
  std::string_view group;
  std::int32_t generation = -1;
  MemberName member;
  std::optional<std::string_view> kind = {};
  std::optional<std::string_view> protocol = {};
  std::vector<Assignment> assignments = {};
  void fields(Wire& io);
};

struct SyncGroupAnswer {
  Code code = Code::none;
  std::optional<std::string> kind = {};
  std::optional<std::string> protocol = {};
  Bytes assignment = {};
  void fields(Wire& io);
};

struct HeartbeatRequest {
  std::string_view group;
  std::int32_t generation = -1;
  MemberName member;
  void fields(Wire& io);
};

struct HeartbeatAnswer {
  Code code = Code::none;
  void fields(Wire& io);
};

struct LeaveGroupRequest {
  struct Member {
    MemberName name;
    void fields(Wire& io);
  };
  std::string_view group;
  // Versions 0 to 2 have exactly one.
  std::vector<Member> members;
  void fields(Wire& io);
};

struct LeaveGroupAnswer {
  struct Member {
    MemberName name;
    Code code = Code::none;
    void fields(Wire& io);
  };
  Code code = Code::none;
  std::vector<Member> members = {};
  void fields(Wire& io);
};

// Returns the names of the logs in the subscription of a member of the kind "consumer", or nullopt if the bytes are none.
std::optional<std::vector<std::string_view>> logs_in_subscription(const Bytes& subscription);

}  // namespace bellwether::kafka
