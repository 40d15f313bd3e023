#include "ctl/topics/topic_options.hpp"

#include <chrono>
#include <string_view>
#include <utility>

#include "base/utf8.hpp"
#include "client/http_client.hpp"
#include "ctl/common_flags.hpp"
#include "ctl/topics/timer_commands.hpp"
#include "protocol/command.hpp"
#include "protocol/config_definitions.hpp"
#include "protocol/limits.hpp"
#include "protocol/topic_name.hpp"
#include "settings/number.hpp"
#include "settings/place_in_log.hpp"
#include "settings/readers.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::chrono::days topic_duration_max{36'600};

settings::Reader into_retention(std::optional<std::chrono::milliseconds>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    if (text != "none")
      return settings::into_duration(to, std::nullopt, std::chrono::seconds(1), topic_duration_max)
          .take(text);
    to = std::chrono::milliseconds(0);
    return {};
  }};
}

settings::Reader into_retention_bytes(std::optional<std::uint64_t>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    if (text != "none") return settings::into_size(to, 1, INT64_MAX).take(text);
    to = 0;
    return {};
  }};
}

settings::Reader into_configs(std::map<std::string, std::string>& to, const char* example) {
  return {[&to, example](std::string_view text) -> Result<void> {
    const std::size_t equals = text.find('=');
    if (equals == std::string_view::npos || !is_utf8(text))
      return failure(std::errc::invalid_argument, std::string("write NAME=VALUE, such as ") + example);
    const std::string name(trim_blanks(text.substr(0, equals)));
    const std::string_view value = trim_blanks(text.substr(equals + 1));
    // The member judges an unknown name, because it may run a newer release.
    const ConfigDefinition* definition = value.empty() ? nullptr : find_definition(name);
    if (const auto rule = definition != nullptr ? definition->refuse(value) : std::nullopt)
      return failure(std::errc::invalid_argument, name + " has to be " + *rule);
    to[name] = value;
    return {};
  }};
}

void add_policy_flags(settings::Command& command, LogOptions& log) {
  command.flags.push_back({.names = "--retention-bytes",
                           .value = "SIZE",
                           .help = "keep this much of each partition, such as 10G; none removes the limit",
                           .reader = into_retention_bytes(log.retain_bytes)});
  command.flags.push_back({.names = "--cleanup",
                           .value = "POLICY",
                           .help = "expire messages, keep the last of each key, or both",
                           .reader = settings::into_choice(
                               log.cleanup, {"delete", "compact", "compact,delete", "delete,compact"})});
  const auto add_duration = [&command](const char* name, const char* help,
                                       std::optional<std::chrono::milliseconds>& to) {
    command.flags.push_back({.names = name,
                             .value = "DURATION",
                             .help = help,
                             .reader = settings::into_duration(to, std::nullopt, {}, topic_duration_max)});
  };
  add_duration("--keep-tombstones", "how long compaction keeps a deletion; 1d in a new topic",
               log.keep_tombstones);
  add_duration("--compact-after", "compact no younger messages; 0s in a new topic", log.compact_after);
  add_duration("--compact-within", "compact messages by this age; 7d in a new topic", log.compact_within);
  command.flags.push_back(
      {.names = "--config",
       .value = "NAME=VALUE",
       .help = "set a topic config by Kafka's name; NAME= restores its default; may be given several times",
       .reader = into_configs(log.configs, "max.message.bytes=65536"),
       .may_repeat = true});
}

settings::Reader into_new_offset(std::optional<NewPlace>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    using Kind = NewPlace::Kind;
    if (text.starts_with('+') || text.starts_with('-'))
      return failure(
          std::errc::invalid_argument,
          "a position has no sign; to move by a number of messages, use --shift " + std::string(text));
    if (text == "earliest") {
      to = NewPlace{Kind::start};
    } else if (text == "latest") {
      to = NewPlace{Kind::end};
    } else if (const auto offset = settings::read_whole_number(text)) {
      to = NewPlace{Kind::offset, *offset};
    } else if (const auto since = settings::read_since(text, std::chrono::system_clock::now())) {
      to = NewPlace{Kind::time, since->value};
    } else {
      return failure(std::errc::invalid_argument,
                     "write an offset, earliest, latest, or a time: " + since.error().what);
    }
    return {};
  }};
}

settings::Reader into_shift(std::optional<std::int64_t>& to) {
  return {[&to](std::string_view text) -> Result<void> {
    const bool is_back = text.starts_with('-');
    const auto count = settings::read_whole_number(text.substr(is_back ? 1 : 0));
    if (!count || *count > INT64_MAX)
      return failure(std::errc::invalid_argument, "write a whole number, such as +1 or -100");
    to = static_cast<std::int64_t>(*count) * (is_back ? -1 : 1);
    return {};
  }};
}

}  // namespace

settings::Flag log_flag(Options& options, std::string help) {
  return {.names = "--topic",
          .value = "NAME",
          .usual = std::string(messages_log_name),
          .help = std::move(help),
          .reader = {[&options](std::string_view text) {
            options.log.is_named = true;
            return settings::into_log(options.log.name).take(text);
          }}};
}

settings::Flag part_flag(Options& options, std::string help) {
  return {.names = "--partition",
          .value = "N",
          .help = std::move(help),
          .reader = settings::into_whole_number(options.log.part, 0, limits::log_parts_max - 1)};
}

settings::Flag group_config_flag(Options& options) {
  return {
      .names = "--config",
      .value = "NAME=VALUE",
      .help = "set a group config by Kafka's name; NAME= restores its default; may be given several times",
      .reader = into_configs(options.log.configs, "share.delivery.count.limit=3"),
      .may_repeat = true};
}

