#include "service/waiting_clients.hpp"

#include <algorithm>

namespace bellwether::service {
namespace {

// The list begins with four zeros, which earlier releases ignore or take for an empty array. Each name is a line.
constexpr std::string_view waiting_list_end = "waiting clients";
constexpr std::size_t waiting_list_bytes_max = 4096;

}  // namespace

void append_waiting_clients(std::string& metadata, const std::vector<std::string>& names) {
  if (names.empty()) return;
  metadata.append(4, '\0');
  for (const std::string& name : names) metadata.append(name).push_back('\n');
  metadata += waiting_list_end;
}

std::vector<std::string> waiting_clients_of(const state::ConsumerGroup& group) {
  std::vector<std::string> names;
  if (group.members() == 0 || !group.assignment()->encoded_members.ends_with(waiting_list_end)) return names;
  std::string_view rest = group.assignment()->encoded_members;
  rest.remove_prefix(rest.size() - std::min(rest.size(), waiting_list_bytes_max));
  rest.remove_prefix(rest.rfind('\0') + 1);
  while (names.size() < waiting_clients_max && rest.find('\n') != std::string_view::npos)
    rest.remove_prefix(names.emplace_back(rest.substr(0, rest.find('\n'))).size() + 1);
  return names;
}

}  // namespace bellwether::service
