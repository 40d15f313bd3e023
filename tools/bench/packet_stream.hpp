// bench/packet_stream.hpp: a Stream in this program's own packets, which goes on through changes of the leader.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "client/appender.hpp"
#include "measurement.hpp"
#include "options.hpp"
#include "stream.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::bench {

class PacketStream : public Stream {
 public:
  PacketStream(asio::any_io_executor executor, const std::vector<std::string>& members,
               const LoadOptions& load, std::uint64_t seed, Events events);

  void start() override;
  void arrive(TimePoint when) override;
  void finish() override;
  void stop() override;

  std::uint64_t unacknowledged_batches() const override { return waiting_.size() + under_way_.size(); }
  std::uint64_t leader_changes() const override { return leaders_ == 0 ? 0 : leaders_ - 1; }

 private:
  client::Appender::Events appender_events();
  void on_acknowledged(const client::Acknowledgement& acknowledgement);
  void push();
  bool append_batch();

  asio::any_io_executor executor_;
  std::uint32_t batch_;
  std::string message_;
  Events events_;
  std::deque<TimePoint> waiting_;    // arrived, and no room for them yet
  std::deque<TimePoint> under_way_;  // given to the appender
  std::uint64_t leaders_ = 0;
  bool finishing_ = false;
  std::string waiting_reason_;
  std::optional<transport::Deadline> first_leader_deadline_;
  std::shared_ptr<client::Appender> appender_;
};

}  // namespace bellwether::bench
