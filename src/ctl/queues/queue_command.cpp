// bellwetherctl queue and queues (docs/queues.md).
#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "base/printable.hpp"
#include "client/offset_commits.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/cluster/problems_view.hpp"
#include "ctl/commands.hpp"
#include "ctl/topics/queue_view.hpp"
#include "ctl/topics/topic_commands.hpp"
#include "protocol/group_configs.hpp"
#include "settings/shell_word.hpp"
#include "state/tables.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

// Each step looks first, so the command can be repeated after any failure.
class QueueSetup {
 public:
  explicit QueueSetup(const Options& options)
      : options_(options), name_(log_name_in(options)), path_(client::path_of_group(name_)) {}

  Result<void> run() {
    if (auto seen = look_at_group(); !seen) return seen;
    if (serves_other_topics() && options_.log.parts) {
      return failure(
          std::errc::invalid_argument,
          "--partitions cannot be used, because the group " + name_ +
              " reads other topics; use bellwetherctl topic TOPIC --partitions N for each of them");
    }
    const bool sets_mode = group_.is_null() || options_.log.configs.contains(std::string(window_mode_config));
    const std::uint32_t level = sets_mode ? cluster_level() : 0;
    auto configured = add_configs().and_then([this] { return add_window_mode(); });
    if (level != 0 && level < state::sparse_windows_level && !config(window_mode_config).empty()) {
      const std::string line =
          "raised the cluster to level " + std::to_string(state::sparse_windows_level) +
          " for share.window.mode, so its members cannot go back to a release without that level";
      changes_ += line + "\n";
      if (options_.json) warn(line);
    }
    return configured.and_then([this] { return serves_other_topics() ? Result<void>() : add_topics(); });
  }

  const std::string& path() const { return path_; }
  // Returns a line for each change.
  const std::string& changes() const { return changes_; }
  std::string config(std::string_view name) const { return configs_.value(std::string(name), ""); }

 private:
  // Returns 0 if the level is unknown.
  std::uint32_t cluster_level() const {
    const auto status = status_of_any(options_);
    return status ? status->level : 0;
  }

  Result<void> look_at_group() {
    const auto response = ask_http(options_.members, options_.timeout, {.target = path_}, terms_about_logs());
    const auto json = response.and_then(json_about_logs);
    if (!json) return response && response->status == 404 ? Result<void>() : tl::unexpected(json.error());
    group_ = Json::parse(*json);
    if (is_share_group(group_)) return {};
    return failure(std::errc::file_exists, "there is a consumer group " + name_ +
                                               "; give the queue another name, or remove that group");
  }

  bool has_own_topic() const {
    const Json topics = group_.is_object() ? group_.at("topics") : Json::array();
    return std::any_of(topics.begin(), topics.end(),
                       [this](const Json& one) { return one.at("topic") == name_; });
  }

  // Such a group was set up by other means, and its user only wants to see or to configure it.
  bool serves_other_topics() const {
    return group_.is_object() && !group_.at("topics").empty() && !has_own_topic();
  }

  Result<void> put_configs(const Json& edits) {
    const Json body = {{"configs", edits}};
    return ask_for_json(options_, {"PUT", path_, body.dump()}).map([this](const Json& group) {
      configs_ = group.at("configs");
    });
  }

  // Configs may exist before their group, and only a change without edits returns them then.
  Result<void> add_configs() {
    if (auto read = put_configs(Json::object()); !read) return read;
    Json edits = {{offset_reset_config, "earliest"},
                  {dead_letter_topic_config, name_ + ".dead"},
                  {dead_letter_copy_config, "true"},
                  {retry_backoff_config, "5000"},
                  {worker_limit_config, "1"}};
    // `work` gives a group that it creates only these configs, and leaves the others to this command.
    const Json configs_of_work = {{dead_letter_topic_config, name_ + ".dead"},
                                  {dead_letter_copy_config, "true"}};
    // A config that is missing from a finished queue was removed on purpose.
    const bool is_finished =
        has_own_topic() && config(dead_letter_topic_config) == name_ + ".dead" && configs_ != configs_of_work;
    if (is_finished || serves_other_topics()) edits.clear();
    for (const auto& known : configs_.items()) edits.erase(known.key());
    for (const auto& [name, value] : options_.log.configs) {
      edits[name] = value.empty() ? Json() : Json(value);
      if (config(name) == value) edits.erase(name);
    }
    if (edits.empty()) return {};
    if (auto stored = put_configs(edits); !stored) return stored;
    if (group_.is_object()) {
      for (const auto& edit : edits.items())
        changes_ += "changed the config " + printable(edit.key()) + " of the group " + name_ + "\n";
    }
    return {};
  }

