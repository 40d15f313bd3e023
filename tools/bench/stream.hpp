// bench/stream.hpp: one connection's part of the load: batches that arrive go out as one append each, in order.
// Threads: the one that runs the io_context.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>

#include "client/appender.hpp"
#include "measurement.hpp"

namespace bellwether::bench {

class Stream {
 public:
  struct Events {
    std::function<void()> on_connected;               // for the first time
    std::function<void(TimePoint arrived)> on_batch;  // one was acknowledged
    std::function<void()> on_finished;
    std::function<void(const client::AppendFailure&)> on_failed;
  };
  static constexpr std::chrono::seconds reach_within{10};

  virtual ~Stream() = default;

  virtual void start() = 0;
  virtual void arrive(TimePoint when) = 0;  // a batch, at a moment that may be past
  virtual void finish() = 0;                // no more will arrive
  virtual void stop() = 0;                  // no event after it

  virtual std::uint64_t unacknowledged_batches() const = 0;
  virtual std::uint64_t leader_changes() const = 0;
};

}  // namespace bellwether::bench
