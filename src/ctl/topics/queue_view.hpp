// ctl/topics/queue_view.hpp: shows share groups, with their waiting, running and failed jobs.
// Threads: one.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "ctl/options.hpp"

namespace bellwether::ctl {

bool is_share_group(const nlohmann::json& group);
// Gets one group or the list of groups. Only the leader knows the running jobs, so a follower's response about a share
// group is replaced by the leader's, if the leader can be reached.
Result<nlohmann::json> ask_about_groups(const Options& options, const std::string& path);

// Takes the groups of /v1/groups, and returns an empty text if none is a share group.
std::string share_groups_table(const nlohmann::json& groups);
// Takes the response of /v1/groups/NAME.
std::string share_group_tables(const nlohmann::json& group);

// Returns the table of the list `unfinished`, or says why there is none.
std::string unfinished_jobs_table(const nlohmann::json& group);

}  // namespace bellwether::ctl
