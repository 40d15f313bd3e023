#include "node/engine/append_queue.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::node {

AppendQueue::AppendQueue(asio::io_context& io, Capacity capacity)
    : capacity_(std::move(capacity)),
      waiters_(io, {.turn_of =
                        [this](const transport::WaitQueue::Waiter& first) {
                          using Turn = transport::WaitQueue::Turn;
                          return capacity_.is_window_open() && capacity_.fits(first.bytes) ? Turn::now
                                                                                           : Turn::later;
                        },
                    .step_time = std::chrono::milliseconds(1)}) {}

bool AppendQueue::on_append(std::uint64_t bytes) {
  constexpr std::uint64_t header_bytes = 64;
  if (!is_in_turn()) {
    credit_bytes_ -= std::min(credit_bytes_, bytes + header_bytes);
    return false;
  }
  credit_bytes_ = std::min(credit_bytes_ + bytes / 8, credit_bytes_max);
  // The queue stands still if the next turn takes a second longer than this batch would at 1 MB/s.
  if (waiters_.is_serving() || bytes > small_bytes_max)
    waiters_.extend_deadlines(transport::WaitQueue::Clock::now() + std::chrono::seconds(1) +
                              std::chrono::microseconds(bytes));
  return true;
}

}  // namespace bellwether::node
