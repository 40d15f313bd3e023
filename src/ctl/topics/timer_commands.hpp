// ctl/topics/timer_commands.hpp: what bellwetherctl does with timers (docs/queue-reference.md).
// Threads: one.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "base/result.hpp"
#include "ctl/options.hpp"
#include "settings/flag.hpp"

namespace bellwether::ctl {

settings::Flag timers_flag(Options& options);
void add_timer_flags(settings::Command& append, Options& options);
settings::Command define_cancel(Options& options);

// Creates NAME.timers, and NAME if that is missing. Returns a line for each change.
Result<std::string> enable_timers(const Options& options, const std::string& name);
// Runs `append` with --delay, --at or --id, for the message of the options or the lines of `input`.
int append_timers(const Options& options, int input);

// Takes a group or a list of groups. Gives the field `timers` to each topic that has timers, and to its group.
void add_timers_to_groups(const Options& options, nlohmann::json& response);
// Returns the cells for the titles "timers" and "overdue", from the field `timers` of a topic or a group.
std::string pending_timers_cell(const nlohmann::json& object);
std::string overdue_timers_cell(const nlohmann::json& object);
// Returns a table with an empty line after it, or an empty text unless this is a topic of timers.
std::string timers_table(const Options& options, const nlohmann::json& topic);

// Fails if the topic has timers enabled, which would fire a copied timer before its tombstone has arrived (TM8).
Result<void> check_takes_no_timers(const Options& options, const std::string& topic);

}  // namespace bellwether::ctl
