// library/appends.hpp: all appends of one Client. A program's threads add messages to batches. The client's
// thread hands the batches to producers, and reports the outcomes.
//
//   program's threads ──add──▶ BatchQueue ──pull──▶ client::Appender ──▶ leader
//
// There is one queue and one producer for each destination. A refusal ends a producer's sequence, so messages
// share a destination only if the cluster would refuse them alike.
// Threads: any. No callback of the program is called or destroyed under the mutex.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>

#include "bellwether/client.hpp"
#include "client/appender.hpp"
#include "library/batch_queue.hpp"
#include "library/runtime.hpp"

namespace bellwether::library {

class Appends : public std::enable_shared_from_this<Appends> {
 public:
  explicit Appends(Runtime& runtime) : runtime_(runtime) {}

  // Takes the message and `on_stored`, which is null for send(). After an error it has taken neither.
  Expected<void> add(std::string_view topic, std::string_view message, const AppendOptions& options,
                     Client::OnStored* on_stored);
  Expected<void> flush();
  void resume();
  // Refuses further messages and waits for the outstanding ones. On the client's thread, which cannot wait,
  // the outstanding messages fail.
  void close();

 private:
  // A topic, a partition, the session of a lead, and whether the messages have a `once` key.
  template <typename Text>
  using Destination = std::tuple<Text, std::optional<std::uint32_t>, Text, bool>;

  struct Callback {
    // The number of the message in its queue, counted from 0.
    std::uint64_t message = 0;
    Client::OnStored on_stored;
  };

  struct Queue {
    // Returns false whenever the queue or the message is fenced by a lead.
    bool is_for(std::string_view topic, const AppendOptions& wanted) const;

    const Destination<std::string> destination;
    const client::AppenderOptions options;
    BatchQueue batches = {};
    // The callbacks of the unacknowledged messages, in order. The messages of send() have none.
    std::deque<Callback> callbacks = {};
    // This many messages were added, and the outcomes of the first `reported` have been reported.
    std::uint64_t added = 0;
    std::uint64_t reported = 0;
    // Only the client's thread uses the producer.
    std::shared_ptr<client::Appender> producer = {};
  };
  using QueuePtr = std::shared_ptr<Queue>;

  Expected<void> choose_queue(std::string_view topic, const AppendOptions& options);
  ClientError report_send_failure();
  void wait_for_all(std::unique_lock<std::mutex>& lock);

  void pull(const QueuePtr& queue, std::unique_lock<std::mutex> lock);
  void start_producer(const QueuePtr& queue);
  void on_stored(const QueuePtr& queue, const client::Acknowledgement& acknowledgement);
  void fail(Queue& queue, ClientError::Kind kind, const std::string& why, std::uint64_t in_doubt);
  void on_idle(Queue& queue);
  void on_reported(Queue& queue, std::uint64_t messages);
  void fail_all();

  Runtime& runtime_;
  std::mutex mutex_;
  std::condition_variable has_room_;
  std::condition_variable has_reported_;
  std::map<Destination<std::string>, QueuePtr, std::less<>> queues_;
  // The queue of the last message, which the next message usually shares.
  QueuePtr chosen_;
  std::optional<ClientError> send_failure_;
  // True once a call has returned the current send_failure_. Only then does resume() clear it.
  bool is_send_failure_reported_ = false;
  bool is_closed_ = false;
};

}  // namespace bellwether::library
