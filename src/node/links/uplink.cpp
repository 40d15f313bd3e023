#include "node/links/uplink.hpp"

#include <utility>

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds uplink_looks_every{100};
// A client that stays below this rate for this time is no longer watched or limited.
constexpr std::uint64_t quiet_client_rate = UplinkShare::client_rate_min / 2;
constexpr std::chrono::seconds quiet_client_after{2};

}  // namespace

Uplink::Uplink(asio::io_context& io)
    : senders_(asio::use_service<transport::BulkSenders>(static_cast<asio::execution_context&>(io))),
      ticker_(io, uplink_looks_every, [this] { look(); }) {}

void Uplink::look() {
  const Time now = Time::clock::now();
  std::erase_if(watched_, [](const Watched& watched) { return watched.sender.expired(); });
  share_.observe(measure(now), now);
  watch_newly_listed(now);
  for (Watched& watched : watched_) {
    const auto sender = watched.sender.lock();
    if (sender->is_member_link) continue;
    sender->is_listed = now < watched.busy_at + quiet_client_after;
    const auto limit = sender->is_listed ? share_.limit() : std::nullopt;
    if (std::exchange(watched.limit, limit) != limit) transport::limit_send_rate(*sender->socket, limit);
    if (!sender->is_listed) watched.sender.reset();
  }
}

UplinkShare::Sample Uplink::measure(Time now) {
  const std::chrono::duration<double> elapsed = now - std::exchange(looked_at_, now);
  UplinkShare::Sample sample;
  for (Watched& watched : watched_) {
    const auto sender = watched.sender.lock();
    const transport::SendState state = transport::send_state(*sender->socket);
    const transport::SendState before = std::exchange(watched.state, state);
    // A socket whose other end is gone or does not read gets nothing acknowledged, and needs no share.
    if (state.acknowledged_bytes <= before.acknowledged_bytes) continue;
    const auto rate = static_cast<std::uint64_t>(
        static_cast<double>(state.acknowledged_bytes - before.acknowledged_bytes) / elapsed.count());
    const bool is_waiting = before.has_backlog && state.has_backlog &&
                            state.waited_for_receiver - before.waited_for_receiver < elapsed / 2;
    if (sender->is_member_link) {
      sample.members_rate += rate;
      sample.is_member_waiting |= is_waiting;
    } else {
      sample.client_rates.push_back(rate);
      if (is_waiting) sample.waiting_clients_rate += rate;
      if (state.has_backlog || rate >= quiet_client_rate) watched.busy_at = now;
    }
  }
  return sample;
}

void Uplink::watch_newly_listed(Time now) {
  for (const auto& listed : std::exchange(senders_.newly_listed, {})) {
    const auto sender = listed.lock();
    if (!sender) continue;
    sender->is_listed = sender->is_member_link || watched_.size() < transport::BulkSenders::clients_max;
    if (sender->is_listed) watched_.push_back({sender, transport::send_state(*sender->socket), now});
  }
}

}  // namespace bellwether::node
