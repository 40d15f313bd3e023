#include "ctl/cluster/local_listeners.hpp"

#include <arpa/inet.h>

#include <algorithm>
#include <array>
#include <cstring>
#include <fstream>
#include <iterator>
#include <sstream>

#include "base/parse_integer.hpp"
#include "settings/address.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::string_view listening = "0A";
constexpr std::size_t digits_of_word = 8;

// The address stands there in words of 32 bits, each as this machine keeps it in memory.
std::string host_in(std::string_view digits) {
  std::array<char, 16> bytes{};
  for (std::size_t word = 0; word < digits.size() / digits_of_word && word < 4; ++word) {
    const auto value =
        leading_integer<std::uint32_t>(digits.substr(word * digits_of_word, digits_of_word), 16);
    std::memcpy(bytes.data() + word * sizeof value, &value, sizeof value);
  }
  std::array<char, INET6_ADDRSTRLEN> text{};
  const bool is_short = digits.size() == digits_of_word;
  if (::inet_ntop(is_short ? AF_INET : AF_INET6, bytes.data(), text.data(), text.size()) == nullptr)
    return {};
  return is_short ? text.data() : "[" + std::string(text.data()) + "]";
}

std::string text_of(const char* path) {
  std::ifstream file(path);
  return {std::istreambuf_iterator<char>(file), {}};
}

}  // namespace

std::vector<std::string> listeners_in(std::string_view table, std::uint16_t port) {
  std::vector<std::string> found;
  std::istringstream lines{std::string(table)};
  for (std::string line; std::getline(lines, line);) {
    std::istringstream fields(line);
    std::string number;
    std::string local;
    std::string remote;
    std::string state;
    fields >> number >> local >> remote >> state;
    const auto colon = local.find(':');
    if (state != listening || colon == std::string::npos) continue;
    const auto its_port = leading_integer<std::uint16_t>(local.substr(colon + 1), 16);
    if (its_port == port) found.push_back(host_in(local.substr(0, colon)) + ":" + std::to_string(port));
  }
  return found;
}

std::string hint_at_other_address() {
  std::vector<std::string> found = listeners_in(text_of("/proc/net/tcp"), settings::usual_port);
  std::ranges::copy(listeners_in(text_of("/proc/net/tcp6"), settings::usual_port), std::back_inserter(found));
  const bool is_reached = std::ranges::any_of(found, [](const std::string& address) {
    return address.starts_with("127.0.0.1:") || address.starts_with("0.0.0.0:") ||
           address.starts_with("[::]:");
  });
  if (is_reached) return {};
  if (found.empty())
    return "no node runs at the default address; name any running member with --clusterip HOST:PORT";
  return "a program listens at " + found.front() + " on this machine: --clusterip " + found.front() +
         " asks that one, and a line clusterip = " + found.front() +
         " in ~/.config/bellwether/ctl.conf makes it the default";
}

}  // namespace bellwether::ctl
