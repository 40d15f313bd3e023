#include "storage/cleaner/cleaner_thread.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::storage {

void CleanerThread::on_view(CleanerView view) {
  const std::scoped_lock lock(mutex_);
  if (!std::exchange(view_, std::move(view))) thread_.add([this] { take_view(); });
}

void CleanerThread::take_view() {
  std::unique_lock lock(mutex_);
  CleanerView view = *std::exchange(view_, std::nullopt);
  lock.unlock();
  cleaner_.on_view(std::move(view));
  if (!throttle_.is_busy()) work();
}

void CleanerThread::on_message(NodeId from, Message message) {
  thread_.add([this, from, message = std::move(message)] {
    cleaner_.on_message(from, message);
    if (!throttle_.is_busy() && std::holds_alternative<Archived>(message)) work();
  });
}

void CleanerThread::read(Index from, Index to, LogStore::ChunkDone done) {
  thread_.add([this, from, to, done = std::move(done)] { done(cleaner_.read(from, to)); });
}

// Each step is a job of its own, so other members' requests are served in between.
void CleanerThread::work() {
  if (!throttle_.may_step(Clock::now(), map_.durable_position()))
    return thread_.add_after(std::chrono::milliseconds(5), [this] { work(); });
  const Pace pace = std::max(throttle_.pace(), cleaner_.slowest_pace());
  const std::uint64_t before = cleaner_.read_bytes();
  const bool has_more = cleaner_.step(pace);
  const auto pause = throttle_.on_step(Clock::now(), pace, cleaner_.read_bytes() - before);
  if (!has_more) return throttle_.on_idle();
  // A delayed job waits until there are no others, so other members' requests could starve urgent work.
  if (pause.count() == 0) return thread_.add([this] { work(); });
  thread_.add_after(pause, [this] { work(); });
}

}  // namespace bellwether::storage
