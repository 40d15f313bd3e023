#include "ctl/topics/queue_restore.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/printable.hpp"
#include "ctl/http_calls.hpp"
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
    if (!json) return tl::unexpected(json.error());
    if (Json::parse(*json).at("members") == 0) return {};
  }
  return failure(std::errc::device_or_resource_busy,
                 "the share group " + printable(group) +
                     " has workers, which would repeat every job: stop them first, or restore a copy with "
                     "--as NAME --no-groups");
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
  if (!reset) return tl::unexpected(reset.error());
  return {};
}

Result<void> restore_group_configs(const Options& options, const state::ConsumerGroup& group) {
  if (group.configs().empty()) return {};
  const std::string path = client::path_of_group(group.name());
  Json change = {{"configs", Json::object()}};
  auto response = put_for_restore(options, path, change);
  const Json present = response ? Json::parse(*response) : change;
  std::string flags;
  for (const auto& [name, value] : list_configs(group.configs())) {
    if (present.at("configs").contains(std::string(name))) continue;
    change["configs"][std::string(name)] = std::string(value);
    flags += " --config " + settings::shell_word(std::string(name) + "=" + std::string(value));
  }
  if (response) response = put_for_restore(options, path, change);
  if (response) return {};
  return failure(response.error().code, "the configs of " + printable(group.name()) + " are not restored: " +
                                            response.error().what + ". To set them:\n  bellwetherctl group " +
                                            printable(settings::shell_word(group.name()) + flags) +
                                            " --clusterip " + options.members.front() + options.login);
}

}  // namespace bellwether::ctl
