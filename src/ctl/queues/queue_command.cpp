// bellwetherctl queue and queues (docs/queues.md).
#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "base/printable.hpp"
#include "client/offset_commits.hpp"
#include "ctl/cluster/problems_view.hpp"
#include "ctl/commands.hpp"
#include "ctl/queues/letter_copies.hpp"
#include "ctl/topics/job_retention.hpp"
#include "ctl/topics/queue_view.hpp"
#include "ctl/topics/timer_commands.hpp"
#include "ctl/topics/topic_commands.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_name.hpp"
#include "settings/shell_word.hpp"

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
    auto done = options_.pauses || options_.resumes ? set_pause() : add_missing();
    if (done && options_.timer.enables) done = add_timers();
    return done;
  }

  const std::string& path() const { return path_; }
  // Returns a line for each change.
  const std::string& changes() const { return changes_; }
  std::string config(std::string_view name) const { return configs_.value(std::string(name), ""); }

 private:
  Result<void> add_missing() {
    return add_configs().and_then([this] { return add_window_mode(); }).and_then([this] {
      return add_topics();
    });
  }

  // A mistyped name must not create a paused queue while the real one runs on, so these flags add nothing.
  Result<void> set_pause() {
    if (!group_.is_object())
      return failure(std::errc::no_such_file_or_directory,
                     "there is no queue " + name_ + "; bellwetherctl queues lists them");
    return put_configs({{delivery_paused_config, options_.pauses ? Json("true") : Json()}}).transform([this] {
      changes_ += (options_.pauses ? "paused the queue " : "resumed the queue ") + name_ + "\n";
    });
  }

  Result<void> look_at_group() {
    const auto response = ask_http(options_.members, options_.timeout, {.target = path_}, terms_about_logs());
    const auto json = response.and_then(json_about_logs);
    if (!json) return response && response->status == 404 ? Result<void>() : std::unexpected(json.error());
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
    return ask_for_json(options_, {"PUT", path_, body.dump()}).transform([&](const Json& group) {
      configs_ = group.at("configs");
    });
  }

  // A config that is missing from a finished queue was removed on purpose. `work` and `take` give a group only some
  // configs, and leave the others to this command.
  bool is_finished() const {
    Json others = configs_;
    for (const std::string_view name : {dead_letter_topic_config, dead_letter_copy_config,
                                        dead_letter_source_config, delivery_paused_config})
      others.erase(name);
    if (configs_.contains(failed_records_config)) {
      for (const std::string_view name : {failed_records_config, retry_backoff_config, window_mode_config})
        others.erase(name);
    }
    return has_own_topic() && config(dead_letter_topic_config) == name_ + ".dead" && !others.empty();
  }

  Json configs_for_failures() const {
    std::string topic = name_;
    if (serves_other_topics())
      topic = group_.at("topics").size() == 1 ? group_.at("topics").front().value("topic", "") : "";
    Json chosen = configs_;
    for (const auto& [name, value] : options_.log.configs) chosen[name] = value;
    Json edits =
        edit_for_copies(chosen, token_, topic.empty() ? std::vector<std::string>() : std::vector{topic});
    edits.update({{dead_letter_topic_config, name_ + ".dead"}, {retry_backoff_config, "5000"}});
    return edits;
  }

  Json usual_configs() const {
    if (serves_other_topics() || is_finished()) return Json::object();
    Json usual = configs_for_failures();
    usual.update({{offset_reset_config, "earliest"}, {worker_limit_config, "1"}});
    return usual;
  }

  // A group of other topics with neither back-off nor dead letters drops its jobs in any outage. The back-off that `take`
  // sets beside share.failed.records is no choice of the user's. A refusal must not keep the command from showing the group.
  void protect_bare_group() {
    const bool has_own_backoff =
        configs_.contains(retry_backoff_config) && !configs_.contains(failed_records_config);
    if (!serves_other_topics() || has_own_backoff || configs_.contains(dead_letter_topic_config) ||
        options_.log.configs.contains(std::string(dead_letter_topic_config)) || !is_log_name(name_ + ".dead"))
      return;
    Json edits = configs_for_failures();
    for (const auto& known : configs_.items()) edits.erase(known.key());
    for (const auto& [name, value] : options_.log.configs) edits.erase(name);
    if (const auto changed = change_configs(edits); !changed)
      warn("the group " + name_ + " gets no dead letters: " + changed.error().what);
  }

  // Only a new delay or a new topic is checked, so the command can still show and repair a group whose jobs expire.
  Result<void> check_retentions(const Json& edits) const {
    const bool sets_delay = edits.contains(delivery_delay_config);
    const std::uint64_t delay_ms = delay_ms_in(sets_delay ? edits : configs_);
    if (has_own_topic() || serves_other_topics())
      return sets_delay ? check_delay_in_topics(options_, group_, delay_ms) : Result<void>();
    return check_delay(options_, name_, delay_ms, name_);
  }

  // Configs may exist before their group, and only a change without edits returns them then.
  Result<void> add_configs() {
    if (auto read = put_configs(Json::object()); !read) return read;
    const auto token = ask_for_json(options_, {.target = "/v1/token"});
    if (!token) return std::unexpected(token.error());
    token_ = *token;
    Json edits = usual_configs();
    for (const auto& known : configs_.items()) edits.erase(known.key());
    for (const auto& [name, value] : options_.log.configs) {
      edits[name] = value.empty() ? Json() : Json(value);
      if (config(name) == value) edits.erase(name);
    }
    if (auto checked = check_retentions(edits); !checked) return checked;
    protect_bare_group();
    return edits.empty() ? Result<void>() : change_configs(edits);
  }

  Result<void> change_configs(const Json& edits) {
    // The topic of the letters comes first, or a running group would skip the jobs that fail meanwhile.
    if (const Json letters = edits.value(dead_letter_topic_config, Json());
        group_.is_object() && letters.is_string()) {
      if (auto added = add_dead_letter_topic(letters); !added) return added;
    }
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
    if (serves_other_topics()) return {};
    return add_dead_letter_topic(config(dead_letter_topic_config))
        .and_then([this] { return add_topic(name_, options_.log.parts, false); })
        .and_then([this] { return check_retentions(Json::object()); })
        .and_then([this] { return add_starts(); });
  }

  Result<void> add_timers() {
    if (serves_other_topics())
      return failure(std::errc::invalid_argument,
                     "--timers cannot be used, because the group " + name_ +
                         " reads other topics; use bellwetherctl topic TOPIC --timers for each of them");
    return enable_timers(options_, name_).transform([this](const std::string& lines) { changes_ += lines; });
  }

  Result<void> add_dead_letter_topic(const std::string& topic) {
    if (!is_log_name(topic) || std::exchange(letters_, topic) == topic) return {};
    return add_topic(topic, std::nullopt, true);
  }

  Result<void> add_topic(const std::string& topic, std::optional<std::uint32_t> partitions,
                         bool takes_letters) {
    const auto found = ask_about_topic(options_, topic);
    if (!found && found.error().code != no_such_topic) return std::unexpected(found.error());
    const Json configs = found ? Json::parse(found->json).value("configs", Json::object()) : Json::object();
    Json change = Json::object();
    if (!found || partitions.value_or(0) > found->partitions) change["partitions"] = partitions.value_or(1);
    if (takes_letters && !configs.contains(dead_letter_allowance_config))
      change["configs"][dead_letter_allowance_config] = "true";
    const std::string line = (found ? "changed the topic " : "created the topic ") + topic + "\n";
    const bool should_keep_jobs =
        (!found || topic == name_ + ".dead") && !configs.contains(keep_unfinished_config);
    if (should_keep_jobs) {
      const auto is_stored = put_keeping_jobs(topic, change);
      if (!is_stored) return std::unexpected(is_stored.error());
      if (*is_stored) return changes_ += line, Result<void>();
    }
    if (!change.empty()) {
      if (const auto changed = ask_about_topic(options_, topic, change.dump()); !changed)
        return std::unexpected(changed.error());
      changes_ += line;
    }
    if (should_keep_jobs) {
      warn("a retention of " + topic +
           " would also delete unfinished jobs; with a token that may manage the topic, run: bellwetherctl "
           "topic " +
           topic + " --config " + std::string(keep_unfinished_config) + "=true");
    }
    return {};
  }

  // Makes the change together with share.keep.unfinished. Returns false, and changes nothing, if the token may not set that config.
  Result<bool> put_keeping_jobs(const std::string& topic, Json change) {
    change["configs"][keep_unfinished_config] = "true";
    const auto response = ask_http(options_.members, options_.timeout,
                                   {"PUT", "/v1/topics/" + topic, change.dump()}, {}, Retry::writes_too);
    if (response && response->status == 403) return false;
    return response.and_then(json_about_logs).transform([](const std::string& /*json*/) { return true; });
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
        .transform([this](const Json& /*moved*/) {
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
  // This is the response of GET /v1/token.
  Json token_ = Json::object();
  std::string changes_;
  // This dead-letter topic has been seen to already.
  std::string letters_;
};

}  // namespace

int run_queue(const Options& options) {
  QueueSetup setup(options);
  auto group = setup.run().and_then([&] { return ask_about_groups(options, setup.path()); });
  if (!group) {
    if (!options.json) print(setup.changes());
    const char* state =
        setup.changes().empty() ? "" : "the queue is incomplete, and another run goes on with it: ";
    return not_done(state + group.error().what);
  }
  add_timers_to_groups(options, *group);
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
  add_timers_to_groups(options, *response);
  if (options.json) {
    std::erase_if(response->at("groups").get_ref<Json::array_t&>(), std::not_fn(is_share_group));
    return print(response->dump(-1, ' ', true) + "\n");
  }
  const std::string table = share_groups_table(response->at("groups"));
  return print(table.empty() ? "there are no queues; bellwetherctl queue NAME creates one\n" : table);
}

}  // namespace bellwether::ctl
