// api/kafka/group_limits.hpp: what Kafka's groups may ask of their coordinator. docs/limits.md says what happens at each limit.
#pragma once

#include <cstddef>
#include <cstdint>

namespace bellwether::kafka::limits {

constexpr std::size_t group_members_max = 1'000;
constexpr std::size_t member_protocols_max = 16;
// This counts for the ids of instances and for the names of protocols. The id of a client is cut to it.
constexpr std::size_t group_word_bytes_max = 255;
// The subscriptions of a group's members may have so many bytes together, and so may their assignments.
constexpr std::size_t group_bytes_max = 1024 * 1024;
constexpr std::int32_t session_timeout_ms_min = 1'000;
constexpr std::int32_t session_timeout_ms_max = 1'800'000;
// These two count for all groups that have members, or have given an id to somebody who is about to join.
constexpr std::size_t active_groups_max = 10'000;
constexpr std::size_t active_group_bytes_max = 64 * 1024 * 1024;
// The texts beside the offsets of one commit may have so many bytes together.
constexpr std::size_t commit_text_bytes_max = 1024 * 1024;

}  // namespace bellwether::kafka::limits
