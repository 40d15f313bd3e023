// What the tests of Kafka's front end share: a node that does what the test says, and a client on a socket of the loopback.
#pragma once

#include <gtest/gtest.h>

#include <asio/io_context.hpp>
#include <asio/ip/tcp.hpp>
#include <deque>
#include <functional>
#include <stdexcept>
#include <string>
#include <vector>

#include "../../records/make_batch.hpp"
#include "../../service/idle_service.hpp"
#include "api/kafka/api_table.hpp"
#include "api/kafka/server.hpp"
#include "records/fields.hpp"

namespace bellwether::kafka {

inline std::string joined(const Chunks& chunks) {
  std::string text;
  for (const Bytes& chunk : chunks.all) text += chunk.text();
  return text;
}

template <typename... Fields>
std::string on_wire(Fields... fields) {
  Wire io = Wire::writing({});
  (io.field(fields), ...);
  return joined(io.take_output());
}

inline std::string framed(const std::string& frame) { return on_wire(Bytes::of(frame)); }

inline Bytes batch_of(const std::string& value) {
  const records::Message message{.value = value};
  return records::make_batch({&message, 1});
}

// Returns a batch that claims to be compressed by zstd, of so many bytes that it might unpack to the most.
inline Bytes false_zstd_batch() {
  std::string batch(batch_of(std::string(200, 'x')).text());
  batch[records::at::attributes + 1] = static_cast<char>(records::Compression::zstd);
  const auto summed = std::as_bytes(std::span(batch)).subspan(records::at::attributes);
  records::store_big_endian<std::uint32_t>(&batch[records::at::crc], records::crc32c(summed));
  return Bytes::of(batch);
}

// This node leads, and has the log `messages`. Confirmations and appends wait until the test answers them.
struct FakeLogs : service::IdleLogs {
  Leadership leadership() const override { return {NodeId{1}, leader, epoch, cut_off_since}; }
  Subscription watch_leadership(std::function<void()> changed) override {
    const auto watcher = std::make_shared<std::function<void()>>(std::move(changed));
    watchers.push_back(watcher);
    return watcher;
  }
  void on_leadership() {
    for (const auto& watcher : std::vector(watchers))
      if (const auto changed = watcher.lock()) (*changed)();
  }
  bool has_capacity_for(std::size_t) const override { return has_capacity; }
  void wait_for_capacity(std::size_t, std::function<void()> go_on, std::function<bool()>) override {
    waiting.push_back(std::move(go_on));
  }
  bool is_out_of_space() const override { return is_full; }
  bool refuses_share_of(TopicId) const override { return lacks_share; }
  void confirm(OnDone done) override { confirmations.emplace_back(service::from_packet(std::move(done))); }
  using IdleLogs::append;
  void append(RecordBatch batch, OnBatchAppended done) override {
    batches.push_back(std::move(batch));
    appends.emplace_back(service::from_packet<Appended>(
        [done = std::move(done)](const auto& reply) { done(reply, txn::Status::ok); }));
  }
  std::optional<service::PartitionBounds> span(PartitionId) const override {
    return service::PartitionBounds{0, next};
  }
  void read(std::vector<service::ReadPosition> partitions, const service::ReadLimits& limits,
            OnRead done) override {
    last_limits = limits;
    service::ReadResult read;
    read.batches = groups;
    for (const service::ReadPosition& partition : partitions)
      read.partitions.push_back({fault, {0, next}, partition.offset});
    done(std::move(read));
  }
  Subscription wait(const std::vector<service::ReadPosition>&, std::function<void()>) override {
    ++waits;
    return nullptr;
  }

  NodeId leader{1};
  std::int32_t epoch = 0;
  std::optional<std::chrono::steady_clock::time_point> cut_off_since;
  bool has_capacity = true;
  bool is_full = false;
  bool lacks_share = false;
  std::vector<std::weak_ptr<std::function<void()>>> watchers;
  std::vector<std::function<void()>> waiting;
  std::deque<service::Service::OnAnswered> confirmations;
  std::vector<RecordBatch> batches;
  std::deque<service::Service::OnAnswered> appends;
  Offset next = 0;
  service::ReadError fault = service::ReadError::none;
  std::vector<StoredBatch> groups;
  service::ReadLimits last_limits;
  int waits = 0;
};

// Large work waits until the test does it.
struct FakeWorkers : service::WorkService {
  bool takes_at_once(const Cost& cost) override { return cost.bytes < 64 * 1024; }
  void add(std::unique_ptr<Job> job, service::Requester) override { jobs.push_back(std::move(job)); }
  void do_next() {
    const auto job = std::move(jobs.front());
    jobs.pop_front();
    job->work();
    job->finish();
  }

