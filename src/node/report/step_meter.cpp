#include "node/report/step_meter.hpp"

#include <algorithm>
#include <ctime>
#include <string>
#include <utility>

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds short_step_max{1};

double in_seconds(StepMeter::Duration duration) { return std::chrono::duration<double>(duration).count(); }

StepMeter::Duration steady_time() { return std::chrono::steady_clock::now().time_since_epoch(); }

StepMeter::Duration thread_cpu_time() {
  timespec time{};
  clock_gettime(CLOCK_THREAD_CPUTIME_ID, &time);
  return std::chrono::seconds(time.tv_sec) + std::chrono::nanoseconds(time.tv_nsec);
}

}  // namespace

StepMeter::Clocks StepMeter::real_clocks() { return {&steady_time, &thread_cpu_time}; }

StepMeter::StepMeter(Duration long_from, OnLongStep on_long_step, Clocks clocks)
    : long_from_(long_from),
      on_long_step_(std::move(on_long_step)),
      clocks_(clocks),
      step_seconds_({in_seconds(short_step_max), 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1}) {
  StepName::listen(this);
  begin_on_this_thread();
}

StepMeter::~StepMeter() { StepName::listen(nullptr); }

void StepMeter::begin_on_this_thread() {
  share_began_ = cpu_read_at_ = clocks_.steady();
  cpu_ = clocks_.cpu();
  counted_since_cpu_ = {};
}

void StepMeter::on_begin(StepName) {
  end_share();
  may_have_slept_ = false;
}

// A share that ends soon after the last look at the CPU clock is short in any case, and the steady clock is good enough for it.
// Any other share gets the CPU time that the shares before it have not taken.
void StepMeter::end_share() {
  const Duration now = clocks_.steady();
  Duration share = now - std::exchange(share_began_, now);
  if (now - cpu_read_at_ >= resolution) {
    const Duration cpu = clocks_.cpu();
    share = std::min(share, cpu - std::exchange(cpu_, cpu) - std::exchange(counted_since_cpu_, {}));
    cpu_read_at_ = now;
  } else if (may_have_slept_) {
    return;
  } else {
    counted_since_cpu_ += share;
  }
  // A name that was said counts however short it was, so that the metrics show that it came.
  share = std::max(share, Duration(1));
  const StepName name = StepName::current();
  if (name.number() >= times_.size()) times_.resize(StepName::all().size());
  Duration& in_this_step = times_[name.number()].in_this_step;
  if (in_this_step == Duration::zero()) names_in_step_.push_back(name);
  in_this_step += share;
}

void StepMeter::end_step() {
  if (StepName::current().number() == StepName().number()) {
    end_share();
  } else {
    StepName().begin();
  }
  may_have_slept_ = true;
  Duration took{};
  Duration largest_share{};
  StepName largest;
  for (const StepName name : names_in_step_) {
    Times& times = times_[name.number()];
    const Duration share = std::exchange(times.in_this_step, {});
    times.longest_since_scrape = std::max(times.longest_since_scrape, share);
    took += share;
    if (share > largest_share) largest_share = share, largest = name;
  }
  if (!names_in_step_.empty()) {
    Duration& longest = times_[largest.number()].longest_since_scrape;
    longest = std::max(longest, took);
  }
  names_in_step_.clear();
  count_step(largest, took);
}

void StepMeter::count_step(StepName largest, Duration took) {
  if (took < short_step_max) {
    ++short_steps_;
    short_steps_took_ += took;
    return;
  }
  step_seconds_.observe(in_seconds(took));
  if (took > long_from_) on_long_step_(largest, took);
}

void StepMeter::tell_metrics(metrics::Exposition& exposition) {
  if (const std::uint64_t steps = std::exchange(short_steps_, 0); steps > 0)
    step_seconds_.observe(in_seconds(std::exchange(short_steps_took_, {})) / static_cast<double>(steps),
                          steps);
  exposition.histogram("bellwether_step_seconds", "CPU time of one uninterrupted step of the I/O thread.",
                       step_seconds_);
  const std::vector<std::string>& names = StepName::all();
  times_.resize(names.size());
  std::vector<metrics::Exposition::Sample> longest;
  std::vector<metrics::Exposition::Sample> recent;
  for (std::size_t number = 0; number < names.size(); ++number) {
    Times& times = times_[number];
    const Duration since_scrape = std::exchange(times.longest_since_scrape, {});
    times.longest = std::max(times.longest, since_scrape);
    longest.push_back({{{"step", names[number]}}, in_seconds(times.longest)});
    if (since_scrape > Duration::zero())
      recent.push_back({{{"step", names[number]}}, in_seconds(since_scrape)});
  }
  exposition.gauges("bellwether_step_longest_seconds", "The longest step for each kind of work, or 0.",
                    longest);
  exposition.gauges("bellwether_step_longest_recent_seconds",
                    "The longest step for each kind of work since the last scrape.", recent);
}

}  // namespace bellwether::node
