// node/report/limit_watch.hpp: warns before the store or a table reaches its limit, and logs what a full table evicts.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <map>
#include <vector>

#include "metrics/exposition.hpp"
#include "node/report/ticker.hpp"
#include "replication/replica.hpp"
#include "service/problems.hpp"

namespace bellwether::node {

struct LimitUse {
  // The label is for the metrics, and the plural noun for people.
  std::string label;
  std::string noun;
  std::uint64_t used = 0;
  std::uint64_t max = 0;
  // This text says what happens at the limit, or what to do.
  std::string advice;
  std::optional<state::Evictions> evictions = {};
  // Only the log names users, because every token may ask for the status.
  std::string largest_user = {};

  bool is_nearly_reached() const { return used * 5 >= max * 4; }
};
// Returns the limits that the replica does not know.
using OtherLimits = std::function<std::vector<LimitUse>(const state::Store&)>;

class LimitWatch {
 public:
  LimitWatch(asio::io_context& io, const replication::Replica& replica, OtherLimits others)
      : replica_(replica),
        others_(std::move(others)),
        ticker_(io, std::chrono::seconds(1), [this] { look(); }) {}

  // The warnings are up to a second old.
  std::vector<std::string> warnings() const;
  const std::vector<service::Vitals::Notice>& near_limits() const { return warnings_; }
  void tell_metrics(metrics::Exposition& exposition) const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Logged {
    Clock::time_point warns_again_at;
    Clock::time_point evicts_again_at;
    std::uint64_t evictions = 0;
  };

  std::vector<LimitUse> uses() const;
  void look();
  void look(const LimitUse& use);

  const replication::Replica& replica_;
  const OtherLimits others_;
  std::map<std::string, Logged> logged_;
  std::vector<service::Vitals::Notice> warnings_;
  Ticker ticker_;
};

}  // namespace bellwether::node
