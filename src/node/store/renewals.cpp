#include "node/store/renewals.hpp"

#include <functional>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

namespace bellwether::node {

Renewals::Renewals(asio::io_context& io, NodeId self, Engine& engine, Kind kind)
    : kind_(kind), lines_(io, self, engine, lines_max, std::bind_front(&Renewals::carry_some, this)) {}

void Renewals::add(const SessionId& session, service::StoreService::OnTimeLeft done) {
  lines_.add({session, std::move(done), LeaderLine::Clock::now()});
}

asio::awaitable<void> Renewals::carry_some(LeaderLine::Pointer line, std::deque<Call>& waiting) {
  std::vector<Call> calls;
  while (!waiting.empty() && calls.size() < together_max) {
    calls.push_back(std::move(waiting.front()));
    waiting.pop_front();
  }
  RenewRequest request;
  request.only_asks = kind_ == Kind::ask_time_left;
  for (const Call& call : calls) request.sessions.push_back(call.session);
  Packet packet = std::move(request);
  const Packet answer = co_await line->carry(std::move(packet), calls.front().began);
  const auto* renewed = std::get_if<Renewed>(&answer);
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (renewed == nullptr) {
      calls[i].done(std::unexpected(std::get<ErrorAnswer>(answer)));
      continue;
    }
    std::optional<std::uint64_t> left_ms;
    if (renewed->are_alive[i]) left_ms = kind_ == Kind::ask_time_left ? renewed->left_ms[i] : 0;
    calls[i].done(left_ms);
  }
}

}  // namespace bellwether::node
