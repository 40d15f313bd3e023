// node/options/list_readers.hpp: readers for the node's repeatable flags.
#pragma once

#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "settings/address.hpp"
#include "settings/flag.hpp"
#include "settings/plain_text.hpp"
#include "transport/network.hpp"

namespace bellwether::node {

// A variable cannot be repeated, so each value may be a list.
inline settings::Reader for_each_in_list(settings::Reader one) {
  return {[take = std::move(one.take)](std::string_view text) -> Result<void> {
    const auto items = settings::parts_of_list(settings::unquoted(text));
    if (items.empty() || text.find(',') == std::string_view::npos) return take(text);
    for (const std::string_view item : items) {
      if (auto taken = take(item); !taken) return taken;
    }
    return {};
  }};
}

inline settings::Reader into_networks(std::vector<transport::Network>& to) {
  return for_each_in_list({[&to](std::string_view text) -> Result<void> {
    return transport::Network::read(text).transform(
        [&to](const transport::Network& network) { to.push_back(network); });
  }});
}

inline settings::Reader into_names(std::vector<std::string>& to) {
  return for_each_in_list({[&to](std::string_view text) -> Result<void> {
    const auto address = settings::read_address(text, {"", settings::usual_port});
    if (!address) return std::unexpected(address.error());
    to.push_back(address->host);
    return {};
  }});
}

}  // namespace bellwether::node
