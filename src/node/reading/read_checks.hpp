// node/reading/read_checks.hpp: the reasons to refuse a read before it begins.
// Threads: no state.
#pragma once

#include <optional>
#include <string_view>

#include "protocol/packets.hpp"
#include "state/topics.hpp"

namespace bellwether::node {

// Returns nullopt if the request fits the topic's id and partitions.
std::optional<ErrorAnswer> refuse_read(const ReadRequest& request, const state::Topic& topic);
// A consumer could not commit to a share group (QU1), so it must not handle any message in that group's name.
ErrorAnswer refuse_share_group(std::string_view group);

}  // namespace bellwether::node
