#include "ctl/access/jwt_view.hpp"

#include <nlohmann/json.hpp>

#include "access/login_name.hpp"
#include "base/base64.hpp"
#include "base/printable.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::ctl {
namespace {

nlohmann::json claims_of(std::string_view jwt) {
  jwt.remove_prefix(jwt.find('.') + 1);
  return nlohmann::json::parse(from_base64url(jwt.substr(0, jwt.find('.'))).value_or(""), nullptr, false);
}

std::string claim_in_words(const nlohmann::json& claims, const std::string& name) {
  if (!claims.contains(name)) return "missing";
  const nlohmann::json& value = claims.at(name);
  return printable(value.is_string() ? value.get<std::string>() : value.dump());
}

std::string expiry_in_words(const nlohmann::json& claims, std::uint64_t now_ms) {
  if (!claims.contains("exp")) return "missing";
  if (!claims.at("exp").is_number()) return claim_in_words(claims, "exp") + ", which is not a number";
  const std::uint64_t ends_ms = access::jwt_time_ms(claims.at("exp").get<double>());
  return rfc3339(ends_ms) + (ends_ms <= now_ms ? ", which has passed" : "");
}

}  // namespace

std::optional<std::string> describe_jwt(std::string_view jwt, std::uint64_t now_ms) {
  nlohmann::json claims = claims_of(jwt);
  if (!claims.is_object()) return std::nullopt;
  std::string text = "a JWT, not verified; the rules of the cluster's --logins give its permissions\n";
  text += "issuer (iss): " + claim_in_words(claims, "iss") + "\n";
  text += "subject (sub): " + claim_in_words(claims, "sub") + "\n";
  text += "audience (aud): " + claim_in_words(claims, "aud") + "\n";
  text += "expiry (exp): " + expiry_in_words(claims, now_ms) + "\n";
  // The rules match the other claims.
  for (const char* shown : {"iss", "sub", "aud", "exp"}) claims.erase(shown);
  for (const auto& claim : claims.items())
    text += printable(claim.key()) + ": " + claim_in_words(claims, claim.key()) + "\n";
  return text;
}

std::uint64_t lifetime_ms_of(std::string_view jwt, std::uint64_t now_ms) {
  const nlohmann::json claims = claims_of(jwt);
  const auto time_of = [&](const char* name) {
    return claims.contains(name) && claims.at(name).is_number()
               ? access::jwt_time_ms(claims.at(name).get<double>())
               : now_ms;
  };
  return time_of("exp") - std::min(time_of("iat"), time_of("exp"));
}

}  // namespace bellwether::ctl
