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
#include <functional>
#include <optional>
#include <string>
#include <unordered_map>
#include <vector>

#include "base/lifetime.hpp"
#include "node/engine/engine.hpp"
#include "service/problems.hpp"
#include "service/store_service.hpp"
#include "service/topic_service.hpp"
#include "state/job_holds.hpp"

namespace bellwether::node {

class RetentionRunner {
 public:
  static constexpr std::chrono::milliseconds looks_every{250};
  static constexpr std::size_t topics_per_look = 16;

  using Holds = std::vector<state::JobHold>;
  // The callback gets state::job_holds() of the topic, or nullopt if the groups cannot be read at the moment.
  using FindHolds = std::function<void(const state::Topic&, std::function<void(std::optional<Holds>)>)>;

  RetentionRunner(asio::io_context& io, service::TopicService& topics, const Engine& engine,
                  FindHolds find_holds);
  static FindHolds holds_in(service::StoreService& store);

  // The timer calls this function with the agreed time (RT22).
  void look(std::uint64_t now_ms);
  // Returns what kept the topic's oldest expired message at the last search. Only the leader knows that.
  std::optional<service::Vitals::Hold> hold_of(const state::Topic& topic) const;

 private:
  struct Search {
    state::Topic topic;
    std::uint64_t now_ms = 0;
    // These are the first message of each partition, and the first one that has not expired.
    std::vector<service::OffsetAndTime> oldest;
    std::vector<service::OffsetAndTime> young;
  };
  struct Searched {
    std::uint64_t at_ms = 0;
    std::optional<service::Vitals::Hold> hold;
  };

  void look_later();
  void trim_by_size();
  void note_dropped_tails();
  void submit(ChangeTopicRequest request);
  bool is_due(const state::Topic& topic, std::uint64_t now_ms) const;
  void search(const state::Topic& topic, std::uint64_t now_ms);
  void spare_jobs(Search search);
  void apply_holds(Search& search, const Holds& holds);
  void trim(const Search& search);

  service::TopicService& topics_;
  const Engine& engine_;
  const FindHolds find_holds_;
  asio::steady_timer timer_;
  std::unordered_map<TopicId, Searched> searched_;
  // The next pass begins after this topic.
  std::string last_name_;
  std::string last_sized_name_;
  std::string last_noted_name_;
  std::size_t in_flight_ = 0;
  Lifetime lifetime_;
};
using LogRetention = RetentionRunner;

}  // namespace bellwether::node
