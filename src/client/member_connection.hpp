// client/member_connection.hpp: one connection to one member that speaks packets: requests go out in order,
// pipelined, answers come in the same order.
// Errors:  whatever ends the connection (refused, closed, silence, bytes that are no packet) is one Error
//          that names the member; after it the connection is closed for good.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "base/result.hpp"
#include "client/connection_login.hpp"
#include "protocol/codec.hpp"
#include "protocol/frame.hpp"
#include "transport/dial.hpp"
#include "transport/output_queue.hpp"
#include "transport/stream.hpp"

namespace bellwether::client {

class MemberConnection : public std::enable_shared_from_this<MemberConnection> {
 public:
  using Pointer = std::shared_ptr<MemberConnection>;

  static asio::awaitable<Result<Pointer>> open(std::string address, std::chrono::milliseconds within);
  MemberConnection(asio::any_io_executor executor, std::string address);

  // Queues it; what the packet's body refers to lives until it is written. `id` as JSON text, repeated in
  // the answer.
  void send(const Packet& packet, std::string_view id = {});

  // Waits for more bytes; then take_received() until it has no more.
  asio::awaitable<Result<void>> receive();
  std::optional<Result<Tagged>> take_received();

  // One request and its answer, with nothing else under way.
  asio::awaitable<Result<Packet>> ask(Packet request, std::chrono::milliseconds within);

  // Closes the connection, as timed out, unless answered() comes in time. Each call starts the time anew.
  void expect_answer(std::chrono::milliseconds within);
  void answered();

  void close();
  // Tells the member that no further request follows. Its responses still arrive.
  void end_requests() {
    asio::error_code ignored;
    socket_.shutdown(asio::ip::tcp::socket::shutdown_send, ignored);
  }
  void mark_as_member_link() { socket_.mark_as_member_link(); }
  // Whoever answered is of no use: the next connection begins with another address of the same name.
  void note_useless() { dial_.note_useless(); }
  const std::string& address() const { return address_; }  // HOST:PORT, as it was dialled

 private:
  asio::awaitable<Result<void>> connect(std::chrono::milliseconds within, bool by_tls);
  asio::awaitable<void> write_loop();
  std::unexpected<Error> broken(asio::error_code error) const;

  asio::any_io_executor executor_;
  std::string address_;
  transport::Stream socket_;
  transport::Dial dial_;
  ConnectionLogin login_;
  asio::steady_timer watchdog_;
  // A cancelled wait may already be queued with success: only the current one counts.
  std::uint64_t watch_ = 0;
  std::chrono::milliseconds silence_{0};
  bool timed_out_ = false;
  FrameReader input_;
  transport::OutputQueue output_;
  bool writing_ = false;
};

// One request to one node and its answer, on a connection of its own. `within` covers the look-up of the name, the connection
// and the answer together.
// Errors: the node is not reached, does not answer in time or sends something that is no packet.
asio::awaitable<Result<Packet>> ask_once(std::string address, Packet request,
                                         std::chrono::milliseconds within);

}  // namespace bellwether::client
