#include "library/prefetcher.hpp"

#include <string>
#include <utility>
#include <vector>

namespace bellwether::library {
namespace {

constexpr std::chrono::milliseconds missing_topic_asked_every{100};

// A packet needs some memory in addition to its messages, however small they are.
std::size_t weight_of(const LogMessages& messages) {
  std::size_t bytes = 1024 + messages.runs.size() * sizeof(MessageRun);
  for (const Bytes& piece : messages.body) bytes += piece.size();
  return bytes;
}

}  // namespace

// ---- the program's threads

void Prefetcher::resolve_position() {
  std::unique_lock lock(mutex_);
  read_if_there_is_room();
  changed_.wait(lock, [this] { return has_position_ || !is_reading_; });
}

Expected<std::optional<Prefetcher::Delivery>> Prefetcher::take() {
  std::unique_lock lock(mutex_);
  while (!is_stopped()) {
    read_if_there_is_room();
    if (!deliveries_.empty()) {
      std::optional<Delivery> delivery = std::move(deliveries_.front());
      deliveries_.pop_front();
      bytes_ -= weight_of(delivery->messages);
      return delivery;
    }
    if (error_)
      return error_->kind() == ClientError::Kind::unavailable ? *std::exchange(error_, std::nullopt)
                                                              : *error_;
    if (is_at_end_) break;
    changed_.wait(lock);
  }
  return std::optional<Delivery>();
}

void Prefetcher::stop() {
  const std::lock_guard lock(mutex_);
  is_stopped_ = true;
  changed_.notify_all();
  runtime_.post([self = shared_from_this()] { self->stopping_.cancel(); });
}

void Prefetcher::read_if_there_is_room() {
  if (is_reading_ || is_at_end_ || error_ || bytes_ > prefetch_bytes_max / 2) return;
  is_reading_ = true;
  runtime_.spawn([self = shared_from_this()] { return self->read(); });
}

// ---- the client's thread

asio::awaitable<void> Prefetcher::read() {
  if (!tail_) make_tail();
  const client::Cancellation::Hook on_close(runtime_.closing(), [this] { stop(); });
  const client::Cancellation::Hook hook(stopping_, [this] { tail_->stop(); });
  is_paused_ = false;
  const Result<Offset> end = co_await read_once_there_is_a_topic();
  on_reading_ended(end);
}

// A consumer may start before the first message has created its topic.
asio::awaitable<Result<Offset>> Prefetcher::read_once_there_is_a_topic() {
  for (bool is_first = true; !is_stopped(); is_first = false) {
    Result<Offset> end = co_await tail_->run(runtime_.patience());
    const bool is_missing = !end && end.error().code == std::errc::no_such_file_or_directory;
    if (!is_missing || tail_->reading().request().log_id || !options_.follow) co_return end;
    if (is_first) runtime_.report_waiting(end.error().what);
    // All messages of the topic will be new, so none precedes "the last ten" or "the end".
    std::optional<ReadFrom>& from = options_.log->from;
    if (from && (from->kind == ReadFrom::Kind::last || from->kind == ReadFrom::Kind::end)) from.reset();
    make_tail();
    on_position();
    co_await client::pause_for(missing_topic_asked_every, stopping_);
  }
  co_return Offset{0};
}

void Prefetcher::make_tail() {
  client::Tail::Events events;
  events.on_log_messages = [this](const LogMessages& messages) { return put(messages); };
  events.on_place = [this](const client::ReadCursor::Passed& passed) {
    if (!passed.empty()) put(passed);
    on_position();
  };
  events.on_members = [this](const std::vector<std::string>& all) { runtime_.members().learn_all(all); };
  events.on_waiting = [this](const std::string& why) { runtime_.report_waiting(why); };
  tail_.emplace(runtime_.members(), options_, runtime_.next_seed(), std::move(events));
}

bool Prefetcher::put(const LogMessages& messages) {
  const std::lock_guard lock(mutex_);
  deliveries_.push_back({messages, *tail_->reading().request().log_id});
  bytes_ += weight_of(messages);
  changed_.notify_all();
  is_paused_ = bytes_ >= prefetch_bytes_max;
  return !is_paused_;
}

// A position cannot pause the reading, so it is left out if the buffer is full.
void Prefetcher::put(const client::ReadCursor::Passed& passed) {
  const std::lock_guard lock(mutex_);
  if (bytes_ >= prefetch_bytes_max) return;
  deliveries_.push_back({{}, *tail_->reading().request().log_id, passed});
  bytes_ += weight_of({});
  changed_.notify_all();
}

void Prefetcher::on_position() {
  const std::lock_guard lock(mutex_);
  if (!std::exchange(has_position_, true)) changed_.notify_all();
}

void Prefetcher::on_reading_ended(const Result<Offset>& end) {
  const std::lock_guard lock(mutex_);
  is_reading_ = false;
  changed_.notify_all();
  if (end) {
    is_at_end_ = !is_paused_;
  } else if (end.error().code == std::errc::timed_out) {
    error_.emplace(ClientError::Kind::unavailable, "no member has served " + options_.log->name + " for " +
                                                       runtime_.patience_in_words() + ": " +
                                                       end.error().what);
  } else {
    error_.emplace(ClientError::Kind::refused, end.error().what);
  }
}

}  // namespace bellwether::library