settings::Reader into_reader(Options& options) {
  return {[&options](std::string_view text) -> Result<void> {
    if (!command::is_group_name(text)) {
      return failure(
          std::errc::invalid_argument,
          "the name of a group has 1 to " + std::to_string(command::group_name_bytes_max) + " bytes");
    }
    options.log.reader = text;
    return {};
  }};
}

settings::Command define_log(Options& options) {
  auto log = talking(Command::log, "show, create, change or remove a topic", options);
  log.flags.push_back({.names = "NAME",
                       .help = "the topic's name: letters, digits, dots, underscores and hyphens",
                       .reader = settings::into_log(options.log.name),
                       .is_required = true});
  log.flags.push_back({.names = "--partitions",
                       .value = "N",
                       .help = "create the topic with N partitions, or increase their number to N",
                       .reader = settings::into_whole_number(options.log.parts, 1, limits::log_parts_max)});
  log.flags.push_back(
      {.names = "--retention",
       .value = "DURATION",
       .help = "expire messages older than this, such as 7d; with none, only the nodes' retention applies",
       .reader = into_retention(options.log.retain)});
  add_policy_flags(log, options.log);
  log.flags.push_back(timers_flag(options));
  log.flags.push_back(
      {.names = "--remove",
       .help = "remove the topic, its messages and all committed offsets in it",
       .reader = settings::into_switch(options.log.removes),
       .excludes = {"--partitions", "--retention", "--retention-bytes", "--cleanup", "--keep-tombstones",
                    "--compact-after", "--compact-within", "--config", "--timers"}});
  settings::Flag empty{.names = "--empty",
                       .help = "delete all messages, but keep the topic and its settings",
                       .reader = settings::into_switch(options.log.empties),
                       .excludes = log.flags.back().excludes};
  empty.excludes.emplace_back("--remove");
  log.flags.push_back(std::move(empty));
  log.flags.push_back(yes_flag(options, "do not ask"));
  log.footer =
      "Without a setting, --empty or --remove, the topic is only shown.\n"
      "  bellwetherctl topic orders --partitions 4 --retention 7d";
  return log;
}

settings::Command define_reader(Options& options) {
  auto group =
      talking(Command::reader, "show, reset, configure or remove a consumer group or share group", options);
  group.flags.push_back(
      {.names = "NAME", .help = "the group", .reader = into_reader(options), .is_required = true});
  group.flags.push_back(
      {.names = "--to",
       .value = "POSITION",
       .help =
           "reset the group to an offset, earliest, latest, or a time such as 2h (ago) or 2026-12-18T10:00Z",
       .reader = into_new_offset(options.log.to),
       .needs = "--topic"});
  group.flags.push_back(
      {.names = "--shift",
       .value = "N",
       .help = "move the offsets by N: +1 skips a message or a transaction's marker, and -100 goes back",
       .reader = into_shift(options.log.shift),
       .excludes = {"--to"},
       .needs = "--topic"});
  group.flags.push_back(log_flag(options, "the topic whose offsets are reset or removed"));
  group.flags.back().usual.clear();
  group.flags.push_back(part_flag(options, "reset only this partition"));
  group.flags.back().needs = "--topic";
  group.flags.push_back({.names = "--dry-run",
                         .help = "print the old and new offsets, but change nothing",
                         .reader = settings::into_switch(options.log.dry_run),
                         .needs = "--topic"});
  group.flags.push_back({.names = "--create",
                         .help = "create the group if it does not exist",
                         .reader = settings::into_switch(options.log.creates),
                         .needs = "--to"});
  group.flags.push_back({.names = "--share",
                         .help = "create a share group, for the workers of a queue",
                         .reader = settings::into_switch(options.log.is_share),
                         .needs = "--create"});
  settings::Flag config = group_config_flag(options);
  config.excludes = {"--topic", "--remove"};
  group.flags.push_back(std::move(config));
  group.flags.push_back({.names = "--remove",
                         .help = "remove the group and all its committed offsets, or only those in --topic",
                         .reader = settings::into_switch(options.log.removes),
                         .excludes = {"--to", "--shift", "--partition", "--dry-run"}});
  group.flags.push_back({.names = "--jobs",
                         .help = "list a share group's jobs that are running or wait for a retry",
                         .reader = settings::into_switch(options.log.lists_jobs),
                         .excludes = {"--topic", "--config", "--remove"}});
  group.flags.push_back(yes_flag(options, "do not ask"));
  group.footer =
      "Stop a group's Kafka consumers before you reset or remove it.\n"
      "  bellwetherctl group billing --topic orders --to earliest\n"
      "  bellwetherctl group billing --topic orders --partition 1 --shift +1 --dry-run\n"
      "  bellwetherctl group mailers --config share.auto.offset.reset=earliest";
  return group;
}

settings::Command define_transactions(Options& options) {
  auto command = talking(Command::transactions, "list open Kafka transactions, or abort one", options);
  command.flags.push_back(
      {.names = "ACTION",
       .help = "list is the default; abort ends a transaction as its timeout would",
       .reader = settings::into_choice(options.log.transaction_action, {"list", "abort"})});
  command.flags.push_back({.names = "ID",
                           .help = "its transactional id",
                           .reader = settings::into_text(options.log.transactional_id)});
  command.flags.push_back(yes_flag(options, "do not ask"));
  command.footer =
      "An open transaction holds back all later messages of its partitions.\n"
      "  bellwetherctl transactions abort billing-1";
  return command;
}

std::string log_name_in(const Options& options) {
  return options.log.name.empty() ? std::string(messages_log_name) : options.log.name;
}

}  // namespace bellwether::ctl
