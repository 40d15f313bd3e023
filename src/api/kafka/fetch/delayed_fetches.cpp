#include "api/kafka/fetch/delayed_fetches.hpp"

#include <utility>

#include "api/kafka/fetch/fetch_reads.hpp"

namespace bellwether::kafka {

DelayedFetches::Queue::iterator DelayedFetches::add(FetchClock::time_point deadline,
                                                    std::shared_ptr<DelayedFetch> fetch,
                                                    service::TopicService& topics) {
  if (!leadership_watch_) {
    leadership_watch_ = topics.watch_leadership([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->arm_timer(FetchClock::now());
    });
  }
  arm_timer(deadline);
  return queue_.emplace(deadline, std::move(fetch));
}

void DelayedFetches::arm_timer(FetchClock::time_point time) {
  if (time >= timer_expiry_) return;
  timer_expiry_ = time;
  timer_.expires_at(time);
  timer_.async_wait([weak = weak_from_this()](std::error_code error) {
    const auto self = weak.lock();
    if (self && !error) self->on_timer();
  });
}

// When the leader changes, all fetches complete, so that their consumers can move.
void DelayedFetches::on_timer() {
  timer_expiry_ = FetchClock::time_point::max();
  const auto now = FetchClock::now();
  for (std::size_t cost = 0; !queue_.empty();) {
    const auto [deadline, fetch] = *queue_.begin();
    if (deadline > now && !fetch->has_leader_changed()) return arm_timer(deadline);
    if (cost >= partitions_per_step) return arm_timer(now);
    cost += fetch->cost();
    fetch->wake();
  }
}

}  // namespace bellwether::kafka
