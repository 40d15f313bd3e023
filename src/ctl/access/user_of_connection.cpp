#include "ctl/access/user_of_connection.hpp"

#include <unistd.h>

#include <array>
#include <cstdint>
#include <cstdio>
#include <cstring>
#include <fstream>
#include <sstream>
#include <string>
#include <utility>

namespace bellwether::ctl {
namespace {

// As the kernel writes it: the bytes of the address as one number of this machine.
std::string in_hex(const asio::ip::tcp::endpoint& endpoint) {
  const auto bytes = endpoint.address().to_v4().to_bytes();
  std::uint32_t number = 0;
  std::memcpy(&number, bytes.data(), sizeof number);
  std::array<char, 16> text{};
  std::snprintf(text.data(), text.size(), "%08X:%04X", number, unsigned{endpoint.port()});
  return text.data();
}

}  // namespace

// A program that has closed its end already is listed with the user 0, though what it sent can still be read. So only an
// established connection counts.
bool is_of_own_user(const asio::ip::tcp::endpoint& client, const asio::ip::tcp::endpoint& own) {
  const std::string user = std::to_string(::geteuid());
  const std::string established = "01";
  const std::string in_v6 =
      "0000000000000000FFFF0000";  // a socket of IPv6 that has dialled an address of IPv4
  for (const auto& [table, front] :
       {std::pair("/proc/net/tcp", std::string()), std::pair("/proc/net/tcp6", in_v6)}) {
    std::ifstream rows(table);
    for (std::string row; std::getline(rows, row);) {
      std::istringstream fields(row);
      std::string number, local, remote, state, queues, timer, retransmits, uid;
      fields >> number >> local >> remote >> state >> queues >> timer >> retransmits >> uid;
      if (local == front + in_hex(client) && remote == front + in_hex(own))
        return state == established && uid == user;
    }
  }
  return false;
}

}  // namespace bellwether::ctl
