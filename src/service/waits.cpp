#include "service/waits.hpp"

#include <algorithm>
#include <utility>

#include "base/wall_clock.hpp"
#include "protocol/error_answer.hpp"

namespace bellwether::service {

using std::chrono::milliseconds;

// Consul's clients renew after half of the TTL, and a session lives for twice its TTL. So a lock passes on 1.5 TTLs
// after its holder's member was cut off, at the earliest. An election takes about three heartbeats.
milliseconds Waits::limit_for(milliseconds session_ttl_min, milliseconds heartbeat) {
  return std::max(std::clamp(session_ttl_min / 2, milliseconds(1'000), usual_limit), 8 * heartbeat);
}

Subscription Waits::add(OnLost on_lost) {
  const auto callback = std::make_shared<OnLost>(std::move(on_lost));
  const std::uint64_t number = added_++;
  table_->emplace_hint(table_->end(), number, callback);
  return {callback.get(), [callback, table = table_, number](void*) { table->erase(number); }};
}

bool Waits::observe(Contact contact, Time now) {
  const Contact before = std::exchange(contact_, contact);
  if (contact == Contact::kept || (before != Contact::kept && now < next_round_)) return false;
  next_round_ = now + usual_limit;
  round_next_ = 0;
  round_end_ = added_;
  return true;
}

// A callback may end any request, including its own.
bool Waits::notify_some() {
  constexpr int notified_at_once = 32;
  const ErrorAnswer why =
      contact_ == Contact::no_leader
          ? refusal(ErrorCode::no_leader, "this member has lost contact with the cluster",
                    "ask another member")
          : refusal(ErrorCode::retry, "this member has fallen far behind the cluster", "ask another member");
  for (int i = 0; i < notified_at_once; ++i) {
    const auto next = table_->lower_bound(round_next_);
    if (contact_ == Contact::kept || next == table_->end() || next->first >= round_end_) return false;
    round_next_ = next->first + 1;
    if (const auto on_lost = next->second.lock()) (*on_lost)(why);
  }
  return true;
}

milliseconds time_until_expiry(std::uint64_t ends_ms) {
  // A timer cannot wait for much longer.
  constexpr milliseconds longest = std::chrono::years(100);
  return std::min(milliseconds(ends_ms - std::min(ends_ms, wall_clock_ms())), longest);
}

}  // namespace bellwether::service
