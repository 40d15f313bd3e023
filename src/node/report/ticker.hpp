// node/report/ticker.hpp: calls a function at intervals, for as long as the ticker exists.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <utility>

#include "base/lifetime.hpp"

namespace bellwether::node {

class Ticker {
 public:
  Ticker(asio::io_context& io, std::chrono::milliseconds interval, std::function<void()> tick)
      : timer_(io), interval_(interval), tick_(std::move(tick)) {
    arm();
  }

 private:
  void arm() {
    timer_.expires_after(interval_);
    timer_.async_wait(lifetime_.guard([this](const std::error_code& error) {
      if (error) return;
      tick_();
      arm();
    }));
  }

  asio::steady_timer timer_;
  const std::chrono::milliseconds interval_;
  const std::function<void()> tick_;
  Lifetime lifetime_;
};

}  // namespace bellwether::node
