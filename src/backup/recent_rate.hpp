// backup/recent_rate.hpp: estimates from a partition's last batches how many messages it can have taken since
// (docs/internals/backups.md, "Offsets").
// Threads: a value.
#pragma once

#include <cstddef>
#include <cstdint>
#include <vector>

namespace bellwether::backup {

class RecentRate {
 public:
  // The batches come in the log's order.
  void add(std::uint64_t time_ms, std::uint64_t messages);
  // Returns a generous estimate for the `seconds` after `end_ms`, up to which the batches are known.
  double messages_after(std::uint64_t end_ms, double seconds) const;

 private:
  // Counts the messages in the last periods of one length. A period begins with a batch.
  class Periods {
   public:
    Periods(std::uint64_t length_ms, std::size_t count) : length_ms_(length_ms), count_(count) {}
    void add(std::uint64_t time_ms, std::uint64_t messages);
    // Returns the messages per second in the busiest period. No period counts as longer than `known_ms`.
    double peak_rate(std::uint64_t end_ms, std::uint64_t known_ms) const;

   private:
    struct Period {
      std::uint64_t start_ms = 0;
      std::uint64_t messages = 0;
    };
    std::uint64_t length_ms_;
    std::size_t count_;
    std::vector<Period> periods_;
  };

  std::uint64_t first_ms_ = 0;
  Periods seconds_{1'000, 60};
  Periods minutes_{60'000, 60};
  Periods hours_{3'600'000, 24};
};

}  // namespace bellwether::backup
