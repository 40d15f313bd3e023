#include "ctl/commands.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <utility>

#include "base/assert.hpp"
#include "ctl/access/saved_login.hpp"
#include "ctl/cluster/member_choice.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/cluster/problems_view.hpp"
#include "ctl/cluster/reachable_members.hpp"
#include "ctl/cluster/status_view.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/output.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::ctl {
namespace {

// Questions go to exactly the members that were named, the first that answers; nobody is redirected.
Result<Packet> ask_any(const Options& options, const Packet& question, std::string* asked = nullptr) {
  Result<Packet> answer = failure(std::errc::invalid_argument, "no member is named");
  for (const std::string& address : options.members) {
    if (asked != nullptr) *asked = address;
    answer = ask_one(address, question, options.timeout);
    if (answer) return answer;
    if (options.members.size() > 1) std::fprintf(stderr, "bellwetherctl: %s\n", answer.error().what.c_str());
  }
  return answer;
}

template <typename Answer, typename Show>
int ask_and_show(const Options& options, const Packet& question, Show show, std::string* asked = nullptr) {
  const Result<Packet> packet = ask_any(options, question, asked);
  if (!packet) return not_done(packet.error().what);
  const auto* answer = std::get_if<Answer>(&*packet);
  if (answer == nullptr) return not_done("the member sent an unexpected response");
  if (options.json) return print(json_of(*answer));
  return print(show(*answer));
}

int run_status(const Options& options) {
  std::string asked;
  const auto show = [&](const StatusAnswer& answer) {
    return show_status(answer, viewer_of(options), topic_totals_at(asked).value_or(TopicTotals()).summary,
                       problems_at(asked, options));
  };
  return ask_and_show<StatusAnswer>(options, StatusRequest(), show, &asked);
}

int run_members(const Options& options) {
  if (options.json) {
    return ask_and_show<MembersAnswer>(options, MembersRequest(),
                                       [](const MembersAnswer&) { return std::string(); });
  }
  return ask_and_show<StatusAnswer>(options, StatusRequest(), [&](const StatusAnswer& answer) {
    return show_members_and_advice(answer, viewer_of(options));
  });
}

int run_leader(const Options& options) {
  bool is_known = false;
  const int status = ask_and_show<LeaderAnswer>(options, LeaderRequest(), [&](const LeaderAnswer& answer) {
    is_known = answer.leader.has_value();
    if (!is_known) return std::string();
    return "member " + std::to_string(number(answer.leader->id)) + " leads, at " + answer.leader->address +
           "\n";
  });
  if (status != 0 || is_known || options.json) return status;
  return not_done("there is no leader; bellwetherctl status says why");
}

int show_done(const Options& options, const Result<Packet>& answer, const std::string& success) {
  if (!answer) return not_done(answer.error().what);
  if (!std::holds_alternative<Done>(*answer)) return not_done("the member sent an unexpected response");
  return print_done(options, success);
}

int administer(const Options& options, Packet request, const std::string& success) {
  return show_done(options, ask_the_leader(options, std::move(request)), success);
}

// A leader without a majority names no leader, itself neither, and yet may remove who is gone (consensus.md G6): so
// the members that were named are asked themselves, before the one that leads is looked for.
bool is_removed_by_a_named_one(const Options& options, NodeId member) {
  return std::ranges::any_of(options.members, [&](const std::string& address) {
    const Packet request = RemoveRequest{member};
    const auto answer = ask_one(address, request, options.timeout);
    return answer && std::holds_alternative<Done>(*answer);
  });
}

Result<std::vector<MemberStatus>> members_known(const Options& options) {
  const Result<Packet> answer = ask_any(options, MembersRequest());
  if (!answer) return std::unexpected(answer.error());
  const auto* known = std::get_if<MembersAnswer>(&*answer);
  if (known != nullptr) return known->members;
  return failure(std::errc::protocol_error, "the member sent an unexpected response");
}

// The user may know a member only by its published port.
Result<MemberStatus> named_member(const Options& options, const std::vector<MemberStatus>& members) {
  auto chosen = choose_member(members, options.member);
  if (chosen || options.member.find(':') == std::string::npos) return chosen;
  auto outside = with_reachable_addresses(options, members).and_then([&options](const auto& reachable) {
    return choose_member(reachable, options.member);
  });
  return outside ? outside : chosen;
}

int run_move_leader(const Options& options) {
  const auto known = members_known(options);
  const auto chosen = known ? named_member(options, *known) : std::unexpected(known.error());
  if (!chosen) return not_done(chosen.error().what);
  return administer(options, MoveLeaderRequest{chosen->id},
                    "member " + std::to_string(number(chosen->id)) + " leads now");
}

int run_remove(const Options& options) {
  const auto known = members_known(options);
  // The cluster takes the removal of a stranger for one that is done already, but a person has mistyped the word.
  const auto chosen = known ? named_member(options, *known) : std::unexpected(known.error());
  if (!chosen) return not_done(chosen.error().what);
  if (!is_meant(options, question_before_removal(*known, *chosen))) return 1;
  const std::string success = "member " + std::to_string(number(chosen->id)) + " is removed";
  if (is_removed_by_a_named_one(options, chosen->id)) return show_done(options, Packet(Done()), success);
  return administer(options, RemoveRequest{chosen->id}, success);
}

int run_any_watch(const Options& options) {
  return options.key.empty() && !options.recurse ? run_watch(options) : run_watch_key(options);
}

int run_snapshot(const Options& options) {
  return show_done(options, ask_any(options, SnapshotRequest()),
                   "the member has written a checkpoint, which shortens its next start. This is not a "
                   "backup: bellwetherctl backup makes one");
}

struct CommandEntry {
  Command command;
  const char* name;
  int (*run)(const Options&);
};

constexpr CommandEntry command_table[] = {
    {Command::status, "status", run_status},
    {Command::doctor, "doctor", run_doctor},
    {Command::silence, "silence", run_silence},
    {Command::members, "members", run_members},
    {Command::leader, "leader", run_leader},
    {Command::wait, "wait", run_wait},
    {Command::watch, "watch", run_any_watch},
    {Command::tail, "tail", run_tail},
    {Command::append, "append", run_append},
    {Command::cancel, "cancel", run_cancel},
    {Command::logs, "topics", run_logs},
    {Command::log, "topic", run_log},
    {Command::readers, "groups", run_readers},
    {Command::reader, "group", run_reader},
    {Command::transactions, "transactions", run_transactions},
    {Command::queue, "queue", run_queue},
    {Command::queues, "queues", run_queues},
    {Command::work, "work", run_work},
    {Command::redrive, "redrive", run_redrive},
    {Command::get, "get", run_get},
    {Command::put, "put", run_put},
    {Command::erase, "delete", run_delete},
    {Command::keys, "keys", run_keys},
    {Command::export_keys, "export", run_export},
    {Command::import_keys, "import", run_import},
    {Command::services, "services", run_services},
    {Command::hosts, "hosts", run_hosts},
    {Command::register_service, "register", run_register},
    {Command::deregister_service, "deregister", run_deregister},
    {Command::lock, "lock", run_lock},
    {Command::locks, "locks", run_locks},
    {Command::jobs, "jobs", run_jobs},
    {Command::remove, "remove", run_remove},
    {Command::move_leader, "move-leader", run_move_leader},
    {Command::snapshot, "snapshot", run_snapshot},
    {Command::purge, "purge", run_purge},
    {Command::bench, "bench", run_bench},
    {Command::inspect, "inspect", run_inspect},
    {Command::recover, "recover", run_recover},
    {Command::vouch, "vouch", run_vouch},
    {Command::backup, "backup", run_backup},
    {Command::check, "check", run_check},
    {Command::restore, "restore", run_restore},
    {Command::secret, "secret", run_secret},
    {Command::token, "token", run_token},
    {Command::certificate, "certificate", run_certificate},
    {Command::authority, "authority", run_authority},
    {Command::tokens, "tokens", run_tokens},
    {Command::revoke, "revoke", run_revoke},
    {Command::login, "login", run_login},
    {Command::logout, "logout", run_logout},
    {Command::proxy, "proxy", run_proxy},
};

const CommandEntry& entry_of(Command command) {
  const auto* entry = std::ranges::find(command_table, command, &CommandEntry::command);
  BELLWETHER_ASSERT(entry != std::end(command_table));
  return *entry;
}

}  // namespace

std::string name_of(Command command) { return entry_of(command).name; }

std::optional<Command> command_called(std::string_view name) {
  const auto* entry = std::ranges::find(command_table, name, &CommandEntry::name);
  return entry == std::end(command_table) ? std::nullopt : std::optional(entry->command);
}

int print(const std::string& text) {
  return write_to_stdout(text) == Written::failed ? not_done("stdout cannot be written") : 0;
}

int print_done(const Options& options, const std::string& words) {
  return print(options.json ? "{\"done\":true}\n" : words + "\n");
}

void warn(const std::string& text) { std::fprintf(stderr, "bellwetherctl: %s\n", text.c_str()); }

int not_done(const std::string& why) {
  warn(why);
  if (why.find("requires TLS and authentication") != std::string::npos) warn(hint_at_login());
  return 1;
}

int run(const Options& options) {
  if (options.json) treat_stdout_as_json();
  return entry_of(options.command).run(options);
}

}  // namespace bellwether::ctl
