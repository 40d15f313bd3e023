#include "packet_stream.hpp"

#include <utility>

#include "base/assert.hpp"
#include "client/group_builder.hpp"
#include "client/members.hpp"

namespace bellwether::bench {
namespace {

constexpr std::size_t groups_max = 1024;  // of a producer that the cluster remembers (consensus.md P1)
constexpr std::size_t open_loop_window_bytes = 64UL * 1024 * 1024;
// A failover or a slow disk is part of a measurement, but a cluster that stays down is not.
constexpr std::chrono::seconds acknowledged_within{60};

// A batch fills a group to the byte, so that each becomes one append, and none is split.
client::AppenderOptions appender_options(const LoadOptions& load, std::uint64_t seed) {
  client::AppenderOptions options;
  options.group_bytes_max = load.batch * (client::length_prefix_bytes + load.message_bytes);
  const bool is_closed_loop = load.rate == 0;
  options.groups_max = is_closed_loop ? load.window : groups_max;
  options.window_bytes_max = is_closed_loop ? load.window * options.group_bytes_max : open_loop_window_bytes;
  options.reach_within = Stream::reach_within;
  options.give_up_after = acknowledged_within;
  options.ends_when_refused = true;
  options.log = load.log;
  options.seed = seed;
  return options;
}

}  // namespace

PacketStream::PacketStream(asio::any_io_executor executor, const std::vector<std::string>& members,
                           const LoadOptions& load, std::uint64_t seed, Events events)
    : executor_(executor),
      batch_(load.batch),
      message_(load.message_bytes, 'x'),
      events_(std::move(events)),
      appender_(std::make_shared<client::Appender>(std::move(executor), client::Members(members),
                                                   appender_options(load, seed), appender_events())) {}

// The appender's own deadline runs only while messages wait, and the load begins only when a leader is found.
void PacketStream::start() {
  first_leader_deadline_.emplace(executor_, 2 * reach_within, [this] {
    appender_->stop();
    events_.on_failed({.kind = client::AppendFailure::Kind::timed_out, .what = waiting_reason_});
  });
  appender_->start();
}

void PacketStream::stop() {
  first_leader_deadline_.reset();
  appender_->stop();
}

client::Appender::Events PacketStream::appender_events() {
  client::Appender::Events events;
  events.on_acknowledged = [this](const client::Acknowledgement& each) { on_acknowledged(each); };
  events.on_room = [this] { push(); };
  events.on_leader = [this](const std::string&) {
    first_leader_deadline_.reset();
    if (leaders_++ == 0) events_.on_connected();
  };
  events.on_waiting = [this](const std::string& reason) { waiting_reason_ = reason; };
  events.on_finished = [this] { events_.on_finished(); };
  events.on_failed = [this](const client::AppendFailure& failure) { events_.on_failed(failure); };
  return events;
}

void PacketStream::arrive(TimePoint when) {
  waiting_.push_back(when);
  push();
}

void PacketStream::finish() {
  finishing_ = true;
  push();
}

void PacketStream::on_acknowledged(const client::Acknowledgement& acknowledgement) {
  BELLWETHER_ASSERT(acknowledgement.count == batch_);
  const TimePoint arrived = under_way_.front();
  under_way_.pop_front();
  events_.on_batch(arrived);
}

void PacketStream::push() {
  while (!waiting_.empty() && append_batch()) {
    under_way_.push_back(waiting_.front());
    waiting_.pop_front();
  }
  if (finishing_ && waiting_.empty()) appender_->finish();
}

bool PacketStream::append_batch() {
  if (!appender_->append(message_)) return false;
  for (std::uint32_t i = 1; i < batch_; ++i) BELLWETHER_ASSERT(appender_->append(message_));
  return true;
}

}  // namespace bellwether::bench
