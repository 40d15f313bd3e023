#include "login/token_messages.hpp"

#include <nlohmann/json.hpp>

#include "access/authentication.hpp"
#include "base/base64.hpp"
#include "base/join.hpp"
#include "base/parse_integer.hpp"
#include "base/printable.hpp"
#include "login/strict_json.hpp"

namespace bellwether::login {
namespace {

using access::Logins;

std::string form_encoded(std::string_view value) { return transport::percent_encoded(value, "-_.~"); }

// Some providers send numbers as strings.
std::uint32_t seconds_in(const Json& body, const std::string& name, std::uint32_t usual) {
  const Json* value = field_of(body, name);
  if (value == nullptr) return usual;
  return parse_integer<std::uint32_t>(value->is_string() ? value->get<std::string>() : value->dump())
      .value_or(usual);
}

Result<Logins::Tokens> device_codes_in(const Json& body) {
  // Google has kept the name from a draft of the RFC.
  const std::string uri =
      text_of(body, body.contains("verification_uri") ? "verification_uri" : "verification_url");
  Logins::DeviceAuthorization device{text_of(body, "device_code"),
                                     text_of(body, "user_code"),
                                     uri,
                                     text_of(body, "verification_uri_complete"),
                                     seconds_in(body, "expires_in", 600),
                                     seconds_in(body, "interval", 5)};
  if (device.device_code.empty() || device.user_code.empty() || uri.empty())
    return access::deferral("sends no device_code, user_code or verification_uri");
  return Logins::Tokens{{}, {}, std::move(device)};
}

std::string error_name_in(const transport::HttpResponse& response) {
  return text_of(parse_object(response.body).value_or(Json::object()), "error");
}

bool is_about_grant(const std::string& error) {
  return error == "authorization_pending" || error == "slow_down" || error == "invalid_grant";
}

}  // namespace

TokenPost token_post(const Logins::TokenRequest& request, const DashboardClient& client,
                     const std::string& secret, bool is_secret_in_body) {
  TokenPost post{"Content-Type: application/x-www-form-urlencoded\r\n", {}};
  const auto add = [&form = post.form](std::string_view name, std::string_view value) {
    if (!value.empty()) add_to_list(form, std::string(name) + "=" + form_encoded(value), "&");
  };
  const bool begins_device_grant = !request.code_challenge.empty();
  if (begins_device_grant) {
    // RFC 8628 has no PKCE, but Keycloak demands it of a client that uses it elsewhere. Other providers ignore it.
    add("scope", client.scope);
    add("code_challenge", request.code_challenge);
    add("code_challenge_method", "S256");
  } else if (!request.device_code.empty()) {
    add("grant_type", "urn:ietf:params:oauth:grant-type:device_code");
  } else {
    add("grant_type", request.refresh_token.empty() ? "authorization_code" : "refresh_token");
  }
  add("code", request.code);
  add("device_code", request.device_code);
  add("code_verifier", request.code_verifier);
  add("redirect_uri", request.redirect_uri);
  add("refresh_token", request.refresh_token);
  const bool is_basic = !secret.empty() && !is_secret_in_body;
  if (!is_basic || begins_device_grant) add("client_id", client.client_id);
  if (is_basic) {
    post.headers += "Authorization: Basic " +
                    to_base64(form_encoded(client.client_id) + ":" + form_encoded(secret)) + "\r\n";
  } else {
    add("client_secret", secret);
  }
  return post;
}

// Some providers send these errors with the status 403, with which a firewall refuses an address in JSON, too.
bool is_oauth_error(const transport::HttpResponse& response) {
  const std::string error = error_name_in(response);
  return is_about_grant(error) || error == "access_denied" || error == "expired_token" ||
         (!error.empty() && (response.status == 400 || response.status == 401));
}

// A provider that ignores Basic misses the client's id in the body, and calls that an invalid request.
bool refuses_client(const transport::HttpResponse& response) {
  const std::string error = error_name_in(response);
  if (is_about_grant(error)) return false;
  return response.status == 401 || error == "invalid_client" || error == "unauthorized_client" ||
         error == "invalid_request";
}

Result<Logins::Tokens> tokens_in(const transport::HttpResponse& response,
                                 const Logins::TokenRequest& request) {
  const Json body = parse_object(response.body).value_or(Json::object());
  const std::string error = text_of(body, "error");
  // Providers disagree about the status of these two.
  if (!request.device_code.empty() && (error == "authorization_pending" || error == "slow_down"))
    return Logins::Tokens{{}, {}, {}, error};
  if (response.status == 200 && !body.empty()) {
    if (!request.code_challenge.empty()) return device_codes_in(body);
    Logins::Tokens tokens{text_of(body, "id_token"), text_of(body, "refresh_token")};
    if (access::is_jwt(tokens.id_token)) return tokens;
    return failure(std::errc::permission_denied, "the provider has sent no ID token");
  }
  if ((response.status != 400 && response.status != 401 && response.status != 403) || !body.contains("error"))
    return access::deferral(describe_status(response) + " and no tokens");
  const Json* description = field_of(body, "error_description");
  return failure(std::errc::permission_denied,
                 "the provider has refused the login: " + shown(field_of(body, "error")) +
                     (description == nullptr ? "" : ", " + shown(description)));
}

std::string describe_status(const transport::HttpResponse& response) {
  constexpr std::size_t shown_bytes_max = 200;
  const std::string location = response.status / 100 == 3 ? transport::header_of(response, "Location") : "";
  const std::string target = printable(location.substr(0, std::min(location.find('?'), shown_bytes_max)));
  return "responds with the status " + std::to_string(response.status) +
         (target.empty() ? "" : " (a redirect to " + target + ", which is not followed)");
}

}  // namespace bellwether::login
