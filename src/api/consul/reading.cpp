#include "api/consul/reading.hpp"

#include <algorithm>
#include <asio/steady_timer.hpp>
#include <string>
#include <utility>
#include <variant>

#include "api/consul/kv_answers.hpp"
#include "base/random_name.hpp"
#include "service/store_service.hpp"

namespace bellwether::consul {
namespace {

constexpr std::chrono::milliseconds members_polled_every{500};

// Queries that began together end apart.
std::chrono::nanoseconds with_random_part(std::chrono::nanoseconds wait) {
  const auto part = static_cast<std::uint64_t>(wait.count()) / 16 + 1;
  return wait + std::chrono::nanoseconds(random_number() % part);
}

// How long ago this member has heard from the leader. Consul's clients take an answer without that for one of a node that
// knows no leader.
std::vector<http::Header> headers_of(service::Service& service, Revision index, bool is_stale) {
  const Packet members = is_stale ? service.members() : Packet();
  const auto* all = std::get_if<MembersAnswer>(&members);
  const MemberStatus* leader = nullptr;
  if (all != nullptr) {
    const auto leads = std::ranges::find(all->members, true, &MemberStatus::leads);
    if (leads != all->members.end()) leader = &*leads;
  }
  const std::uint64_t silent_ms = leader != nullptr ? leader->unreachable_ms : 0;
  return {{"X-Consul-Index", std::to_string(std::max<Revision>(index, 1))},
          {"X-Consul-KnownLeader", leader != nullptr || !is_stale ? "true" : "false"},
          {"X-Consul-LastContact", std::to_string(silent_ms)}};
}

class Reading : public std::enable_shared_from_this<Reading> {
 public:
  using Freshness = service::StoreService::Freshness;

  Reading(service::Service& service, std::shared_ptr<Question> question, service::GrantPtr grant,
          const Waiting& manner, asio::any_io_executor executor, Reply done)
      : service_(service),
        question_(std::move(question)),
        grant_(std::move(grant)),
        manner_(manner),
        done_(std::move(done)),
        timer_(std::move(executor)) {}

  bool waits() const { return manner_.index > 0; }
  void end_if_cluster_is_lost();
  // Finds out whether the time to answer has come.
  void look(Freshness freshness);
  void answer(Freshness freshness);

 private:
  // Returns false if the reading was waiting already.
  bool begin_to_wait(const std::vector<KeyRange>& ranges);
  void set_timer(std::chrono::steady_clock::time_point end);
  void look_again();
  void fail(const ErrorAnswer& why);
  Freshness freshness_at_timeout() const;
  // A member that is behind serves no stale read: the read waits until the member has caught up, or fails.
  Freshness unless_behind(Freshness wanted) const {
    return service_.sync_state() == service::SyncState::behind ? Freshness::latest : wanted;
  }
  // Returns what the membership adds to the index. Both parts only grow, and are the same at all members.
  Revision members_index() const {
    return question_->lists_members() ? service_.store()->members_changed_at() : 0;
  }

