// service/group_members.hpp: the members of a consumer group. Only the Kafka front end can decode them, so it implements this
// interface for the other front ends.
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "state/consumer_groups.hpp"

namespace bellwether::service {

struct GroupMember {
  struct Topic {
    std::string name;
    std::vector<std::int32_t> partitions;
  };

  std::string id;
  std::optional<std::string> instance_id;
  std::string client_id;
  std::string host;
  std::uint64_t session_timeout_ms = 0;
  // The member is removed after this time unless it is heard again. Only the coordinator knows the time.
  std::optional<std::uint64_t> expires_in_ms = {};
  std::vector<Topic> assigned = {};
};

class GroupMembers {
 public:
  using Decode = std::function<std::vector<GroupMember>()>;

  virtual ~GroupMembers() = default;
  // Returns a function that lists the members of the group's last rebalance. Any thread may call that function,
  // and its cost is linear in ConsumerGroup::bytes().
  virtual Decode members_of(const state::ConsumerGroup& group) const = 0;
};

}  // namespace bellwether::service
