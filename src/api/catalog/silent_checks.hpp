// api/catalog/silent_checks.hpp: at the leader, stores how long TTL checks have gone without a report, so that an
// election does not restart their TTL. It does so by handing a check's last report to a session with a shorter TTL
// (docs/internals/services.md, SV10).
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <queue>
#include <vector>

#include "protocol/session.hpp"
#include "service/service.hpp"

namespace bellwether::catalog {

class SilentChecks : public std::enable_shared_from_this<SilentChecks> {
 public:
  using Clock = std::chrono::steady_clock;

  // `service` outlives this object, and its store is there when tick() is called.
  explicit SilentChecks(service::Service& service) : service_(service) {}

  void tick(Clock::time_point now);

 private:
  // The leader is asked at this time how much time the session has left.
  struct Visit {
    Clock::time_point due;
    SessionId session;
    // If the session has been replaced, these are its successor and the time that was left then.
    SessionId successor = {};
    std::uint64_t left_ms = 0;

    friend auto operator<=>(const Visit&, const Visit&) = default;
  };

  void find_new_sessions();
  void ask(const Visit& visit);
  void on_time_left(const SessionId& id, std::uint64_t left_ms);
  void replace(const Session& session, std::uint64_t left_ms);
  void retire(const Visit& visit, std::uint64_t left_ms);
  void hand_over(const SessionId& from, const SessionId& to, const Visit& next);
  void end(const SessionId& session);
  void visit_in(std::uint64_t delay_ms, Visit visit);

  service::Service& service_;
  Clock::time_point now_;
  std::priority_queue<Visit, std::vector<Visit>, std::greater<>> visits_;
  // The sessions up to this number are known. A pass finds those up to `pass_end_`, and continues at `pass_at_`.
  std::uint64_t known_upto_ = 0;
  std::uint64_t pass_end_ = 0;
  std::optional<SessionId> pass_at_;
};

}  // namespace bellwether::catalog
