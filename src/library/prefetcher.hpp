// library/prefetcher.hpp: reads a topic ahead of the program's thread. When its buffer is full, it
// disconnects, and it resumes once half is consumed. So a slow program uses no resources of a member.
// Threads: the client's thread reads; any other thread may call the public functions.
#pragma once

#include <asio/awaitable.hpp>
#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>

#include "client/cancellation.hpp"
#include "client/tail.hpp"
#include "library/runtime.hpp"

namespace bellwether::library {

class Prefetcher : public std::enable_shared_from_this<Prefetcher> {
 public:
  static constexpr std::size_t prefetch_bytes_max = 8 * 1024 * 1024;

  struct Delivery {
    LogMessages messages;
    TopicId topic_id = no_log_id;
    client::ReadCursor::Passed passed = {};
  };

  Prefetcher(Runtime& runtime, client::TailOptions options)
      : runtime_(runtime), options_(std::move(options)) {}

  // Starts reading, and waits until the first offset is determined or the read has failed.
  void resolve_position();
  // Waits for messages. Returns nullopt at the end of the topic, and after stop().
  Expected<std::optional<Delivery>> take();
  // The client's thread may call this, too.
  void stop();
  bool is_stopped() const { return is_stopped_ || runtime_.is_closed(); }

 private:
  void read_if_there_is_room();
  asio::awaitable<void> read();
  asio::awaitable<Result<Offset>> read_once_there_is_a_topic();
  void make_tail();
  bool put(const LogMessages& messages);
  void put(const client::ReadCursor::Passed& passed);
  void on_position();
  void on_reading_ended(const Result<Offset>& end);

  Runtime& runtime_;
  std::atomic<bool> is_stopped_ = false;

  // These belong to the client's thread.
  client::TailOptions options_;
  std::optional<client::Tail> tail_;
  client::Cancellation stopping_;
  bool is_paused_ = false;

  std::mutex mutex_;
  std::condition_variable changed_;
  std::deque<Delivery> deliveries_;
  std::size_t bytes_ = 0;
  bool is_reading_ = false;
  bool has_position_ = false;
  bool is_at_end_ = false;
  std::optional<ClientError> error_;
};

}  // namespace bellwether::library
