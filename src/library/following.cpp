// Client::follow(), and the Following that it returns.
#include <algorithm>
#include <utility>
#include <vector>

#include "bellwether/client.hpp"
#include "library/client_state.hpp"
#include "library/offset_committer.hpp"
#include "library/prefetcher.hpp"
#include "library/topic_name.hpp"
#include "protocol/command.hpp"
#include "protocol/topic_message.hpp"

namespace bellwether {
namespace {

// If the cluster is unavailable, a Following that is destroyed waits this long to commit its offsets.
constexpr std::chrono::milliseconds last_commit_timeout{5'000};

std::optional<ClientError> refuse_following(std::string_view topic, const FollowOptions& options) {
  const int beginnings = int{!options.reader.empty()} + int{options.offset.has_value()} +
                         int{options.last.has_value()} + int{options.since.has_value()};
  if (beginnings > 1)
    return ClientError(
        ClientError::Kind::invalid,
        "more than one of reader, offset, last and since says where to begin: leave all but one out");
  if (options.reader.size() > command::group_name_bytes_max)
    return ClientError(
        ClientError::Kind::invalid,
        "the name of a consumer group may have " + std::to_string(command::group_name_bytes_max) + " bytes");
  return library::refuse_topic_name(topic, options.part);
}

std::optional<ReadFrom> beginning_of(const FollowOptions& options) {
  if (options.offset) return ReadFrom{ReadFrom::Kind::offset, *options.offset};
  if (options.last)
    return ReadFrom{*options.last == 0 ? ReadFrom::Kind::end : ReadFrom::Kind::last, *options.last};
  if (!options.since) return std::nullopt;
  const auto ms = std::chrono::floor<std::chrono::milliseconds>(options.since->time_since_epoch()).count();
  return ReadFrom{ReadFrom::Kind::time, static_cast<std::uint64_t>(std::max<std::int64_t>(ms, 0))};
}

StoredMessage as_stored(const Stamp& stamp, const TopicMessage& message) {
  StoredMessage stored;
  stored.text = message.value.value_or("");
  stored.key = message.key;
  for (const TopicMessage::Header& header : message.headers)
    stored.headers.push_back({header.name, header.value.value_or("")});
  stored.part = stamp.part;
  stored.offset = stamp.offset;
  stored.time += std::chrono::milliseconds(stamp.time_ms);
  return stored;
}

}  // namespace

class Following::State {
 public:
  State(std::shared_ptr<library::Runtime> runtime, std::string_view topic, const FollowOptions& options,
        bool uncommitted)
      : runtime_(std::move(runtime)), invalid_(refuse_following(topic, options)) {
    client::TailOptions reading;
    reading.log = {std::string(topic), options.part, beginning_of(options), options.reader, uncommitted};
    reading.follow = !options.stops_at_end;
    prefetcher_ = std::make_shared<library::Prefetcher>(*runtime_, std::move(reading));
    if (!options.reader.empty())
      committer_ = std::make_shared<library::OffsetCommitter>(*runtime_, options.reader, std::string(topic));
    // The end is determined now, so that the consumer gets whatever the program appends next.
    if (options.last && !invalid_ && !is_inherited() && !runtime_->is_own_thread())
      prefetcher_->resolve_position();
  }

  // The prefetcher and the committer have sockets, so the client's thread destroys them.
  ~State() {
    prefetcher_->stop();
    if (committer_ && !runtime_->is_own_thread())
      (void)committer_->wait_until_committed(std::min(last_commit_timeout, runtime_->patience()),
                                             library::OffsetCommitter::OnClose::go_on);
    runtime_->post([prefetcher = std::move(prefetcher_), committer = std::move(committer_)] {
      if (committer) committer->abandon();
    });
  }
  State(const State&) = delete;
  State& operator=(const State&) = delete;

  bool is_inherited() const { return runtime_->is_inherited(); }

  Expected<const StoredMessage*> next() {
    if (is_inherited()) return library::inherited_error();
    if (invalid_) return *invalid_;
    if (Expected<void> marked = mark_processed(); !marked) return marked.error();
    if (prefetcher_->is_stopped()) return nullptr;
    while (taken_ == messages_.size()) {
      if (runtime_->is_own_thread()) return library::own_thread_error();
      auto delivery = prefetcher_->take();
      if (!delivery) return delivery.error();
      if (!*delivery) return nullptr;
      unpack(std::move(**delivery));
      if (Expected<void> marked = mark_passed(); !marked) return marked.error();
    }
    current_ = &messages_[taken_++];
    return current_;
  }

  Expected<void> done() {
    if (is_inherited()) return library::inherited_error();
    if (runtime_->is_own_thread()) return library::own_thread_error();
    if (Expected<void> marked = mark_processed(); !marked || !committer_) return marked;
    return committer_->wait_until_committed(runtime_->patience(), library::OffsetCommitter::OnClose::give_up);
  }

  void again() {
    if (std::exchange(current_, nullptr) != nullptr) taken_ -= 1;
  }

  void stop() {
    if (!is_inherited()) prefetcher_->stop();
  }

 private:
  Expected<void> mark_processed() {
    if (current_ == nullptr) return {};
    Expected<void> marked = committer_
                                ? committer_->mark(delivery_.topic_id, current_->part, current_->offset + 1)
                                : Expected<void>();
    if (marked) current_ = nullptr;
    return marked;
  }

  // A group that stayed before a transaction's marker would seem to have lost a message when the marker expires.
  Expected<void> mark_passed() {
    if (!committer_) return {};
    for (const auto& [partition, next] : delivery_.passed) {
      if (Expected<void> marked = committer_->mark(delivery_.topic_id, partition, next); !marked)
        return marked;
    }
    return {};
  }

  void unpack(library::Prefetcher::Delivery delivery) {
    delivery_ = std::move(delivery);
    messages_.clear();
    taken_ = 0;
    for_each_log_message(delivery_.messages, [this](const Stamp& stamp, const TopicMessage& message) {
      messages_.push_back(as_stored(stamp, message));
    });
  }

  const std::shared_ptr<library::Runtime> runtime_;
  const std::optional<ClientError> invalid_;
  std::shared_ptr<library::Prefetcher> prefetcher_;
  // Only a member of a consumer group commits offsets.
  std::shared_ptr<library::OffsetCommitter> committer_;
  // The messages are views of the delivery.
  library::Prefetcher::Delivery delivery_;
  std::vector<StoredMessage> messages_;
  std::size_t taken_ = 0;
  // The message that the program is processing, or null.
  const StoredMessage* current_ = nullptr;
};

Following Client::follow(std::string_view log, const FollowOptions& options) {
  return Following(std::make_unique<Following::State>(state_->runtime, log, options, false));
}

Following Client::follow_uncommitted(std::string_view log, const FollowOptions& options) {
  return Following(std::make_unique<Following::State>(state_->runtime, log, options, true));
}

Following::Following(std::unique_ptr<State> state) : state_(std::move(state)) {}
Following::Following(Following&&) noexcept = default;
Following::~Following() { library::abandon_if_inherited(state_); }

Following& Following::operator=(Following&& other) noexcept {
  Following former(std::move(other));
  std::swap(state_, former.state_);
  return *this;
}

Expected<const StoredMessage*> Following::try_next() { return state_->next(); }
Expected<void> Following::try_done() { return state_->done(); }
void Following::again() { state_->again(); }
void Following::stop() { state_->stop(); }

}  // namespace bellwether
