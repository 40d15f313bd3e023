// api/kafka/groups/member_sizes.hpp: how much a classic member counts toward the limits of groups.
// Threads: any.
#pragma once

#include <algorithm>
#include <cstddef>

#include "api/kafka/groups/group_messages.hpp"
#include "api/kafka/limits.hpp"

namespace bellwether::kafka {

// The memory charged for a member and for a pending id, in addition to their strings.
constexpr std::size_t member_overhead_bytes = 256;
constexpr std::size_t pending_id_bytes = 512;

inline std::size_t bytes_in_memory(const JoinGroupRequest& request) {
  std::size_t bytes = member_overhead_bytes + request.member.group_instance_id.value_or("").size() +
                      2 * std::min(request.client_id.size(), limits::identifier_bytes_max);
  for (const auto& protocol : request.protocols) bytes += protocol.name.size() + protocol.metadata.size();
  return bytes;
}

// Clients offer several assignors by default, and repeat their topic list for each one.
inline std::size_t bytes_in_store(const JoinGroupRequest& request) {
  std::size_t all = 0, longest = 0;
  for (const auto& protocol : request.protocols) {
    all += protocol.metadata.size();
    longest = std::max(longest, protocol.metadata.size());
  }
  return bytes_in_memory(request) - all + longest;
}

}  // namespace bellwether::kafka
