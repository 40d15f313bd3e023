// replication/deadlines.hpp: when the leader ends sessions and lock delays. All is measured with the lease clock, which counts
// only the time during which this leader was able to serve: clients could not renew in the rest of it.
// Source:  docs/internals/store.md, SE2, SE3, SE6 and LO4. C. Gray, D. Cheriton, "Leases" (SOSP 1989).
// Threads: none, no lock.
#pragma once

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "protocol/session.hpp"
#include "replication/timers.hpp"
#include "state/store.hpp"

namespace bellwether::replication {

class Deadlines {
 public:
  static constexpr std::size_t ended_at_once = 1'000;  // more would hold up the leader
  static constexpr std::size_t set_at_once = 500;

  // To be called first in every step: a deadline that is computed from an old clock would come too early. `at_most` is a
  // heartbeat: a process that has slept for longer could not serve.
  void advance(Ticks now, Ticks at_most, bool serves);
  // A leader finds out only afterwards that it has lost its majority, and the later the longer it waits for answers. So
  // nothing ends by time that no majority has vouched for, and a round without a majority takes such time back (SE2).
  void end_round(Ticks heartbeat, bool has_heard_majority);

  // Starts the deadlines of the sessions and lock delays that are new in the store. A new leader gives all of them their full
  // time. Does nothing if it has seen a later store, which may have stood at the end of the log.
  void follow(const state::Store& store);
  // Returns true if follow() had more than set_at_once to do, and has to be called again. Nothing may be ended meanwhile.
  bool is_behind() const { return pass_.has_value(); }
  // A timeout begins by the first of these two readings, and ends by the second, so it is never early.
  Ticks clock() const { return clock_; }
  Ticks vouched_clock() const { return vouched_; }
  bool has_due() const { return sessions_.is_due(vouched_) || delays_.is_due(vouched_); }
  void renew(const Session& session);  // its full time, from now on
  // Returns how much of its TTL the session has left. It ends when nothing is left: the grace (SE6) comes first.
  Ticks left(const Session& session) const;

  // Takes what is over: the commands that end it. Sessions among `renewing` are left for later.
  std::vector<std::string> take_due(const state::Store& store, const std::set<SessionId>& renewing);

 private:
  // A walk through what is new in one store, which goes on at this session and at this key.
  struct Pass {
    state::Sessions sessions;
    Revision revision = 0;
    std::optional<SessionId> next_session = SessionId{};
    std::string next_key = {};
  };

  bool go_on(Pass& pass, std::size_t& left);
  void drop_ended(const state::Sessions& sessions);

  Ticks clock_ = 0;
  Ticks round_began_ = 0;  // by clock_
  Ticks vouched_ = 0;      // likewise
  Ticks last_step_ = 0;
  std::uint64_t opened_ = 0;  // sessions that were opened until follow() was called
  Revision followed_ = 0;
  std::optional<Pass> pass_;
  // drop_ended() goes on at this session.
  SessionId next_to_check_;
  Timers<SessionId> sessions_;
  Timers<std::pair<std::string, Revision>> delays_;
};

}  // namespace bellwether::replication
