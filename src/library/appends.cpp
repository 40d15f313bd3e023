#include "library/appends.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "client/keyed_group.hpp"
#include "library/log_name.hpp"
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
  return ClientError(ClientError::Kind::invalid,
                     "the message has " + std::to_string(message.size()) + " bytes, and may have " +
                         std::to_string(bytes_max) +
                         ": cut it into pieces, or store it elsewhere and append its name");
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

ClientError error_of_message(const LaneFailure& failure, bool is_in_doubt) {
  if (is_in_doubt) return {ClientError::Kind::unknown, failure.why + ". The message may be stored or not"};
  return {failure.kind, failure.why + ". The message was not stored"};
}

// Returns nullopt if no message of send() is among those that have failed.
std::optional<ClientError> error_of_sending(const LaneFailure& failure, const std::string& log) {
  std::uint64_t before = 0;
  std::uint64_t failed = 0;
  std::uint64_t in_doubt = 0;
  for (const Parcel& parcel : failure.parcels) {
    failed += parcel.sent_messages();
    if (before < failure.in_doubt) in_doubt += parcel.sent_messages();
    before += parcel.count;
  }
  if (failed == 0) return std::nullopt;
  const std::string head =
      failure.why + ". Of the last " + std::to_string(failed) + " messages that were sent to " + log;
  if (in_doubt == 0) return ClientError(failure.kind, head + " none is stored");
  return ClientError(ClientError::Kind::unknown, head + " the first " + std::to_string(in_doubt) +
                                                     " may be stored or not, and no other one is");
}

// Each log that has lost messages is named, and a doubt about any of them makes the whole `unknown`.
ClientError both_failures(const ClientError& first, const ClientError& second) {
  const ClientError::Kind kind = second.kind() == ClientError::Kind::unknown ? second.kind() : first.kind();
  return {kind, std::string(first.what()) + ".\n" + second.what()};
}

}  // namespace

Appends::Queue::Queue(Destination<std::string> its_destination, client::AppenderOptions its_options)
    : destination(std::move(its_destination)),
      options(std::move(its_options)),
      parcels(options.groups_max, options.window_bytes_max) {}

// Every message asks this, so it is cheaper than to make and compare a Destination.
bool Appends::Queue::is_for(std::string_view log, const AppendOptions& wanted) const {
  return wanted.while_leading == nullptr && !options.lock && options.log == log &&
         options.part == wanted.part && options.has_named_groups != wanted.once.empty();
}

// ---- the program's threads

Expected<void> Appends::add(std::string_view log, std::string_view message, const AppendOptions& options,
                            Client::OnStored* on_stored) {
  if (runtime_.is_inherited()) return inherited_error();
  if (auto error = refuse_sizes(message, options)) return *std::move(error);
  if (auto error = refuse_name(options.once, on_stored == nullptr)) return *std::move(error);
  std::unique_lock lock(mutex_);
  for (;;) {
    if (is_closed_) return closed_error();
    if (on_stored == nullptr && send_failure_) return tell_send_failure();
    if (!chosen_ || !chosen_->is_for(log, options)) {
      if (auto chosen = choose_queue(log, options); !chosen) return chosen;
    }
    // The client's thread is the one that makes room, so it must not wait for any.
    if (chosen_->parcels.has_room() || runtime_.is_own_thread()) break;
    has_room_.wait(lock);
  }
  Queue& queue = *chosen_;
  queue.parcels.add(message, options, on_stored);
  queue.added += 1;
  if (queue.is_pull_posted || !queue.parcels.has_next()) return {};
  queue.is_pull_posted = true;
  auto work = [self = shared_from_this(), same = chosen_] {
    self->pull(same, std::unique_lock(self->mutex_));
  };
  lock.unlock();
  runtime_.post(std::move(work));
  return {};
}

Expected<void> Appends::choose_queue(std::string_view log, const AppendOptions& options) {
  const Fence* fence = options.while_leading == nullptr ? nullptr : &options.while_leading->fence();
  const Destination<std::string_view> destination(
      log, options.part, fence == nullptr ? std::string_view() : std::string_view(fence->session),
      !options.once.empty());
  if (const auto found = queues_.find(destination); found != queues_.end()) {
    chosen_ = found->second;
    return {};
  }
  if (auto error = refuse_log_name(log, options.part)) return *std::move(error);
  client::AppenderOptions appending;
  appending.log = log;
  appending.part = options.part;
  appending.has_named_groups = !options.once.empty();
  if (fence != nullptr)
    appending.lock = HeldLock{fence->key, session_id_in(fence->session).value_or(SessionId())};
  chosen_ = std::make_shared<Queue>(Destination<std::string>(destination), std::move(appending));
  queues_.emplace(chosen_->destination, chosen_);
  return {};
}

Expected<void> Appends::flush() {
  if (runtime_.is_inherited()) return inherited_error();
  if (runtime_.is_own_thread()) return own_thread_error();
  std::unique_lock lock(mutex_);
  wait_for_all(lock);
  if (send_failure_) return tell_send_failure();
  return {};
}

