#include "api/native/login_calls.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <utility>

#include "access/authentication.hpp"
#include "api/http/await_result.hpp"
#include "api/native/topics/topic_bodies.hpp"

namespace bellwether::http {
namespace {

using access::Logins;

// No cache may keep tokens (RFC 6749, section 5.1), and the provider may change at any time.
Response uncached(Response response) {
  response.headers.push_back({"Cache-Control", "no-store"});
  return response;
}

Response login_response(const nlohmann::ordered_json& object) {
  const std::string text = object.dump(-1, ' ', false, nlohmann::ordered_json::error_handler_t::replace);
  return uncached({200, "application/json", text + "\n", {}});
}

Response login_failure(const Error& error) {
  if (error.code == std::errc::no_such_file_or_directory)
    return uncached(response_of(refuse(404, ErrorCode::unknown_type, error.what, "log in with a token")));
  if (error.code == std::errc::device_or_resource_busy)
    return uncached(response_of(refuse(429, ErrorCode::busy, error.what)));
  if (access::is_deferred(error)) return uncached(response_of(refuse(503, ErrorCode::retry, error.what)));
  return uncached(response_of(refuse(403, ErrorCode::refused, error.what)));
}

// A node with --allow-open serves other calls without TLS, so these two have to check it themselves.
Result<std::shared_ptr<Logins>> logins_for(const Request& request, const Exchange& exchange) {
  auto logins = exchange.keyring() ? exchange.keyring()->logins() : nullptr;
  if (!logins) return failure(std::errc::no_such_file_or_directory, "this node was started without --logins");
  if (!request.is_by_tls) return failure(std::errc::permission_denied, "a login requires TLS; use https");
  return logins;
}

constexpr std::string_view login_hint = "send code, code_verifier and redirect_uri, or only refresh_token";

std::expected<Logins::TokenRequest, Refusal> read_token_request(const nlohmann::json& object) {
  for (const auto& [name, value] : object.get_ref<const nlohmann::json::object_t&>()) {
    if (!value.is_string() || value.get_ref<const std::string&>().empty())
      return not_understood('"' + name + "\" is empty or not a string", login_hint);
  }
  const auto has_only = [&object](std::initializer_list<const char*> names) {
    return object.size() == names.size() &&
           std::ranges::all_of(names, [&](const char* name) { return object.contains(name); });
  };
  const bool is_from_terminal =
      object.value("client", "") == "terminal" &&
      (has_only({"client", "code_challenge"}) || has_only({"client", "device_code", "code_verifier"}) ||
       has_only({"client", "refresh_token"}));
  if (!is_from_terminal && !has_only({"code", "code_verifier", "redirect_uri"}) &&
      !has_only({"refresh_token"}))
    return not_understood("the body has the wrong set of fields", login_hint);
  return Logins::TokenRequest{object.value("code", ""),
                              object.value("code_verifier", ""),
                              object.value("redirect_uri", ""),
                              object.value("refresh_token", ""),
                              is_from_terminal,
                              object.value("code_challenge", ""),
                              object.value("device_code", "")};
}

Response progress_of_login(const Logins::Tokens& tokens) {
  nlohmann::ordered_json object;
  if (const auto& device = tokens.device) {
    object["device_code"] = device->device_code;
    object["user_code"] = device->user_code;
    object["verification_uri"] = device->verification_uri;
    if (!device->verification_uri_complete.empty())
      object["verification_uri_complete"] = device->verification_uri_complete;
    object["expires_in"] = device->expires_in;
    object["interval"] = device->interval;
  } else {
    object["pending"] = tokens.pending;
  }
  return login_response(object);
}

asio::awaitable<Result<Logins::Tokens>> await_tokens(Exchange& exchange, Logins::TokenRequest wanted) {
  auto start = [&exchange, wanted = std::move(wanted)](std::function<void(Result<Logins::Tokens>)> done) {
    exchange.keyring()->logins()->request_tokens(wanted, std::move(done));
  };
  return await_result<Logins::Tokens>(exchange, std::move(start));
}

}  // namespace

asio::awaitable<Response> describe_login(Request request, Manner& /*manner*/, Exchange& exchange) {
  const auto offer =
      logins_for(request, exchange).and_then([](const auto& logins) { return logins->single_sign_on(); });
  if (!offer) co_return login_failure(offer.error());
  nlohmann::ordered_json object;
  object["label"] = offer->label;
  object["client_id"] = offer->client_id;
  object["scope"] = offer->scope;
  object["authorization_endpoint"] = offer->authorization_endpoint;
  co_return login_response(object);
}

// The tokens are returned only if the ID token gives a grant. Otherwise any user of the provider could borrow the node's
// client secret.
asio::awaitable<Response> relay_login(Request request, Manner& manner, Exchange& exchange) {
  // The length of a compressed response could tell an eavesdropper something about the tokens in it.
  manner.gzip = false;
  const auto body = parse_object(request.body(), login_fields, login_hint);
  if (!body) co_return uncached(response_of(body.error()));
  const auto logins = logins_for(request, exchange);
  if (!logins) co_return login_failure(logins.error());
  auto wanted = read_token_request(*body);
  if (const auto offer = (*logins)->single_sign_on(); !offer && !(wanted && wanted->is_from_terminal))
    co_return login_failure(offer.error());
  if (!wanted) co_return uncached(response_of(wanted.error()));
  const bool is_from_terminal = wanted->is_from_terminal;
  const bool is_refresh = !wanted->refresh_token.empty();
  const Result<Logins::Tokens> tokens = co_await await_tokens(exchange, *std::move(wanted));
  if (!tokens) co_return login_failure(tokens.error());
  if (tokens->device || !tokens->pending.empty()) co_return progress_of_login(*tokens);
  const access::Authenticated grant = co_await await_grant(exchange, tokens->id_token);
  // The provider has used up the former refresh token, so the terminal needs the new one for its retry.
  if (!grant && access::is_deferred(grant.error()) && is_from_terminal && is_refresh &&
      !tokens->refresh_token.empty())
    co_return login_response({{"refresh_token", tokens->refresh_token}});
  if (!grant) {
    Response response = login_failure(grant.error());
    if (!access::is_deferred(grant.error()))
      response.client_lacks = access::what_client_lacks(tokens->id_token, grant.error());
    co_return response;
  }
  nlohmann::ordered_json object;
  object["id_token"] = tokens->id_token;
  if (is_from_terminal) object["name"] = (*grant)->name();
  if (!tokens->refresh_token.empty()) object["refresh_token"] = tokens->refresh_token;
  co_return login_response(object);
}

}  // namespace bellwether::http
