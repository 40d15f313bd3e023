// bench/kafka_stream.hpp: a Stream in Kafka's protocol: one idempotent producer, which sends each batch as one `Produce`.
// Errors:  it repeats no batch, so a change of the leader ends the run.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/ip/tcp.hpp>
#include <cstddef>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "kafka_requests.hpp"
#include "options.hpp"
#include "stream.hpp"
#include "transport/dial.hpp"

namespace bellwether::bench {

class KafkaStream : public Stream, public std::enable_shared_from_this<KafkaStream> {
 public:
  KafkaStream(const asio::any_io_executor& executor, std::vector<std::string> members, LoadOptions load,
              Events events);

  void start() override;
  void arrive(TimePoint when) override;
  void finish() override;
  void stop() override;
  // A coroutine has died of an exception.
  void close() { fail(client::AppendFailure::Kind::refused, "the load in Kafka's protocol has broken off"); }

  std::uint64_t unacknowledged_batches() const override { return waiting_.size() + under_way_.size(); }
  std::uint64_t leader_changes() const override { return 0; }

 private:
  asio::awaitable<void> run();
  asio::awaitable<Result<void>> reach_leader();
  asio::awaitable<Result<std::string>> ask(std::string address, std::string request);
  asio::awaitable<Result<void>> receive();
  std::optional<std::string_view> take_answer();
  asio::awaitable<void> write();
  void push();
  void fail(client::AppendFailure::Kind kind, std::string what);

  const std::vector<std::string> members_;
  const LoadOptions load_;
  Events events_;
  std::optional<transport::Dial> dial_;
  asio::ip::tcp::socket socket_;
  std::optional<ProduceRequests> requests_;
  std::deque<TimePoint> waiting_;  // arrived, and no room for them yet
  std::deque<TimePoint> under_way_;
  std::string input_;
  std::size_t taken_bytes_ = 0;  // of the input
  std::string output_;
  bool has_reached_a_member_ = false;
  bool is_writing_ = false;
  bool is_finishing_ = false;
  bool is_stopped_ = false;
};

}  // namespace bellwether::bench
