// bellwetherctl group --to and --shift: resets a consumer group's offsets (docs/topics.md).
#include <nlohmann/json.hpp>
#include <string>

#include "base/printable.hpp"
#include "client/offset_commits.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/topics/group_view.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

Json body_of_reset(const LogOptions& log) {
  using Kind = NewPlace::Kind;
  Json body = {{"back", true}, {"create", log.creates}};
  if (log.part) body["part"] = *log.part;
  if (log.is_share) body["type"] = "share";
  if (log.dry_run) body["dry_run"] = true;
  if (log.shift) {
    body["shift"] = *log.shift;
  } else if (log.to->kind == Kind::time) {
    body["since"] = rfc3339(log.to->value);
  } else if (log.to->kind == Kind::offset) {
    body["next"] = log.to->value;
  } else {
    body["next"] = log.to->kind == Kind::start ? "start" : "end";
  }
  return body;
}

// Scripts for earlier releases parse the output, and create groups by a reset.
bool is_older_reset(const Options& options) {
  return options.has_older_name && !options.log.shift && !options.log.dry_run;
}

bool is_refused_with(const Result<std::string>& response, std::string_view words) {
  return !response && response.error().what.starts_with(words);
}

Result<std::string> send_reset(const Options& options, Json body) {
  const auto ask = [&options](const client::HttpCall& call) {
    return ask_http(options.members, options.timeout, call, terms_about_logs()).and_then(json_about_logs);
  };
  const std::string group = client::path_of_group(options.log.reader);
  const std::string path =
      path_in(options.json ? options.words() : older_words, group + "/" + log_name_in(options));
  auto response = ask({"PUT", path, body.dump()});
  if (!is_refused_with(response, "this call knows no field")) return response;
  if (options.log.is_share)
    return failure(std::errc::not_supported, "this member is too old for share groups: upgrade it first");
  if (options.log.shift || options.log.dry_run)
    return failure(std::errc::not_supported,
                   "this member is too old for --shift and --dry-run: ask an upgraded one");
  if (body.at("create") == false) {
    if (auto found = ask({.target = group}); !found) return found;
  }
  body.erase("create");
  return ask({"PUT", path, body.dump()});
}

std::string show_reset(const Json& response, const Options& options) {
  const bool is_older = is_older_reset(options);
  const char* verb = is_older ? " goes on with" : options.log.dry_run ? " would resume at" : " resumes at";
  std::string text;
  for (const Json& committed : response.at("places")) {
    text += printable(options.log.reader) + verb + " offset " + committed.at("next").dump() + " in " +
            options.words().partition + " " + committed.at("part").dump() + " of " + log_name_in(options);
    if (!is_older && committed.contains("previous")) {
      const Json& previous = committed.at("previous");
      text += " (was " + (previous.is_null() ? "unset" : previous.dump()) + ", end " +
              committed.at("end").dump() + ")";
    }
    text += "\n";
  }
  if (response.value("type", "") == "share")
    text += "after a reset all jobs from there on are delivered, including the finished ones\n";
  if (!options.log.dry_run) return text;
  return text + "nothing was changed" +
         (response.value("members", 0) > 0 ? "; stop the group's consumers before the reset\n" : "\n");
}

// A group that waits for a transaction looks stuck. Moving it further only skips messages that it would still get.
bool is_skip_meant(const Options& options, Json body) {
  if (options.log.shift.value_or(0) <= 0 && !body.value("next", Json()).is_number()) return true;
  body["dry_run"] = true;
  Options for_people = options;
  for_people.json = false;
  const Json preview = Json::parse(send_reset(for_people, body).value_or("{}"));
  GroupOffsets skipped;
  for (const Json& committed : preview.value("places", Json::array())) {
    if (committed.at("next") > 0 && committed.value("previous", Json()) < committed.at("next"))
      skipped[{log_name_in(options), committed.value("part", 0U)}] = committed.at("next").get<Offset>() - 1;
  }
  const std::string held = transactions_holding(skipped, options);
  if (held.empty()) return true;
  warn(held +
       "Moving the group does not help, and may skip good messages. Restart the producer, or use "
       "bellwetherctl transactions abort");
  return options.log.dry_run || is_meant(options, "Move the group anyway?");
}

}  // namespace

int run_group_reset(const Options& options) {
  const LogOptions& log = options.log;
  if (log.to && log.to->kind == NewPlace::Kind::offset && !log.part) {
    // The cluster would refuse that, too, but in the words of its JSON.
    if (const auto topic = ask_about_topic(options, log_name_in(options)); topic && topic->partitions != 1) {
      return not_done(
          "the topic " + log_name_in(options) + " has " + std::to_string(topic->partitions) +
          " partitions, and each has offsets of its own: --partition N names the one that is meant");
    }
  }
  Json body = body_of_reset(log);
  if (!is_skip_meant(options, body)) return 1;
  auto response = send_reset(options, body);
  // Older members call a group a reader.
  if (is_refused_with(response, "there is no group") || is_refused_with(response, "there is no reader")) {
    if (!is_older_reset(options))
      return not_done(response.error().what + "\nTo make a new group, use --to with --create");
    if (!is_meant(options, "There is no group " + printable(log.reader) + ". Create it?")) return 1;
    body["create"] = true;
    response = send_reset(options, body);
    if (response) warn("there was no group " + printable(log.reader) + ", so it was created");
  }
  if (!response) return not_done(response.error().what);
  const Json reset = Json::parse(*response);
  return print(options.json ? reset.dump(-1, ' ', true) + "\n" : show_reset(reset, options));
}

}  // namespace bellwether::ctl
