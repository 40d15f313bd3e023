#include "library/offset_committer.hpp"

#include <utility>

#include "library/store_calls.hpp"

namespace bellwether::library {

OffsetCommitter::OffsetCommitter(Runtime& runtime, const std::string& group, std::string topic)
    : runtime_(runtime),
      topic_(std::move(topic)),
      commits_(group, topic_, client::OffsetCommits::IfPassed::succeeds) {}

// ---- the program's threads

Expected<void> OffsetCommitter::mark(TopicId topic_id, std::uint32_t partition, Offset next) {
  const std::lock_guard lock(mutex_);
  if (refusal_) return *refusal_;
  topic_id_ = topic_id;
  if (partition >= marked_.size()) marked_.resize(partition + 1);
  marked_[partition] = next;
  marks_ += 1;
  if (!std::exchange(is_running_, true)) runtime_.spawn([self = shared_from_this()] { return self->run(); });
  return {};
}

Expected<void> OffsetCommitter::wait_until_committed(std::chrono::milliseconds within, OnClose on_close) {
  std::unique_lock lock(mutex_);
  const std::uint64_t goal = awaited_marks_ = marks_;
  if (committed_marks_ < goal) runtime_.post([self = shared_from_this()] { self->hurry_.cancel(); });
  changed_.wait_for(lock, within, [&] {
    return committed_marks_ >= goal || refusal_ || (on_close == OnClose::give_up && runtime_.is_closed());
  });
  if (refusal_) return *refusal_;
  if (committed_marks_ >= goal) return {};
  return ClientError(ClientError::Kind::unknown,
                     "the cluster has not yet confirmed this group's offsets in " + topic_ +
                         (waiting_for_.empty() ? "" : ": " + waiting_for_));
}

// ---- the client's thread

void OffsetCommitter::abandon() {
  abandoned_.cancel();
  hurry_.cancel();
}

asio::awaitable<void> OffsetCommitter::run() {
  if (!http_) {
    http_ =
        std::make_shared<client::HttpClient>(runtime_.executor(), runtime_.members(), runtime_.next_seed(),
                                             [this](const std::string& why) { on_waiting(why); });
  }
  const client::Cancellation::Hook on_close(runtime_.closing(), [this] {
    const std::lock_guard waking(mutex_);
    changed_.notify_all();
  });
  std::unique_lock lock(mutex_);
  while (committed_marks_ < marks_ && !refusal_ && !abandoned_.is_cancelled()) {
    const std::uint64_t marks = marks_;
    auto committing = commit(topic_id_, marked_);
    lock.unlock();
    const Expected<void> committed = co_await std::move(committing);
    lock.lock();
    if (committed) committed_marks_ = marks;
    if (!committed && committed.error().kind() == ClientError::Kind::refused) refusal_ = committed.error();
    changed_.notify_all();
    if (committed && awaited_marks_ > marks) continue;
    lock.unlock();
    hurry_ = {};
    co_await client::pause_for(commit_interval, hurry_);
    lock.lock();
  }
  is_running_ = false;
}

asio::awaitable<Expected<void>> OffsetCommitter::commit(TopicId topic_id,
                                                        client::OffsetCommits::Offsets next) {
  client::HttpTerms terms = terms_of(runtime_, abandoned_);
  const auto outcome = co_await commits_.commit(*http_, std::move(terms), topic_id, std::move(next));
  if (outcome && outcome->status == 200) co_return Expected<void>();
  if (!outcome && outcome.error().error.code != std::errc::operation_not_permitted)
    co_return ClientError(ClientError::Kind::unknown, outcome.error().error.what);
  const std::string why =
      outcome ? client::words_of_refusal(outcome->member, *outcome) : outcome.error().error.what;
  co_return ClientError(ClientError::Kind::refused,
                        "the cluster does not commit this group's offsets in " + topic_ + ": " + why);
}

void OffsetCommitter::on_waiting(const std::string& why) {
  runtime_.report_waiting(why);
  const std::lock_guard lock(mutex_);
  waiting_for_ = why;
}

}  // namespace bellwether::library