  service::Service& service_;
  const std::shared_ptr<Question> question_;
  const service::GrantPtr grant_;
  const Waiting manner_;
  const StepName name_ = StepName::current();
  Reply done_;  // empty: the answer is under way
  asio::steady_timer timer_;
  std::vector<Subscription> watches_;
  Subscription contact_;
  bool is_late_ = false;
  // While a worker computes the index, further changes only ask for one more look.
  bool is_looking_ = false;
  bool has_missed_change_ = false;
};

void Reading::end_if_cluster_is_lost() {
  contact_ = service_.waits().add([weak = weak_from_this()](const ErrorAnswer& why) {
    if (const auto self = weak.lock()) self->fail(why);
  });
}

void Reading::fail(const ErrorAnswer& why) {
  watches_.clear();
  timer_.cancel();
  if (done_) std::exchange(done_, nullptr)(answer_error(why, grant_));
}

// "Nothing has changed" tells the holder of a lock that it still leads. A member that was paused, or hears no
// leader, cannot know that.
Reading::Freshness Reading::freshness_at_timeout() const {
  const bool is_sure = service_.sync_state() == service::SyncState::in_sync;
  return manner_.stale || is_sure ? Freshness::present : Freshness::latest;
}

void Reading::look(Freshness freshness) {
  auto unchanged_ranges = [question = question_, known = manner_.index,
                           members = members_index()](const state::Store& store) {
    const bool is_unchanged = question->index(store) + members <= known;
    return std::pair(is_unchanged ? question->ranges(store) : std::vector<KeyRange>(), store.revision());
  };
  auto judge = [self = shared_from_this(), was_late = is_late_](const auto& seen) {
    self->is_looking_ = false;
    if (!self->done_) return;
    if (!seen) return self->fail(seen.error());
    const auto& [unchanged, revision] = *seen;
    service::StoreService& store = *self->service_.store();
    if (unchanged.empty() || was_late || store.is_ending()) return self->answer(Freshness::present);
    // No watch has reported what changed while a worker made the first look.
    const bool is_outdated = self->begin_to_wait(unchanged) && store.known_revision() != revision;
    if (std::exchange(self->has_missed_change_, false) || is_outdated) self->look_again();
  };
  if (watches_.empty()) freshness = unless_behind(freshness);
  is_looking_ = true;
  service_.store()->ask(
      freshness, grant_, question_->need(),
      [question = question_](const state::Store& store) { return question->size_of_index(store); },
      std::move(unchanged_ranges), std::move(judge));
}

// The first look was as fresh as the client wants it. Every later state of this member's own store is newer still, so the query
// needs no further round to the leader.
bool Reading::begin_to_wait(const std::vector<KeyRange>& ranges) {
  if (!watches_.empty()) return false;
  const auto changed = [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->look_again();
  };
  // Each look checks the permission. The range of an empty prefix may be wider than what the client may read.
  for (const KeyRange& range : ranges) watches_.push_back(service_.store()->watch(range, nullptr, changed));
  // The connection closes when a JWT expires, which clients take for an error. So the query returns just before.
  std::chrono::nanoseconds longest = with_random_part(manner_.wait);
  if (grant_ && grant_->is_login()) {
    const auto left =
        service::time_until_expiry(grant_->ends_ms().value_or(0)) - std::chrono::milliseconds(500);
    if (left.count() > 0) longest = std::min<std::chrono::nanoseconds>(longest, left);
  }
  set_timer(std::chrono::steady_clock::now() + longest);
  return true;
}

void Reading::set_timer(std::chrono::steady_clock::time_point end) {
  const auto next_poll = std::chrono::steady_clock::now() + members_polled_every;
  timer_.expires_at(question_->lists_members() ? std::min(next_poll, end) : end);
  timer_.async_wait([weak = weak_from_this(), end](const std::error_code& error) {
    const auto self = weak.lock();
    if (error || !self || !self->done_) return;
    self->is_late_ = self->timer_.expiry() == end;
    if (!self->is_late_) self->set_timer(end);
    self->look_again();
  });
}

void Reading::look_again() {
  // The last look of a late query may wait for a leader, and must not delay the response of a member that stops.
  if (is_looking_ && !service_.store()->is_ending()) {
    has_missed_change_ = true;
    return;
  }
  const StepName waker = StepName::current();
  name_.begin();
  look(is_late_ && !service_.store()->is_ending() ? freshness_at_timeout() : Freshness::present);
  waker.begin();
}

void Reading::answer(Freshness freshness) {
  watches_.clear();
  timer_.cancel();
  auto make = [question = question_, members = members_index()](const state::Store& store) {
    std::pair made(question->answer(store), question->index(store) + members);
    if (made.first.rest) made.first.source = store;
    return made;
  };
  auto send = [&service = service_, is_stale = manner_.stale, grant = grant_,
               done = std::exchange(done_, nullptr)](auto made) {
    if (!made) return done(answer_error(made.error(), grant));
    auto& [answer, index] = *made;
    for (http::Header& header : headers_of(service, index, is_stale))
      answer.response.headers.push_back(std::move(header));
    done(std::move(answer));
  };
  service::Requester requester;
  if (waits()) requester.is_gone = [weak = weak_from_this()] { return weak.expired(); };
  // The question takes its values along when the store is there, so that they are as fresh as the store.
  const auto size = [&service = service_, question = question_](const state::Store& store) {
    question->take_along(service);
    return question->size(store);
  };
  service_.store()->ask(unless_behind(freshness), grant_, question_->need(), size, std::move(make),
                        std::move(send), std::move(requester));
}

}  // namespace

Revision Question::index(const state::Store& store) const {
  Revision greatest = 0;
  for (const KeyRange& range : ranges(store)) greatest = std::max(greatest, store.index_of(range));
  return greatest;
}

Subscription start_reading(service::Service& service, std::shared_ptr<Question> question,
                           service::GrantPtr grant, const Waiting& manner, asio::any_io_executor executor,
                           Reply done) {
  const auto reading = std::make_shared<Reading>(service, std::move(question), std::move(grant), manner,
                                                 std::move(executor), std::move(done));
  const auto freshness = manner.stale ? Reading::Freshness::stale : Reading::Freshness::latest;
  if (!reading->waits()) return reading->answer(freshness), nullptr;
  if (!manner.stale) reading->end_if_cluster_is_lost();
  reading->look(freshness);
  return reading;
}

}  // namespace bellwether::consul
