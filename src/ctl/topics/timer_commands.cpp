#include "ctl/topics/timer_commands.hpp"

#include <unistd.h>

#include <algorithm>
#include <array>
#include <cerrno>
#include <chrono>
#include <map>
#include <nlohmann/json.hpp>
#include <system_error>
#include <utility>

#include "base/printable.hpp"
#include "base/random_name.hpp"
#include "ctl/cluster/reachable_members.hpp"
#include "ctl/commands.hpp"
#include "ctl/common_flags.hpp"
#include "ctl/output.hpp"
#include "ctl/table.hpp"
#include "ctl/topics/topic_commands.hpp"
#include "protocol/timer_topics.hpp"
#include "protocol/topic_name.hpp"
#include "records/timer_records.hpp"
#include "settings/readers.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

settings::Reader into_timer_id(std::optional<std::string>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    if (text.empty() || text.size() > records::timer_id_bytes_max)
      return failure(std::errc::invalid_argument, "an id has 1 to 255 bytes");
    to = text;
    return {};
  }};
}

settings::Reader into_due_time(std::optional<std::uint64_t>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    to = records::parse_due_time(text);
    return to ? Result<void>() : failure(std::errc::invalid_argument, std::string(records::due_time_rule));
  }};
}

// The idempotency key lets the request go to another member, although the first one may have stored it.
Result<Json> call_timers(const Options& options, const char* method, const std::string& query,
                         std::string body) {
  const client::HttpCall call{.method = method,
                              .target = "/v1/topics/" + log_name_in(options) + "/timers?" + query,
                              .body = std::move(body),
                              .idempotency_key = random_name()};
  return ask_http(options.members, options.timeout, call, terms_about_logs(), Retry::writes_too)
      .and_then(json_about_logs)
      .transform([](const std::string& text) { return Json::parse(text); });
}

class TimerAppend {
 public:
  explicit TimerAppend(const Options& options) : options_(options) {
    const TimerOptions& timer = options.timer;
    query_ = timer.delay ? "delay=" + std::to_string(timer.delay->count()) + "ms"
                         : "at=" + std::to_string(timer.due_ms.value_or(0));
    if (timer.id) query_ += "&id=" + client::percent_encoded(*timer.id);
    if (options.log.message_key) query_ += "&key=" + client::percent_encoded(*options.log.message_key);
  }

  int run(int input) {
    const auto done = options_.message ? send(query_, *options_.message) : send_lines(input);
    if (!done)
      return not_done(done.error().what +
                      (stored_ == 0 ? "" : ". Timers that were set before: " + std::to_string(stored_)));
    if (options_.json) return 0;
    if (stored_ != 1) return print(std::to_string(stored_) + " timers are set\n");
    return print("set the timer " + printable(options_.timer.id.value_or(last_id_)) + "\n");
  }

 private:
  Result<void> send(const std::string& query, std::string body) {
    return call_timers(options_, "POST", query, std::move(body)).transform([this](const Json& response) {
      stored_ += response.at("count").get<std::uint64_t>();
      last_id_ = response.value("id", "");
      if (options_.json) write_to_stdout(response.dump(-1, ' ', true) + "\n");
    });
  }

  // Lines are sent as they come, since the input may be a pipe that never ends. An id needs all lines in one request, so
  // that the member refuses several.
  Result<void> send_lines(int input) {
    std::array<char, 64 * limits::kib> chunk{};
    std::string unsent;
    for (bool is_end = false; !is_end;) {
      const ssize_t count = ::read(input, chunk.data(), chunk.size());
      if (count < 0 && errno == EINTR) continue;
      if (count < 0)
        return failure(std::errc::io_error,
                       "the input cannot be read: " + std::generic_category().message(errno));
      is_end = count == 0;
      unsent.append(chunk.data(), static_cast<std::size_t>(count));
      const std::size_t end = is_end ? unsent.size() : options_.timer.id ? 0 : unsent.rfind('\n') + 1;
      if (unsent.size() - end > records::timer_bytes_max)
        return failure(std::errc::message_size, std::string(records::timer_size_rule));
      std::string lines = unsent.substr(0, end);
      unsent.erase(0, end);
      if (lines.find_first_not_of("\r\n") == std::string::npos) continue;
      if (auto sent = send(query_ + "&lines", std::move(lines)); !sent) return sent;
    }
    return {};
  }

