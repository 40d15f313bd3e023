#include "login/claims.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <set>
#include <sstream>
#include <vector>

#include "base/join.hpp"
#include "base/printable.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::login {
namespace {

constexpr std::size_t shown_claims_max = 3;

std::unexpected<Error> bad_claims(std::string why) {
  return failure(std::errc::permission_denied, std::move(why));
}

std::uint64_t milliseconds_of(const Json& seconds) { return access::jwt_time_ms(seconds.get<double>()); }

bool is_or_has(const Json* claim, const Json& value) {
  if (claim == nullptr) return false;
  return claim->is_array() ? std::find(claim->begin(), claim->end(), value) != claim->end() : *claim == value;
}

Result<void> check_audience(const Json& claims, const Provider& provider) {
  // Cognito's access tokens name only their client.
  const bool names_client = !claims.contains("aud") && !text_of(claims, "client_id").empty();
  const std::string name = names_client && provider.takes_client_id_as_audience ? "client_id" : "aud";
  const Json* aud = field_of(claims, name);
  if (std::ranges::any_of(provider.audience, [aud](const std::string& one) { return is_or_has(aud, one); }))
    return {};
  const Json expected = provider.audience;
  return bad_claims("the JWT's " + name + " is " + shown(aud) + ", but " + provider.label +
                    " expects one of " + shown(&expected) +
                    (names_client && aud == nullptr
                         ? R"(; with "client_id_as_audience": true, its client_id would count)"
                         : ""));
}

// Returns the end of the login.
Result<std::uint64_t> check_times(const Json& claims, const Provider& provider, std::uint64_t now_ms) {
  const Json* exp = field_of(claims, "exp");
  const Json* nbf = field_of(claims, "nbf");
  if (exp == nullptr || !exp->is_number())
    return bad_claims("the JWT's exp is " + shown(exp) + ", not a number");
  if (nbf != nullptr && !nbf->is_number())
    return bad_claims("the JWT's nbf is " + shown(nbf) + ", not a number");
  const auto leeway_ms = static_cast<std::uint64_t>(provider.leeway.count());
  const std::uint64_t ends_ms = milliseconds_of(*exp) + leeway_ms;
  if (now_ms >= ends_ms)
    return failure(std::errc::timed_out, "the JWT has expired: its exp is " + rfc3339(milliseconds_of(*exp)));
  if (nbf != nullptr && now_ms + leeway_ms < milliseconds_of(*nbf)) {
    return bad_claims("the JWT is not valid yet: its nbf is " + rfc3339(milliseconds_of(*nbf)) +
                      "; check the clocks of this node and of the provider");
  }
  return ends_ms;
}

const Json* claim_at(const Json& claims, const std::string& name) {
  if (!name.starts_with('/')) return field_of(claims, name);
  try {
    return &claims.at(Json::json_pointer(name));
  } catch (const Json::exception&) {
    return nullptr;
  }
}

// Some providers let users enter any address, so only a verified one counts. Returns whether an address was dropped.
bool drop_unverified_email(Json& claims) {
  const Json* verified = field_of(claims, "email_verified");
  return (verified == nullptr || *verified != true) && claims.erase("email") > 0;
}

// Scopes come as one string (RFC 8693, section 4.2).
void split_scopes(Json& claims) {
  for (const std::string name : {"scope", "scp"}) {
    std::istringstream words(text_of(claims, name));
    Json list;
    for (std::string word; words >> word;) list.push_back(word);
    if (!list.empty()) claims[name] = std::move(list);
  }
}

std::string describe_claim(const Json& claims, const std::string& name, bool is_email_unverified) {
  if (is_email_unverified && (name == "email" || name == "/email"))
    return "email does not count, because email_verified is not true";
  // Entra ID replaces a long list by a reference (OpenID Connect Core 1.0, section 5.6.2).
  const Json* referenced = field_of(claims, "_claim_names");
  if (!claims.contains(name) && referenced != nullptr && referenced->contains(name))
    return name +
           " is left out by the provider, usually because the list is too long; match roles, or have it send "
           "fewer";
  return name + " is " + shown(claim_at(claims, name));
}

bool matches(const Rule& rule, const Json& claims) {
  return std::ranges::all_of(rule.conditions, [&claims](const auto& condition) {
    const auto as_json = [](const auto& value) { return Json(value); };
    return is_or_has(claim_at(claims, condition.first), std::visit(as_json, condition.second));
  });
}

// Returns the permissions of all matching rules, or nullopt if no rule matches.
std::optional<std::string> rights_of(const Json& claims, const Provider& provider) {
  std::optional<std::string> rights;
  std::set<std::string_view> seen;
  for (const Rule& rule : provider.rules) {
    if (!matches(rule, claims)) continue;
    if (!rights) rights.emplace();
    for (const std::string& word : rule.permissions) {
      if (seen.insert(word).second) add_to_list(*rights, word, " ");
    }
  }
  return rights;
}

// The message leaves out the rules' values, because some providers sign a JWT for anybody.
std::string why_no_rule_matches(const Json& claims, const Provider& provider, bool is_email_unverified) {
  std::set<std::string_view> described;
  std::string text;
  for (const Rule& rule : provider.rules) {
    for (const auto& [name, value] : rule.conditions) {
      if (described.size() < shown_claims_max && described.insert(name).second)
        text.append(text.empty() ? ": " : "; ").append(describe_claim(claims, name, is_email_unverified));
    }
  }
  return text + " (bellwetherctl tokens FILE shows all claims of a JWT)";
}

// An operator needs the address to tell whose name an opaque `sub` is. It gives no permission.
std::string shown_email(const Json& claims) {
  constexpr std::size_t email_bytes_max = 254;
  return printable(text_of(claims, "email").substr(0, email_bytes_max));
}

}  // namespace

Result<Login> login_of(Json claims, const Provider& provider, const access::Fingerprint& signer,
                       std::uint64_t now_ms) {
  if (const auto fits = check_audience(claims, provider); !fits) return std::unexpected(fits.error());
  const auto ends_ms = check_times(claims, provider, now_ms);
  if (!ends_ms) return std::unexpected(ends_ms.error());
  const std::string email = shown_email(claims);
  const bool is_email_unverified = drop_unverified_email(claims);
  split_scopes(claims);
  const Json* value = claim_at(claims, provider.name_claim);
  if (value == nullptr || !value->is_string() || *value == "") {
    return bad_claims("the JWT names no client: its " +
                      describe_claim(claims, provider.name_claim, is_email_unverified));
  }
  std::string whole_name = access::whole_login_name(provider.label, value->get<std::string>());
  const std::string name = access::shortened_login_name(whole_name);
  // Even a grant without permissions may read the status and the catalog, so a login needs a matching rule.
  const auto rights = rights_of(claims, provider);
  if (!rights) {
    return bad_claims("no rule matches the JWT of " + name +
                      why_no_rule_matches(claims, provider, is_email_unverified));
  }
  auto grant = access::Grant::of_login(name, *rights, *ends_ms, signer);
  if (!grant) return bad_claims("too many rules match the JWT of " + name + ": " + grant.error().what);
  grant->set_email(is_email_unverified && !email.empty() ? email + " (not verified)" : email);
  return Login{std::make_shared<const access::Grant>(*std::move(grant)), std::move(whole_name)};
}

}  // namespace bellwether::login
