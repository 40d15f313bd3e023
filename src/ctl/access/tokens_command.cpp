// bellwetherctl tokens: who has logged in at a closed cluster of late, or what the token in a file may do (docs/security.md).
#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>
#include <vector>

#include "access/grant.hpp"
#include "access/login_name.hpp"
#include "access/token.hpp"
#include "base/join.hpp"
#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "ctl/access/jwt_view.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/cluster/reachable_members.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/table.hpp"
#include "settings/credentials.hpp"
#include "settings/login_files.hpp"

namespace bellwether::ctl {
namespace {

// Describes the use of one name at all members. Several tokens may have that name.
struct InUse {
  std::set<std::string> last_days;
  std::set<std::string> rights;
  std::string members;
  std::string email;
};

// A token may have no right, with an end or without one.
std::string rights_in_words(const std::string& rights) {
  if (rights.empty()) return "status and metrics only";
  return rights.starts_with("until=") ? "status and metrics only, " + rights : rights;
}

std::string last_day_of(const nlohmann::json& token) {
  if (token.value("revoked", false)) return "revoked";
  if (access::is_login_name(token.at("name").get<std::string>())) return "set by its JWT";
  return token.at("last_day").is_null() ? "no end" : token.at("last_day").get<std::string>();
}

int explain(const std::string& path) {
  std::string token;
  const auto has_read = settings::with_file(path, [&token](std::string_view content) {
    return settings::token_in_file(content).transform([&token](std::string_view found) { token = found; });
  });
  if (!has_read) return not_done(has_read.error().what);
  if (access::is_jwt(token)) {
    const auto claims = describe_jwt(token, wall_clock_ms());
    return claims ? print(*claims) : not_done(path + " holds a JWT whose claims cannot be read");
  }
  const auto text = access::grant_in(token);
  const auto grant = text ? access::Grant::read(*text) : std::unexpected(text.error());
  if (!grant) return not_done(path + " holds no valid token");
  const std::string& rights = grant->rights();
  return print("the token of " + grant->name() +
               (grant->has_ended(wall_clock_ms()) ? ", which has expired" : "") + ": " +
               (rights.empty() ? "status and metrics only" : rights) + "\n");
}

}  // namespace

int run_tokens(const Options& options) {
  if (!options.file.empty()) return explain(options.file);
  const auto status = status_of_any(options);
  if (!status) return not_done(status.error().what);
  if (status->secrets.empty()) return not_done("this cluster is not secured, so it uses no tokens");
  const auto members = with_reachable_addresses(options, status->members);
  if (!members) return not_done(members.error().what);
  std::map<std::string, InUse> by_name;
  std::set<std::string> revoked;
  std::string missed;
  for (const MemberStatus& member : *members) {
    const auto answer = ask_http({member.address}, options.timeout, {.target = "/v1/tokens"});
    if (answer && answer->status == 403)
      return not_done(nlohmann::json::parse(answer->body).at("message").get<std::string>());
    if (!answer || answer->status != 200) {
      add_to_list(missed, std::to_string(number(member.id)) + " at " + member.address);
      continue;
    }
    const auto told = nlohmann::json::parse(answer->body);
    revoked.merge(told.value("revoked", std::set<std::string>()));
    for (const auto& token : told.at("tokens")) {
      InUse& in_use = by_name[token.at("name").get<std::string>()];
      in_use.email = token.value("email", in_use.email);
      in_use.last_days.insert(last_day_of(token));
      in_use.rights.insert(token.at("rights").get<std::string>());
      const std::string id = std::to_string(number(member.id));
      if (!in_use.members.ends_with(id)) add_to_list(in_use.members, id);
    }
  }
  if (options.json) {
    nlohmann::json list = nlohmann::json::array();
    for (const auto& [name, in_use] : by_name) {
      list.push_back({{"name", name},
                      {"last_days", in_use.last_days},
                      {"members", in_use.members},
                      {"rights", in_use.rights}});
      if (!in_use.email.empty()) list.back()["email"] = in_use.email;
    }
    return print(nlohmann::json{{"tokens", std::move(list)}, {"revoked", revoked}}.dump() + "\n");
  }
  std::vector<TableRow> rows = {{"name", "last day, UTC", "seen within an hour by members", "rights"}};
  for (const auto& [name, in_use] : by_name)
    rows.push_back({in_use.email.empty() ? name : name + " <" + printable(in_use.email) + ">",
                    join(in_use.last_days), in_use.members, join(in_use.rights, "; ", rights_in_words)});
  std::string text = as_table(rows);
  if (!revoked.empty()) text += "\nall revoked names: " + join(revoked) + "\n";
  if (!missed.empty()) text += "\nnot asked, since they do not answer: " + missed + "\n";
  return print(text);
}

}  // namespace bellwether::ctl
