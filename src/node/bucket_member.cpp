#include "node/bucket_member.hpp"

#include <asio/post.hpp>

#include "base/random_name.hpp"
#include "node/engine/credible_time.hpp"
#include "node/report/log.hpp"

namespace bellwether::node {

void BucketMember::post(std::function<void()> work) { asio::post(io_, lifetime_.guard(std::move(work))); }

template <typename Value>
Value BucketMember::ask(Value if_stopped,
                        const std::function<void(const std::function<void(Value)>&)>& work) {
  const auto result = std::make_shared<std::optional<Value>>();
  post([work, result, signal = signal_] {
    work([result, signal](Value value) {
      const std::scoped_lock lock(signal->mutex);
      result->emplace(std::move(value));
      signal->changed.notify_all();
    });
  });
  std::unique_lock lock(signal_->mutex);
  signal_->changed.wait(lock, [&] { return result->has_value() || signal_->is_stopped; });
  return std::move(*result).value_or(std::move(if_stopped));
}

bucket::LogState BucketMember::state() {
  return ask<bucket::LogState>({}, [this](const auto& reply) {
    const replication::Replica& replica = engine_.replica();
    const auto steady = std::chrono::steady_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
    reply({.term = topics_.leadership().is_here() ? replica.leader_ballot().round : 0,
           .decided = replica.decided(),
           .base = replica.base(),
           .now_ms = credible_now_ms(replica),
           .steady_ms = static_cast<std::uint64_t>(steady),
           .level = replica.decided_state().level(),
           .is_secured = is_secured_});
  });
}

std::optional<std::uint64_t> BucketMember::sum_of(Index index) {
  return ask<std::optional<std::uint64_t>>(std::nullopt, [this, index](const auto& reply) {
    if (index > engine_.replica().decided()) return reply(std::nullopt);
    if (engine_.cache().has(index)) return reply(engine_.cache().at(index)->sum);
    if (index <= engine_.replica().base()) return reply(std::nullopt);
    engine_.store().read(
        index, index + 1, limits::mib, [reply](const Result<std::vector<EntryPtr>>& entries) {
          reply(entries && !entries->empty() ? std::optional(entries->front()->sum) : std::nullopt);
        });
  });
}

bucket::Member::Stream BucketMember::open(Index after, Ballot ballot) {
  const std::uint64_t id = ++opened_sessions_;
  const BackupRequest request{.after = after, .ballot = ballot, .level = state::newest_level};
  post([this, id, request] {
    const auto step = engine_.step();
    sessions_[id].reading =
        std::make_unique<TailReading>(tails_, request, [this, id] { post([this, id] { deliver(id); }); });
  });
  const Subscription session(nullptr, [this, id](void*) { post([this, id] { sessions_.erase(id); }); });
  return [this, id, session] {
    return ask<Packet>(refusal(ErrorCode::leaving, "this member stops", ""), [this, id](const auto& reply) {
      sessions_.at(id).waiting = reply;
      deliver(id);
    });
  };
}

void BucketMember::deliver(std::uint64_t session) {
  const auto found = sessions_.find(session);
  if (found == sessions_.end() || !found->second.waiting) return;
  if (auto packet = found->second.reading->take())
    std::exchange(found->second.waiting, {})(*std::move(packet));
}

bucket::ObjectId BucketMember::new_id() { return {random_number(), random_number()}; }

void BucketMember::warn(const std::string& text) {
  post([text] { log::warn(text); });
}

bool BucketMember::pause(std::chrono::milliseconds duration) {
  std::unique_lock lock(signal_->mutex);
  return !signal_->changed.wait_for(lock, duration, [this] { return signal_->is_stopped; });
}

void BucketMember::stop() {
  const std::scoped_lock lock(signal_->mutex);
  signal_->is_stopped = true;
  signal_->changed.notify_all();
}

}  // namespace bellwether::node
