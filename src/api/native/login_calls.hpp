// api/native/login_calls.hpp: GET and POST /v1/login, by which the dashboard gets an ID token from the identity provider
// (docs/internals/logins.md, LI15).
// Errors:  404 if no provider has `dashboard`; 403 without TLS, or if the provider or this node refuses the login;
//          429 above the rate limit; 503 if the provider cannot be reached.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <string_view>

#include "api/http/exchange.hpp"
#include "api/http/request.hpp"
#include "api/http/response.hpp"

namespace bellwether::http {

constexpr std::string_view login_path = "/v1/login";
constexpr std::string_view login_fields =
    "code,code_verifier,redirect_uri,refresh_token,client,code_challenge,device_code";

asio::awaitable<Response> describe_login(Request request, Manner& manner, Exchange& exchange);
asio::awaitable<Response> relay_login(Request request, Manner& manner, Exchange& exchange);

}  // namespace bellwether::http
