#include "ctl/options.hpp"

#include <algorithm>
#include <array>
#include <cstdio>
#include <string_view>
#include <utility>

#include "base/version.hpp"
#include "client/group_builder.hpp"
#include "client/keyed_group.hpp"
#include "ctl/access/access_options.hpp"
#include "ctl/backup/backup_options.hpp"
#include "ctl/backup/new_cluster.hpp"
#include "ctl/cluster/problems_view.hpp"
#include "ctl/command_hint.hpp"
#include "ctl/common_flags.hpp"
#include "ctl/queues/queue_options.hpp"
#include "ctl/schemas/connections.hpp"
#include "ctl/services/service_options.hpp"
#include "ctl/topics/timer_commands.hpp"
#include "ctl/topics/topic_options.hpp"
#include "settings/address.hpp"
#include "settings/command_line.hpp"
#include "settings/number.hpp"
#include "settings/place_in_log.hpp"
#include "settings/readers.hpp"
#include "state/tables.hpp"

namespace bellwether::ctl {
namespace {

using settings::Flag;

Flag offsets_flag(Options& options) {
  return {.names = "--offsets",
          .help = "put the offset and a tab before each message",
          .reader = settings::into_switch(options.offsets)};
}

Flag optional_key(Options& options, std::string name, std::string help) {
  return {.names = std::move(name),
          .help = std::move(help),
          .reader = {[&options](std::string_view text) -> Result<void> {
            options.key = text;
            return {};
          }}};
}

settings::Command define_watch(Options& options) {
  auto watch =
      talking(Command::watch,
              "watch the cluster or a key; watch KEY -- COMMAND runs a command on each change", options);
  watch.flags.push_back(optional_key(options, "KEY", "the key to watch (default: the cluster's status)"));
  watch.flags.push_back({.names = "--recurse",
                         .help = "watch all keys that begin with KEY, and print those that have changed",
                         .reader = settings::into_switch(options.recurse)});
  watch.flags.push_back({.names = "--every",
                         .value = "SECONDS",
                         .usual = "1",
                         .help = "the refresh interval, such as 500ms",
                         .reader = settings::into_duration(options.every, std::chrono::seconds(1),
                                                           std::chrono::milliseconds(100), longest_wait)});
  return watch;
}

// Where the tail begins: whichever of its three flags says it.
settings::Reader into_place(std::optional<ReadFrom>& to, Result<ReadFrom> (*read)(std::string_view)) {
  return {[&to, read](std::string_view text) -> Result<void> {
    return read(text).transform([&to](const ReadFrom& place) { to = place; });
  }};
}

Result<ReadFrom> read_since_now(std::string_view text) {
  return settings::read_since(text, std::chrono::system_clock::now());
}

settings::Command define_tail(Options& options) {
  auto tail = talking(Command::tail, "print the messages of a topic, one per line", options);
  tail.dashed_number = "--last";
  tail.flags.push_back(log_flag(options, "the topic to read"));
  tail.flags.push_back(
      part_flag(options, "read only this partition (default: all, in the order of storage)"));
  tail.flags.push_back({.names = "--group",
                        .value = "NAME",
                        .help = "resume at this consumer group's offsets, and commit what is printed",
                        .reader = into_reader(options),
                        .excludes = {"--from", "--last", "--since", "--local"}});
  tail.flags.push_back(
      {.names = "--from",
       .value = "OFFSET",
       .help = "where to start: an offset, -10 for the last ten messages, earliest or latest",
       .reader = into_place(options.from, &settings::read_from),
       .excludes = {"--last", "--since"}});
  tail.flags.push_back({.names = "--last,-n",
                        .value = "N",
                        .help = "begin with the last N messages",
                        .reader = into_place(options.from, &settings::read_last),
                        .excludes = {"--from", "--since"}});
  tail.flags.push_back(
      {.names = "--since",
       .value = "TIME",
       .help = "start at this time, such as 10m (ago) or 2026-12-18T10:00Z; local time if it has no zone",
       .reader = into_place(options.from, &read_since_now),
       .excludes = {"--from", "--last"}});
  tail.flags.push_back({.names = "--limit",
                        .value = "N",
                        .help = "stop after N messages",
                        .reader = settings::into_whole_number(options.limit)});
  tail.flags.push_back({.names = "--follow,-f",
                        .help = "wait for new messages, and fail over to another member if necessary",
                        .reader = settings::into_switch(options.follow)});
  tail.flags.push_back(offsets_flag(options));
  tail.flags.back().help += "; PARTITION:OFFSET when reading all partitions of a --topic";
  tail.flags.push_back({.names = "--local",
                        .help = "read the member's own copy without asking the leader",
                        .reader = settings::into_switch(options.local)});
  tail.flags.push_back({.names = "--uncommitted",
                        .help = "include open and aborted transactions",
                        .reader = settings::into_switch(options.uncommitted)});
  tail.flags.push_back({.names = "--decode",
                        .help = "print Avro, Protobuf and JSON Schema values as JSON; with --json, keys too",
                        .reader = settings::into_switch(options.decodes)});
  // A group would commit the offsets of the messages that the search leaves out.
  tail.flags.push_back({.names = "--key",
                        .value = "KEY",
                        .help = "print only messages with this key, as stored or as --decode shows it",
                        .reader = settings::into_text(options.searched_key),
                        .excludes = {"--group"}});
  tail.flags.push_back({.names = "--contains",
                        .value = "TEXT",
                        .help = "print only messages with this text in a header or the (decoded) value",
                        .reader = settings::into_text(options.searched_text),
                        .excludes = {"--group"}});
  return tail;
}

Result<void> take_message(std::string_view text, Options& options) {
  if (text.size() > client::message_bytes_max)
    return failure(std::errc::message_size, "the message is longer than 8 MiB");
  if (text != "-") options.message = text;  // a single dash is the standard input, as for other programs
  return {};
}

Result<void> take_message_key(std::string_view text, Options& options) {
  if (text.size() > client::message_key_bytes_max)
    return failure(std::errc::message_size, "the key is longer than 64 KiB");
  options.log.message_key = text;
  return {};
}

settings::Command define_append(Options& options) {
  auto append = talking(Command::append, "append messages to a topic, exactly once", options);
  append.flags.push_back(
      {.names = "MESSAGE",
       .help = "without it, or with -, each line of --file or of the standard input is a message",
       .reader = {[&options](std::string_view text) { return take_message(text, options); }},
       .excludes = {"--file"}});
  append.flags.push_back({.names = "--file",
                          .value = "FILE",
                          .help = "append the lines of this file",
                          .reader = settings::into_path(options.file),
                          .excludes = {"MESSAGE"}});
  append.flags.push_back(log_flag(options, "the topic to append to; it is created if necessary"));
  append.flags.push_back(part_flag(options, "the partition (default: chosen by the key, or round robin)"));
  append.flags.push_back(
      {.names = "--key",
       .value = "KEY",
       .help = "the key of each message; messages with the same key go to the same partition",
       .reader = {[&options](std::string_view text) { return take_message_key(text, options); }}});
  append.flags.push_back(
      {.names = "--tombstone",
       .help = "append a message without a value, which deletes the key from a compacted topic",
       .reader = settings::into_switch(options.log.is_tombstone),
       .excludes = {"MESSAGE", "--file"},
       .needs = "--key"});
  add_timer_flags(append, options);
  return append;
}

settings::Command define_with_key(Command command, const std::string& what, Options& options) {
  auto defined = talking(command, what, options);
  Flag key = optional_key(options, "KEY", "the key, such as app/limit");
  key.is_required = true;
  defined.flags.push_back(std::move(key));
  return defined;
}

settings::Command define_get(Options& options) {
  auto get = define_with_key(Command::get, "print the value of a key", options);
  get.flags.push_back({.names = "--stale",
                       .help = "read the member's own copy, which may be stale but needs no leader",
                       .reader = settings::into_switch(options.stale)});
  return get;
}

settings::Command define_put(Options& options) {
  auto put = define_with_key(Command::put, "store a value under a key", options);
  put.flags.push_back({.names = "VALUE",
                       .help = "without it, or with -, the value is the whole standard input",
                       .reader = {[&options](std::string_view text) -> Result<void> {
                         options.reads_stdin = text == "-";
                         if (!options.reads_stdin) options.value = text;
                         return {};
                       }}});
  put.flags.push_back({.names = "--file",
                       .value = "FILE",
                       .help = "store the contents of this file",
                       .reader = settings::into_path(options.file),
                       .excludes = {"VALUE"}});
  put.flags.push_back(
      yes_flag(options, "accept input that looks like a mistake, such as an empty standard input"));
  return put;
}

settings::Command define_delete(Options& options) {
  auto removal = define_with_key(Command::erase, "delete a key", options);
  removal.flags.push_back({.names = "--recurse",
                           .help = "delete all keys that begin with KEY",
                           .reader = settings::into_switch(options.recurse)});
  removal.flags.push_back({.names = "--force",
                           .help = "delete locked keys too, which stops the commands that hold them",
                           .reader = settings::into_switch(options.force)});
  removal.flags.push_back(yes_flag(options, "do not ask; with an empty KEY: delete every key"));
  return removal;
}

settings::Command define_list(Command command, const std::string& what, Options& options) {
  auto list = talking(command, what, options);
  list.flags.push_back(optional_key(options, "PREFIX", "list only the keys with this prefix"));
  return list;
}

Flag registry_flag(Options& options, const std::string& direction, std::vector<std::string> excludes) {
  return {.names = "--registry",
          .value = "URL",
          .help = "copy all schemas with their ids " + direction +
                  " this schema registry; REGISTRY_AUTH may hold USER:PASSWORD",
          .reader = settings::into_text(options.registry),
          .excludes = std::move(excludes)};
}

settings::Command define_export(Options& options) {
  auto exported = talking(Command::export_keys,
                          "print keys, or a --topic, as JSON lines for import; or copy schemas", options);
  exported.flags.push_back(optional_key(options, "PREFIX", "export only the keys with this prefix"));
  exported.flags.push_back(log_flag(options, "export this topic's settings and messages instead of keys"));
  exported.flags.back().usual.clear();
  exported.flags.back().excludes = {"PREFIX"};
  exported.flags.push_back(registry_flag(options, "to", {"PREFIX", "--topic"}));
  exported.flags.push_back({.names = "--dry-run",
                            .help = "count the schemas that would be copied, but change nothing",
                            .reader = settings::into_switch(options.log.dry_run),
                            .needs = "--registry"});
  return exported;
}

settings::Command define_import(Options& options) {
  auto imported = talking(Command::import_keys,
                          "store exported keys, also from Consul or etcd, a --topic, or schemas", options);
  imported.flags.push_back({.names = "FILE",
                            .help = "the lines of export; without it, or with -, the standard input",
                            .reader = {[&options](std::string_view text) -> Result<void> {
                              if (text == "-") return {};
                              return settings::into_path(options.file).take(text);
                            }}});
  imported.flags.push_back(
      log_flag(options, "append the messages of export --topic or tail --json to this topic"));
  imported.flags.back().usual.clear();
  imported.flags.push_back(registry_flag(options, "from", {"FILE", "--topic", "--format"}));
  imported.flags.push_back(
      {.names = "--format",
       .value = "FORMAT",
       .help = "the keys come from export, consul kv export or etcdctl get -w json (default: recognized)",
       .reader = settings::into_choice(options.key_format, {"bellwether", "consul", "etcd"}),
       .excludes = {"--topic"}});
  imported.flags.push_back(
      {.names = "--keep-revision",
       .help = "do not move the store's revision beyond etcd's, if no watcher or fencing token moves along",
       .reader = settings::into_switch(options.keeps_revision),
       .excludes = {"--topic", "--registry"}});
  imported.flags.push_back({.names = "--dry-run",
                            .help = "count the keys or schemas that would be stored, but change nothing",
                            .reader = settings::into_switch(options.log.dry_run),
                            .excludes = {"--topic"}});
  imported.flags.push_back(
      yes_flag(options, "append to a topic that has messages; accept an empty input, or more keys than fit"));
  return imported;
}

settings::Command define_lock(Options& options) {
  auto lock =
      define_with_key(Command::lock, "run a command on one machine at a time: lock KEY -- COMMAND", options);
  lock.flags.push_back({.names = "--ttl",
                        .value = "DURATION",
                        .usual = "15s",
                        .help = "if this machine dies, the lock is free after twice this time plus 15 s",
                        .reader = settings::into_duration(options.ttl, std::nullopt,
                                                          std::chrono::milliseconds(100), longest_wait)});
  lock.flags.push_back(
      {.names = "--wait",
       .value = "DURATION",
       .help = "give up if the lock is not free within this time; 0 does not wait",
       .reader = settings::into_duration(options.wait, std::chrono::seconds(1), std::chrono::milliseconds(0),
                                         std::chrono::days(366))});
  lock.flags.push_back(
      {.names = "--every",
       .value = "DURATION",
       .help =
           "for cron on several machines: let the command succeed only once in each period of this length",
       .reader = settings::into_duration(options.once_every, std::nullopt, std::chrono::seconds(1),
                                         std::chrono::days(366))});
  lock.flags.push_back({.names = "--once",
                        .help = "run the command only once in each period, even if it fails",
                        .reader = settings::into_switch(options.once),
                        .needs = "--every"});
  lock.flags.push_back(
      {.names = "--leave-running",
       .help = "release the lock when the command exits, even if its child processes still run",
       .reader = settings::into_switch(options.leaves_running)});
  lock.footer =
      "Put the command after --, as in this crontab line for several machines:\n"
      "  0 3 * * * bellwetherctl lock jobs/nightly --every 24h -- ./nightly.sh";
  return lock;
}

settings::Command define_services(Options& options) {
  auto services = talking(Command::services, "list services with their addresses and health", options);
  services.flags.push_back(optional_key(options, "NAME", "only this service"));
  return services;
}

Flag member_argument(Options& options) {
  return {.names = "MEMBER",
          .help = "the member's address, its id or its name, as status shows them",
          .reader = settings::into_text(options.member),
          .is_required = true};
}

settings::Command define_remove(Options& options) {
  auto remove = talking(Command::remove, "remove a member from the cluster", options);
  remove.flags.push_back(member_argument(options));
  remove.flags.push_back(yes_flag(options, "do not ask"));
  return remove;
}

settings::Command define_move_leader(Options& options) {
  auto move = talking(Command::move_leader, "transfer leadership to another member", options);
  move.flags.push_back(member_argument(options));
  return move;
}

settings::Command define_purge(Options& options) {
  auto purge = talking(Command::purge, "erase deleted and replaced data from every member's files", options);
  purge.flags.push_back(yes_flag(options, "do not ask"));
  return purge;
}

// The argument may also be written as the flag that `recover` takes in the same procedures.
settings::Flag data_directory_argument(Options& options) {
  return {.names = "DIR",
          .help = "the stopped node's --data-dir",
          .reader = settings::into_path(options.directory),
          .is_required = true,
          .as_flag = "--data-dir"};
}

settings::Command define_inspect(Options& options) {
  const auto add_offset = [&options](std::string_view text) -> Result<void> {
    return settings::read_whole_number(text).transform(
        [&](Offset offset) { options.dump.push_back(offset); });
  };
  return {.name = name_of(Command::inspect),
          .what = "examine a stopped node's data directory without changing it",
          .flags = {data_directory_argument(options),
                    {.names = "--verify",
                     .help = "read every record and check it",
                     .reader = settings::into_switch(options.verify)},
                    {.names = "--dump",
                     .value = "FROM TO",
                     .help = "print the committed messages from offset FROM up to, but not including, TO",
                     .reader = {add_offset},
                     .values = 2},
                    offsets_flag(options),
                    json_flag(options)}};
}

settings::Command define_vouch(Options& options) {
  return {
      .name = name_of(Command::vouch),
      .what = "declare a stopped node's moved data directory to be its latest state",
      .flags = {data_directory_argument(options), yes_flag(options, "do not ask; a script needs this")},
      .footer =
          "A node on a copied directory waits for all other voters, because it may have forgotten writes.\n"
          "After this command it does not. Use it only if the node was stopped before the copy was made,\n"
          "and never runs on the original again. Never use it for a snapshot or a backup of the files."};
}

settings::Command define_recover(Options& options) {
  return {.name = name_of(Command::recover),
          .what = "last resort after losing a majority: make one stopped node a new cluster",
          .flags = {{.names = "--data-dir",
                     .value = "DIR",
                     .help = "the stopped node's --data-dir",
                     .reader = settings::into_path(options.directory),
                     .is_required = true},
                    {.names = "--accept-loss",
                     .help = "proceed, and lose any acknowledged writes that this node does not have",
                     .reader = settings::into_switch(options.accept_loss)},
                    skip_offsets_flag(options),
                    accept_clock_flag(options),
                    confirm_flag(options)}};
}

settings::Command define_wait(Options& options) {
  settings::Flag timeout = timeout_flag(options);
  timeout.help = "give up after this long";
  return {.name = name_of(Command::wait),
          .what = "wait until each node of --clusterip is ready; needs no token",
          .flags = {settings::members_flag(options.members, "a node to wait for; may be given several times"),
                    std::move(timeout)}};
}

std::vector<settings::HelpSection> help_sections() {
  return {{"Topics and consumer groups",
           {"append", "tail", "topics", "topic", "groups", "group", "transactions"}},
          {"Work queues", {"queue", "queues", "work", "redrive", "cancel"}},
          {"Key-value store", {"get", "put", "delete", "keys", "export", "import"}},
          {"Locks and cron jobs", {"lock", "locks", "jobs"}},
          {"Service discovery", {"services", "register", "deregister", "hosts"}},
          {"Cluster",
           {"status", "doctor", "silence", "members", "leader", "wait", "watch", "remove", "move-leader",
            "snapshot", "purge", "bench"}},
          {"Backup and recovery", {"backup", "check", "restore", "inspect", "vouch", "recover"}},
          {"TLS and authentication",
           {"secret", "token", "certificate", "authority", "tokens", "revoke", "login", "logout", "proxy"}}};
}

settings::Command define(Options& options) {
  return {.name = "bellwetherctl",
          .what =
              "The command-line tool for a Bellwether cluster: its Kafka topics, etcd and Consul keys, and "
              "members.",
          .commands = {talking(Command::status, "show the cluster as the contacted member sees it", options),
                       define_doctor(options),
                       define_silence(options),
                       talking(Command::members, "list the members", options),
                       talking(Command::leader, "show the leader", options),
                       define_wait(options),
                       define_watch(options),
                       define_tail(options),
                       define_append(options),
                       define_cancel(options),
                       talking(Command::logs, "list topics with their partitions, sizes and lag", options),
                       define_log(options),
                       talking(Command::readers, "list consumer groups and their lag", options),
                       define_reader(options),
                       define_transactions(options),
                       define_queue(options),
                       talking(Command::queues, "list share groups with their jobs", options),
                       define_work(options),
                       define_redrive(options),
                       define_get(options),
                       define_put(options),
                       define_delete(options),
                       define_list(Command::keys, "list the keys", options),
                       define_export(options),
                       define_import(options),
                       define_services(options),
                       define_register(options),
                       define_deregister(options),
                       define_hosts(options),
                       define_lock(options),
                       define_list(Command::locks, "list locks and their holders", options),
                       define_list(Command::jobs, "list the commands that lock has run, with their results",
                                   options),
                       define_remove(options),
                       define_move_leader(options),
                       talking(Command::snapshot,
                               "make a member write a checkpoint, which speeds up its next start", options),
                       define_purge(options),
                       {.name = name_of(Command::bench),
                        .what = "run the load generator, bellwether-bench",
                        .passes_arguments_on = true},
                       define_inspect(options),
                       define_vouch(options),
                       define_recover(options),
                       define_backup(options),
                       define_check(options),
                       define_restore(options),
                       define_secret(options),
                       define_token(options),
                       define_certificate(options),
                       define_authority(options),
                       define_tokens(options),
                       define_revoke(options),
                       define_login(options),
                       define_logout(options),
                       define_proxy(options)},
          .footer =
              "bellwetherctl COMMAND --help shows a command's flags. Exit status: 0 success, 1 failure, 2 "
              "usage error.\n"
              "Defaults for clusterip, token, secret and ca come from ~/.config/bellwether/ctl.conf\n"
              "and /etc/bellwetherctl.conf, one NAME = VALUE per line.",
          .version = std::string("bellwetherctl ") + version_with_commit() + " (level " +
                     std::to_string(state::newest_level) + ")",
          .sections = help_sections()};
}

bool talks_to_cluster(const Options& options) {
  const Command command = options.command;
  if (command == Command::check) return false;
  if (command == Command::restore) return options.directory.empty();
  if (command == Command::tokens) return options.file.empty();
  constexpr std::array others = {Command::bench,  Command::inspect,     Command::recover,   Command::secret,
                                 Command::token,  Command::certificate, Command::authority, Command::login,
                                 Command::logout, Command::vouch};
  return std::ranges::find(others, command) == others.end();
}

// Returns what is wrong with a combination of flags that the flags' own rules cannot express, or an empty text.
std::string mistake_among_flags(const Options& options) {
  if (options.log.transaction_action == "abort" && options.log.transactional_id.empty())
    return "the transactional id is missing: bellwetherctl transactions abort ID";
  if (options.log.transaction_action == "list" && !options.log.transactional_id.empty())
    return "transactions list takes no id";
  if (options.command == Command::reader && options.log.is_named && !options.log.to && !options.log.shift &&
      !options.log.removes)
    return "--topic needs --to, --shift or --remove";
  if (options.command == Command::backup && options.verify != options.backup.empty())
    return options.verify ? "--verify-bucket takes no PATH, because the leader knows its bucket"
                          : "PATH is required: the folder, which only its owner can read";
  if (options.registry) {
    if (const auto url = parse_registry_url(*options.registry); !url) return url.error().what;
  }
  if (options.job_topics.size() > 1 && options.log.reader.empty())
    return "several topics need the --group that takes their jobs";
  if (options.removes_host && options.key.empty()) return "--remove needs the NAME of a host";
  if (options.command != Command::restore) return mistake_in(options.service);
  const bool has_topic = !options.log_limit.log.empty();
  if (options.directory.empty())
    return has_topic ? ""
                     : "--data-dir is required for a new cluster, or --topic to restore into a running one";
  if (!has_topic || options.log_limit.offset) return "";
  return "--data-dir restores all topics; leave it out to restore one --topic into a running cluster";
}

// Returns the position of the -- in `lock`, `watch` and `work`, after which a program is named. Otherwise returns argc.
int program_begins_at(int argc, char** argv) {
  const auto is_command = [](std::string_view word) { return command_called(word).has_value(); };
  char** const end = argv + argc;
  char** const command = std::find_if(argv + 1, end, is_command);
  const bool runs_program = command != end && (std::string_view(*command) == name_of(Command::lock) ||
                                               std::string_view(*command) == name_of(Command::watch) ||
                                               std::string_view(*command) == name_of(Command::work));
  if (!runs_program) return argc;
  const auto is_dashes = [](std::string_view word) { return word == "--"; };
  return static_cast<int>(std::find_if(command, end, is_dashes) - argv);
}

}  // namespace

ParsedOptions parse_options(int argc, char** argv) {
  ParsedOptions parsed;
  Options& options = parsed.options;
  const int own_arguments = program_begins_at(argc, argv);
  for (int i = own_arguments + 1; i < argc; ++i) options.program.emplace_back(argv[i]);
  settings::Outcome outcome;
  parsed.exit_status = settings::read_command_line(define(options), own_arguments, argv, outcome);
  const char* program_usage = outcome.command == name_of(Command::lock)   ? "lock KEY -- COMMAND"
                              : outcome.command == name_of(Command::work) ? "work TOPIC -- COMMAND"
                                                                          : nullptr;
  if (program_usage != nullptr && parsed.exit_status.value_or(0) != 0 && own_arguments == argc)
    std::fprintf(stderr, "bellwetherctl: put -- in front of the command: bellwetherctl %s\n", program_usage);
  if (parsed.exit_status.value_or(0) != 0)
    std::fputs(command_hint({argv + 1, argv + own_arguments}).c_str(), stderr);
  if (parsed.exit_status) return parsed;
  options.command = command_called(outcome.command).value();
  if (options.command == Command::watch && options.key.empty() && !options.program.empty()) {
    std::fputs("bellwetherctl: a command needs a key: bellwetherctl watch KEY -- COMMAND\n", stderr);
    parsed.exit_status = 2;
  }
  if (program_usage != nullptr && options.program.empty()) {
    std::fprintf(stderr, "bellwetherctl: a command is required: bellwetherctl %s\n", program_usage);
    parsed.exit_status = 2;
  }
  if (const std::string mistake = mistake_among_flags(options); !mistake.empty()) {
    std::fprintf(stderr, "bellwetherctl: %s\n", mistake.c_str());
    parsed.exit_status = 2;
  }
  options.bench = std::move(outcome.passed_on);
  options.talks_to_cluster = talks_to_cluster(options);
  options.asks_usual_member = options.members.empty() && options.talks_to_cluster;
  if (options.members.empty()) options.members = {settings::usual_member};
  return parsed;
}

}  // namespace bellwether::ctl
