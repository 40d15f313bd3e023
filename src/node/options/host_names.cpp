#include "node/options/host_names.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>

namespace bellwether::node {
namespace {

char lower(char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; }

std::string name_of_machine() {
  std::array<char, 256> machine{};
  return gethostname(machine.data(), machine.size() - 1) == 0 ? machine.data() : "";
}

}  // namespace

std::string member_name(const Options& options) {
  return options.names.empty() ? name_of_machine() : options.names.front();
}

std::vector<std::string> own_names(const Options& options) {
  std::vector<std::string> names{options.bind};
  if (const auto advertised = transport::parse_address(options.advertise)) names.push_back(advertised->host);
  if (const auto outside = transport::parse_address(options.advertise_outside))
    names.push_back(outside->host);
  if (std::string machine = name_of_machine(); !machine.empty()) names.push_back(std::move(machine));
  names.insert(names.end(), options.names.begin(), options.names.end());
  return names;
}

std::vector<std::string> names_in_certificate(const Options& options) {
  std::vector<std::string> names{"localhost", "127.0.0.1", "::1"};
  for (std::string& name : own_names(options)) {
    const bool is_new = std::ranges::find(names, name) == names.end();
    if (is_new && !settings::is_wildcard(name)) names.push_back(std::move(name));
  }
  return names;
}

bool is_same_host(std::string_view left, std::string_view right) {
  return std::ranges::equal(left, right, {}, lower, lower);
}

bool has_host(std::string_view address, std::string_view host) {
  const auto parsed = transport::parse_address(address);
  return parsed && is_same_host(parsed->host, host);
}

}  // namespace bellwether::node
