// ctl/queues/letter_copies.hpp: chooses the config that gives a new queue's dead letters a copy of their job
// (docs/queue-reference.md).
// Threads: no state.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>
#include <vector>

namespace bellwether::ctl {

// Returns the edit as a JSON object, which is empty if `configs` has a choice for these topics already. `token` is the
// response of GET /v1/token. `topics` are those that the group reads, or none if they are unknown.
nlohmann::json edit_for_copies(const nlohmann::json& configs, const nlohmann::json& token,
                               const std::vector<std::string>& topics);

}  // namespace bellwether::ctl
