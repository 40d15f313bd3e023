// service/waits.hpp: the rule for requests that wait at a member (docs/internals/front-ends.md, "Requests that wait").
// A waiting client takes silence to mean that nothing has changed. So when the member has lost the cluster, it
// tells all such requests here, and each front end only puts the error into the words of its protocol.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>

#include "base/lifetime.hpp"
#include "protocol/packets.hpp"

namespace bellwether::service {

enum class Contact {
  // The member's copy is recent. An ordinary election, handover or start does not change that.
  kept,
  // The member has heard no leader for Waits::limit_for().
  no_leader,
  // The member hears a leader, but lacks entries that were committed longer ago than Waits::limit_for().
  far_behind,
};

class Waits {
 public:
  using Time = std::chrono::steady_clock::time_point;
  using OnLost = std::function<void(const ErrorAnswer&)>;

  static constexpr std::chrono::milliseconds usual_limit{5'000};
  // Returns how old a member's copy may become before the member has lost the cluster.
  static std::chrono::milliseconds limit_for(std::chrono::milliseconds session_ttl_min,
                                             std::chrono::milliseconds heartbeat);

  // Calls `on_lost` when the member loses the cluster, and every `usual_limit` while that lasts, but never within this
  // call. The error is `no_leader`, or `retry` if the member is far behind. A request for stale data does not subscribe.
  [[nodiscard]] Subscription add(OnLost on_lost);
  Contact contact() const { return contact_; }
  std::size_t size() const { return table_->size(); }

  // The node calls this function in each step. If it returns true, the node calls notify_some() until that returns
  // false, and does its other work in between.
  bool observe(Contact contact, Time now);
  bool notify_some();

 private:
  using Table = std::map<std::uint64_t, std::weak_ptr<OnLost>>;

  std::shared_ptr<Table> table_ = std::make_shared<Table>();
  std::uint64_t added_ = 0;
  Contact contact_ = Contact::kept;
  Time next_round_;
  // The current round has still to notify the requests with these numbers.
  std::uint64_t round_next_ = 0;
  std::uint64_t round_end_ = 0;
};

// Returns how long a request may wait with a token that expires at this time since 1970.
std::chrono::milliseconds time_until_expiry(std::uint64_t ends_ms);

}  // namespace bellwether::service
