// ctl/status_view.hpp: the cluster as a small table and a few sentences.
// Threads: one.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "ctl/options.hpp"
#include "protocol/packets.hpp"

namespace bellwether::ctl {

// Who looks. The commands that the view names have to work for him, and what he does himself is no news to him.
struct Viewer {
  bool has_colour = false;
  std::string login;  // " --secret FILE", as this command was given it; empty: nothing
  std::string name;   // by which the nodes know this command; empty: by none of its own
};

Viewer viewer_of(const Options& options);

struct TopicTotals {
  // The summary is empty if the only topic is `messages`, which the status describes.
  std::string summary;
  std::uint64_t kept = 0;
  std::uint64_t appended = 0;
};
// Sums up the member's topics. Returns nullopt if it lists none to this token, or does not respond within a second.
std::optional<TopicTotals> topic_totals_at(const std::string& address);
// `topics` is such a summary. `problems` is nullopt if the list was not fetched, and the status's own warnings are shown then.
std::string show_status(const StatusAnswer& status, const Viewer& viewer, const std::string& topics = {},
                        const std::optional<std::string>& problems = {});
// The members, and what to do about those that are silent for long.
std::string show_members_and_advice(const StatusAnswer& status, const Viewer& viewer);
std::string show_members(const std::vector<MemberStatus>& members, bool colour);

}  // namespace bellwether::ctl
