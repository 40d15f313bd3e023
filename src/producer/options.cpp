#include "producer/options.hpp"

#include "base/version.hpp"
#include "client/group_builder.hpp"
#include "protocol/limits.hpp"
#include "settings/address.hpp"
#include "settings/command_line.hpp"
#include "settings/credentials.hpp"
#include "settings/readers.hpp"

namespace bellwether::producer {
namespace {

using settings::Flag;

constexpr std::chrono::days longest_wait{1};

// The key is short, because the state file has a copy of it for each batch in flight.
settings::Reader into_message_key(std::optional<std::string>& to) {
  return {[&to](std::string_view key) -> Result<void> {
    constexpr std::size_t key_bytes_max = 1024;
    if (key.empty() || key.size() > key_bytes_max)
      return failure(std::errc::invalid_argument, "the key must have 1 to 1024 bytes");
    to = key;
    return {};
  }};
}

std::vector<Flag> define_cluster(Options& options) {
  std::vector<Flag> flags = {
      settings::members_flag(options.members, "any live member; may be given several times"),
      {.names = "--topic",
       .value = "NAME",
       .usual = "messages",
       .help = "the topic to append to; it is created if necessary",
       .reader = settings::into_log(options.log)},
      {.names = "--partition",
       .value = "N",
       .help = "the partition of all messages (default: one partition for each file, or for stdin)",
       .reader = settings::into_whole_number(options.partition, 0, limits::log_parts_max - 1)},
      {.names = "--key",
       .value = "KEY",
       .help = "the key of each message; messages with the same key go to the same partition",
       .reader = into_message_key(options.key)},
      {.names = "--reach-timeout",
       .value = "SECONDS",
       .usual = "10",
       .help = "exit with status 3 if no member can be reached for this long at startup",
       .reader = settings::into_duration(options.reach_within, std::chrono::seconds(1),
                                         std::chrono::seconds(0), longest_wait),
       .has_variable = true},
      {.names = "--at-least-once",
       .help = "if the cluster has forgotten this producer, resend unacknowledged messages at the risk of "
               "duplicates",
       .reader = settings::into_switch(options.at_least_once)}};
  const auto login = settings::login_flags();
  flags.insert(flags.end(), login.begin(), login.end());
  return flags;
}

std::vector<Flag> define_messages(Options& options) {
  return {{.names = "--stdin",
           .help = "each line of the standard input is one message, without its line end",
           .reader = settings::into_switch(options.from_stdin)},
          {.names = "--stop-timeout",
           .value = "SECONDS",
           .usual = "5",
           .help = "after SIGTERM or SIGINT, read on to the end of the input for at most this long",
           .reader = settings::into_duration(options.stop_timeout, std::chrono::seconds(1),
                                             std::chrono::seconds(0), longest_wait)},
          {.names = "--interval",
           .value = "SECONDS",
           .usual = "5",
           .help = "the time between messages, such as 100ms; 0 sends at full speed",
           .reader = settings::into_duration(options.interval, std::chrono::seconds(1),
                                             std::chrono::seconds(0), longest_wait),
           .has_variable = true},
          {.names = "--count",
           .value = "N",
           .help = "stop after N messages (default: never)",
           .reader = settings::into_whole_number(options.count)},
          {.names = "--size",
           .value = "BYTES",
           .help = "pad each message to this size, such as 1K",
           .reader = settings::into_size(options.message_bytes, 0, client::message_bytes_max),
           .excludes = {"--stdin"}},
          {.names = "--message",
           .value = "PREFIX",
           .usual = options.prefix,
           .help = "the text before the number",
           .reader = settings::into_text(options.prefix),
           .excludes = {"--stdin"}}};
}

// Readers take the first word of a message for the machine.
settings::Reader into_machine(std::string& to) {
  return {[&to](std::string_view name) -> Result<void> {
    constexpr std::size_t machine_bytes_max = 255;
    if (name.empty() || name.size() > machine_bytes_max ||
        name.find_first_of(" \t") != std::string_view::npos)
      return failure(std::errc::invalid_argument, "the name has to be one word of at most 255 bytes");
    to = name;
    return {};
  }};
}

std::vector<Flag> define_files(Options& options) {
  return {{.names = "--file",
           .value = "FILE",
           .help = "ship the lines of this file across rotations and restarts; takes a quoted pattern, such "
                   "as '/var/log/*.log'",
           .reader = settings::into_paths(options.files),
           .may_repeat = true,
           .excludes = {"--stdin", "--size", "--message"}},
          {.names = "--state",
           .value = "FILE",
           .help = "the file that records how far each --file has been shipped",
           .reader = settings::into_path(options.state),
           .has_variable = true},
          {.names = "--from-end",
           .help = "at the first start, skip what the files already contain",
           .reader = settings::into_switch(options.from_end),
           .needs = "--file"},
          {.names = "--until-end",
           .help = "exit at the end of the files instead of waiting for more",
           .reader = settings::into_switch(options.until_end),
           .needs = "--file"},
          {.names = "--with-origin",
           .help = "prefix each line with machine and file, as in 'web1 /var/log/app.log: '",
           .reader = settings::into_switch(options.with_origin),
           .needs = "--file"},
          {.names = "--machine",
           .value = "NAME",
           .help = "the machine name in that prefix (default: the host name)",
           .reader = into_machine(options.machine),
           .needs = "--with-origin"},
          {.names = "--debug",
           .help = "print what is done with each new file, and by which rule",
           .reader = settings::into_switch(options.debug),
           .needs = "--file"}};
}

std::vector<Flag> define_output(Options& options) {
  return {{.names = "--quiet", .help = "print only errors", .reader = settings::into_switch(options.quiet)},
          {.names = "--json",
           .help = "print the summary on stdout, as one line of JSON",
           .reader = settings::into_switch(options.json)}};
}

settings::Command define(Options& options) {
  settings::Command producer{
      .name = "bellwether-producer",
      .what = "Appends messages to a Bellwether cluster, exactly once each.",
      .footer =
          "Each message is stored once and in order, even if the leader changes.\n"
          "Exit status: 0 all messages were acknowledged, 1 some were not, 2 usage error, 3 no member "
          "reachable.\n\n"
          "  bellwether-producer --topic app --file /var/log/app.log   ship a log file\n"
          "  journalctl -f | bellwether-producer --stdin               ship a program's output\n"
          "  bellwether-producer --interval 0 --count 1000000          send test messages",
      .version = std::string("bellwether-producer ") + version_with_commit(),
      .sections = {{"Log shipping",
                    {"--stdin", "--file", "--state", "--from-end", "--until-end", "--with-origin",
                     "--machine", "--debug", "--stop-timeout"}},
                   {"Numbered test messages", {"--interval", "--size", "--message"}}}};
  for (const auto& flags :
       {define_cluster(options), define_messages(options), define_files(options), define_output(options)})
    producer.flags.insert(producer.flags.end(), flags.begin(), flags.end());
  return producer;
}

}  // namespace

ParsedOptions parse_options(int argc, char** argv) {
  ParsedOptions parsed;
  settings::Outcome outcome;
  parsed.exit_status = settings::read_command_line(define(parsed.options), argc, argv, outcome);
  if (parsed.options.members.empty()) parsed.options.members = {settings::usual_member};
  return parsed;
}

}  // namespace bellwether::producer
