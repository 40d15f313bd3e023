#include "replication/append_window.hpp"

#include <algorithm>

namespace bellwether::replication {

void AppendWindow::follow(Replica& replica, Ticks now) {
  if (replica.role() != Role::leader) return;
  if (replica.promised() != ballot_) {
    *this = AppendWindow(limits_);
    ballot_ = replica.promised();
  }
  if (limits_.paces_producers) pacing_.follow(replica, now);
  const Index decided = replica.decided();
  for (; !samples_.empty() && samples_.front().index <= decided; samples_.pop_front())
    on_committed(samples_.front(), now);
  bool is_probe = false;
  if (probe_ == Probe::draining && decided >= last_batch_) {
    const Index before = replica.last();
    replica.append_probe();
    is_probe = replica.last() > before;
    probe_ = is_probe ? Probe::in_flight : Probe::none;
  }
  const Index sampled = samples_.empty() ? decided : samples_.back().index;
  if (replica.last() <= sampled) return;
  const std::uint64_t in_flight_bytes = replica.undecided_bytes();
  samples_.push_back({replica.last(), now, in_flight_bytes, samples_.size() + 1,
                      is_probe || in_flight_bytes <= limits_.bytes_min / 4,
                      replica.estimated_bytes(sampled, replica.last())});
}

void AppendWindow::on_committed(const Sample& sample, Ticks now) {
  const Ticks latency = std::max<Ticks>(now - sample.appended_at, 1);
  const Ticks before = idle_latency_.value_or(latency);
  // Samples overlap, and many can be committed at once. The rate counts each byte and each tick only once.
  const Ticks busy = now - std::max(sample.appended_at, committed_at_);
  committed_at_ = now;
  if (sample.is_idle) {
    // The estimate rises in steps, so that one slow sync does not open the window wide.
    idle_latency_ = std::min(latency, 2 * before + limits_.margin / 4);
    idle_measured_at_ = now;
    probe_ = Probe::none;
    return;
  }
  pacing_.on_committed(sample.own_bytes, busy);
  const Ticks idle = std::min(before, latency);
  idle_latency_ = idle;
  const Ticks target = 2 * idle + limits_.margin;
  const std::uint64_t fitting_bytes = sample.in_flight_bytes * target / latency;
  if (latency <= target) {
    // A short burst may have passed faster than a long one would, and so may one entry that came just before a sync
    // ended. So each sample has only its share of the growth.
    const std::uint64_t wanted_bytes = std::min(fitting_bytes, 3 * sample.in_flight_bytes);
    if (wanted_bytes > bytes_) bytes_ += (wanted_bytes - bytes_) / sample.in_flight_samples;
    return;
  }
  bytes_ = std::clamp(fitting_bytes, limits_.bytes_min, bytes_);
  // Probes take about a hundredth of the time. The smallest window may mean that the idle latency has risen.
  const Ticks interval = bytes_ == limits_.bytes_min ? limits_.probe_interval_min
                                                     : std::clamp(200 * idle, limits_.probe_interval_min,
                                                                  10 * limits_.probe_interval_min);
  if (probe_ == Probe::none && sample.index <= last_batch_ && now >= idle_measured_at_ + interval)
    probe_ = Probe::draining;
}

}  // namespace bellwether::replication
