// ctl/topics/job_retention.hpp: what the commands check and say where a topic's retention meets share groups (QU24).
// Threads: one.
#pragma once

#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

#include "ctl/options.hpp"

namespace bellwether::ctl {

// A `topic` is a response of /v1/topics/NAME, and a `group` one of /v1/groups/NAME.
bool keeps_jobs(const nlohmann::json& topic);
// Returns the delay that these configs of a group set, or 0.
std::uint64_t delay_ms_in(const nlohmann::json& configs);

// The next three functions fail if the retention would delete a group's jobs before they are due. A topic or a group that
// the token cannot read is left to `doctor`.
Result<void> check_delay(const Options& options, const std::string& group, std::uint64_t delay_ms,
                         const std::string& topic);
Result<void> check_delay_in_topics(const Options& options, const nlohmann::json& group,
                                   std::uint64_t delay_ms);
// The topic has the fields and configs that a change would give it.
Result<void> check_delays_of_groups(const Options& options, const nlohmann::json& topic);

// Says which groups keep the topic's messages from expiring, and how to release them.
void warn_of_holds(const Options& options, const nlohmann::json& topic);

}  // namespace bellwether::ctl
