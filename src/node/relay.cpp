#include "node/relay.hpp"

#include <utility>

#include "node/report/refusals.hpp"

namespace bellwether::node {

Relay::Relay(asio::io_context& io, NodeId self, Engine& engine)
    : engine_(engine), lanes_(io, self, engine, lanes_max, std::bind_front(&Relay::carry_next, this)) {}

void Relay::append(AppendRequest request, Done done) {
  const std::size_t bytes = request.messages.size();
  if (waiting_bytes_ + bytes > waiting_bytes_max)
    return done(Packet(explain({ErrorCode::busy, nobody, {}, {}}, engine_.replica())));
  waiting_bytes_ += bytes;
  lanes_.add({std::move(request), std::move(done), bytes});
}

void Relay::register_producer(ClientName client, Done done) {
  lanes_.add({RegisterRequest{std::move(client)}, std::move(done)});
}

void Relay::change_log(ChangeLogRequest request, Done done) {
  request.is_forwarded = true;
  lanes_.add({std::move(request), std::move(done)});
}

void Relay::abort_transaction(AbortTransactionRequest request, Done done) {
  lanes_.add({request, std::move(done)});
}

asio::awaitable<void> Relay::carry_next(LeaderLine::Pointer lane, std::deque<Call>& waiting) {
  Call call = std::move(waiting.front());
  waiting.pop_front();
  const Packet answer = co_await lane->carry(std::move(call.request), call.began);
  call.done(answer);
  waiting_bytes_ -= call.bytes;
}

}  // namespace bellwether::node
