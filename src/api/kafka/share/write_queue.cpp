#include "api/kafka/share/write_queue.hpp"

namespace bellwether::kafka {

void WriteQueue::add(PartitionId id) {
  if (!queued_.insert(id).second) return;
  queue_.push_back(id);
  ++queued_count_;
}

void WriteQueue::when_stored(std::function<void(Code)> done) {
  if (written_count_ == queued_count_) return environment_.defer(std::move(done), Code::none);
  waiting_.emplace_back(queued_count_, std::move(done));
}

PartitionId WriteQueue::take_next() {
  const PartitionId id = queue_.front();
  queue_.pop_front();
  in_flight_.insert(queued_.extract(id));
  return id;
}

void WriteQueue::end_write(std::span<const StoredStart> starts) {
  written_count_ += starts.size();
  for (const StoredStart& start : starts) in_flight_.erase(start.partition);
}

void WriteQueue::on_stored(std::span<const StoredStart> written) {
  lacks_space_ = false;
  end_write(written);
  for (; !waiting_.empty() && waiting_.front().first <= written_count_; waiting_.pop_front())
    environment_.defer(std::move(waiting_.front().second), Code::none);
}

// The write is known to have had no effect, so it can be retried, and finished jobs need not run again.
void WriteQueue::on_no_space(std::span<const StoredStart> refused) {
  lacks_space_ = true;
  next_write_at_ = environment_.now + StoredStart::retry_ms;
  end_write(refused);
  for (const StoredStart& start : refused) add(start.partition);
  fail_waiting(Code::kafka_storage_error);
}

void WriteQueue::fail_waiting(Code code) {
  for (auto& [position, done] : std::exchange(waiting_, {})) environment_.defer(std::move(done), code);
}

}  // namespace bellwether::kafka
