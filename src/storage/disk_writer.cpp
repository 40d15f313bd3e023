#include "storage/disk_writer.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace bellwether::storage {
namespace {

constexpr std::chrono::seconds base_tries_again_after{1};

std::size_t bytes_to_sync(const LogWriter::Records& records) {
  std::size_t bytes = 0;
  for (const auto& [number, record] : *records) {
    if (!is_hint(record)) bytes += stored_bytes(record);
  }
  return bytes;
}

}  // namespace

DiskWriter::DiskWriter(LogFiles& files, LogStore::Events events) : files_(files), events_(std::move(events)) {
  thread_ = std::thread([this] { run(); });
}

void DiskWriter::hand_over(Records records) {
  files_.expect(*records);
  const std::size_t asks_for_sync = bytes_to_sync(records);
  const bool is_small = !records->empty() &&
                        std::ranges::none_of(*records, [](const auto& one) { return is_base(one.record); });
  bool was_kept = false;
  bool is_kept = false;
  {
    const std::scoped_lock lock(mutex_);
    BELLWETHER_ASSERT(!stopping_);
    if (!failed_) queue_.push_back(std::move(records));
    unsynced_bytes_ += asks_for_sync;
    queued_bytes_ += asks_for_sync;
    was_kept = kept_;
    is_kept = kept_ = is_small && may_be_kept();
  }
  if (!is_kept)
    return changed_.notify_one();  // not under the lock, which the thread that wakes would only run into
  if (!was_kept) events_.on_kept();
}

// The disk thread sleeps, nothing queues up that it was woken for, and the disk is no slower than it is to wake a thread.
bool DiskWriter::may_be_kept() const {
  if (failed_ || last_sync_took_.load() > kept_time_max) return false;
  // A write to a reused file may have to read a block first, or to clear the file's rest.
  if (files_.segment_pool().has_stale_data()) return false;
  return looks_on_ && !writes_kept_ && (kept_ || queue_.size() == 1) && queued_bytes_ <= kept_bytes_max;
}

DiskWriter::Durable DiskWriter::write_kept() {
  std::vector<Records> batches;
  {
    const std::scoped_lock lock(mutex_);
    if (!std::exchange(kept_, false)) return {};
    batches = take_queue();
    writes_kept_ = true;
  }
  auto done = write(batches);
  if (!done) {
    fail(std::move(done.error()));
    return {};
  }
  bool has_more = false;
  {
    const std::scoped_lock lock(mutex_);
    writes_kept_ = false;
    has_more = !queue_.empty();
  }
  if (has_more) changed_.notify_one();
  return *done;
}

void DiskWriter::pass_on() {
  {
    const std::scoped_lock lock(mutex_);
    kept_ = false;
  }
  changed_.notify_one();
}

void DiskWriter::stop() {
  {
    const std::scoped_lock lock(mutex_);
    stopping_ = true;
    changed_.notify_one();
  }
  if (thread_.joinable()) thread_.join();
}

void DiskWriter::run() {
  while (const auto batches = next_batches()) {
    if (batches->empty()) {
      if (auto marked = files_.writer().write_mark(); !marked) return fail(std::move(marked.error()));
      continue;
    }
    const auto done = write(*batches);
    if (!done) return fail(done.error());
    if (*done && events_.on_durable) events_.on_durable(**done);
  }
  if (failed_) return;
  if (auto done = finish(); !done) fail(std::move(done.error()));
}

std::optional<std::vector<DiskWriter::Records>> DiskWriter::next_batches() {
  std::unique_lock lock(mutex_);
  look_on(lock);
  const auto news = [this] { return has_news(); };
  if (!has_news()) {
    if (files_.writer().wants_mark()) return std::vector<Records>();
    changed_.wait(lock, news);
  }
  if (queue_.empty() || failed_) return std::nullopt;
  kept_ = false;
  return take_queue();
}

bool DiskWriter::has_news() const {
  if (stopping_ || failed_) return true;
  return !queue_.empty() && !kept_ && !writes_kept_;
}

std::vector<DiskWriter::Records> DiskWriter::take_queue() {
  last_taken_ = Clock::now();
  queued_bytes_ = 0;
  return std::exchange(queue_, {});
}

// Until there is something to do, or nothing was written for so long that the log's end is worth a mark.
void DiskWriter::look_on(std::unique_lock<std::mutex>& lock) {
  while (!has_news()) {
    const Clock::time_point now = Clock::now();
    if (writes_kept_ && now - last_taken_ >= looks_every) {
      looks_on_ = false;
      lock.unlock();
      events_.on_held_up();
      lock.lock();
    }
    looks_on_ = static_cast<bool>(events_.on_kept);
    const bool is_idle = !kept_ && !writes_kept_;
    if (is_idle && now - last_taken_ >= idle_before_mark) break;
    changed_.wait_for(lock, looks_on_ ? looks_every : idle_before_mark, [this] { return has_news(); });
  }
  looks_on_ = false;
}

Result<DiskWriter::Durable> DiskWriter::write(const std::vector<Records>& batches) {
  if (auto written = files_.writer().write(batches); !written)
    return tl::unexpected(std::move(written.error()));
  for (const Records& records : batches) written_unsynced_ += bytes_to_sync(records);
  if (!files_.writer().has_to_sync()) return Durable();
  return sync();
}

Result<RecordNumber> DiskWriter::sync() {
  const auto durable = files_.sync();
  if (!durable) return tl::unexpected(durable.error());
  unsynced_bytes_ -= std::exchange(written_unsynced_, 0);
  return *durable;
}

Result<void> DiskWriter::finish() {
  LogWriter& writer = files_.writer();
  if (!writer.is_all_durable()) {
    const auto done = sync();
    if (!done) return tl::unexpected(done.error());
    if (events_.on_durable) events_.on_durable(*done);
  }
  return writer.wants_mark() ? writer.write_mark() : Result<void>();
}

Result<void> DiskWriter::sync_and_measure(Disk& disk) {
  const auto start = Clock::now();
  if (auto synced = disk.sync(); !synced) return tl::unexpected(as_disk_failure(std::move(synced.error())));
  last_sync_took_ = Clock::now() - start;
  if (events_.on_sync) events_.on_sync(last_sync_took_);
  return {};
}

// A base that found none: this disk stands still until there is some, as what comes behind it stands on it.
bool DiskWriter::waits_for_room(const Error& error) {
  if (events_.on_side_failure) events_.on_side_failure(error);
  std::unique_lock lock(mutex_);
  return !changed_.wait_for(lock, base_tries_again_after, [this] { return stopping_; });
}

void DiskWriter::fail(Error error) {
  {
    const std::scoped_lock lock(mutex_);
    failed_ = true;  // nothing will be taken out of the queue any more
    queue_.clear();
  }
  if (events_.on_failure) events_.on_failure(std::move(error));
}

}  // namespace bellwether::storage
