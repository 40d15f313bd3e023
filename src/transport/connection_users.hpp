// transport/connection_users.hpp: counts connections by user, so that the largest user gives way when they run out.
// A user is the name of a token, or else an address with a protocol.
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>

namespace bellwether::transport {

class ConnectionUsers {
 public:
  struct Largest {
    std::string name;
    std::size_t count = 0;
    // The user loses this connection first, so that its established work goes on.
    std::uint64_t newest = 0;
  };

  // Later connections have greater numbers. Members have the empty name, and never give way.
  void assign(std::uint64_t connection, const std::string& user);
  void remove(std::uint64_t connection);

  std::size_t size() const { return user_of_.size(); }
  std::size_t count_of(const std::string& user) const;
  Largest largest() const;

 private:
  using ByUser = std::map<std::string, std::set<std::uint64_t>>;
  ByUser by_user_;
  std::unordered_map<std::uint64_t, ByUser::iterator> user_of_;
};

// Returns true if a connection that begins so is a member's, a health probe or an operator's.
bool is_essential(std::string_view first_words);

}  // namespace bellwether::transport
