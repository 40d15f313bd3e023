// transport/dial.hpp: the one way to reach HOST:PORT, for links between members, for clients, and for single questions.
// A name may lead to several addresses. They are tried side by side (RFC 8305, "Happy Eyeballs"): the next one starts when
// the one before has failed, or after 250 ms without an answer. The first connection wins, and the others are given up.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/ip/tcp.hpp>
#include <chrono>
#include <expected>
#include <memory>
#include <string>
#include <system_error>
#include <vector>

#include "transport/address.hpp"

namespace bellwether::transport {

// One attempt. It has no time limit of its own: the caller's limit covers more than the connection, and calls cancel().
class Dial {
 public:
  using Outcome = std::expected<asio::ip::tcp::socket, std::error_code>;

  static constexpr std::chrono::milliseconds next_address_after{250};

  explicit Dial(const asio::any_io_executor& executor);
  ~Dial();  // cancels
  Dial(const Dial&) = delete;
  Dial& operator=(const Dial&) = delete;

  // Returns the connected socket, or why the last of the addresses failed. Call it once.
  asio::awaitable<Outcome> connect(std::string address);
  // Connects only to these addresses of the host, which the caller has looked up and vetted. IPv6 and IPv4 take turns.
  asio::awaitable<Outcome> connect(HostAndPort where, std::vector<asio::ip::address> addresses);
  // While no address answers, connect() is to try one more connection after each such pause. The kernel itself asks again
  // only after a second, so a network that is back would lie unused for as long.
  void repeat_every(std::chrono::milliseconds pause);

  // Ends connect() with operation_aborted wherever it stands, in the look-up too, or as soon as it is called.
  void cancel();

  // Whoever answered at this address is not who was wanted: the next attempt at the same name begins with another address.
  void note_useless();

 private:
  struct Attempt;
  static asio::awaitable<Outcome> outcome_of(std::shared_ptr<Attempt> attempt);

  std::shared_ptr<Attempt> attempt_;
};

}  // namespace bellwether::transport
