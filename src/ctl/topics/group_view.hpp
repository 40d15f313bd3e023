// ctl/topics/group_view.hpp: tells which offsets of a group or topic an open transaction holds back. Unlike the list of
// problems it does so at once, because a person who looks at either is about to act on it.
// Threads: one.
#pragma once

#include <map>
#include <string>
#include <utility>

#include "ctl/options.hpp"

namespace bellwether::ctl {

// The keys are a topic and a partition.
using GroupOffsets = std::map<std::pair<std::string, std::uint32_t>, Offset>;

// Returns a line for each open transaction that begins at or before one of the offsets.
std::string transactions_holding(const GroupOffsets& offsets, const Options& options);
// Returns lines about the oldest open transactions that hide messages of the command's topic or partition. The text is empty if
// there are none, or if no member responds quickly.
std::string transactions_holding_topic(const std::vector<std::string>& members, const Options& options);

}  // namespace bellwether::ctl
