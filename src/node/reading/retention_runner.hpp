// node/reading/retention_runner.hpp: enforces the retention of single topics. The leader moves their first
// offsets past the messages that have expired or exceed `retention.bytes` (docs/internals/logs.md, LG6).
// Bounds:  at most topics_per_look topics are searched at a time, and twice as many trimmed, so a thousand topics
//          add at most 128 entries a second.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/lifetime.hpp"
#include "node/engine/engine.hpp"
#include "service/topic_service.hpp"

namespace bellwether::node {

class RetentionRunner {
 public:
  static constexpr std::chrono::milliseconds looks_every{250};
  static constexpr std::size_t topics_per_look = 16;

  RetentionRunner(asio::io_context& io, service::TopicService& topics, const Engine& engine);

  // The timer calls this function with the agreed time (RT22).
  void look(std::uint64_t now_ms);

 private:
  void look_later();
  void trim_by_size();
  void note_dropped_tails();
  void submit(ChangeTopicRequest request);
  bool is_due(const state::Topic& topic, std::uint64_t now_ms) const;
  void search(const state::Topic& topic, std::uint64_t now_ms);
  void trim(TopicId id, std::uint64_t retain_ms, const std::vector<service::OffsetAndTime>& young);

  service::TopicService& topics_;
  const Engine& engine_;
  asio::steady_timer timer_;
  // Each topic was last searched at this time.
  std::unordered_map<TopicId, std::uint64_t> searched_ms_;
  // The next pass begins after this topic.
  std::string last_name_;
  std::string last_sized_name_;
  std::string last_noted_name_;
  std::size_t in_flight_ = 0;
  Lifetime lifetime_;
};
using LogRetention = RetentionRunner;

}  // namespace bellwether::node
