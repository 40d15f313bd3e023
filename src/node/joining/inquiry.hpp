// node/joining/inquiry.hpp: asks several addresses at once which member answers there, and each replica behind the name of a
// service.
// Errors:  an address is left out if nobody answers there in time, or a node that is no member yet.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/packets.hpp"

namespace bellwether::node {

class Inquiry : public std::enable_shared_from_this<Inquiry> {
 public:
  struct Finding {
    // The address as the caller gave it.
    std::string address;
    StatusAnswer status;
    // The member's own address if the given one is a name that leads to several; else empty.
    std::string replica = {};
    const std::string& own_address() const { return replica.empty() ? address : replica; }
  };
  // Called once, and never from within start().
  using OnDone = std::function<void(const std::vector<Finding>& findings)>;

  Inquiry(asio::io_context& io, std::vector<std::string> addresses, std::chrono::milliseconds within,
          OnDone on_done);

  void start();
  // Returns the advertised addresses of the lone nodes that were deciding whether to resume (Reception::announce_deciding).
  const std::vector<std::string>& deciding() const { return deciding_; }

 private:
  void begin(asio::awaitable<void> part);
  asio::awaitable<void> ask_all_at(std::string address);
  asio::awaitable<void> ask_one(std::string address, std::string replica);
  std::chrono::milliseconds time_left() const;
  void end_one();

  asio::io_context& io_;
  std::vector<std::string> addresses_;
  // The time for the look-ups and the answers together.
  std::chrono::milliseconds within_;
  OnDone on_done_;
  std::chrono::steady_clock::time_point began_;
  std::size_t under_way_ = 0;
  std::vector<Finding> findings_;
  std::vector<std::string> deciding_;
};

}  // namespace bellwether::node
