// node/links/uplink_load.hpp: decides whether this node's uplink is what limits its consumers (docs/internals/kafka.md, KA20).
// Threads: values.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

namespace bellwether::node {

class UplinkLoad {
 public:
  using Time = std::chrono::steady_clock::time_point;

  static constexpr std::size_t samples_kept = 10;
  static constexpr std::chrono::minutes rate_remembered_for{10};
  // Few servers have a slower link than 100 Mbit/s, so clients that get less in all are usually slow by themselves.
  static constexpr std::uint64_t usual_link_rate_min = 10'000'000;

  // The rates are in bytes per second. Clients on this machine do not count.
  struct Sample {
    std::uint64_t members_rate = 0;
    std::uint64_t clients_rate = 0;
    // Responses to this many machines wait for the network, and not for their reader.
    std::size_t waiting_hosts = 0;
    bool are_members_delayed = false;
  };

  void observe(const Sample& sample, Time now) {
    samples_.push_back(sample);
    if (samples_.size() > samples_kept) samples_.pop_front();
    std::uint64_t members_rate = 0;
    std::uint64_t rate = 0;
    for (const Sample& kept : samples_) {
      members_rate += kept.members_rate / samples_kept;
      rate += (kept.members_rate + kept.clients_rate) / samples_kept;
    }
    peak_rate_ = std::max(peak_rate_, rate);
    // A client also waits if its own link is slow. A full uplink delays the heartbeats, too, unless its queue is
    // fair or short. Then several machines wait, although the node sends about as much as it ever has.
    const bool is_near_peak = rate >= std::max(usual_link_rate_min, peak_rate_ / 3 * 2);
    // The last few consumers hardly wait any more, but what they read is still taken from the writes.
    const bool is_as_full_as_before = full_rate_ > 0 && rate >= full_rate_ / 4 * 3;
    const auto shows_full = [&](const Sample& kept) {
      return (kept.are_members_delayed && (kept.waiting_hosts > 0 || is_as_full_as_before)) ||
             (kept.waiting_hosts > 1 && is_near_peak);
    };
    own_weight_.reset();
    if (now >= full_at_ + rate_remembered_for) full_rate_ = 0;
    // The oldest sample has to agree, or the rates would include the idle time before the load.
    if (rate == 0 || !shows_full(samples_.front()) ||
        static_cast<std::size_t>(std::ranges::count_if(samples_, shows_full)) <= samples_kept / 2)
      return;
    full_at_ = now;
    full_rate_ = std::max(full_rate_, rate);
    // Replication counts twice, because it grows as soon as the consumers stop competing with it.
    own_weight_ = std::max(0.0, 1 - 2 * static_cast<double>(members_rate) / static_cast<double>(rate));
  }

  // Returns the part of the uplink that is left for consumers, or nullopt unless the uplink is full.
  std::optional<double> own_weight() const { return own_weight_; }
  // Returns the rate at which the uplink was recently full, or 0.
  std::uint64_t full_rate() const { return full_rate_; }

 private:
  std::deque<Sample> samples_;
  std::uint64_t peak_rate_ = 0;
  std::uint64_t full_rate_ = 0;
  Time full_at_;
  std::optional<double> own_weight_;
};

}  // namespace bellwether::node
