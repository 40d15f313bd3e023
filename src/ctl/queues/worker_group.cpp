#include "ctl/queues/worker_group.hpp"

#include <nlohmann/json.hpp>
#include <utility>

#include "base/ascii.hpp"
#include "base/printable.hpp"
#include "client/offset_commits.hpp"
#include "ctl/commands.hpp"
#include "ctl/topics/queue_view.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_configs.hpp"
#include "protocol/topic_name.hpp"
#include "settings/shell_word.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

std::string config_in(const Json& object, std::string_view name) {
  return object.value("configs", Json::object()).value(std::string(name), "");
}

bool has_backoff(const Json& group) {
  return parse_config_integer(config_in(group, retry_backoff_config)).value_or(0) > 0;
}

class WorkerGroup {
 public:
  WorkerGroup(CallMember call, std::string group, std::string topic)
      : call_(std::move(call)),
        group_(std::move(group)),
        topic_(std::move(topic)),
        path_(client::path_of_group(group_)) {}

  asio::awaitable<void> prepare() {
    // The first take explains a missing topic, a consumer group and a lack of permissions.
    const Reply topic = co_await ask("GET", "/v1/topics/" + topic_, "");
    if (topic.status != 200) co_return;
    const Reply group = co_await ask("GET", path_, "");
    const bool is_new = group.status == 404;
    if (!is_new && (group.status != 200 || !is_share_group(group.body))) co_return;
    // Configs may exist before their group, and only a change without edits returns them then.
    Reply configs = group;
    if (!group.body.contains("configs")) configs = co_await ask("PUT", path_, R"({"configs":{}})");
    if (configs.status != 200) co_return;
    std::string letters = config_in(configs.body, dead_letter_topic_config);
    if (letters.empty() && is_new) letters = co_await add_dead_letters(configs.body);
    if (letters.empty()) {
      complain("drops failed jobs, because it has no dead-letter topic");
      co_return;
    }
    const Reply found = co_await ask("GET", "/v1/topics/" + letters, "");
    if (found.status == 404 || (found.status == 200 && !takes_letters(found))) {
      complain("drops failed jobs, because its dead-letter topic " + printable(letters) +
               (found.status == 404 ? " does not exist" : " does not allow dead letters"));
    } else if (is_new && !has_backoff(configs.body)) {
      complain("is new, and keeps failed jobs in " + letters + ", but its retries have no pause");
    }
  }

  std::optional<client::HttpFailure> failure;

 private:
  struct Reply {
    // The status is 0 once a call has failed.
    int status = 0;
    Json body = Json::object();
  };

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

  // Returns the name of the dead-letter topic, or an empty text if the group gets none.
  asio::awaitable<std::string> add_dead_letters(Json configs) {
    const std::string name = (is_log_name(group_ + ".dead") ? group_ : topic_) + ".dead";
    if (name == topic_) co_return "";
    Reply topic = co_await ask("GET", "/v1/topics/" + name, "");
    if (topic.status == 404) {
      Json settings;
      settings["configs"][std::string(dead_letter_allowance_config)] = "true";
      topic = co_await ask("PUT", "/v1/topics/" + name, settings.dump());
    }
    if (topic.status != 200 || !takes_letters(topic)) co_return "";
    Json change;
    change["configs"][std::string(dead_letter_topic_config)] = name;
    if (config_in(configs, dead_letter_copy_config).empty())
      change["configs"][std::string(dead_letter_copy_config)] = "true";
    const Reply changed = co_await ask("PUT", path_, change.dump());
    co_return changed.status == 200 ? name : "";
  }

  // `queue` completes only a group that has the name of its topic.
  void complain(const std::string& what) const {
    if (failure) return;
    const std::string name = printable(settings::shell_word(group_));
    warn("the group " + printable(group_) + " " + what + "; " +
         (group_ == topic_ ? "for a queue with back-off and dead letters, run: bellwetherctl queue " + name +
                                 " --config " + std::string(retry_backoff_config) + "=5000"
                           : "set its configs with: bellwetherctl queue " + name + " --config KEY=VALUE"));
  }

  const CallMember call_;
  const std::string group_;
  const std::string topic_;
  const std::string path_;
};

}  // namespace

asio::awaitable<std::optional<client::HttpFailure>> prepare_worker_group(CallMember call, std::string group,
                                                                         std::string topic) {
  WorkerGroup setup(std::move(call), std::move(group), std::move(topic));
  co_await setup.prepare();
  co_return setup.failure;
}

}  // namespace bellwether::ctl
