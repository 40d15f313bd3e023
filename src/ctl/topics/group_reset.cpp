// bellwetherctl group --to and --shift: resets a consumer group's offsets (docs/topics.md).
#include <nlohmann/json.hpp>
#include <string>

#include "base/printable.hpp"
#include "client/offset_commits.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/topics/group_view.hpp"
#include "ctl/topics/topic_commands.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

Json body_of_reset(const LogOptions& log) {
  using Kind = NewPlace::Kind;
  Json body = {{"back", true}, {"create", log.creates}};
  if (log.part) body["partition"] = *log.part;
  if (log.is_share) body["type"] = "share";
  if (log.dry_run) body["dry_run"] = true;
  if (log.shift) {
    body["shift"] = *log.shift;
  } else if (log.to->kind == Kind::time) {
    body["since"] = rfc3339(log.to->value);
  } else if (log.to->kind == Kind::offset) {
    body["offset"] = log.to->value;
  } else {
    body["offset"] = log.to->kind == Kind::start ? "earliest" : "latest";
  }
  return body;
}

Result<Json> send_reset(const Options& options, const Json& body) {
  const std::string path = client::path_of_group(options.log.reader) + "/" + log_name_in(options);
  return ask_for_json(options, {"PUT", path, body.dump()});
}

std::string show_reset(const Json& response, const Options& options) {
  const char* verb = options.log.dry_run ? " would resume at" : " resumes at";
  std::string text;
  for (const Json& committed : response.at("offsets")) {
    const Json& previous = committed.at("previous");
    text += printable(options.log.reader) + verb + " offset " + cell(committed, "offset") + " in partition " +
            cell(committed, "partition") + " of " + log_name_in(options) + " (was " +
            (previous.is_null() ? "unset" : previous.dump()) + ", end " + cell(committed, "end") + ")\n";
  }
  if (response.value("type", "") == "share")
    text += "after a reset all jobs from there on are delivered, including the finished ones\n";
  if (!options.log.dry_run) return text;
  return text + "nothing was changed" +
         (response.value("members", 0) > 0 ? "; stop the group's consumers before the reset\n" : "\n");
}

// A group that waits for a transaction looks stuck. Moving it further only skips messages that it would still get.
bool is_skip_meant(const Options& options, Json body) {
  if (options.log.shift.value_or(0) <= 0 && !body.value("offset", Json()).is_number()) return true;
  body["dry_run"] = true;
  const Json preview = send_reset(options, body).value_or(Json::object());
  GroupOffsets skipped;
  for (const Json& committed : preview.value("offsets", Json::array())) {
    if (committed.at("offset") > 0 && committed.value("previous", Json()) < committed.at("offset"))
      skipped[{log_name_in(options), committed.value("partition", 0U)}] =
          committed.at("offset").get<Offset>() - 1;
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
  const Json body = body_of_reset(log);
  if (!is_skip_meant(options, body)) return 1;
  const auto reset = send_reset(options, body);
  if (!reset) {
    const bool is_missing = reset.error().what.starts_with("there is no group");
    return not_done(reset.error().what + (is_missing ? "\nTo make a new group, use --to with --create" : ""));
  }
  return print(options.json ? reset->dump(-1, ' ', true) + "\n" : show_reset(*reset, options));
}

}  // namespace bellwether::ctl
