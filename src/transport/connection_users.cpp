#include "transport/connection_users.hpp"

#include <algorithm>
#include <array>

namespace bellwether::transport {

void ConnectionUsers::assign(std::uint64_t connection, const std::string& user) {
  remove(connection);
  const auto found = by_user_.try_emplace(user).first;
  found->second.insert(connection);
  user_of_.emplace(connection, found);
}

void ConnectionUsers::remove(std::uint64_t connection) {
  const auto known = user_of_.extract(connection);
  if (!known) return;
  known.mapped()->second.erase(connection);
  if (known.mapped()->second.empty()) by_user_.erase(known.mapped());
}

std::size_t ConnectionUsers::count_of(const std::string& user) const {
  const auto found = by_user_.find(user);
  return found == by_user_.end() ? 0 : found->second.size();
}

ConnectionUsers::Largest ConnectionUsers::largest() const {
  const auto found = std::ranges::max_element(by_user_.upper_bound(""), by_user_.end(), {},
                                              [](const auto& user) { return user.second.size(); });
  return found == by_user_.end() ? Largest()
                                 : Largest{found->first, found->second.size(), *found->second.rbegin()};
}

bool is_essential(std::string_view first_words) {
  constexpr std::array packets = {
      "hello",  "join",        "run",    "renew",  "change-log", "abort-transaction", "status", "members",
      "leader", "move-leader", "remove", "revoke", "purge"};
  constexpr std::array paths = {"/health", "/readyz", "/livez", "/metrics", "/v1/status"};
  const std::string_view target = first_words.substr(first_words.find(' ') + 1);
  return std::ranges::any_of(paths, [&](const char* path) { return target.starts_with(path); }) ||
         std::ranges::any_of(packets, [&](const std::string& type) {
           return first_words.starts_with(R"({"type":")" + type + '"');
         });
}

}  // namespace bellwether::transport
