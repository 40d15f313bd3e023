// api/catalog/checker.hpp: runs the HTTP, TCP and gRPC checks of the services that were registered at this member. The leader also runs
// those of members that have been silent for a while, so a working service outlives its member (docs/internals/services.md, SV3).
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <deque>
#include <map>
#include <memory>
#include <optional>

#include "api/catalog/duties.hpp"
#include "api/catalog/probe_slots.hpp"
#include "api/catalog/registry.hpp"
#include "api/catalog/roll_call.hpp"
#include "api/catalog/silent_checks.hpp"
#include "api/catalog/streak.hpp"
#include "base/step_name.hpp"
#include "service/service.hpp"
#include "transport/reach.hpp"

namespace bellwether::catalog {

class Checker : public std::enable_shared_from_this<Checker> {
 public:
  // `service` outlives the executor's work.
  Checker(service::Service& service, asio::any_io_executor executor, transport::Reach reach);

  void start();

 private:
  using Clock = std::chrono::steady_clock;

  // How a duty goes at this member.
  struct Run {
    std::shared_ptr<const Duty> duty;
    Clock::time_point due;
    bool is_running = false;
    bool is_slow = false;
    Streak streak;
    std::optional<Clock::time_point> critical_since;
  };
  using RunPointer = std::shared_ptr<Run>;

  void tick();
  // Brings the runs up to date with the catalogue and the members.
  void follow();
  void take(Duties::News news);
  // Returns true if the service is being removed.
  bool remove_if_long_critical(Run& run, Clock::time_point now);
  void begin_next_probe();
  asio::awaitable<void> look(RunPointer run);
  void judge(Run& run, Finding finding);

  service::Service& service_;
  const StepName name_{"checks"};
  Registry registry_;
  const std::shared_ptr<RollCall> roll_call_;
  const std::shared_ptr<SilentChecks> silent_checks_;
  asio::steady_timer timer_;
  // The duties belong to a worker while `is_following_`.
  const std::shared_ptr<Duties> duties_;
  bool is_following_ = false;
  std::map<DutyName, RunPointer> runs_;
  std::deque<RunPointer> to_begin_;
  ProbeSlots slots_;
};

}  // namespace bellwether::catalog
