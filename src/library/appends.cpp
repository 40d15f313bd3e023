#include "library/appends.hpp"

#include <algorithm>
#include <iterator>
#include <utility>
#include <vector>

#include "client/keyed_group.hpp"
#include "library/topic_name.hpp"
#include "protocol/session.hpp"

namespace bellwether::library {
namespace {

// A message with a key travels in a record batch, whose own fields take less than this.
constexpr std::size_t batch_fields_bytes_max = 128;

std::optional<ClientError> refuse_sizes(std::string_view message, const AppendOptions& options) {
  if (options.key && options.key->size() > client::message_key_bytes_max) {
    return ClientError(ClientError::Kind::invalid,
                       "the key of a message has " + std::to_string(options.key->size()) +
                           " bytes, and may have " + std::to_string(client::message_key_bytes_max));
  }
  const std::size_t bytes_max =
      client::message_bytes_max - (options.key ? options.key->size() + batch_fields_bytes_max : 0);
  if (message.size() <= bytes_max) return std::nullopt;
  return ClientError(ClientError::Kind::invalid, "the message has " + std::to_string(message.size()) +
                                                     " bytes, and may have " + std::to_string(bytes_max) +
                                                     ": split it, or store it elsewhere and append its name");
}

std::optional<ClientError> refuse_name(std::string_view once, bool is_sent) {
  if (once.empty()) return std::nullopt;
  if (is_sent)
    return ClientError(ClientError::Kind::invalid,
                       "send() keeps the order of its messages, and so takes no `once`: use append_then()");
  const bool is_printable =
      std::ranges::all_of(once, [](char letter) { return letter >= ' ' && letter <= '~'; });
  if (is_printable && once.size() <= limits::append_key_bytes_max) return std::nullopt;
  return ClientError(
      ClientError::Kind::invalid,
      "`once` may have 1 to 255 printable ASCII characters: use a UUID, or a hash of the name");
}

// `failed` messages of send() are unacknowledged, and the first `in_doubt` of them may be stored.
ClientError error_of_sending(ClientError::Kind kind, const std::string& why, const std::string& topic,
                             std::uint64_t failed, std::uint64_t in_doubt) {
  const std::string head =
      why + ". Of the last " + std::to_string(failed) + " messages that were sent to " + topic;
  if (in_doubt == 0) return {kind, head + " none is stored"};
  return {ClientError::Kind::unknown,
          head + " the first " + std::to_string(in_doubt) + " may be stored or not, and no other one is"};
}

// The error names each topic that has lost messages, and is `unknown` if any message is in doubt.
ClientError both_failures(const ClientError& first, const ClientError& second) {
  const ClientError::Kind kind = second.kind() == ClientError::Kind::unknown ? second.kind() : first.kind();
  return {kind, std::string(first.what()) + ".\n" + second.what()};
}

}  // namespace

// This runs for every message, so it avoids building and comparing a Destination.
bool Appends::Queue::is_for(std::string_view topic, const AppendOptions& wanted) const {
  return wanted.while_leading == nullptr && !options.lock && options.log == topic &&
         options.part == wanted.part && options.has_named_groups != wanted.once.empty();
}

// ---- the program's threads

Expected<void> Appends::add(std::string_view topic, std::string_view message, const AppendOptions& options,
                            Client::OnStored* on_stored) {
  if (runtime_.is_inherited()) return inherited_error();
  if (auto error = refuse_sizes(message, options)) return *std::move(error);
  if (auto error = refuse_name(options.once, on_stored == nullptr)) return *std::move(error);
  std::unique_lock lock(mutex_);
  for (;;) {
    if (is_closed_) return closed_error();
    if (on_stored == nullptr && send_failure_) return report_send_failure();
    if (!chosen_ || !chosen_->is_for(topic, options)) {
      if (auto chosen = choose_queue(topic, options); !chosen) return chosen;
    }
    // The client's thread frees the space, so it must not wait for any.
    if (chosen_->batches.has_room() || runtime_.is_own_thread()) break;
    has_room_.wait(lock);
  }
  Queue& queue = *chosen_;
  const bool wakes = queue.batches.add(message, options);
  if (on_stored != nullptr) queue.callbacks.push_back({queue.added, std::move(*on_stored)});
  queue.added += 1;
  if (!wakes) return {};
  auto work = [self = shared_from_this(), same = chosen_] {
    self->pull(same, std::unique_lock(self->mutex_));
  };
  lock.unlock();
  runtime_.post(std::move(work));
  return {};
}

Expected<void> Appends::choose_queue(std::string_view topic, const AppendOptions& options) {
  const Fence* fence = options.while_leading == nullptr ? nullptr : &options.while_leading->fence();
  const Destination<std::string_view> destination(
      topic, options.part, fence == nullptr ? std::string_view() : std::string_view(fence->session),
      !options.once.empty());
  if (const auto found = queues_.find(destination); found != queues_.end()) {
    chosen_ = found->second;
    return {};
  }
  if (auto error = refuse_topic_name(topic, options.part)) return *std::move(error);
  client::AppenderOptions appending;
  appending.log = topic;
  appending.part = options.part;
  appending.has_named_groups = !options.once.empty();
  appending.give_up_after = runtime_.patience();
  appending.ends_when_refused = true;
  if (fence != nullptr)
    appending.lock = HeldLock{fence->key, session_id_in(fence->session).value_or(SessionId())};
  chosen_ = std::make_shared<Queue>(Queue{Destination<std::string>(destination), std::move(appending)});
  queues_.emplace(chosen_->destination, chosen_);
  return {};
}

Expected<void> Appends::flush() {
  if (runtime_.is_inherited()) return inherited_error();
  if (runtime_.is_own_thread()) return own_thread_error();
  std::unique_lock lock(mutex_);
  wait_for_all(lock);
  if (send_failure_) return report_send_failure();
  return {};
}

void Appends::resume() {
  if (runtime_.is_inherited()) return;
  const std::lock_guard lock(mutex_);
  if (is_send_failure_reported_) send_failure_.reset();
}

ClientError Appends::report_send_failure() {
  is_send_failure_reported_ = true;
  return *send_failure_;
}

void Appends::close() {
  if (runtime_.is_inherited()) return;
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  has_room_.notify_all();
  if (!runtime_.is_own_thread()) wait_for_all(lock);
  runtime_.post([self = shared_from_this()] { self->fail_all(); });
}

void Appends::wait_for_all(std::unique_lock<std::mutex>& lock) {
  std::vector<std::pair<QueuePtr, std::uint64_t>> goals;
  for (const auto& [destination, queue] : queues_) goals.emplace_back(queue, queue->added);
  for (const auto& goal : goals)
    has_reported_.wait(lock, [&goal] { return goal.first->reported >= goal.second; });
}

// ---- the client's thread

void Appends::pull(const QueuePtr& queue, std::unique_lock<std::mutex> lock) {
  if (!queue->producer) {
    // A failure has emptied the queue since this call was posted.
    if (queue->batches.is_empty()) return;
    lock.unlock();
    start_producer(queue);
    lock.lock();
  }
  // append_group() raises no event, so it may be called under the mutex.
  while (auto batch = queue->batches.take_next(queue->producer->outbox()))
    queue->producer->append_group(*std::move(batch));
  const bool has_room = queue->batches.is_half_free();
  lock.unlock();
  if (has_room) has_room_.notify_all();
}

// The queue and its producer own each other until the producer fails or is idle.
void Appends::start_producer(const QueuePtr& queue) {
  using Kind = ClientError::Kind;
  using Failure = client::AppendFailure;
  client::Appender::Events events;
  events.on_acknowledged = [self = shared_from_this(), queue](const client::Acknowledgement& each) {
    self->on_stored(queue, each);
  };
  events.on_failed = [this, queue](const Failure& failure) {
    if (failure.kind == Failure::Kind::timed_out) {
      return fail(*queue, Kind::unavailable,
                  "the cluster has not answered for " + runtime_.patience_in_words() +
                      (failure.what.empty() ? "" : ": " + failure.what),
                  failure.in_doubt);
    }
    const Kind kind = failure.kind == Failure::Kind::fate_unknown ? Kind::unavailable
                      : failure.code == ErrorCode::lock_lost      ? Kind::not_leading
                                                                  : Kind::refused;
    fail(*queue, kind, failure.what, failure.in_doubt);
  };
  // An idle producer is stopped, because each one has a connection.
  events.on_idle = [this, queue] { on_idle(*queue); };
  events.on_members = [this](const std::vector<std::string>& all) { runtime_.members().learn_all(all); };
  events.on_warning = [this](const std::string& warning) { runtime_.report_waiting(warning); };
  events.on_waiting = [this](const std::string& why) { runtime_.report_waiting(why); };
  client::AppenderOptions options = queue->options;
  options.seed = runtime_.next_seed();
  queue->producer = std::make_shared<client::Appender>(runtime_.executor(), runtime_.members(),
                                                       std::move(options), std::move(events));
  queue->producer->start();
}

// Batches are acknowledged in order, so this one begins with the first message whose outcome is not reported.
void Appends::on_stored(const QueuePtr& queue, const client::Acknowledgement& acknowledgement) {
  std::vector<Callback> due;
  // Each time that this thread locks the mutex, it may have to sleep until a fast writer releases it.
  std::unique_lock lock(mutex_);
  const std::uint64_t first = queue->reported;
  auto& callbacks = queue->callbacks;
  const auto end = std::ranges::lower_bound(callbacks, first + acknowledgement.count, {}, &Callback::message);
  due.assign(std::move_iterator(callbacks.begin()), std::move_iterator(end));
  callbacks.erase(callbacks.begin(), end);
  if (due.empty()) queue->reported += acknowledgement.count;
  pull(queue, std::move(lock));
  if (due.empty()) return has_reported_.notify_all();
  for (const Callback& callback : due) {
    if (!acknowledgement.refusal.empty()) {
      callback.on_stored(ClientError(ClientError::Kind::refused, acknowledgement.refusal));
      continue;
    }
    Stored stored{.part = acknowledgement.part};
    if (acknowledgement.offset) stored.offset = *acknowledgement.offset + (callback.message - first);
    callback.on_stored(stored);
  }
  on_reported(*queue, acknowledgement.count);
}

// Fails all unacknowledged messages, of which the first `in_doubt` may be stored. Unsent messages fail, too,
// so that no message is stored after one that is missing.
void Appends::fail(Queue& queue, ClientError::Kind kind, const std::string& why, std::uint64_t in_doubt) {
  if (queue.producer) std::exchange(queue.producer, nullptr)->stop();
  std::unique_lock lock(mutex_);
  const std::deque<Callback> callbacks = std::exchange(queue.callbacks, {});
  const std::uint64_t failed = queue.added - queue.reported;
  const auto is_in_doubt = [end = queue.reported + in_doubt](const Callback& each) {
    return each.message < end;
  };
  queue.batches = {};
  if (failed > callbacks.size()) {
    const auto callbacks_in_doubt = static_cast<std::uint64_t>(std::ranges::count_if(callbacks, is_in_doubt));
    const ClientError error = error_of_sending(kind, why, queue.options.log, failed - callbacks.size(),
                                               in_doubt - callbacks_in_doubt);
    send_failure_ = send_failure_ ? both_failures(*send_failure_, error) : error;
    is_send_failure_reported_ = false;
  }
  has_room_.notify_all();
  lock.unlock();
  const Expected<Stored> unknown =
      ClientError(ClientError::Kind::unknown, why + ". The message may be stored or not");
  const Expected<Stored> not_stored = ClientError(kind, why + ". The message was not stored");
  for (const Callback& callback : callbacks) callback.on_stored(is_in_doubt(callback) ? unknown : not_stored);
  on_reported(queue, failed);
  on_idle(queue);
}

void Appends::on_reported(Queue& queue, std::uint64_t messages) {
  const std::lock_guard lock(mutex_);
  queue.reported += messages;
  has_reported_.notify_all();
}

void Appends::on_idle(Queue& queue) {
  {
    const std::lock_guard lock(mutex_);
    if (queue.reported < queue.added) return;
    queues_.erase(queue.destination);
    chosen_.reset();
  }
  if (queue.producer) std::exchange(queue.producer, nullptr)->stop();
}

void Appends::fail_all() {
  std::vector<QueuePtr> queues;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [destination, queue] : queues_) queues.push_back(queue);
  }
  for (const QueuePtr& queue : queues) {
    const std::uint64_t in_doubt =
        queue->producer ? queue->producer->outbox().window().messages_in_doubt() : 0;
    fail(*queue, ClientError::Kind::closed, closed_error().what(), in_doubt);
  }
}

}  // namespace bellwether::library
