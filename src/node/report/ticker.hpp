// node/report/ticker.hpp: calls a function at intervals, for as long as the ticker exists.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <utility>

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
    // A timer that is destroyed may already have queued its handler with success.
    timer_.async_wait([this, alive = std::weak_ptr(alive_)](const std::error_code& error) {
      if (error || alive.expired()) return;
      tick_();
      arm();
    });
  }

  asio::steady_timer timer_;
  const std::chrono::milliseconds interval_;
  const std::function<void()> tick_;
  const std::shared_ptr<bool> alive_ = std::make_shared<bool>();
};

}  // namespace bellwether::node
