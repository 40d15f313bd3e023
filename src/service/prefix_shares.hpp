// service/prefix_shares.hpp: what the shares of topics and of keys have in common (docs/internals/shares.md, SH5 to SH7). The
// holder of such a share is a prefix in a token, so the member that receives a request judges it.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "base/lifetime.hpp"
#include "protocol/share_rule.hpp"
#include "service/reply.hpp"

namespace bellwether::service {

// A request counts as done for as long as its Reservation exists, which is null if no share limits the request.
// Returns a callback that keeps the reservation until it is called.
template <typename Callback>
Callback holding(Reservation reservation, Callback done) {
  if (!reservation) return done;
  return [reservation = std::move(reservation), done = std::move(done)](auto&& reply) mutable {
    reservation.reset();
    done(std::forward<decltype(reply)>(reply));
  };
}

// The amounts are numbers of topics, numbers of partitions, or bytes.
struct ShareUse {
  std::uint64_t max = 0;
  // All holders together have this much, and this holder has `held`. Both include the requests in flight at this member.
  std::uint64_t used = 0;
  std::uint64_t held = 0;
  // The holder's requests in flight at this member add this much.
  std::uint64_t in_flight = 0;

  bool allows(std::uint64_t more) const {
    return more == 0 || left_after(max, used + more) >= share_to_leave(held + more);
  }
  // The holder may have as much in flight at each other member, which this one cannot see (SH7).
  bool allows_at_all_members(std::uint64_t more, std::size_t members) const {
    return more == 0 || allows(more + in_flight * left_after(members, 1));
  }
};

// Returns the error for a request that fits only if the holder has nothing in flight at the other members.
ErrorAnswer too_much_in_flight(const std::string& prefix);

// Remembers the holders that were refused lately, for the problem `share-used-up`.
class RefusedHolders {
 public:
  using Clock = std::chrono::steady_clock;
  static constexpr std::chrono::minutes shown_for{5};
  static constexpr std::size_t holders_max = 20;

  // `more` is the amount that the holder has asked for.
  void note(UsedUpShare share, std::uint64_t more, Clock::time_point now);
  // Returns the holders for which `is_allowed` still returns false.
  std::vector<UsedUpShare> list(const std::function<bool(const UsedUpShare&, std::uint64_t more)>& is_allowed,
                                Clock::time_point now) const;

 private:
  struct Refusal {
    UsedUpShare share;
    std::uint64_t more = 0;
    Clock::time_point at;
  };

  // The oldest refusal comes first.
  std::vector<Refusal> refusals_;
};

}  // namespace bellwether::service
