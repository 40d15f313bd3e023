// api/kafka/fetch/fetch_pacing.hpp: keeps the responses of a fast backlog consumer small (KA18). A large response
// delays the producers' appends by milliseconds, and is slower for the consumer itself.
// Threads: the I/O thread.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <utility>

#include "protocol/ids.hpp"

namespace bellwether::kafka {

class FetchPacing {
 public:
  using Clock = std::chrono::steady_clock;

  static constexpr std::size_t unlimited = std::numeric_limits<std::size_t>::max();
  static constexpr std::size_t bytes_min = 1024 * 1024;
  static constexpr std::size_t idle_log_bytes_min = 4 * bytes_min;
  // Responses grow with the time between them, so a long round trip does not hold a consumer below this rate.
  static constexpr std::size_t bytes_per_ms = 256 * 1024;
  static constexpr std::chrono::seconds log_idle_after{1};

  // `lag` counts the offsets that the response leaves unread.
  void on_response(Clock::time_point now, Index decided, std::uint64_t lag) {
    if (std::exchange(decided_, decided) != decided && lag_ > 0) log_busy_until_ = now + log_idle_after;
    const auto passed =
        std::chrono::floor<std::chrono::milliseconds>(now - std::exchange(responded_at_, now));
    // A consumer that does not gain on the producers needs all the speed that it can get.
    const bool gains = lag < std::exchange(lag_, lag) && lag > 0;
    const std::size_t least = now < log_busy_until_ ? bytes_min : idle_log_bytes_min;
    bytes_max_ = gains ? std::max(least, bytes_per_ms * static_cast<std::size_t>(passed.count())) : unlimited;
  }

  // Returns the limit of the connection's next read.
  std::size_t bytes_max() const { return bytes_max_; }

 private:
  std::size_t bytes_max_ = unlimited;
  Clock::time_point log_busy_until_;
  // These three describe the last response.
  Clock::time_point responded_at_;
  Index decided_ = 0;
  std::uint64_t lag_ = 0;
};

}  // namespace bellwether::kafka
