// ctl/queues/letter_copies.hpp: chooses the config that gives a new queue's dead letters a copy of their job
// (docs/queue-reference.md).
// Threads: no state.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

namespace bellwether::ctl {

// Returns the edit as a JSON object, which is empty if `configs` has a choice already. `token` is the response of
// GET /v1/token. `topic` is the group's only topic, or empty if it has several.
nlohmann::json edit_for_copies(const nlohmann::json& configs, const nlohmann::json& token,
                               const std::string& topic);

}  // namespace bellwether::ctl
