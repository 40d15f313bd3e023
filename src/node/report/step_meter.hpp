// node/report/step_meter.hpp: measures for how long each handler keeps the I/O thread, and for which call (docs/internals/calm.md, CA19 and
// CA20). A step is one handler. Each name that was said in it counts its own share, and the name with the largest share counts
// the whole step, because nobody else was served for that long.
// Units:   the thread's time on a processor, exact to `resolution`. Sleep and waiting for the disk do not count.
// Cost:    one look at the steady clock for each step and each name. The thread's CPU clock costs a system call, so it is read
//          at most once within `resolution`.
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "base/step_name.hpp"
#include "metrics/exposition.hpp"
#include "metrics/histogram.hpp"

namespace bellwether::node {

class StepMeter final : private StepName::Listener {
 public:
  using Duration = std::chrono::nanoseconds;
  struct Clocks {
    Duration (*steady)();
    Duration (*cpu)();
  };
  using OnLongStep = std::function<void(StepName name, Duration took)>;

  static constexpr std::chrono::microseconds resolution{500};
  static Clocks real_clocks();

  // Calls `on_long_step` behind each step that took longer than `long_from`. A process has one meter at a time.
  StepMeter(Duration long_from, OnLongStep on_long_step, Clocks clocks = real_clocks());
  ~StepMeter() override;
  StepMeter(const StepMeter&) = delete;
  StepMeter& operator=(const StepMeter&) = delete;

  // The calling thread runs the handlers from now on. What it has done so far does not count.
  void begin_on_this_thread();
  // Ends a step, and begins the next one under the name "other". The thread may sleep until a name is said.
  void end_step();

  void tell_metrics(metrics::Exposition& exposition);

 private:
  struct Times {
    Duration in_this_step{};
    Duration longest{};
    Duration longest_since_scrape{};
  };

  void on_begin(StepName next) override;
  void end_share();
  void count_step(StepName largest, Duration took);

  const Duration long_from_;
  const OnLongStep on_long_step_;
  const Clocks clocks_;

  Duration share_began_{};
  bool may_have_slept_ = true;
  Duration cpu_read_at_{};
  Duration cpu_{};
  // The shares that have ended since the CPU clock was read were taken to be so long.
  Duration counted_since_cpu_{};

  // By the numbers of the names.
  std::vector<Times> times_;
  std::vector<StepName> names_in_step_;

  metrics::Histogram step_seconds_;
  // The histogram takes a lock, so the many short steps enter it together when a scrape comes.
  std::uint64_t short_steps_ = 0;
  Duration short_steps_took_{};
};

}  // namespace bellwether::node
