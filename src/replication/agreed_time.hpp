// replication/agreed_time.hpp: the time by which data expires. A majority of the voters' clocks has reached it, so
// one wrong clock deletes nothing early (docs/internals/retention.md, RT22).
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <optional>
#include <vector>

#include "replication/options.hpp"

namespace bellwether::replication {

class AgreedTime {
 public:
  static constexpr std::int64_t drift_ms_max = 2'000;
  static constexpr std::uint64_t ahead_ms_max = 10'000;
  static constexpr Ticks jump_lasts_ms = 60'000;

  void on_time(Ticks now, std::uint64_t wall_ms) {
    const auto offset = static_cast<std::int64_t>(wall_ms - now);
    if (offset_ && std::abs(offset - *offset_) > drift_ms_max) unsettled_until_ = now + jump_lasts_ms;
    now_ = now;
    wall_ms_ = wall_ms;
    if (!offset_ || std::abs(offset - *offset_) <= drift_ms_max || now - followed_at_ >= jump_lasts_ms) {
      offset_ = offset;
      followed_at_ = now;
    }
    own_ms_ = now + static_cast<std::uint64_t>(*offset_);
  }

  // Takes the voters' clocks, this member's included.
  void on_round(std::vector<std::uint64_t> clocks, std::size_t majority) {
    if (clocks.size() < majority) return;
    std::ranges::sort(clocks);
    agreed_ms_ = clocks[clocks.size() - majority];
    earliest_stamp_ms_ = clocks[majority - 1];
    round_at_ = now_;
  }

  // Returns this member's wall clock, which follows a jump only after the jump has lasted.
  std::uint64_t own_ms() const { return own_ms_; }
  // Returns 0 until a majority has answered once.
  std::uint64_t agreed_ms() const { return agreed_ms_; }
  // Returns the time for an entry, which must make it expire neither early nor late. After a jump of this member's clock
  // there is no upper bound for a while: all clocks may have been corrected, and the others report that a minute later.
  std::uint64_t stamp_ms() const {
    const std::uint64_t majority_ms = earliest_stamp_ms_ + (now_ - round_at_);
    const bool is_ahead =
        earliest_stamp_ms_ != 0 && now_ >= unsettled_until_ && wall_ms_ > majority_ms + ahead_ms_max;
    return is_ahead ? majority_ms : std::max(wall_ms_, earliest_stamp_ms_);
  }

 private:
  std::optional<std::int64_t> offset_;
  Ticks now_ = 0;
  Ticks round_at_ = 0;
  Ticks followed_at_ = 0;
  Ticks unsettled_until_ = 0;
  std::uint64_t wall_ms_ = 0;
  std::uint64_t own_ms_ = 0;
  std::uint64_t agreed_ms_ = 0;
  std::uint64_t earliest_stamp_ms_ = 0;
};

}  // namespace bellwether::replication
