#include "agent/former_tokens.hpp"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "agent/event.hpp"
#include "api/consul/json_fields.hpp"
#include "api/consul/kv_query.hpp"

namespace bellwether::agent {
namespace {

constexpr int forbidden = 403;
constexpr std::string_view renew_path = "/v1/session/renew/";

std::string_view path_of(const client::HttpCall& call) {
  return std::string_view(call.target).substr(0, call.target.find('?'));
}

client::HttpCall with_token(client::HttpCall call, const std::string& token) {
  call.token = token;
  return call;
}

}  // namespace

std::optional<SessionId> session_in_target(const client::HttpCall& call) {
  if (call.method != "PUT") return std::nullopt;
  const std::string_view path = path_of(call);
  for (const std::string_view prefix : {renew_path, std::string_view("/v1/session/destroy/")}) {
    if (path.starts_with(prefix)) return session_id_in(path.substr(prefix.size()));
  }
  if (!path.starts_with("/v1/kv/") || path.size() == call.target.size()) return std::nullopt;
  const std::string_view query = std::string_view(call.target).substr(path.size() + 1);
  const auto acquiring = session_id_in(consul::parameter(query, "acquire"));
  return acquiring ? acquiring : session_id_in(consul::parameter(query, "release"));
}

std::optional<SessionId> session_in_transaction(std::string_view body) {
  nlohmann::json operations;
  if (consul::parse_body(body, operations) || !operations.is_array()) return std::nullopt;
  for (const nlohmann::json& operation : operations) {
    const nlohmann::json* fields = consul::field_of(operation, "KV");
    const std::string verb = fields == nullptr ? std::string() : consul::text_of(*fields, "Verb");
    if (verb == "lock" || verb == "unlock" || verb == "check-session")
      return session_id_in(consul::text_of(*fields, "Session"));
  }
  return std::nullopt;
}

void FormerTokens::add(std::string token) {
  tokens_.insert(tokens_.begin(), std::make_shared<Former>(Former{std::move(token)}));
  if (tokens_.size() > tokens_max) tokens_.pop_back();
}

asio::awaitable<void> FormerTokens::forget_superseded(std::string present) {
  // The list may change while a name is looked up, and a token that joins it meanwhile may be `present`
  // itself.
  const std::vector<FormerPtr> tokens = tokens_;
  std::set<std::string> names;
  names.insert(co_await name_of_(std::move(present)));
  for (const FormerPtr& former : tokens) {
    if (former->name.empty()) former->name = co_await name_of_(former->token);
    // A JWT that has expired before its first look-up never gets a name.
    if (former->name.empty()) former->needs_check = true;
    if (!former->name.empty() && !names.insert(former->name).second) std::erase(tokens_, former);
  }
}

asio::awaitable<void> FormerTokens::forget_refused(IsRefused is_refused) {
  const std::vector<FormerPtr> tokens = tokens_;
  for (const FormerPtr& former : tokens) {
    if (!std::exchange(former->needs_check, false)) continue;
    if (co_await is_refused(former->token)) std::erase(tokens_, former);
  }
}

// A refused call has not been carried out, so it may be sent again. The agent cannot know the sessions from
// before its start, so it asks: only the owner's name can renew a session.
asio::awaitable<http::Response> FormerTokens::forward(client::HttpCall call, Send send) {
  std::optional<SessionId> session = session_in_target(call);
  const bool is_transaction = call.method == "PUT" && path_of(call) == "/v1/txn";
  if (!session && !is_transaction) co_return co_await send(std::move(call));
  co_await forget_superseded(call.token.value_or(""));
  const FormerPtr owner = known_owner(session);
  if (owner) {
    http::Response response = co_await send(with_token(call, owner->token));
    // After a revocation the present token gets the 404 that makes a program open a new session.
    if (response.status != forbidden) co_return response;
    owner->needs_check = true;
  }
  http::Response refusal = co_await send(call);
  if (refusal.status != forbidden) co_return refusal;
  if (is_transaction) session = co_await search_transaction(call.body);
  const std::vector<FormerPtr> tokens = tokens_;
  for (const FormerPtr& former : tokens) {
    if (!session || former == owner || former->name.empty()) continue;
    client::HttpCall renewal{
        .method = "PUT", .target = std::string(renew_path) + to_string(*session), .token = former->token};
    http::Response renewed = co_await send(std::move(renewal));
    if (renewed.status == forbidden) former->needs_check = true;
    if (renewed.status == forbidden || renewed.status == 404) continue;
    if (renewed.status != 200) co_return renewed;
    if (owners_.size() >= remembered_sessions_max) owners_.clear();
    owners_[*session] = former;
    co_return co_await send(with_token(std::move(call), former->token));
  }
  co_return refusal;
}

FormerTokens::FormerPtr FormerTokens::known_owner(const std::optional<SessionId>& session) const {
  const auto found = session ? owners_.find(*session) : owners_.end();
  const FormerPtr owner = found == owners_.end() ? nullptr : found->second.lock();
  return std::ranges::count(tokens_, owner) > 0 ? owner : nullptr;
}

asio::awaitable<std::optional<SessionId>> FormerTokens::search_transaction(std::string body) {
  const auto session = std::make_shared<std::optional<SessionId>>();
  const Event is_ready;
  const Cost cost{.bytes = body.size()};
  workers_.run(
      cost, [body = std::move(body)] { return session_in_transaction(body); },
      [session, is_ready](std::optional<SessionId> found) {
        *session = found;
        is_ready.set();
      });
  while (!is_ready.is_set()) co_await is_ready.wait_for(std::chrono::minutes(1));
  co_return *session;
}

}  // namespace bellwether::agent
