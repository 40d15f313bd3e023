// ctl/topics/topic_commands.hpp: bellwetherctl topics and topic (docs/topics.md), and the steps that the group commands share
// with them.
#pragma once

#include <nlohmann/json_fwd.hpp>

#include "ctl/http_calls.hpp"

namespace bellwether::ctl {

using FormatResponse = std::function<std::string(const nlohmann::json&, const Options&)>;
using DescribeLoss = std::function<std::string(const nlohmann::json&)>;

Result<nlohmann::json> ask_for_json(const Options& options, const client::HttpCall& call);
// Prints the response unchanged with --json, and otherwise the text that `show` makes of it.
int print_answer(const Options& options, const client::HttpCall& call, const FormatResponse& show);
// Deletes a topic or a group. The confirmation prompt says what would be lost.
int remove_if_meant(const Options& options, const std::string& path, const std::string& what,
                    const DescribeLoss& loss);
// Returns true for `topic list` and `group list`, unless a topic or group really has that name.
bool asks_for_list(const Options& options, const std::string& path);

// These functions accept a field that is missing or null.
std::optional<std::uint64_t> number_at(const nlohmann::json& object, const char* name);
std::string cell(const nlohmann::json& object, const char* name);
std::string duration_cell(const nlohmann::json& topic, const char* name);
// Returns the table with an empty line after it, or an empty text if no config is set.
std::string configs_table(const nlohmann::json& object);

}  // namespace bellwether::ctl
