#include "node/relay.hpp"

#include <utility>

#include "node/report/refusals.hpp"

namespace bellwether::node {

Relay::Relay(asio::io_context& io, NodeId self, Engine& engine)
    : engine_(engine),
      lanes_(io, self, engine, lanes_max, &carry_next),
      admin_lanes_(io, self, engine, lanes_max, &carry_next) {}

void Relay::append(AppendRequest request, Done done) {
  auto memory = memory_.try_acquire(request.messages.size());
  if (!memory) return done(Packet(explain({ErrorCode::busy, nobody, {}, {}}, engine_.replica())));
  lanes_.add({std::move(request), std::move(done), std::move(memory)});
}

void Relay::register_producer(ClientName client, Done done) {
  lanes_.add({RegisterRequest{std::move(client)}, std::move(done)});
}

void Relay::change_log(ChangeLogRequest request, Done done) {
  request.is_forwarded = true;
  admin_lanes_.add({std::move(request), std::move(done)});
}

void Relay::abort_transaction(AbortTransactionRequest request, Done done) {
  admin_lanes_.add({request, std::move(done)});
}

asio::awaitable<void> Relay::carry_next(LeaderLine::Pointer lane, std::deque<Call>& waiting) {
  Call call = std::move(waiting.front());
  waiting.pop_front();
  const Packet answer = co_await lane->carry(std::move(call.request), call.began);
  call.done(answer);
}

}  // namespace bellwether::node
