// Revokes the tokens or the login of a name at every member, or lifts a login's revocation, and says which members do
// not know it yet (docs/internals/security.md, SC17).
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include "access/login_name.hpp"
#include "base/ascii.hpp"
#include "base/join.hpp"
#include "ctl/access/seen_names.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/cluster/reachable_members.hpp"
#include "ctl/commands.hpp"
#include "ctl/confirmation.hpp"

namespace bellwether::ctl {
namespace {

// A name that was mistyped leaves the leaked token good. But a token may have leaked before its first use, too.
std::string question_before(const std::string& name, const SeenNames& seen) {
  const std::string revoke = access::is_login_name(name) ? "Revoke the login " + name + "?"
                                                         : "Revoke the tokens of " + name + " for good?";
  if (seen.emails.contains(name)) return revoke + " It was logged in within the last hour.";
  return "Nobody has logged in as " + name + " within the last hour" +
         (seen.emails.empty() ? "" : ", but these programs have: " + seen.in_words()) + ". " + revoke;
}

// People give an e-mail address, or leave out the label. Some providers also give one person two names.
std::string other_names_of(const std::string& name, SeenNames seen) {
  const auto address_in = [](const std::string& email) {
    return ascii::lower_case(email.substr(0, email.find(' ')));
  };
  const auto value_of = [](const std::string& whole) {
    return ascii::lower_case(whole.substr(whole.find(':') + 1));
  };
  std::set<std::string> meant{value_of(name), address_in(seen.emails[name])};
  meant.erase("");
  std::erase_if(seen.emails, [&](const auto& other) {
    return other.first == name ||
           (!meant.contains(value_of(other.first)) && !meant.contains(address_in(other.second)));
  });
  return seen.in_words();
}

void warn_of_wrong_name(const std::string& name, const SeenNames& seen) {
  // A member that responds lists at least the client that asks.
  if (seen.emails.empty()) return warn("warning: no member has said whether anybody uses the name " + name);
  if (!seen.emails.contains(name))
    warn("warning: nobody has logged in as " + name +
         " within the last hour. If the name is wrong, the client keeps its access; "
         "bellwetherctl tokens lists the names in use");
  if (const std::string others = other_names_of(name, seen); !others.empty())
    warn("warning: this does not revoke these names, which may belong to the same client: " + others);
}

// Returns an empty text unless every member that was asked lacks the label.
std::string why_label_is_wrong(const std::string& name, const SeenNames& seen) {
  const std::string label = name.substr(0, name.find(':'));
  if (!seen.has_all_providers || seen.providers.empty() || seen.providers.contains(label) ||
      seen.emails.contains(name))
    return {};
  std::string why = name + " is not revoked: no provider has the label " + label + "; the labels are:";
  for (const std::string& known : seen.providers) why += " " + known;
  return why;
}

// `missed` lists the members that have not confirmed the request.
std::string outcome_of_revoking(const RevokeRequest& request, const std::string& missed) {
  const std::string tokens = access::is_login_name(request.name) ? "JWTs" : "tokens";
  const std::string state = request.name + (request.undo ? " is not revoked" : " is revoked");
  if (!missed.empty()) {
    return state + ", but these members do not know it yet, and " + (request.undo ? "accept" : "refuse") +
           " its " + tokens + " as soon as they hear from the others: " + missed;
  }
  return state + (request.undo ? ": every member accepts its valid JWTs"
                               : ": no member accepts its " + tokens + ", and its connections are closed");
}

}  // namespace

int run_revoke(const Options& options) {
  const auto login = access::as_login_name(options.name);
  if (options.undoes && !login)
    return not_done(
        "--undo is only for logins, whose names have the form LABEL:VALUE; a revoked token needs "
        "a new name");
  RevokeRequest request{.name = login.value_or(options.name), .undo = options.undoes};
  const auto known = status_of_any(options);
  if (!known) return not_done(known.error().what);
  const auto members = with_reachable_addresses(options, known->members);
  if (!members) return not_done(members.error().what);
  std::set<std::string> secrets;
  std::vector<std::string> reached;
  std::string missed;
  const auto miss = [&missed](const MemberStatus& member) {
    add_to_list(missed, std::to_string(number(member.id)) + " at " + member.address);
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
  SeenNames seen;
  auto unasked = reached.begin();
  if (!request.undo) {
    // A leaked token works meanwhile, so a script waits only until some member has confirmed a login's label.
    const std::string label = request.name.substr(0, request.name.find(':'));
    while (unasked != reached.end() && (asks_first(options) || (login && !seen.providers.contains(label))))
      seen.add_from(options, *unasked++);
    if (const std::string why = login ? why_label_is_wrong(*login, seen) : ""; !why.empty())
      return not_done(why);
    if (!is_meant(options, question_before(request.name, seen))) return 1;
  }
  if (missed.empty()) request.secrets.assign(secrets.begin(), secrets.end());
  bool is_done = false;
  std::string why = "no member answers";
  for (const MemberStatus& member : *members) {
    if (std::ranges::find(reached, member.address) == reached.end()) continue;
    const auto answer = ask_one(member.address, request, options.timeout);
    is_done = is_done || answer;
    if (answer) continue;
    why = answer.error().what;
    miss(member);
  }
  if (is_done && !request.undo) {
    while (unasked != reached.end()) seen.add_from(options, *unasked++);
    warn_of_wrong_name(request.name, seen);
  }
  if (is_done) return print_done(options, outcome_of_revoking(request, missed));
  return not_done(request.undo ? "the revocation of " + request.name + " is not lifted: " + why
                               : request.name + " is not revoked: " + why);
}

}  // namespace bellwether::ctl
