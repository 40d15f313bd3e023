#include "api/kafka/share/share_call.hpp"

#include <algorithm>
#include <asio/post.hpp>

namespace bellwether::kafka {
namespace {

// A fetch that lacks `min_bytes` reads again after this time. Each append would otherwise wake all such fetches.
constexpr std::chrono::milliseconds more_bytes_interval{50};

}  // namespace

ShareCall::ShareCall(const ShareCallShared& shared, service::TopicService& topics, std::string group_id,
                     std::chrono::milliseconds wait)
    : shared_(shared), topics_(topics), group_id_(std::move(group_id)), deadline_(FetchClock::now() + wait) {}

void ShareCall::enter(const ShareGroup& group, LockOwner owner) {
  group_ = group.identity();
  owner_ = owner;
}

void ShareCall::in_group(std::function<void(ShareGroup&)> step, std::function<void()> then) {
  shared_.runtime->run([self = shared_from_this(), step = std::move(step), then = std::move(then)](
                           Coordinator* coordinator, const state::ConsumerGroups& group_store) {
    bool is_same = false;
    const auto use = [&](ShareGroup& group) {
      is_same = group.identity() == self->group_;
      if (is_same) step(group);
    };
    if (coordinator != nullptr)
      coordinator->with_share_group(group_store, self->group_id_, Coordinator::IfAbsent::fail, use);
    if (!is_same) return self->fail(Code::not_leader_or_follower);
    if (then) then();
  });
}

// ---- the confirmation

void ShareCall::confirm(ShareQueue& queue, std::uint64_t changes_before, bool has_acknowledgements) {
  const bool writes = queue.changes() != changes_before;
  auto then = std::bind_front(&ShareCall::on_stored, shared_from_this(), writes);
  // Even an acknowledgement that changes nothing waits, since it may rely on a start that is not stored yet.
  if (writes || has_acknowledgements) return queue.when_stored(std::move(then));
  asio::post(shared_.executor, std::bind_front(std::move(then), Code::none));
}

// A deposed leader would hand out finished records (QU6). The request's own write confirms this one, because a
// successor raises the generation before it delivers anything.
void ShareCall::on_stored(bool has_written, Code code) {
  step_.begin();
  if (code != Code::none) return fail(code);
  if (has_written) return on_confirmed();
  topics_.confirm(kept([this](const service::Reply<Done>& reply) {
    if (!reply) return fail(Code::not_leader_or_follower);
    in_group([](ShareGroup&) {}, [this] { on_confirmed(); });
  }));
}

// ---- waiting

void ShareCall::stop_waiting() {
  if (position_) shared_.delayed->remove(*position_);
  position_.reset();
}

// Has wake() called at this time, unless the response is due already.
void ShareCall::wake_at(FetchClock::time_point time) {
  stop_waiting();
  const FetchClock::time_point latest = std::min(deadline_, next_wake());
  is_due_ = is_due_ || has_leader_changed() || FetchClock::now() >= latest;
  if (!is_due_) position_ = shared_.delayed->add(std::min(time, latest), shared_from_this(), topics_);
}

void ShareCall::wake() {
  if (!position_) return;
  step_.begin();
  wake_at(deadline_);
  if (std::exchange(awaits_bytes_, false)) return ask_for_claim();
  if (is_due_ && waiter_ != 0) in_group([this](ShareGroup& group) { group.queue().end_wait(waiter_); });
}

// The call holds neither records nor a claim while it waits.
void ShareCall::wait_for_bytes() {
  wake_at(FetchClock::now() + more_bytes_interval);
  awaits_bytes_ = !is_due_;
  if (is_due_) ask_for_claim();
}

// ---- the records

void ShareCall::fetch() {
  wake_at(deadline_);
  ask_for_claim();
}

void ShareCall::ask_for_claim() {
  if (is_abandoned()) return respond({});
  in_group([this](ShareGroup& group) {
    waiter_ = group.queue().wait({.partitions = wanted_,
                                  .records_max = records_max(),
                                  .may_wait = !is_due_,
                                  .on_claim = std::bind_front(&ShareCall::on_claim, shared_from_this()),
                                  .owner = owner_,
                                  .ranks = ranks_});
  });
}

void ShareCall::on_claim(std::expected<Claim, Code> claim) {
  step_.begin();
  waiter_ = 0;
  if (!claim) return fail(claim.error());
  if (claim->empty()) return respond_without_records();
  claim_ = *std::move(claim);
  read(claim_, std::bind_front(&ShareCall::on_read, shared_from_this()));
}

void ShareCall::on_read(service::Reply<service::ReadResult> reply) {
  step_.begin();
  const auto give_back = [this](ShareGroup& group) { group.queue().give_back(claim_); };
  if (!reply) return in_group(give_back, [this] { fail(Code::not_leader_or_follower); });
  if (wants_more_bytes(claim_, *reply)) return in_group(give_back, [this] { wait_for_bytes(); });
  read_ = *std::move(reply);
  const auto wanted = std::make_shared<std::vector<WantedKeys>>();
  in_group(
      [this, wanted](ShareGroup& group) {
        *wanted = group.queue().wanted_keys(claim_, read_);
        if (wanted->empty()) lock(group, {});
      },
      [this, wanted] { wanted->empty() ? after_locking() : hash_wanted_keys(std::move(*wanted)); });
}

// The job names no requester, because a job that is dropped would leave its partitions claimed for ever.
void ShareCall::hash_wanted_keys(std::vector<WantedKeys> wanted) {
  const Cost cost = cost_to_hash_keys(wanted);
  auto on_hashed = [this](RecordKeys keys) {
    in_group([this, keys = std::move(keys)](ShareGroup& group) { lock(group, keys); },
             [this] { after_locking(); });
  };
  workers().run(
      cost, [wanted = std::move(wanted)] { return hash_keys(wanted); }, kept(std::move(on_hashed)));
}

void ShareCall::lock(ShareGroup& group, const RecordKeys& keys) {
  ShareQueue& queue = group.queue();
  const Delivery delivery{group.lock_for(owner_), is_abandoned() ? 0 : records_max(), completes_batches()};
  const std::uint64_t learned_before = queue.learned_keys();
  acquired_ = queue.deliver(claim_, read_, delivery, keys);
  has_learned_keys_ = queue.learned_keys() != learned_before;
  on_locked(group, claim_, read_);
  awaits_write_ = !acquired_.empty() && group.settings().orders_by_key;
  if (awaits_write_) queue.when_stored(std::bind_front(&ShareCall::on_delivery_stored, shared_from_this()));
}

// A read that has found only blocked records does not count, because the next one may find another key.
void ShareCall::after_locking() {
  if (awaits_write_) return;
  service::ReadResult result = std::exchange(read_, {});
  const bool counts = is_due_ && !has_learned_keys_;
  if (!acquired_.empty() || (counts && extra_reads_ == 0)) return respond(std::move(result));
  if (counts) --extra_reads_;
  fetch();
}

// The locks of a worker that has gone would block their keys until they expire.
void ShareCall::on_delivery_stored(Code code) {
  step_.begin();
  if (code == Code::none && !is_abandoned()) return respond(std::exchange(read_, {}));
  read_ = {};
  in_group([this, unsent = std::exchange(acquired_, {})](
               ShareGroup& group) { group.queue().withdraw(unsent, owner_); },
           [this, code] { code == Code::none ? respond({}) : fail(code); });
}

}  // namespace bellwether::kafka
