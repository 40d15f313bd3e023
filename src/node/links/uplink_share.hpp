// node/links/uplink_share.hpp: decides when consumers give way to replication, and what rate they keep. TCP divides a
// link among connections, so 48 consumers would leave a follower a 50th of it (docs/internals/backpressure.md).
// Threads: values.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <numeric>
#include <optional>
#include <vector>

namespace bellwether::node {

class UplinkShare {
 public:
  using Time = std::chrono::steady_clock::time_point;

  // The limit stays for this time after the last backlog, because the next batch mostly follows soon.
  static constexpr std::chrono::seconds kept_for{1};
  // Limited clients cannot show that the uplink is faster than was thought, so it is measured anew after this time.
  static constexpr std::chrono::seconds measured_every{10};
  // No client gets fewer bytes per second, so that a response of 1 MiB beats the usual timeout of 30 s.
  static constexpr std::uint64_t client_rate_min = std::uint64_t{48} * 1024;

  // This is what the sockets have sent since the last sample, in bytes per second.
  struct Sample {
    // A link to a member that the majority needs has waited for the network all that time.
    bool is_member_waiting = false;
    std::uint64_t members_rate = 0;
    std::vector<std::uint64_t> client_rates = {};
    // This is the sum for the clients that have waited for the network, too. Without any, the uplink is not full.
    std::uint64_t waiting_clients_rate = 0;
  };

  void observe(const Sample& sample, Time now) {
    const std::uint64_t clients_rate = std::reduce(sample.client_rates.begin(), sample.client_rates.end());
    if (sample.is_member_waiting) waited_at_ = now;
    if (limit_ && (now >= waited_at_ + kept_for || now >= began_at_ + measured_every)) return limit_.reset();
    if (!limit_) {
      if (!sample.is_member_waiting || sample.waiting_clients_rate <= 2 * sample.members_rate) return;
      began_at_ = now;
      uplink_rate_ = 0;
    }
    uplink_rate_ = std::max(uplink_rate_, clients_rate + sample.members_rate);
    // Clients get half of the uplink. Those that stay well below their limit leave their part to the others.
    const auto busy = std::ranges::count_if(
        sample.client_rates, [this](std::uint64_t rate) { return rate > limit_.value_or(0) / 8; });
    limit_ = std::max(uplink_rate_ / 2 / std::max<std::uint64_t>(static_cast<std::uint64_t>(busy), 1),
                      client_rate_min);
  }

  // Returns the bytes per second for each client that reads much, or nullopt if there is no limit.
  std::optional<std::uint64_t> limit() const { return limit_; }

 private:
  std::optional<std::uint64_t> limit_;
  std::uint64_t uplink_rate_ = 0;
  Time began_at_;
  Time waited_at_;
};

}  // namespace bellwether::node
