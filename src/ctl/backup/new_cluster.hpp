// ctl/backup/new_cluster.hpp: the flags and the advice that `restore` and `recover` share.
#pragma once

#include <string>
#include <vector>

#include "ctl/options.hpp"
#include "settings/flag.hpp"
#include "state/topics.hpp"

namespace bellwether::ctl {

settings::Flag skip_offsets_flag(Options& options);
settings::Flag accept_clock_flag(Options& options);

// Prints what a recovery would do, and asks for consent. Returns an empty string if the operator agrees.
std::string why_no_recovery(const Options& options, const std::string& plan, const std::string& cluster);

// Returns a line about ResetCluster::skips, or nothing if there are none.
std::string line_about_skips(const state::Topics& topics, const std::vector<Offset>& skips);
// Returns the list with which both commands end.
std::string advice_for_applications(const state::Topics& topics, const std::vector<Offset>& skips);

}  // namespace bellwether::ctl
