#include "ctl/topics/job_retention.hpp"

#include <algorithm>
#include <cstddef>
#include <nlohmann/json.hpp>
#include <optional>
#include <vector>

#include "base/ascii.hpp"
#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "client/offset_commits.hpp"
#include "ctl/commands.hpp"
#include "ctl/topics/queue_view.hpp"
#include "ctl/topics/topic_commands.hpp"
#include "protocol/group_configs.hpp"
#include "settings/shell_word.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

// A config that a change removes is null.
std::string text_of_config(const Json& configs, std::string_view name) {
  const auto found = configs.find(name);
  return found != configs.end() && found->is_string() ? std::string(trim_blanks(found->get<std::string>()))
                                                      : "";
}

std::optional<std::uint64_t> retention_ms_of(const Json& topic) {
  return topic.value("cleanup", "delete") == "compact" ? std::nullopt : number_at(topic, "retention_ms");
}

std::string keep_command(const Json& topic, const char* value) {
  return "bellwetherctl topic " + cell(topic, "name") + " --config " + std::string(keep_unfinished_config) +
         "=" + value;
}

Result<void> compare_delay(const std::string& group, std::uint64_t delay_ms, const Json& topic) {
  const auto retention_ms = retention_ms_of(topic);
  if (delay_ms == 0 || !retention_ms || *retention_ms > delay_ms || keeps_jobs(topic)) return {};
  return failure(
      std::errc::invalid_argument,
      "with a delay of " + duration_in_words(delay_ms) + " and a retention of " +
          duration_in_words(*retention_ms) + ", the jobs of " + cell(topic, "name") +
          " would be deleted before the group " + printable(group) +
          " gets them; make the retention longer than the delay, or let it spare unfinished jobs: " +
          keep_command(topic, "true"));
}

// Returns the group's entry for the topic, or null.
Json entry_for(const Json& group, const Json& topic) {
  for (const Json& entry : group.at("topics")) {
    if (entry.at("topic") == topic.at("name")) return entry;
  }
  return {};
}

std::vector<Json> share_groups(const Options& options) {
  const auto all = ask_for_json(options, {.target = "/v1/groups"});
  std::vector<Json> groups = all ? all->at("groups").get<std::vector<Json>>() : std::vector<Json>();
  std::erase_if(groups, [](const Json& group) { return !is_share_group(group); });
  return groups;
}

// The list of groups lacks their configs.
Json configs_of(const Options& options, const Json& group) {
  const auto one =
      ask_for_json(options, {.target = client::path_of_group(group.at("name").get<std::string>())});
  return one ? one->value("configs", Json::object()) : Json::object();
}

}  // namespace

bool keeps_jobs(const Json& topic) {
  return ascii::equals_ignoring_case(
      text_of_config(topic.value("configs", Json::object()), keep_unfinished_config), "true");
}

std::uint64_t delay_ms_in(const Json& configs) {
  const std::int64_t delay_ms =
      parse_config_integer(text_of_config(configs, delivery_delay_config)).value_or(0);
  return static_cast<std::uint64_t>(std::max<std::int64_t>(delay_ms, 0));
}

Result<void> check_delay(const Options& options, const std::string& group, std::uint64_t delay_ms,
                         const std::string& topic) {
  if (delay_ms == 0) return {};
  const auto found = ask_for_json(options, {.target = "/v1/topics/" + topic + "?brief"});
  return found ? compare_delay(group, delay_ms, *found) : Result<void>();
}

Result<void> check_delay_in_topics(const Options& options, const Json& group, std::uint64_t delay_ms) {
  for (const Json& entry : group.at("topics")) {
    if (auto checked = check_delay(options, group.at("name"), delay_ms, entry.at("topic")); !checked)
      return checked;
  }
  return {};
}

Result<void> check_delays_of_groups(const Options& options, const Json& topic) {
  if (!retention_ms_of(topic) || keeps_jobs(topic)) return {};
  for (const Json& group : share_groups(options)) {
    if (entry_for(group, topic).is_null()) continue;
    if (auto checked = compare_delay(group.at("name"), delay_ms_in(configs_of(options, group)), topic);
        !checked)
      return checked;
  }
  return {};
}

void warn_of_holds(const Options& options, const Json& topic) {
  constexpr std::size_t named_max = 5;
  if (!retention_ms_of(topic) || !keeps_jobs(topic)) return;
  const bool takes_letters = topic.at("configs").contains(dead_letter_allowance_config);
  std::size_t named = 0;
  for (const Json& group : share_groups(options)) {
    if (named >= named_max) break;
    const std::string name = printable(settings::shell_word(group.at("name").get<std::string>()));
    const Json entry = entry_for(group, topic);
    // The lag leaves out the jobs that are not due yet.
    if (entry.is_object() && (entry.at("lag") != 0 || number_at(entry.at("jobs"), "delayed") > 0U)) {
      ++named;
      warn("the retention spares the oldest unfinished job of the group " + name +
           ", and all later messages");
    }
    if (takes_letters && number_at(group, "letters_to_redrive") > 0U &&
        topic.at("name") == text_of_config(configs_of(options, group), dead_letter_topic_config)) {
      ++named;
      warn("the retention spares the dead letters of the group " + name +
           " until they are redriven, or given up by: bellwetherctl redrive " + name + " --discard");
    }
  }
  if (named > 0)
    warn("to let the retention delete them, which loses these jobs: " + keep_command(topic, "false"));
}

}  // namespace bellwether::ctl
