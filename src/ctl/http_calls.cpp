#include "ctl/http_calls.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "base/printable.hpp"
#include "ctl/complete.hpp"

namespace bellwether::ctl {

client::HttpClient::Outcome ask_members(
    const std::vector<std::string>& members, std::chrono::milliseconds timeout,
    const std::function<asio::awaitable<client::HttpClient::Outcome>(client::HttpClient&)>& request) {
  client::Members named(members);
  asio::io_context io(1);
  const auto http = client::HttpClient::for_one_round(io.get_executor(), named, timeout);
  return complete(io, request(*http));
}

Result<client::MemberResponse> ask_http(const std::vector<std::string>& members,
                                        std::chrono::milliseconds timeout, const client::HttpCall& call,
                                        client::HttpTerms terms, Retry retry) {
  terms.may_repeat = retry == Retry::writes_too || call.method == "GET";
  auto served =
      ask_members(members, timeout, [&](client::HttpClient& http) { return http.call(call, terms); });
  if (served) return *std::move(served);
  Result<client::MemberResponse>& last = served.error().last;
  if (!last && served.error().is_in_doubt && !terms.may_repeat)
    last.error().what += ". The change may have been made or not: check before you retry";
  return std::move(last);
}

Result<client::MemberResponse> ask_store(const Options& options, const client::HttpCall& call,
                                         std::initializer_list<int> expected, Retry retry) {
  auto response = ask_http(options.members, options.timeout, call, {}, retry);
  if (!response || response->status == 200 || std::ranges::count(expected, response->status) > 0)
    return response;
  // Bellwether's own refusals are JSON, and those of Consul's API are a line of text.
  const bool is_own = response->body.starts_with('{') && response->body.find("\"hint\"") != std::string::npos;
  return failure(std::errc::operation_not_permitted,
                 is_own ? json_about_logs(*response).error().what : client::reason_of(*response));
}

Result<std::string> json_about_logs(const client::MemberResponse& response) {
  const auto body = nlohmann::json::parse(response.body, nullptr, false);
  if (!body.is_object())
    return failure(std::errc::protocol_error, response.member + " answers with the status " +
                                                  std::to_string(response.status) + " and no JSON");
  if (response.status == 200) return response.body;
  const std::string hint = body.value("hint", "");
  const bool may_heal = response.status >= 500 || response.status == 429;
  return failure(may_heal ? std::errc::resource_unavailable_try_again : std::errc::operation_not_permitted,
                 printable(body.value("message", "") + (hint.empty() ? "" : " (" + hint + ")")));
}

client::HttpTerms terms_about_logs() {
  return {.is_unsupported = [](const client::MemberResponse& response) {
    const auto json = json_about_logs(response);
    return !json && json.error().code != std::errc::operation_not_permitted;
  }};
}

Result<TopicFacts> ask_about_topic(const Options& options, const std::string& name,
                                   const std::string& settings) {
  const client::HttpCall call{settings.empty() ? "GET" : "PUT", "/v1/topics/" + name, settings};
  const auto response =
      ask_http(options.members, options.timeout, call, terms_about_logs(), Retry::writes_too);
  const auto json = response.and_then(json_about_logs);
  if (!json) {
    const bool is_missing =
        response && response->status == 404 && json.error().code == std::errc::operation_not_permitted;
    return failure(is_missing ? no_such_topic : std::errc::io_error, json.error().what);
  }
  const auto topic = nlohmann::json::parse(*json);
  return TopicFacts{TopicId{topic.at("id").get<std::uint64_t>()}, topic.at("partitions"),
                    topic.at("messages"), topic.at("next"), *json};
}

Result<TopicFacts> create_topic_for_copy(const Options& options, const std::string& name,
                                         const std::string& settings) {
  auto complete = nlohmann::json::parse(settings);
  complete.emplace("retention_ms", 0);
  complete.emplace("retention_bytes", nullptr);
  return ask_about_topic(options, name, complete.dump());
}

}  // namespace bellwether::ctl