void Appends::resume() {
  if (runtime_.is_inherited()) return;
  const std::lock_guard lock(mutex_);
  if (is_send_failure_told_) send_failure_.reset();
}

ClientError Appends::tell_send_failure() {
  is_send_failure_told_ = true;
  return *send_failure_;
}

void Appends::close() {
  if (runtime_.is_inherited()) return;
  std::unique_lock lock(mutex_);
  is_closed_ = true;
  has_room_.notify_all();
  if (!runtime_.is_own_thread()) wait_for_all(lock);
  runtime_.post([self = shared_from_this()] { self->end_lanes(); });
}

void Appends::wait_for_all(std::unique_lock<std::mutex>& lock) {
  std::vector<std::pair<QueuePtr, std::uint64_t>> goals;
  for (const auto& [destination, queue] : queues_) goals.emplace_back(queue, queue->added);
  for (const auto& goal : goals) has_told_.wait(lock, [&goal] { return goal.first->told >= goal.second; });
}

// ---- the client's thread

void Appends::pull(const QueuePtr& queue, std::unique_lock<std::mutex> lock) {
  std::vector<Parcel> leaving;
  queue->is_pull_posted = false;
  while (queue->parcels.has_next()) leaving.push_back(queue->parcels.take_next());
  const bool has_room = queue->parcels.is_half_free();
  lock.unlock();
  if (has_room) has_room_.notify_all();
  for (Parcel& parcel : leaving) {
    if (!queue->lane) start_lane(queue);
    queue->lane->carry(std::move(parcel));
  }
}

// The queue and its lane own each other until the lane fails or is idle.
void Appends::start_lane(const QueuePtr& queue) {
  Lane::Events events;
  events.on_stored = [self = shared_from_this(), queue](const Parcel& parcel,
                                                        const client::Acknowledgement& each) {
    self->on_stored(queue, parcel, each);
  };
  events.on_failed = [this, queue](LaneFailure failure) { on_failed(*queue, std::move(failure)); };
  events.on_idle = [this, queue] { on_idle(*queue); };
  queue->lane = std::make_shared<Lane>(runtime_, std::move(events));
  queue->lane->start(queue->options);
}

void Appends::on_stored(const QueuePtr& queue, const Parcel& parcel,
                        const client::Acknowledgement& acknowledgement) {
  // Each time that this thread takes the mutex, it may have to sleep until a fast writer lets go.
  std::unique_lock lock(mutex_);
  queue->parcels.on_answered(parcel);
  if (parcel.askers.empty()) queue->told += parcel.count;
  pull(queue, std::move(lock));
  if (parcel.askers.empty()) return has_told_.notify_all();
  for (const Parcel::Asker& asker : parcel.askers) {
    Stored stored{.part = acknowledgement.part};
    if (acknowledgement.offset) stored.offset = *acknowledgement.offset + asker.message;
    asker.on_stored(stored);
  }
  on_told(*queue, parcel.count);
}

// The messages that have not left yet fail, too, so that none is stored behind one that is missing.
void Appends::on_failed(Queue& queue, LaneFailure failure) {
  queue.lane.reset();
  {
    const std::lock_guard lock(mutex_);
    for (Parcel& parcel : queue.parcels.take_all()) failure.parcels.push_back(std::move(parcel));
    if (const auto error = error_of_sending(failure, queue.options.log)) {
      send_failure_ = send_failure_ ? both_failures(*send_failure_, *error) : *error;
      is_send_failure_told_ = false;
    }
    has_room_.notify_all();
  }
  std::uint64_t before = 0;
  for (const Parcel& parcel : failure.parcels) {
    const Expected<Stored> error = error_of_message(failure, before < failure.in_doubt);
    for (const Parcel::Asker& asker : parcel.askers) asker.on_stored(error);
    before += parcel.count;
  }
  on_told(queue, before);
  on_idle(queue);
}

void Appends::on_told(Queue& queue, std::uint64_t messages) {
  const std::lock_guard lock(mutex_);
  queue.told += messages;
  has_told_.notify_all();
}

void Appends::on_idle(Queue& queue) {
  {
    const std::lock_guard lock(mutex_);
    if (queue.told < queue.added) return;
    queues_.erase(queue.destination);
    chosen_.reset();
  }
  if (queue.lane) std::exchange(queue.lane, nullptr)->stop();
}

void Appends::end_lanes() {
  std::vector<QueuePtr> queues;
  {
    const std::lock_guard lock(mutex_);
    for (const auto& [destination, queue] : queues_) queues.push_back(queue);
  }
  for (const QueuePtr& queue : queues) {
    LaneFailure failure{.kind = ClientError::Kind::closed, .why = closed_error().what()};
    if (queue->lane) {
      queue->lane->give_up(std::move(failure));
    } else {
      on_failed(*queue, std::move(failure));
    }
  }
}

}  // namespace bellwether::library