  // A group that exists keeps its mode.
  Result<void> add_window_mode() {
    const std::string name(window_mode_config);
    if (group_.is_object() || configs_.contains(name) || options_.log.configs.contains(name)) return {};
    return put_configs({{name, "unfinished"}});
  }

  Result<void> add_topics() {
    return add_dead_letter_topic()
        .and_then([this] { return add_topic(name_, options_.log.parts, false); })
        .and_then([this] { return add_starts(); });
  }

  Result<void> add_dead_letter_topic() {
    const std::string topic = config(dead_letter_topic_config);
    return topic.empty() ? Result<void>() : add_topic(topic, std::nullopt, true);
  }

  Result<void> add_topic(const std::string& topic, std::optional<std::uint32_t> partitions,
                         bool takes_letters) {
    const auto found = ask_about_topic(options_, topic);
    if (!found && found.error().code != no_such_topic) return tl::unexpected(found.error());
    Json change = Json::object();
    if (!found || partitions.value_or(0) > found->partitions) change["partitions"] = partitions.value_or(1);
    const std::string allowance(dead_letter_allowance_config);
    if (takes_letters &&
        !(found && Json::parse(found->json).value("configs", Json::object()).contains(allowance)))
      change["configs"][allowance] = "true";
    if (change.empty()) return {};
    return ask_about_topic(options_, topic, change.dump()).map([&](const TopicFacts& /*changed*/) {
      changes_ += (found ? "changed the topic " : "created the topic ") + topic + "\n";
    });
  }

  // With its starts the group counts the jobs that wait, and those that are lost, before any worker has run. A group
  // with members cannot be reset, so its workers store the starts.
  Result<void> add_starts() {
    const std::string start = config(offset_reset_config);
    if (has_own_topic() || (group_.is_object() && group_.at("members") != 0)) return {};
    Json reset = {{"type", "share"}, {"offset", start == "latest" ? "latest" : "earliest"}};
    if (start.starts_with("by_duration")) {
      const ShareSettings settings(std::string(offset_reset_config) + "=" + start + "\n");
      reset = {{"type", "share"}, {"since", std::to_string(settings.start_ago_ms) + "ms"}};
    }
    return ask_for_json(options_, {"PUT", path_ + "/" + name_, reset.dump()})
        .map([this](const Json& /*moved*/) {
          changes_ +=
              (group_.is_object() ? "added the topic to the share group " : "created the share group ") +
              name_ + "\n";
        });
  }

  const Options& options_;
  const std::string name_;
  const std::string path_;
  // The group is null if it did not exist.
  Json group_;
  Json configs_ = Json::object();
  std::string changes_;
};

}  // namespace

int run_queue(const Options& options) {
  QueueSetup setup(options);
  const auto group = setup.run().and_then([&] { return ask_about_groups(options, setup.path()); });
  if (!group) {
    if (!options.json) print(setup.changes());
    return not_done(group.error().what);
  }
  if (options.json) return print(group->dump(-1, ' ', true) + "\n");
  const std::string name = log_name_in(options);
  std::string text = setup.changes() + (setup.changes().empty() ? "" : "\n") + share_group_tables(*group);
  if (setup.config(worker_limit_config) == "1") {
    text +=
        "\nEach worker takes one job at a time. For jobs that take less than a second, raise that limit:\n" +
        ("  bellwetherctl queue " + settings::shell_word(name)) + " --config " +
        std::string(worker_limit_config) + "=100\n";
  }
  return print(text + problems_of("group", name, options));
}

int run_queues(const Options& options) {
  auto response = ask_about_groups(options, "/v1/groups");
  if (!response) return not_done(response.error().what);
  if (options.json) {
    std::erase_if(response->at("groups").get_ref<Json::array_t&>(), std::not_fn(is_share_group));
    return print(response->dump(-1, ' ', true) + "\n");
  }
  const std::string table = share_groups_table(response->at("groups"));
  return print(table.empty() ? "there are no queues; bellwetherctl queue NAME creates one\n" : table);
}

}  // namespace bellwether::ctl