  std::deque<std::unique_ptr<Job>> jobs;
};

struct FakeNode : service::IdleService {
  void on_kafka_call(std::string_view, std::string_view) override { ++calls_answered; }
  void warn(const std::string& text) override { warnings.push_back(text); }
  service::WorkService& workers() override { return work; }
  service::TopicService* logs() override { return is_member ? &topic : nullptr; }

  bool is_member = true;
  int calls_answered = 0;
  std::vector<std::string> warnings;
  FakeLogs topic;
  FakeWorkers work;
};

class KafkaFixture : public testing::Test {
 protected:
  void connect(const transport::ConnectionLimits& limits = {}, const transport::Standing& standing = {}) {
    connect_to(node_, limits, standing);
  }
  void connect_to(service::Service& node, const transport::ConnectionLimits& limits = {},
                  const transport::Standing& standing = {}) {
    make_session(node, {nullptr, limits}, standing)->start();
  }
  std::shared_ptr<transport::Session> make_session(service::Service& node, const Server::Options& options,
                                                   const transport::Standing& standing) {
    server_ = std::make_unique<Server>(node, io_.get_executor(), options);
    memory_ = std::make_shared<transport::MemoryBudget>(options.limits);
    asio::ip::tcp::acceptor acceptor(io_, {asio::ip::address_v4::loopback(), 0});
    client_.connect(acceptor.local_endpoint());
    client_.non_blocking(true);
    return server_->make(transport::Stream(acceptor.accept()), standing, memory_);
  }

  void run_until(const std::function<bool()>& is_true) {
    const auto end = std::chrono::steady_clock::now() + std::chrono::seconds(60);
    while (!is_true()) {
      if (std::chrono::steady_clock::now() > end) throw std::runtime_error("the condition did not come true");
      io_.restart();
      io_.run_one_for(std::chrono::milliseconds(1));
    }
  }

  void send_bytes(std::string bytes) {
    run_until([&] {
      std::error_code error;
      bytes.erase(0, client_.write_some(asio::buffer(bytes), error));
      return bytes.empty() || (error && error != asio::error::would_block);
    });
  }

  // The requests are numbered from 1.
  std::string request(std::int16_t key, std::int16_t version, const std::string& body) {
    return framed(on_wire(key, version, ++requests_, std::string("test")) + body);
  }
  void send(std::int16_t key, std::int16_t version, const std::string& body) {
    send_bytes(request(key, version, body));
  }

  // Returns the part of a request that names part 0 of one log.
  static std::string part_of_log(const std::string& name) { return on_wire(1, name, 1, 0); }
  static std::string produce(const Bytes& batch, std::int16_t acks = -1,
                             const std::string& log = "messages") {
    return on_wire(std::optional<std::string>(), acks, 0) + part_of_log(log) + on_wire(batch);
  }

  bool is_closed() {
    std::error_code error;
    std::array<char, 4096> buffer{};
    input_.append(buffer.data(), client_.read_some(asio::buffer(buffer), error));
    return error && error != asio::error::would_block;
  }

  // Returns a reader that stands behind the header of the next answer, which has to be that of the next request.
  Wire receive() {
    Bytes frame;
    run_until([&] {
      if (is_closed() && input_.empty()) throw std::runtime_error("the connection is closed");
      Wire io = Wire::reading(Bytes::of(input_), {});
      io.field(frame);
      return io.error().empty();
    });
    input_.erase(0, 4 + frame.size());
    Wire io = Wire::reading(frame, {});
    std::int32_t correlation_id = 0;
    io.field(correlation_id);
    EXPECT_EQ(correlation_id, ++answers_);
    return io;
  }

  // Returns the error of the one part in an answer that has so many bytes in front of its logs.
  Code receive_error(std::size_t front_bytes = 0) {
    Wire io = receive();
    for (std::size_t at = 0; at < front_bytes + 4; ++at) io.constant(std::int8_t{0});
    io.constant(std::string_view());
    io.constant(std::int64_t{0});
    Code error = Code::unknown_server_error;
    io.field(error);
    return error;
  }

  // Waits for somebody who asks, and gives the answer to the first.
  void answer(std::deque<service::Service::OnAnswered>& asking, const Packet& packet) {
    run_until([&] { return !asking.empty(); });
    const auto done = std::move(asking.front());
    asking.pop_front();
    done(packet);
  }

  static ErrorAnswer error_of(ErrorCode code) {
    ErrorAnswer error;
    error.code = code;
    return error;
  }

  asio::io_context io_;
  FakeNode node_;
  std::unique_ptr<Server> server_;
  std::shared_ptr<transport::MemoryBudget> memory_;
  asio::ip::tcp::socket client_{io_};
  std::string input_;
  std::int32_t requests_ = 0;
  std::int32_t answers_ = 0;
};

}  // namespace bellwether::kafka