  const Options& options_;
  std::string query_;
  std::uint64_t stored_ = 0;
  std::string last_id_;
};

bool lacks_timer_counts(const Json& response) {
  const auto is_unknown = [](const Json& topic) {
    return topic.contains("timers") && topic.at("timers").is_null();
  };
  const auto list = response.find("topics");
  return list == response.end() ? is_unknown(response) : std::any_of(list->begin(), list->end(), is_unknown);
}

// Takes a member's response about a topic or all topics. Only the leader counts timers.
Json with_timer_counts(const Options& options, const std::string& path, Json response) {
  if (!lacks_timer_counts(response)) return response;
  const FoundMembers found = find_members(options);
  for (const auto& [address, status] : found.statuses) {
    if (!status.leader || status.leader->id != status.id) continue;
    Options at_leader = options;
    at_leader.members = {address};
    if (auto other = ask_for_json(at_leader, {.target = path})) return *std::move(other);
  }
  return response;
}

void add_timers_to_group(const std::map<std::string, Json>& by_target, Json& group) {
  for (Json& topic : group.at("topics")) {
    const auto found = by_target.find(topic.value("topic", ""));
    if (found == by_target.end()) continue;
    const Json& timers = topic["timers"] = found->second;
    Json sum = group.value("timers", timers);
    if (group.contains("timers") && sum.is_object() && timers.is_object()) {
      sum["pending"] = sum.at("pending").get<std::uint64_t>() + timers.at("pending").get<std::uint64_t>();
      sum["overdue_ms"] = std::max(sum.at("overdue_ms"), timers.at("overdue_ms"));
    }
    group["timers"] = std::move(sum);
  }
}

}  // namespace

settings::Flag timers_flag(Options& options) {
  return {.names = "--timers",
          .help = "accept messages with a delay or a time, which wait in the topic NAME.timers",
          .reader = settings::into_switch(options.timer.enables)};
}

