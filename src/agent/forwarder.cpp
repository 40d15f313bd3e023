#include "agent/forwarder.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <nlohmann/json.hpp>
#include <utility>

#include "agent/event.hpp"
#include "api/consul/json_fields.hpp"
#include "base/ascii.hpp"
#include "base/parse_integer.hpp"
#include "client/attempts.hpp"
#include "client/leaderless_calls.hpp"

namespace bellwether::agent {
namespace {

// The agent's own server writes these headers.
constexpr auto own_headers = std::to_array<std::string_view>(
    {"connection", "content-length", "content-type", "date", "retry-after", "transfer-encoding", "vary"});
// A member that serves reads but turns blocking queries away is not asked more often than this.
constexpr std::chrono::milliseconds attempts_apart{250};

bool is_renewal(const client::HttpCall& call) { return call.target.starts_with("/v1/session/renew/"); }

bool may_repeat(const client::HttpCall& call) { return call.method == "GET" || is_renewal(call); }

http::Response response_to_failure(client::HttpFailure failed, bool is_write) {
  if (is_write && failed.is_in_doubt) {
    return consul::refuse(504, "the write may or may not have been carried out: " + failed.error.what +
                                   ". Read before you retry it");
  }
  if (failed.last && failed.last->status == 429) return response_for_caller(*std::move(failed.last));
  return no_leader(failed.error.what);
}

// Returns a value that is no object if the body of session/create is invalid.
nlohmann::json session_in(const std::string& body) {
  // No session needs more, and a longer body would hold up the I/O thread.
  constexpr std::size_t parsed_bytes_max = 64UL * 1024;
  nlohmann::json object;
  if (body.size() > parsed_bytes_max || consul::parse_body(body.empty() ? "{}" : body, object)) return {};
  return object;
}

bool has_changed_since(const client::MemberResponse& response, Revision known) {
  const auto index = parse_integer<Revision>(client::index_of(response));
  return !index || *index > known;
}

}  // namespace

http::Response no_leader(const std::string& why) { return consul::refuse(500, "No cluster leader: " + why); }

std::string without_parameters(std::string_view target, std::initializer_list<std::string_view> names) {
  const std::size_t mark = std::min(target.find('?'), target.size());
  std::string kept(target.substr(0, mark));
  for (std::string_view rest = target.substr(mark); !rest.empty();) {
    rest.remove_prefix(1);
    const std::string_view parameter = rest.substr(0, rest.find('&'));
    rest.remove_prefix(parameter.size());
    if (std::ranges::count(names, parameter.substr(0, parameter.find('='))) == 0)
      kept.append(kept.size() == mark ? "?" : "&").append(parameter);
  }
  return kept;
}

std::string with_default_node(std::string body, const std::string& host_name) {
  nlohmann::json object = session_in(body);
  if (!object.is_object()) return body;
  for (const nlohmann::json* node = consul::field_of(object, "Node"); node != nullptr;
       node = consul::field_of(object, "Node")) {
    if (*node != "") return body;
    object.erase(
        std::find_if(object.begin(), object.end(), [node](const auto& value) { return &value == node; }));
  }
  object["Node"] = host_name;
  return object.dump();
}

bool may_end_with_host(const std::string& body, const std::string& host_name) {
  const nlohmann::json session = session_in(body);
  const auto ttl = consul::milliseconds_in(consul::text_of(session, "TTL"));
  return http::is_same_word(consul::text_of(session, "Node"), host_name) && (!ttl || ttl->count() == 0);
}

http::Response response_for_caller(client::HttpAnswer answer) {
  http::Response response;
  response.status = answer.status;
  response.type = client::header_of(answer, "Content-Type");
  response.body = std::move(answer.body);
  std::string_view rest = answer.head;
  for (auto end = rest.find("\r\n"); end != std::string_view::npos; end = rest.find("\r\n")) {
    rest.remove_prefix(end + 2);
    const std::string_view line = rest.substr(0, rest.find("\r\n"));
    const std::size_t colon = line.find(':');
    if (colon == std::string_view::npos) continue;
    const std::string name(line.substr(0, colon));
    if (std::ranges::count(own_headers, ascii::lower_case(name)) == 0)
      response.headers.push_back({name, std::string(http::trimmed(line.substr(colon + 1)))});
  }
  return response;
}

asio::awaitable<http::Response> Forwarder::forward(client::HttpCall call, consul::Waiting waiting,
                                                   client::Cancellation cancellation) {
  const auto no_memory = [] {
    return consul::refuse(429, "the calls in flight exceed this agent's memory budget; try again soon");
  };
  const bool is_write = !may_repeat(call);
  std::size_t held_bytes = call.body.size();
  transport::Semaphore::Permit held = memory_.try_acquire(held_bytes);
  if (!held) co_return no_memory();
  bool has_given_way = false;
  call.on_received = [&](std::size_t bytes) {
    held.resize(held_bytes += bytes);
    has_given_way = has_given_way || (!is_write && memory_.used() > in_flight_bytes_max);
    if (has_given_way) cancellation.cancel();
  };
  auto calling = waiting.index > 0 ? wait_for_change(std::move(call), waiting, cancellation)
                                   : call_in_turn(std::move(call), cancellation);
  client::HttpClient::Outcome outcome = co_await std::move(calling);
  if (outcome) co_return response_for_caller(*std::move(outcome));
  co_return has_given_way ? no_memory() : response_to_failure(std::move(outcome.error()), is_write);
}

// A renewal does not wait for a turn, because a lock depends on it. Other calls wait as long as the cluster is usable.
asio::awaitable<client::HttpClient::Outcome> Forwarder::call_in_turn(client::HttpCall call,
                                                                     client::Cancellation cancellation) {
  using std::chrono::steady_clock;
  const auto began = steady_clock::now();
  const Event woken;
  const client::Cancellation::Hook hook(cancellation, [woken] { woken.set(); });
  transport::Semaphore& turns = client::needs_leader(call) ? turns_ : leaderless_turns_;
  const auto turn = is_renewal(call) ? turns.force(0) : turns.acquire(1, [woken] { woken.set(); });
  while (turn.is_waiting() && !woken.is_set() && steady_clock::now() < cluster_.deadline_of(began))
    co_await woken.wait_for(cluster_.deadline_of(began) - steady_clock::now());
  client::HttpTerms terms = Cluster::terms();
  // A call without a turn fails at once.
  terms.until = turn ? cluster_.deadline_of(began) + client::time_to_send(call.body.size()) : began;
  terms.may_repeat = may_repeat(call);
  terms.cancellation = cancellation;
  co_return co_await cluster_.call(std::move(call), std::move(terms));
}

// When the wait at one member fails, a plain read finds the next one. Only that read has a time limit that is short
// enough for a host that is cut off: its lock's holder has to know before the lock passes on.
asio::awaitable<client::HttpClient::Outcome> Forwarder::wait_for_change(client::HttpCall call,
                                                                        consul::Waiting waiting,
                                                                        client::Cancellation cancellation) {
  using std::chrono::milliseconds;
  using std::chrono::steady_clock;
  const auto end = steady_clock::now() + waiting.wait;
  call.target = without_parameters(call.target, {"index", "wait"});
  const char* separator = call.target.find('?') == std::string::npos ? "?" : "&";
  for (std::string member = cluster_.candidates().front();;) {
    const auto began = steady_clock::now();
    const auto left = std::max(std::chrono::ceil<milliseconds>(end - began), milliseconds(1));
    client::HttpCall query = call;
    query.target += separator + ("index=" + std::to_string(waiting.index)) +
                    "&wait=" + std::to_string(left.count()) + "ms";
    client::HttpTerms terms = client::terms_of_waiting(member, left, cancellation);
    terms.spares_progress = true;
    client::HttpClient::Outcome outcome = co_await cluster_.call(std::move(query), std::move(terms));
    if (outcome) co_return outcome;

    outcome = co_await call_in_turn(call, cancellation);
    if (!outcome || has_changed_since(*outcome, waiting.index) || steady_clock::now() >= end)
      co_return outcome;
    member = outcome->member;
    co_await client::pause_for(began + attempts_apart - steady_clock::now(), cancellation);
  }
}

}  // namespace bellwether::agent
