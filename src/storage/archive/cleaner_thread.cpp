#include "storage/archive/cleaner_thread.hpp"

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
  if (!is_working_) work();
}

void CleanerThread::on_message(NodeId from, Message message) {
  thread_.add([this, from, message = std::move(message)] {
    cleaner_.on_message(from, message);
    if (!is_working_ && std::holds_alternative<Archived>(message)) work();
  });
}

void CleanerThread::read(Index from, Index to, LogStore::ChunkDone done) {
  thread_.add([this, from, to, done = std::move(done)] { done(cleaner_.read(from, to)); });
}

// Each step is a job of its own, so other members' requests are served in between.
void CleanerThread::work() {
  if (!std::exchange(is_working_, true)) working_since_ = Clock::now();
  if (!has_credit()) return thread_.add_after(std::chrono::milliseconds(5), [this] { work(); });
  const std::uint64_t before = cleaner_.read_bytes();
  is_working_ = cleaner_.step();
  if (!cleaner_.is_urgent()) credit_bytes_ -= static_cast<double>(cleaner_.read_bytes() - before);
  if (is_working_) thread_.add([this] { work(); });
}

bool CleanerThread::has_credit() {
  const auto now = Clock::now();
  const std::uint64_t position = std::max(map_.durable_position(), credited_position_);
  const std::chrono::duration<double> passed = now - std::exchange(credited_at_, now);
  const auto appended = static_cast<double>(position - std::exchange(credited_position_, position));
  const double share = now - working_since_ < behind_after ? 1 : 4;
  credit_bytes_ =
      std::min(credit_bytes_ + passed.count() * bytes_per_second + share * appended, share * limits::mib);
  return credit_bytes_ >= 0;
}

}  // namespace bellwether::storage
