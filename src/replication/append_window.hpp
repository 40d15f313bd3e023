// replication/append_window.hpp: bounds the messages in flight by time, because keys, leases and reads queue behind them on
// the links and disks (docs/internals/backpressure.md).
//
// An entry that was appended with F bytes in flight and committed after L shows a rate of F / L. The window is that
// rate times the target latency, which is twice that of an idle commit plus a margin.
// Source:  Brakmo and Peterson, "TCP Vegas" (1995); the probe after Cardwell and others, "BBR" (2016).
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>

#include "replication/producer_pacing.hpp"
#include "replication/replica.hpp"

namespace bellwether::replication {

class AppendWindow {
 public:
  struct Limits {
    Ticks margin = 40;
    Ticks probe_interval_min = 1'000;
    std::uint64_t bytes_min = 256 * limits::kib;
    bool paces_producers = true;
  };

  explicit AppendWindow(const Limits& limits) : limits_(limits), bytes_(4 * limits.bytes_min) {}

  // Returns true if the leader may take one more batch, of any size. Commands alone never close the window.
  bool is_open(const Replica& replica) const {
    if (probe_ != Probe::none || pacing_.is_holding()) return false;
    return replica.decided() >= last_batch_ || replica.undecided_bytes() < bytes_;
  }
  // The runtime calls this function after it has given the replica messages.
  void on_messages(const Replica& replica, std::uint64_t bytes) {
    pacing_.on_messages(bytes);
    last_batch_ = replica.last() + (replica.has_open_batch() ? 1 : 0);
  }
  void on_large_commands(std::uint64_t bytes) { pacing_.on_large_commands(bytes); }
  // The runtime calls this function before it takes the replica's output. It may append a probe.
  void follow(Replica& replica, Ticks now);
  const ProducerPacing& pacing() const { return pacing_; }

 private:
  // Under steady load no commit is idle. So the window closes now and then, until the last batch and then one
  // small entry are committed:  none -> draining -> in_flight -> none.
  enum class Probe { none, draining, in_flight };
  struct Sample {
    Index index = 0;
    Ticks appended_at = 0;
    std::uint64_t in_flight_bytes = 0;
    std::uint64_t in_flight_samples = 1;
    bool is_idle = false;
    // These bytes were appended since the previous sample.
    std::uint64_t own_bytes = 0;
  };

  void on_committed(const Sample& sample, Ticks now);

  Limits limits_;
  std::uint64_t bytes_;
  Ballot ballot_;
  std::deque<Sample> samples_;
  Index last_batch_ = 0;
  std::optional<Ticks> idle_latency_;
  Ticks idle_measured_at_ = 0;
  Ticks committed_at_ = 0;
  Probe probe_ = Probe::none;
  ProducerPacing pacing_{4 * limits_.margin, limits_.bytes_min};
};

}  // namespace bellwether::replication
