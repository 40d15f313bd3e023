#include "access/host_permission.hpp"

#include <algorithm>

#include "base/ascii.hpp"

namespace bellwether::access {

bool is_host_name(std::string_view text) {
  constexpr std::size_t named_host_bytes_max = 255;
  const auto is_allowed = [](char c) {
    return ascii::is_alphanumeric(c) || c == '.' || c == '_' || c == '-';
  };
  return !text.empty() && text.size() <= named_host_bytes_max && std::ranges::all_of(text, is_allowed);
}

std::vector<std::string> host_prefixes_of(const Grant& grant) {
  std::vector<std::string> prefixes;
  for (std::string_view rest = grant.rights(); !rest.empty();) {
    const std::string_view word = rest.substr(0, rest.find(' '));
    rest.remove_prefix(std::min(word.size() + 1, rest.size()));
    if (word == "all" || word == host_word) {
      prefixes.emplace_back();
    } else if (word.substr(0, word.find('=')) == host_word) {
      prefixes.push_back(ascii::lower_case(word.substr(host_word.size() + 1)));
    }
  }
  return prefixes;
}

bool may_announce_host(const Grant& grant, std::string_view name) {
  return std::ranges::any_of(host_prefixes_of(grant), [small = ascii::lower_case(name)](const auto& prefix) {
    return small.starts_with(prefix);
  });
}

}  // namespace bellwether::access
