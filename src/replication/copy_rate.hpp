// replication/copy_rate.hpp: measures how fast a member stores the leader's entries. Only the time in which it lacks some
// counts. A member that is sent little cannot show what it could copy, so the best of the recent samples is its rate.
// Source:  the bandwidth filter of Cardwell and others, "BBR" (2016).
// Threads: values.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>

#include "replication/options.hpp"

namespace bellwether::replication {

class CopyRate {
 public:
  void on_lacking(Ticks now) { lacks_since_ = lacks_since_.value_or(now); }

  // A sample covers at least `sample_time`, and does not end within a burst of acknowledgements. The bytes of such a
  // burst were copied during the wait before it.
  void on_acknowledged(std::uint64_t bytes, Ticks now, Ticks sample_time) {
    const Ticks wait = waited(now);
    lacks_since_.reset();
    const bool is_in_burst =
        longest_wait_ > sample_time && open_time_ + wait < longest_wait_ + longest_wait_ / 4;
    if (open_time_ >= sample_time && !is_in_burst) {
      std::shift_right(samples_.begin(), samples_.end(), 1);
      open_bytes_ = open_time_ = longest_wait_ = 0;
    }
    open_bytes_ += bytes;
    open_time_ += wait;
    longest_wait_ = std::max(longest_wait_, wait);
    samples_.front() =
        static_cast<double>(open_bytes_) / static_cast<double>(std::max(open_time_, sample_time));
  }

  // The member's next acknowledgement may cover so many bytes.
  void expect(std::uint64_t bytes) { expected_bytes_ = bytes; }

  // Returns the bytes per tick, or 0 if the acknowledgement of `next_bytes` is more than `patience` overdue. A member
  // acknowledges only whole chunks, which take many seconds on a slow link.
  double at(Ticks now, std::uint64_t next_bytes, Ticks patience) const {
    const double best = std::ranges::max(samples_);
    const auto late = static_cast<double>(std::max(waited(now), patience) - patience);
    return late * best > 2 * static_cast<double>(std::max(next_bytes, expected_bytes_)) ? 0 : best;
  }

 private:
  Ticks waited(Ticks now) const { return now - lacks_since_.value_or(now); }

  // The first sample is the one that is still open.
  std::array<double, 5> samples_{};
  std::uint64_t open_bytes_ = 0;
  Ticks open_time_ = 0;
  Ticks longest_wait_ = 0;
  std::uint64_t expected_bytes_ = 0;
  std::optional<Ticks> lacks_since_;
};

}  // namespace bellwether::replication
