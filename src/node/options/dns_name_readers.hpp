// node/options/dns_name_readers.hpp: readers for the flags whose values become parts of DNS names.
#pragma once

#include <string>
#include <string_view>

#include "settings/flag.hpp"
#include "settings/plain_text.hpp"

namespace bellwether::node {

inline settings::Reader into_domain(std::string& to) {
  return {[&to](std::string_view text) -> Result<void> {
    constexpr std::size_t domain_bytes_max = 63;
    if (text.ends_with('.')) text.remove_suffix(1);
    to = settings::lower_case(text);
    if (to.size() > domain_bytes_max || ("." + to + ".").find("..") != std::string::npos ||
        to.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_.") != std::string::npos)
      return failure(std::errc::invalid_argument,
                     "write a domain of up to 63 bytes, such as consul or sd.example.com");
    return {};
  }};
}

// The name is a label of DNS names, where it must not be mistaken for one of the labels before it.
inline settings::Reader into_datacenter(std::string& to) {
  return {[&to](std::string_view text) -> Result<void> {
    constexpr std::size_t datacenter_bytes_max = 63;
    to = settings::lower_case(text);
    if (to.empty() || to.size() > datacenter_bytes_max || to.starts_with('_') ||
        to.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789-_") != std::string::npos)
      return failure(std::errc::invalid_argument,
                     "write up to 63 letters, digits and dashes, such as eu-west");
    if (to == "service" || to == "node" || to == "addr")
      return failure(std::errc::invalid_argument, "DNS names use this word already; choose another name");
    return {};
  }};
}

}  // namespace bellwether::node
