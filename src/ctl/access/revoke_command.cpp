// Takes back the tokens of a name at every member, and says which members do not know it yet (docs/internals/security.md, SC17).
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "ctl/cluster/member_status.hpp"
#include "ctl/cluster/reachable_members.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {
namespace {

// Adds the programs that were logged in at this member within the last hour, as its metrics name them.
void add_seen(const Options& options, const std::string& address, std::set<std::string>& seen) {
  const auto answer = ask_http({address}, options.timeout, {.target = "/metrics"});
  if (!answer) return;
  const std::string front = "\nbellwether_program_in_use{program=\"";
  for (auto at = answer->body.find(front); at != std::string::npos; at = answer->body.find(front, at + 1)) {
    const auto begin = at + front.size();
    seen.insert(answer->body.substr(begin, answer->body.find('"', begin) - begin));
  }
}

// A name that was mistyped leaves the leaked token good. But a token may have leaked before its first use, too.
std::string question_before(const std::string& name, const std::set<std::string>& seen) {
  const std::string revoke = "Revoke the tokens of " + name + " for good?";
  if (seen.contains(name)) return revoke + " It was logged in within the last hour.";
  std::string others;
  for (const std::string& other : seen) others += (others.empty() ? "" : ", ") + other;
  return "Nobody has logged in as " + name + " within the last hour" +
         (others.empty() ? "" : ", but these programs have: " + others) + ". " + revoke;
}

}  // namespace

int run_revoke(const Options& options) {
  const auto known = status_of_any(options);
  if (!known) return not_done(known.error().what);
  const auto members = with_reachable_addresses(options, known->members);
  if (!members) return not_done(members.error().what);
  std::set<std::string> secrets;
  std::vector<std::string> reached;
  std::string missed;
  const auto miss = [&missed](const MemberStatus& member) {
    missed += (missed.empty() ? "" : ", ") + std::to_string(number(member.id)) + " at " + member.address;
  };
  for (const MemberStatus& member : *members) {
    const auto own = status_of(member.address, options.timeout);
    if (!own) {
      miss(member);
      continue;
    }
    reached.push_back(member.address);
    secrets.insert(own->secrets.begin(), own->secrets.end());
  }
  if (asks_first(options)) {
    std::set<std::string> seen;
    for (const std::string& address : reached) add_seen(options, address, seen);
    if (!is_meant(options, question_before(options.name, seen))) return 1;
  }
  RevokeRequest request{options.name};
  if (missed.empty()) request.secrets.assign(secrets.begin(), secrets.end());
  bool is_revoked = false;
  std::string why = "no member answers";
  for (const MemberStatus& member : *members) {
    if (std::ranges::find(reached, member.address) == reached.end()) continue;
    const auto answer = ask_one(member.address, request, options.timeout);
    is_revoked = is_revoked || answer;
    if (answer) continue;
    why = answer.error().what;
    miss(member);
  }
  if (!is_revoked) return not_done(options.name + " is not revoked: " + why);
  if (missed.empty())
    return print_done(
        options, options.name + " is revoked: no member accepts its tokens, and its connections are closed");
  return print_done(options, options.name +
                                 " is revoked, but these members do not know it yet, and refuse its "
                                 "tokens as soon as they hear from the others: " +
                                 missed);
}

}  // namespace bellwether::ctl
