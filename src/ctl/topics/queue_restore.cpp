#include "ctl/topics/queue_restore.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/base64.hpp"
#include "base/printable.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/topics/topic_commands.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_configs.hpp"
#include "settings/shell_word.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

Result<std::string> put_for_restore(const Options& options, const std::string& path, const Json& body) {
  const client::HttpCall call{"PUT", path, body.dump(-1, ' ', true, Json::error_handler_t::replace)};
  return ask_http(options.members, options.timeout, call, terms_about_logs(), Retry::writes_too)
      .and_then(json_about_logs);
}

Result<void> check_stopped(const Options& options, const std::string& group) {
  // The member waits until no HTTP worker has called for some seconds, even if the group does not exist.
  client::HttpTerms terms = terms_about_logs();
  terms.held = http_workers_wait;
  const std::string path = client::path_of_group(group) + "?idle=true";
  const auto response = ask_http(options.members, options.timeout, {.target = path}, terms);
  if (response && response->status == 404) return {};
  if (!response || response->status != 409) {
    const auto json = response.and_then(json_about_logs);
    if (!json) return std::unexpected(json.error());
    if (Json::parse(*json).at("members") == 0) return {};
  }
  return failure(std::errc::device_or_resource_busy,
                 "the share group " + printable(group) +
                     " has workers, which would repeat every job: stop them first, or restore a copy with "
                     "--as NAME --no-groups");
}

// Adds the command that sets the configs later.
Error unset_configs(const Options& options, const std::string& group, const Json& configs, Error error) {
  std::string flags;
  for (const auto& config : configs.items())
    flags += " --config " + settings::shell_word(config.key() + "=" + config.value().get<std::string>());
  error.what = "some configs of " + printable(group) + " are not restored: " + error.what +
               ". To set them:\n  bellwetherctl group " + printable(settings::shell_word(group) + flags) +
               " --clusterip " + options.members.front() + options.login;
  return error;
}

Result<void> set_group_configs(const Options& options, const std::string& group, const Json& configs) {
  if (configs.empty()) return {};
  const auto response = put_for_restore(options, client::path_of_group(group), {{"configs", configs}});
  if (response) return {};
  return std::unexpected(unset_configs(options, group, configs, response.error()));
}

}  // namespace

Result<void> check_no_workers(const Options& options, const state::ConsumerGroups& groups,
                              const state::Topic& topic) {
  Result<void> checked;
  groups.visit([&](const state::ConsumerGroup& group) {
    const auto has_start = [&group](PartitionId id) { return group.find(id) != nullptr; };
    if (checked && group.is_share() && std::ranges::any_of(topic.partitions, has_start))
      checked = check_stopped(options, group.name());
  });
  return checked;
}

Result<void> restore_starts(const Options& options, const std::string& group, const std::string& topic,
                            TopicId topic_id, const client::OffsetCommits::Offsets& starts) {
  Json body = {{"type", "share"}, {"back", true}, {"topic_id", number(topic_id)}};
  // A partition without a start was added after the group subscribed, so all its jobs are waiting (QU5).
  for (const auto& start : starts) body["offset"].push_back(start.value_or(0));
  const auto reset = put_for_restore(options, client::path_of_group(group) + "/" + topic, body);
  if (!reset) return std::unexpected(reset.error());
  return {};
}

Result<void> restore_window(const Options& options, const std::string& group, const std::string& topic,
                            TopicId topic_id, std::uint32_t partition, Offset start,
                            const state::ShareWindow& window) {
  const Json body = {{"type", "share"},        {"back", true},    {"topic_id", number(topic_id)},
                     {"partition", partition}, {"offset", start}, {"window", to_base64(window.encode())}};
  return put_for_restore(options, client::path_of_group(group) + "/" + topic, body)
      .transform([](const std::string& /*json*/) {});
}

std::uint64_t delivery_delay_ms(const Options& options, const state::ConsumerGroup& group) {
  const auto found = ask_for_json(options, {.target = client::path_of_group(group.name())});
  if (!found || !found->contains("configs")) return ShareSettings(group.configs()).delay_ms;
  const std::string delay = found->at("configs").value(std::string(delivery_delay_config), "0");
  return static_cast<std::uint64_t>(parse_config_integer(delay).value_or(0));
}

Result<void> restore_group_configs(const Options& options, const state::ConsumerGroup& group) {
  if (group.configs().empty()) return {};
  const auto present =
      put_for_restore(options, client::path_of_group(group.name()), {{"configs", Json::object()}})
          .transform([](const std::string& json) { return Json::parse(json).at("configs"); });
  Json configs = Json::object();
  for (const auto& [name, value] : list_configs(group.configs())) {
    if (!present || !present->contains(std::string(name))) configs[std::string(name)] = std::string(value);
  }
  // Without the cluster's values, the change could overwrite newer ones.
  if (!present) return std::unexpected(unset_configs(options, group.name(), configs, present.error()));
  return set_group_configs(options, group.name(), configs);
}

}  // namespace bellwether::ctl
