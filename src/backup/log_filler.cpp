#include "backup/log_filler.hpp"

#include <chrono>
#include <utility>

#include "storage/format/batch_encoder.hpp"

namespace bellwether::backup {
namespace {

// Nothing tells when the next segment is there, or how much of what was handed over is written.
constexpr std::chrono::milliseconds looks_every{2};

}  // namespace

Result<std::unique_ptr<LogFiller>> LogFiller::create(const std::filesystem::path& log) {
  std::unique_ptr<LogFiller> filler(new LogFiller());
  storage::LogStore::Events events;
  events.on_durable = [own = filler.get()](RecordNumber upto) {
    const std::lock_guard lock(own->mutex_);
    own->durable_ = upto;
    own->changed_.notify_all();
  };
  events.on_failure = [own = filler.get()](Error error) { own->tell(std::move(error)); };
  events.on_room_missing = [own = filler.get()](const Error& error, std::uint64_t) { own->tell(error); };
  auto opened = storage::LogStore::open(log, {}, std::move(events));
  if (!opened) return std::unexpected(std::move(opened.error()));
  filler->store_ = std::move(opened->store);
  return filler;
}

LogFiller::~LogFiller() {
  if (store_) store_->close();
}

void LogFiller::tell(std::optional<Error> problem) {
  const std::lock_guard lock(mutex_);
  if (!problem_) problem_ = std::move(problem);
  changed_.notify_all();
}

Result<void> LogFiller::wait_for_room(std::uint64_t bytes) {
  std::unique_lock lock(mutex_);
  while (!problem_ && (!store_->fits(bytes) || store_->unsynced_bytes() > unsynced_bytes_max))
    changed_.wait_for(lock, looks_every);
  if (problem_) return std::unexpected(*problem_);
  return {};
}

Result<void> LogFiller::write(replication::Record record) {
  if (auto waited = wait_for_room(storage::stored_bytes(record)); !waited) return waited;
  std::vector<replication::NumberedRecord> records;
  records.push_back({++last_, std::move(record)});
  store_->write(std::move(records));
  return {};
}

Result<void> LogFiller::finish() {
  {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return problem_ || durable_ >= last_; });
    if (problem_) return std::unexpected(*problem_);
  }
  store_->close();
  store_.reset();
  return {};
}

}  // namespace bellwether::backup
