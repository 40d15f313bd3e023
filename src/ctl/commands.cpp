#include "ctl/commands.hpp"

#include <algorithm>
#include <chrono>
#include <cstdio>
#include <random>
#include <utility>

#include "client/request.hpp"
#include "ctl/complete.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/member_choice.hpp"
#include "ctl/output.hpp"
#include "ctl/status_view.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::ctl {
namespace {

// Questions go to exactly the members that were named, the first that answers; nobody is redirected.
Result<Packet> ask_any(const Options& options, const Packet& question) {
  Result<Packet> answer = failure(std::errc::invalid_argument, "no member is named");
  for (const std::string& address : options.members) {
    asio::io_context io(1);
    answer = complete(io, client::ask_member(address, question, options.timeout));
    if (answer) return answer;
    if (options.members.size() > 1) std::fprintf(stderr, "bellwetherctl: %s\n", answer.error().what.c_str());
  }
  return answer;
}

template <typename Answer, typename Show>
int ask_and_show(const Options& options, const Packet& question, Show show) {
  const Result<Packet> packet = ask_any(options, question);
  if (!packet) return not_done(packet.error().what);
  const auto* answer = std::get_if<Answer>(&*packet);
  if (answer == nullptr) return not_done("the member gave an answer that fits no such question");
  if (options.json) return print(json_of(*answer));
  return print(show(*answer));
}

int run_status(const Options& options) {
  return ask_and_show<StatusAnswer>(options, StatusRequest(), [&](const StatusAnswer& answer) {
    return show_status(answer, viewer_of(options));
  });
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
  return not_done("nobody leads; bellwetherctl status says more");
}

Result<Packet> ask_the_leader(const Options& options, Packet request) {
  asio::io_context io(1);
  client::Members members(options.members);
  client::LeaderFinder finder(members, std::random_device{}(), nullptr);
  client::Patience patience;
  patience.finish_by = std::chrono::steady_clock::now() + options.timeout;
  patience.ends_when_refused = true;
  return complete(io, client::ask_leader(finder, std::move(request), patience));
}

int show_done(const Options& options, const Result<Packet>& answer, const std::string& success) {
  if (!answer) return not_done(answer.error().what);
  if (!std::holds_alternative<Done>(*answer)) return not_done("the answer fits no such request");
  return print(options.json ? "{\"done\":true}\n" : success + "\n");
}

int administer(const Options& options, Packet request, const std::string& success) {
  return show_done(options, ask_the_leader(options, std::move(request)), success);
}

// A leader without a majority names no leader, itself neither, and yet may remove who is gone (consensus.md G6): so
// the members that were named are asked themselves, before the one that leads is looked for.
bool is_removed_by_a_named_one(const Options& options, NodeId member) {
  return std::ranges::any_of(options.members, [&](const std::string& address) {
    asio::io_context io(1);
    const Packet request = RemoveRequest{member};
    const auto answer = complete(io, client::ask_member(address, request, options.timeout));
    return answer && std::holds_alternative<Done>(*answer);
  });
}

Result<std::vector<MemberStatus>> members_known(const Options& options) {
  const Result<Packet> answer = ask_any(options, MembersRequest());
  if (!answer) return tl::unexpected(answer.error());
  const auto* known = std::get_if<MembersAnswer>(&*answer);
  if (known != nullptr) return known->members;
  return failure(std::errc::protocol_error, "the member gave an answer that fits no such question");
}

int run_move_leader(const Options& options) {
  const auto known = members_known(options);
  const auto chosen = known ? choose_member(*known, options.member) : tl::unexpected(known.error());
  if (!chosen) return not_done(chosen.error().what);
  return administer(options, MoveLeaderRequest{chosen->id},
                    "member " + std::to_string(number(chosen->id)) + " leads now");
}

int run_remove(const Options& options) {
  const auto known = members_known(options);
  // The cluster takes the removal of a stranger for one that is done already, but a person has mistyped the word.
  const auto chosen = known ? choose_member(*known, options.member) : tl::unexpected(known.error());
  if (!chosen) return not_done(chosen.error().what);
  if (!is_meant(options, question_before_removal(*known, *chosen))) return 1;
  const std::string success = "member " + std::to_string(number(chosen->id)) + " is removed";
  if (is_removed_by_a_named_one(options, chosen->id)) return show_done(options, Packet(Done()), success);
  return administer(options, RemoveRequest{chosen->id}, success);
}

}  // namespace

int print(const std::string& text) {
  return write_to_stdout(text) == Written::failed ? not_done("stdout cannot be written") : 0;
}

int not_done(const std::string& why) {
  std::fprintf(stderr, "bellwetherctl: %s\n", why.c_str());
  return 1;
}

int run(const Options& options) {
  switch (options.command) {
    case Command::status:
      return run_status(options);
    case Command::members:
      return run_members(options);
    case Command::leader:
      return run_leader(options);
    case Command::watch:
      return options.key.empty() && !options.recurse ? run_watch(options) : run_watch_key(options);
    case Command::bench:
      return run_bench(options);
    case Command::tail:
      return run_tail(options);
    case Command::append:
      return run_append(options);
    case Command::logs:
      return run_logs(options);
    case Command::log:
      return run_log(options);
    case Command::readers:
      return run_readers(options);
    case Command::reader:
      return run_reader(options);
    case Command::get:
      return run_get(options);
    case Command::put:
      return run_put(options);
    case Command::erase:
      return run_delete(options);
    case Command::keys:
      return run_keys(options);
    case Command::export_keys:
      return run_export(options);
    case Command::import_keys:
      return run_import(options);
    case Command::services:
      return run_services(options);
    case Command::register_service:
      return run_register(options);
    case Command::deregister_service:
      return run_deregister(options);
    case Command::lock:
      return run_lock(options);
    case Command::locks:
      return run_locks(options);
    case Command::jobs:
      return run_jobs(options);
    case Command::remove:
      return run_remove(options);
    case Command::move_leader:
      return run_move_leader(options);
    case Command::snapshot:
      return show_done(options, ask_any(options, SnapshotRequest()),
                       "its state is on its disk, so that its next start is shorter. This is no backup: "
                       "bellwetherctl backup makes one");
    case Command::inspect:
      return run_inspect(options);
    case Command::recover:
      return run_recover(options);
    case Command::backup:
      return run_backup(options);
    case Command::check:
      return run_check(options);
    case Command::restore:
      return run_restore(options);
    case Command::secret:
      return run_secret(options);
    case Command::token:
      return run_token(options);
    case Command::certificate:
      return run_certificate(options);
    case Command::authority:
      return run_authority(options);
    case Command::tokens:
      return run_tokens(options);
    case Command::revoke:
      return run_revoke(options);
    case Command::proxy:
      return run_proxy(options);
  }
  return 1;
}

}  // namespace bellwether::ctl
