#include "api/native/topics/leader_view.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "api/http/query_names.hpp"
#include "api/http/request.hpp"
#include "base/percent.hpp"
#include "service/rights.hpp"
#include "transport/url.hpp"

namespace bellwether::http {
namespace {

// A follower of 0.4.0 passes on the leader's response to a token only if it has this header.
constexpr std::string_view permissions_applied_header = "Bellwether-Permissions-Applied";

bool wants_leader_view(const Request& request, Exchange& exchange) {
  const std::string_view query = target_of(request).query;
  const service::TopicService* topics = exchange.service().logs();
  return has_flag(query, "leader") && !has_flag(query, "local") && !has_flag(query, "idle") &&
         exchange.leader_queries() != nullptr && topics != nullptr && !topics->leadership().is_here();
}

// The target lacks `leader`, so a member that has just lost its leadership does not relay it again.
std::string target_at_leader(const Request& request) {
  const auto [path, query] = target_of(request);
  std::string target = std::string(path) + (has_flag(query, "jobs") ? "?jobs=true&" : "?");
  if (!request.grant) return target;
  // This member has checked the token's last day, which can only be the last word.
  const std::string words = " " + request.grant->rights();
  const std::string_view kept = trimmed(std::string_view(words).substr(0, words.find(" until=")));
  return target + "permissions=" + transport::percent_encoded(kept);
}

// Returns nullopt unless the leader has served the call. This member then words any refusal itself.
asio::awaitable<std::optional<Response>> ask_leader_for_view(const Request* request, Exchange* exchange) {
  const auto found = std::make_shared<std::optional<transport::HttpResponse>>();
  Exchange::Question question = [&](service::Service::OnAnswered done) {
    exchange->leader_queries()->get(
        target_at_leader(*request),
        [found, done = std::move(done)](std::optional<transport::HttpResponse> response) {
          *found = std::move(response);
          done(Done{});
        });
  };
  co_await exchange->ask(std::move(question));
  if (!*found || (*found)->status != 200) co_return std::nullopt;
  Response response{200, "application/json", std::move((*found)->body), {}};
  co_return response;
}

// Only a client with all permissions may name others, so the parameter can never widen what a token sees.
std::optional<Refusal> narrow_permissions(Request& request, std::string_view words) {
  if (const auto why = service::refuse(request.grant, access::Right::member)) return Refusal{403, *why};
  auto grant = access::Grant::of_login("relayed", percent_decoded(words), UINT64_MAX, {});
  if (!grant) return refuse(400, ErrorCode::bad_packet, "permissions: " + grant.error().what);
  request.grant = std::make_shared<const access::Grant>(*std::move(grant));
  return std::nullopt;
}

}  // namespace

asio::awaitable<Response> serve_with_leader_view(Request request, Exchange& exchange, TopicCall::Step first) {
  const auto words = query_value(target_of(request).query, "permissions");
  if (const auto refusal = words ? narrow_permissions(request, *words) : std::nullopt)
    co_return response_of(*refusal);
  std::optional<Response> response;
  if (wants_leader_view(request, exchange)) response = co_await ask_leader_for_view(&request, &exchange);
  if (!response) response = co_await TopicCall::serve(std::move(request), exchange, std::move(first));
  if (words) response->headers.push_back({std::string(permissions_applied_header), "true"});
  co_return *std::move(response);
}

}  // namespace bellwether::http
