#include "producer/options.hpp"

#include "client/group_builder.hpp"
#include "settings/address.hpp"
#include "settings/command_line.hpp"
#include "settings/credentials.hpp"
#include "settings/readers.hpp"

namespace bellwether::producer {
namespace {

using settings::Flag;

constexpr std::chrono::days longest_wait{1};

std::vector<Flag> define_cluster(Options& options) {
  std::vector<Flag> flags = {
      settings::members_flag(options.members, "any live member; may be given several times"),
      {.names = "--log",
       .value = "NAME",
       .usual = "messages",
       .help = "the log that gets the messages; the first one makes it",
       .reader = settings::into_log(options.log)},
      {.names = "--reach-timeout",
       .value = "SECONDS",
       .usual = "10",
       .help = "at the start: exit 3 if no member can be reached for so long; or with its unit: 2m",
       .reader = settings::into_duration(options.reach_within, std::chrono::seconds(1),
                                         std::chrono::seconds(0), longest_wait),
       .has_variable = true},
      {.names = "--at-least-once",
       .help = "if the cluster has forgotten this producer: send again what may be stored already",
       .reader = settings::into_switch(options.at_least_once)}};
  const auto login = settings::login_flags();
  flags.insert(flags.end(), login.begin(), login.end());
  return flags;
}

std::vector<Flag> define_messages(Options& options) {
  return {{.names = "--stdin",
           .help = "each line of the standard input is one message, without its line end",
           .reader = settings::into_switch(options.from_stdin)},
          {.names = "--interval",
           .value = "SECONDS",
           .usual = "5",
           .help = "between numbered messages; or with its unit: 100ms; 0: as fast as the cluster takes them",
           .reader = settings::into_duration(options.interval, std::chrono::seconds(1),
                                             std::chrono::seconds(0), longest_wait),
           .has_variable = true},
          {.names = "--count",
           .value = "N",
           .help = "stop after so many messages (default: never)",
           .reader = settings::into_whole_number(options.count)},
          {.names = "--size",
           .value = "BYTES",
           .help = "fill each numbered message up to so many bytes; or with their unit: 1K",
           .reader = settings::into_size(options.message_bytes, 0, client::message_bytes_max),
           .excludes = {"--stdin"}},
          {.names = "--message",
           .value = "PREFIX",
           .usual = options.prefix,
           .help = "what stands before the number of a numbered message",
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
           .help = "ship the lines of this file, over rotations and restarts; also a pattern in quotes, "
                   "'/var/log/*.log'; may be given several times",
           .reader = settings::into_paths(options.files),
           .may_repeat = true,
           .excludes = {"--stdin", "--size", "--message"}},
          {.names = "--state",
           .value = "FILE",
           .help = "with --file: where to keep how far each file is shipped",
           .reader = settings::into_path(options.state),
           .has_variable = true},
          {.names = "--from-end",
           .help = "with --file: leave out what the files have at the first start",
           .reader = settings::into_switch(options.from_end),
           .needs = "--file"},
          {.names = "--until-end",
           .help = "with --file: end when everything is shipped, and do not wait for more",
           .reader = settings::into_switch(options.until_end),
           .needs = "--file"},
          {.names = "--with-origin",
           .help = "with --file: put machine and file in front of each line, as in 'web1 /var/log/app.log: '",
           .reader = settings::into_switch(options.with_origin),
           .needs = "--file"},
          {.names = "--machine",
           .value = "NAME",
           .help = "with --with-origin: how this machine is called (default: its host name)",
           .reader = into_machine(options.machine),
           .needs = "--with-origin"}};
}

std::vector<Flag> define_output(Options& options) {
  return {
      {.names = "--quiet", .help = "say nothing but errors", .reader = settings::into_switch(options.quiet)},
      {.names = "--json",
       .help = "print the summary on stdout, as one line of JSON",
       .reader = settings::into_switch(options.json)}};
}

settings::Command define(Options& options) {
  settings::Command producer{
      .name = "bellwether-producer",
      .what = "Appends messages to a Bellwether cluster, exactly once each.",
      .footer =
          "Each message is stored exactly once and in order, whoever leads meanwhile. Exit status: 0 every "
          "message was\n"
          "acknowledged, 1 not every one, 2 usage, 3 no member could be reached.\n\n"
          "  bellwether-producer --clusterip 127.0.0.1:8002                  a numbered message every 5 s\n"
          "  bellwether-producer --interval 0 --count 1000000 --size 100     a million, as fast as they are "
          "taken\n"
          "  bellwether-producer --file /var/log/app.log                     the lines of a log, over "
          "rotations "
          "and "
          "restarts\n"
          "  journalctl -f | bellwether-producer --stdin                     the lines of another program",
      .version = std::string("bellwether-producer ") + BELLWETHER_VERSION};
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
