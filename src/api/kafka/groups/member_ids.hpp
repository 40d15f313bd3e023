// api/kafka/groups/member_ids.hpp: the ids of group members. An id ends with the issuing coordinator's epoch, a
// serial number and a random string, so a coordinator can tell which of a static member's ids is newer (KA7):
//
//   pod-0-0000002a.000000000007.5f0c3e7a9b1d48c2a6e4f8071d3b5c9e
//
// Threads: any; no state.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace bellwether::kafka {

// Returns the end of an id. `random` is a random_name(), and `serial` must increase within an epoch.
std::string member_id_ending(std::uint32_t epoch, std::uint64_t serial, std::string_view random);

// Returns true if `id` was issued after `other`. Ids from earlier releases have no epoch and count as oldest.
bool is_newer_member_id(std::string_view id, std::string_view other);

}  // namespace bellwether::kafka
