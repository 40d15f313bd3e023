// service/waiting_clients.hpp: the consumers that cannot join a group, because its members use the other group
// protocol (GC8). The coordinator appends their names to the group's stored metadata, so that every member can show them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "state/consumer_groups.hpp"

namespace bellwether::service {

constexpr std::size_t waiting_clients_max = 8;

// The names must be printable.
void append_waiting_clients(std::string& metadata, const std::vector<std::string>& names);
std::vector<std::string> waiting_clients_of(const state::ConsumerGroup& group);

}  // namespace bellwether::service
