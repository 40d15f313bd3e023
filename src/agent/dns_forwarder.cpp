#include "agent/dns_forwarder.hpp"

#include <chrono>
#include <utility>

#include "agent/event.hpp"
#include "api/dns/http_front_end.hpp"
#include "api/dns/limits.hpp"
#include "api/dns/tcp_session.hpp"

namespace bellwether::agent {
namespace {

// Resolvers usually give up after 5 s.
constexpr std::chrono::seconds forwarded_within{4};

// The code is in the low half of the header's fourth byte (RFC 1035, section 4.1.1).
bool is_refused(const client::MemberResponse& response) {
  constexpr std::size_t code_at = 3;
  return response.body.size() > code_at && (static_cast<unsigned char>(response.body[code_at]) & 0xfU) ==
                                               static_cast<unsigned>(dns::Rcode::refused);
}

bool has_message(const client::MemberResponse& response) {
  return response.status == 200 && client::header_of(response, "Content-Type") == dns::message_type;
}

}  // namespace

std::shared_ptr<transport::Session> DnsForwarder::make(transport::Stream stream,
                                                       transport::Standing /*standing*/,
                                                       std::shared_ptr<transport::MemoryBudget> memory) {
  return std::make_shared<dns::TcpSession>(shared_from_this(), std::move(stream), std::move(memory));
}

asio::awaitable<std::optional<std::string>> DnsForwarder::respond(dns::Request request, bool may_wait) {
  const std::optional<dns::Query> query = dns::read_query(request.message);
  if (!query) co_return std::string();
  std::string response;
  if (query->error == dns::Rcode::noerror && waiting_ < dns::waiting_queries_max) {
    if (!may_wait) co_return std::nullopt;
    ++waiting_;
    response = co_await ask_members(request);
    --waiting_;
  }
  if (!response.empty()) co_return response;
  const dns::Rcode code = query->error == dns::Rcode::noerror ? dns::Rcode::servfail : query->error;
  co_return dns::Response(*query, request.transport).finish(code);
}

asio::awaitable<std::string> DnsForwarder::ask_members(dns::Request request) {
  client::HttpTerms terms = Cluster::terms(forwarded_within);
  const Event granted;
  const auto connection = connections_.acquire(1, [granted] { granted.set(); });
  if (connection.is_waiting()) co_await granted.wait_for(forwarded_within);
  if (!connection) co_return std::string();
  // A member that is behind refuses what another one can answer. If all refuse, the name is outside the zone.
  terms.is_unsupported = [](const client::MemberResponse& response) {
    return !has_message(response) || is_refused(response);
  };
  terms.ends_if_all_refuse = true;
  const char* query = request.transport == dns::Transport::udp ? "?transport=udp" : "?transport=tcp";
  client::HttpCall call{"POST", std::string(dns::http_path) + query, std::string(request.message)};
  auto outcome = co_await cluster_.call(std::move(call), std::move(terms));
  if (outcome) co_return std::move(outcome->body);
  auto& last = outcome.error().last;
  co_return last&& has_message(*last) ? std::move(last->body) : std::string();
}

}  // namespace bellwether::agent
