#include "ctl/queues/worker_group.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.hpp"
#include "base/printable.hpp"
#include "client/offset_commits.hpp"
#include "ctl/commands.hpp"
#include "ctl/queues/letter_copies.hpp"
#include "ctl/topics/queue_view.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_name.hpp"
#include "settings/shell_word.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

std::string config_in(const Json& object, std::string_view name) {
  return object.value("configs", Json::object()).value(std::string(name), "");
}

class WorkerGroup {
 public:
  WorkerGroup(CallMember call, std::string group, std::vector<std::string> topics)
      : call_(std::move(call)),
        group_(std::move(group)),
        topics_(std::move(topics)),
        path_(client::path_of_group(group_)) {}

  asio::awaitable<void> prepare() {
    // The first take explains a missing topic, a consumer group and a lack of permissions.
    for (const std::string& name : topics_) {
      const Reply topic = co_await ask("GET", "/v1/topics/" + name, "");
      if (topic.status != 200) co_return;
    }
    const Reply group = co_await ask("GET", path_, "");
    if (group.status == 200 && topics_.size() > 1) co_await add_copied_topics(group.body);
    if (group.status != 404) co_return;
    const Reply configs = co_await ask_for_configs();
    if (configs.status == 200 && config_in(configs.body, dead_letter_topic_config).empty())
      co_await add_dead_letters(configs.body);
  }

  asio::awaitable<void> check() {
    Reply configs = co_await ask("GET", path_, "");
    if (configs.status == 200 && !configs.body.contains("configs")) configs = co_await ask_for_configs();
    if (configs.status != 200) co_return;
    warn_of_pause_and_copies(configs.body);
    const std::string failed_records = config_in(configs.body, failed_records_config);
    const auto complain = [&](const std::string& reason, const std::string& remedy) {
      warn(printable("the group " + group_ + " drops " + (failed_records == "retry" ? "rejected" : "failed") +
                     " jobs, because " + reason + "; to keep them, run: bellwetherctl " + remedy));
    };
    const std::string letters = config_in(configs.body, dead_letter_topic_config);
    if (letters.empty()) {
      // `queue` leaves a group of other topics alone once its user has chosen a back-off.
      const bool needs_names = !std::ranges::contains(topics_, group_) && failed_records.empty() &&
                               !config_in(configs.body, retry_backoff_config).empty();
      std::string names;
      if (needs_names) {
        const Reply token = co_await ask("GET", "/v1/token", "");
        const Json copies = edit_for_copies(Json::object(), token.body, topics_);
        names = " --config " + copies.begin().key() + "=" + copies.front().get<std::string>() + " --config " +
                std::string(dead_letter_topic_config) + "=" + letters_name();
      }
      complain("it has no dead-letter topic", "queue " + settings::shell_word(group_) + names);
      co_return;
    }
    const Reply found = co_await ask("GET", "/v1/topics/" + letters, "");
    if (found.status == 404 || (found.status == 200 && !takes_letters(found))) {
      complain("its dead-letter topic " + letters +
                   (found.status == 404 ? " does not exist" : " does not allow dead letters"),
               "topic " + letters + " --config " + std::string(dead_letter_allowance_config) + "=true");
    }
  }

  std::optional<client::HttpFailure> failure;

 private:
  struct Reply {
    // The status is 0 once a call has failed.
    int status = 0;
    Json body = Json::object();
  };

  void warn_of_pause_and_copies(const Json& group) const {
    const std::string queue = "bellwetherctl queue " + settings::shell_word(group_);
    if (ascii::equals_ignoring_case(config_in(group, delivery_paused_config), "true"))
      warn(printable("the group " + group_ + " is paused, and delivers no jobs until: " + queue +
                     " --resume"));
    if (config_in(group, dead_letter_source_config).empty()) return;
    if (edit_for_copies(group.at("configs"), Json::object(), topics_).empty()) return;
    warn(printable("the dead letters of the group " + group_ +
                   " lack the jobs of some of these topics; with a token that may view all topics, run: " +
                   queue + " --config " + std::string(dead_letter_copy_config) + "=true"));
  }

  static bool takes_letters(const Reply& topic) {
    return ascii::equals_ignoring_case(config_in(topic.body, dead_letter_allowance_config), "true");
  }

  asio::awaitable<Reply> ask(const char* method, std::string target, std::string body) {
    Reply reply;
    if (failure) co_return reply;
    client::HttpCall call{method, std::move(target), std::move(body)};
    const client::HttpClient::Outcome response = co_await call_(std::move(call));
    if (!response) {
      failure = response.error();
    } else if (Json parsed = Json::parse(response->body, nullptr, false); parsed.is_object()) {
      reply.status = response->status;
      reply.body = std::move(parsed);
    }
    co_return reply;
  }

  // Configs may exist before their group, and only a change without edits returns them then.
  asio::awaitable<Reply> ask_for_configs() { return ask("PUT", path_, R"({"configs":{}})"); }

  // A queue that copies only its own topic would write letters without their jobs for the other topics of this worker.
  asio::awaitable<void> add_copied_topics(Json group) {
    if (config_in(group, dead_letter_source_config).empty()) co_return;
    Json change;
    change["configs"] = edit_for_copies(group.at("configs"), Json::object(), topics_);
    if (!change["configs"].empty()) co_await ask("PUT", path_, change.dump());
  }

  asio::awaitable<void> add_dead_letters(Json configs) {
    const std::string name = letters_name();
    if (std::ranges::contains(topics_, name)) co_return;
    Reply topic = co_await ask("GET", "/v1/topics/" + name, "");
    if (topic.status == 404) {
      Json settings;
      settings["configs"][dead_letter_allowance_config] = "true";
      settings["configs"][keep_unfinished_config] = "true";
      topic = co_await ask("PUT", "/v1/topics/" + name, settings.dump());
    }
    if (topic.status != 200 || !takes_letters(topic)) co_return;
    const Reply token = co_await ask("GET", "/v1/token", "");
    Json change;
    change["configs"] = edit_for_copies(configs.value("configs", Json::object()), token.body, topics_);
    change["configs"][dead_letter_topic_config] = name;
    co_await ask("PUT", path_, change.dump());
  }

  std::string letters_name() const {
    return (is_log_name(group_ + ".dead") ? group_ : topics_.front()) + ".dead";
  }

  const CallMember call_;
  const std::string group_;
  const std::vector<std::string> topics_;
  const std::string path_;
};

}  // namespace

asio::awaitable<std::optional<client::HttpFailure>> prepare_worker_group(CallMember call, std::string group,
                                                                         std::vector<std::string> topics) {
  WorkerGroup setup(std::move(call), std::move(group), std::move(topics));
  co_await setup.prepare();
  co_return setup.failure;
}

asio::awaitable<void> check_worker_group(CallMember call, std::string group,
                                         std::vector<std::string> topics) {
  WorkerGroup setup(std::move(call), std::move(group), std::move(topics));
  co_await setup.check();
}

}  // namespace bellwether::ctl