void add_timer_flags(settings::Command& append, Options& options) {
  constexpr std::chrono::days delay_max{36'500};
  append.flags.push_back({.names = "--delay",
                          .value = "DURATION",
                          .help = "set a timer that appends the message after this time, such as 15m",
                          .reader = settings::into_duration(options.timer.delay, std::nullopt, {}, delay_max),
                          .excludes = {"--partition", "--tombstone"}});
  append.flags.push_back(
      {.names = "--at",
       .value = "TIME",
       .help = "set a timer for this time, such as 2030-01-31T09:00Z, or Unix milliseconds",
       .reader = into_due_time(options.timer.due_ms),
       .excludes = {"--delay", "--partition", "--tombstone"}});
  append.flags.push_back({.names = "--id",
                          .value = "ID",
                          .help = "the timer's id, for cancel; it replaces a pending timer with the same id",
                          .reader = into_timer_id(options.timer.id),
                          .excludes = {"--partition", "--tombstone"}});
}

settings::Command define_cancel(Options& options) {
  auto cancel = talking(Command::cancel, "cancel a timer that append has set", options);
  cancel.flags.push_back({.names = "TOPIC",
                          .help = "the topic that would get the job",
                          .reader = settings::into_log(options.log.name),
                          .is_required = true});
  cancel.flags.push_back({.names = "ID",
                          .help = "the timer's id",
                          .reader = into_timer_id(options.timer.id),
                          .is_required = true});
  cancel.footer =
      "The command also succeeds if there is no such timer, or if its job is already in the topic.\n"
      "  bellwetherctl cancel emails order-17";
  return cancel;
}

Result<std::string> enable_timers(const Options& options, const std::string& name) {
  const std::string topic = timer_topic_of(name);
  if (!is_log_name(topic) || target_of_timers(topic).empty())
    return failure(
        std::errc::invalid_argument,
        "the topic " + name + " cannot have timers, because its name is too long or ends with .timers");
  const auto found = ask_about_topic(options, topic);
  if (!found && found.error().code != no_such_topic) return std::unexpected(found.error());
  const bool is_enabled = found && Json::parse(found->json).contains("timers");
  // A Kafka producer that came too early has created an empty topic, which is nobody's data.
  if (found && !is_enabled && (found->next > 0 || found->partitions > 1))
    return failure(std::errc::file_exists,
                   "there is another kind of topic " + topic +
                       "; remove it, or if it has timers that may fire, run: " + "bellwetherctl topic " +
                       topic + " --config " + std::string(timers_config) + "=true");
  std::string changes;
  if (!is_enabled) {
    // Each new leader reads the whole topic, so dead records should leave it soon (TM2).
    const Json settings = {{"partitions", 1},
                           {"cleanup", "compact"},
                           {"keep_tombstones", "1m"},
                           {"compact_within", "1d"},
                           {"configs", {{timers_config, "true"}}}};
    if (const auto made = ask_about_topic(options, topic, settings.dump()); !made)
      return std::unexpected(made.error());
    changes = (found ? "changed the topic " : "created the topic ") + topic + "\n";
  }
  const auto target = ask_about_topic(options, name);
  if (target) return changes;
  if (target.error().code != no_such_topic) return std::unexpected(target.error());
  return ask_about_topic(options, name, "{}").transform([&](const TopicFacts&) {
    return changes + "created the topic " + name + "\n";
  });
}

int append_timers(const Options& options, int input) {
  if (!options.timer.delay && !options.timer.due_ms)
    return not_done("--id names a timer, so add --delay or --at");
  return TimerAppend(options).run(input);
}

int run_cancel(const Options& options) {
  const std::string id = options.timer.id.value_or("");
  const auto done = call_timers(options, "DELETE", "id=" + client::percent_encoded(id), {});
  return done ? print_done(options, "no timer " + printable(id) + " is pending any more")
              : not_done(done.error().what);
}

// A token that may not list topics still gets its groups.
void add_timers_to_groups(const Options& options, Json& response) {
  const std::string path = "/v1/topics?brief";
  const auto listed = ask_for_json(options, {.target = path});
  if (!listed) return;
  const Json counted = with_timer_counts(options, path, *listed);
  std::map<std::string, Json> by_target;
  for (const Json& topic : counted.at("topics")) {
    const std::string name = topic.at("name");
    if (topic.contains("timers")) by_target.emplace(target_of_timers(name), topic.at("timers"));
  }
  if (!response.contains("groups")) return add_timers_to_group(by_target, response);
  for (Json& group : response.at("groups")) add_timers_to_group(by_target, group);
}

std::string pending_timers_cell(const Json& object) {
  return cell(object.value("timers", Json()), "pending");
}

// A timer is always a few milliseconds late, which is not worth a look.
std::string overdue_timers_cell(const Json& object) {
  const Json timers = object.value("timers", Json());
  return timers.is_null() ? "-" : std::to_string(timers.at("overdue_ms").get<std::uint64_t>() / 1000) + "s";
}

std::string timers_table(const Options& options, const Json& topic) {
  if (!topic.contains("timers")) return {};
  const Json counted = with_timer_counts(options, "/v1/topics/" + cell(topic, "name") + "?brief", topic);
  return as_table({{"timers", "overdue"}, {pending_timers_cell(counted), overdue_timers_cell(counted)}}) +
         "\n";
}

Result<void> check_takes_no_timers(const Options& options, const std::string& topic) {
  if (target_of_timers(topic).empty() || !is_log_name(topic)) return {};
  const auto found = ask_about_topic(options, topic);
  if (!found || !Json::parse(found->json).contains("timers")) return {};
  return failure(std::errc::file_exists,
                 "timers of " + topic + " could fire during the copy; turn them off first with " +
                     "bellwetherctl topic " + topic + " --config " + std::string(timers_config) + "=false");
}

}  // namespace bellwether::ctl
