// node/reading/read_laps.hpp: tells whether a read gains on an end that compaction keeps moving (RT23). A lap runs to
// the offset that was the end when the lap began. Laps are measured in messages, because a few busy keys can add
// any number of offsets that the read will skip.
#pragma once

#include <cstdint>
#include <utility>

#include "protocol/ids.hpp"

namespace bellwether::node {

class ReadLaps {
 public:
  void on_sent(std::uint64_t messages) { current_ += messages; }

  // The read is at `next`, and has to go on to `end`.
  void advance(Offset next, Offset end) {
    if (next < lap_end_) return;
    // The first lap is no yardstick, since it is short if a pass has replaced most of its messages.
    is_losing_ = lap_ >= 4 && current_ * 10 > before_last_ * 9;
    before_last_ = std::exchange(last_, std::exchange(current_, 0));
    lap_end_ = end;
    ++lap_;
  }

  // Returns true if the last two laps have not shortened the lap by a tenth.
  bool is_losing() const { return is_losing_; }

 private:
  std::uint64_t lap_ = 0;
  Offset lap_end_ = 0;
  std::uint64_t current_ = 0;
  std::uint64_t last_ = 0;
  std::uint64_t before_last_ = 0;
  bool is_losing_ = false;
};

}  // namespace bellwether::node
