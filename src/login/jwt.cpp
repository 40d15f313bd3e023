#include "login/jwt.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/ascii.hpp"
#include "base/base64.hpp"

namespace bellwether::login {
namespace {

struct JwtParts {
  Json header;
  Json claims;
  std::string signature;
};

Error bad_jwt(std::string why) {
  return {std::make_error_code(std::errc::permission_denied), std::move(why)};
}

Result<Json> object_in_part(std::string_view part, const std::string& what) {
  const auto text = from_base64url(part);
  if (!text) return std::unexpected(bad_jwt("the JWT's " + what + " is not in base64url"));
  return parse_object(*text).transform_error(
      [&what](const Error& error) { return bad_jwt("the JWT's " + what + " " + error.what); });
}

Result<JwtParts> split_jwt(std::string_view jwt) {
  if (std::ranges::count(jwt, '.') != 2)
    return std::unexpected(bad_jwt("the JWT does not have three parts: it is incomplete, or encrypted"));
  const std::size_t first_dot = jwt.find('.');
  const std::size_t last_dot = jwt.rfind('.');
  auto header = object_in_part(jwt.substr(0, first_dot), "header");
  if (!header) return std::unexpected(header.error());
  auto claims = object_in_part(jwt.substr(first_dot + 1, last_dot - first_dot - 1), "payload");
  if (!claims) return std::unexpected(claims.error());
  auto signature = from_base64url(jwt.substr(last_dot + 1));
  if (!signature) return std::unexpected(bad_jwt("the JWT's signature is not in base64url"));
  return JwtParts{*std::move(header), *std::move(claims), *std::move(signature)};
}

// The fields jku, jwk, x5u and x5c are ignored, since a JWT must not choose its own key (RFC 8725, section 3.10).
std::optional<Error> check_header(const Json& header) {
  if (!is_accepted_algorithm(text_of(header, "alg"))) {
    return bad_jwt("the JWT's alg is " + shown(field_of(header, "alg")) + ", but only " +
                   std::string(accepted_algorithms) + " are supported");
  }
  if (const Json* crit = field_of(header, "crit"))
    return bad_jwt("the JWT's crit is " + shown(crit) + ", but no extension is supported");
  if (const Json* kid = field_of(header, "kid"); kid != nullptr && !kid->is_string())
    return bad_jwt("the JWT's kid is " + shown(kid) + ", not a string");
  return std::nullopt;
}

// A provider signs notices of a logout with the key and the audience of its ID tokens (RFC 8725, section 3.12). Such a
// security event has the claim `events`, and may say so in its type (RFC 8417, sections 2.2 and 2.3).
bool is_security_event(const JwtParts& parts) {
  const std::string typ = ascii::lower_case(text_of(parts.header, "typ"));
  return parts.claims.contains("events") || typ.ends_with("logout+jwt") || typ.ends_with("secevent+jwt");
}

// Entra ID signs the tokens for Microsoft's own APIs in a way that only those can verify.
std::string hint_about_graph(const JwtParts& parts) {
  const std::string aud = text_of(parts.claims, "aud");
  if (aud != "00000003-0000-0000-c000-000000000000" && !aud.starts_with("https://graph.microsoft.com"))
    return {};
  return "; it is a token for Microsoft Graph, so request a scope of your own application, such as "
         "api://APP-ID/.default";
}

// Keys of different types may share a kid (RFC 7517, section 4.5), so the JWT is checked against each of them.
Verdict check_signed(const TrustedProvider& provider, std::string_view jwt, JwtParts parts,
                     std::uint64_t now_ms) {
  const Json* kid = field_of(parts.header, "kid");
  const std::string alg = text_of(parts.header, "alg");
  const std::vector<PublicKey>& keys = provider.keys->keys;
  if (kid == nullptr && keys.size() > 1)
    return bad_jwt("the JWT has no kid, but its issuer has several keys");
  std::optional<Error> refusal;
  for (const PublicKey& key : keys) {
    if (kid != nullptr && *kid != key.kid) continue;
    if (!key.fits(alg)) {
      if (!refusal) refusal = bad_jwt("the JWT's alg is \"" + alg + "\", which is not that of its key");
    } else if (!key.has_signed(jwt, parts.signature)) {
      refusal = bad_jwt("the JWT's signature is not valid" + hint_about_graph(parts));
    } else {
      auto login = login_of(std::move(parts.claims), *provider.settings, provider.signer_of(key), now_ms);
      return login ? Verdict(*std::move(login)) : Verdict(std::move(login.error()));
    }
  }
  // Without a kid, a wrong signature is the only sign that the provider has replaced its key.
  if (refusal && kid != nullptr) return *std::move(refusal);
  return UnknownKey{provider.settings->label,
                    refusal.value_or(bad_jwt("the JWT's kid is " + shown(kid) +
                                             ", and its issuer publishes no such key that is usable"))};
}

}  // namespace

access::Fingerprint TrustedProvider::signer_of(const PublicKey& key) const {
  return access::fingerprint_of(std::to_string(epoch) + ' ' + settings->label + ' ' + key.jwk);
}

Verdict check_jwt(const Trust& trust, std::string_view jwt, std::uint64_t now_ms) {
  auto parts = split_jwt(jwt);
  if (!parts) return std::move(parts.error());
  if (auto refusal = check_header(parts->header)) return *std::move(refusal);
  if (is_security_event(*parts))
    return bad_jwt("the JWT reports an event, such as a logout; send an access token or an ID token");
  const std::string iss = text_of(parts->claims, "iss");
  const auto provider =
      std::ranges::find_if(trust, [&iss](const TrustedProvider& one) { return one.settings->issuer == iss; });
  if (provider == trust.end()) {
    return bad_jwt("the JWT's iss is " + shown(field_of(parts->claims, "iss")) +
                   ", which is the issuer of no provider in this node's --logins" + hint_about_graph(*parts));
  }
  return check_signed(*provider, jwt, *std::move(parts), now_ms);
}

}  // namespace bellwether::login
