// library/candidacy.hpp: acquires, renews and releases the lock of one lead.
// Threads: the client's thread.
#pragma once

#include <asio/awaitable.hpp>
#include <chrono>
#include <optional>
#include <string>

#include "bellwether/lead.hpp"
#include "client/cancellation.hpp"
#include "client/key_lock.hpp"
#include "library/leadership.hpp"
#include "library/runtime.hpp"

namespace bellwether::library {

class Candidacy {
 public:
  Candidacy(Runtime& runtime, std::string key, std::chrono::milliseconds ttl);
  Candidacy(const Candidacy&) = delete;
  Candidacy& operator=(const Candidacy&) = delete;

  // Returns when the lock is held. After an error there is nothing to release.
  asio::awaitable<Expected<Fence>> take(std::optional<std::chrono::milliseconds> wait);
  // Returns the time until which the lock is certainly held.
  client::BootClock::time_point ends() const { return lock_.renewed() + ttl_; }
  // Renews the lock and extends `leadership` until the lock is lost or `ending` is cancelled. Returns why.
  asio::awaitable<std::string> keep(Leadership& leadership, client::Cancellation ending);
  asio::awaitable<void> give_up();

 private:
  asio::awaitable<Expected<Fence>> wait_for_turn(std::optional<std::chrono::milliseconds> wait);
  asio::awaitable<Result<client::HttpAnswer>> ask(client::HttpCall call, std::chrono::milliseconds held);
  void allow(std::chrono::nanoseconds time) { until_ = std::chrono::steady_clock::now() + time; }

  Runtime& runtime_;
  const std::chrono::milliseconds ttl_;
  client::KeyLock lock_;
  // The deadline and the cancellation of the lock's requests.
  std::chrono::steady_clock::time_point until_;
  client::Cancellation cancellation_;
  // The member that served the last request gets the next blocking query.
  std::string member_;
};

}  // namespace bellwether::library
