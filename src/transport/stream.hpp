// transport/stream.hpp: a socket with or without TLS. It has the socket's calls, so that a session does not know the
// difference; without TLS it passes them on at the cost of one branch and no copy.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/buffer.hpp>
#include <asio/ip/tcp.hpp>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <system_error>
#include <tuple>

#include "transport/coroutine.hpp"
#include "transport/tls_session.hpp"

namespace bellwether::transport {

struct BulkSender;

class Stream {
 public:
  using Socket = asio::ip::tcp::socket;
  using Moved = asio::awaitable<std::tuple<std::error_code, std::size_t>>;

  Stream(Socket socket)
      : socket_(std::move(socket)) {}  // NOLINT(google-explicit-constructor): a socket is a stream
  explicit Stream(const asio::any_io_executor& executor) : socket_(executor) {}
  Stream(Stream&& other) noexcept;
  Stream& operator=(Stream&& other);
  ~Stream();

  // From now on everything goes through TLS.
  void use(std::unique_ptr<TlsSession> tls);
  TlsSession* tls() { return tls_.get(); }  // null: none
  asio::awaitable<std::error_code> shake_hands();
  // For what a step of TLS needs. After an error the step must not be repeated: its buffers may be gone.
  asio::awaitable<std::error_code> wait(TlsSession::Wait what);

  Moved async_read_some(asio::mutable_buffer into, const AsResult& token);
  Moved async_write_some(std::span<const asio::const_buffer> buffers, const AsResult& token);
  Moved async_write_some(asio::const_buffer buffer, const AsResult& token);
  asio::awaitable<std::error_code> write_all(std::string text);

  // These two do what can be done without waiting. Otherwise the error is would_block.
  std::size_t read_some(asio::mutable_buffer into, std::error_code& error);
  std::size_t write_some(asio::const_buffer buffer, std::error_code& error);
  std::size_t write_some(std::span<const asio::const_buffer> buffers, std::error_code& error);

  enum class Input { bytes, end, cancelled };
  asio::awaitable<Input> wait_for_input();  // takes none of it

  // Reads more of what comes first, and keeps it for the readers to come. Returns an error if there is no more.
  asio::awaitable<std::error_code> look_ahead();
  std::string_view seen() const { return seen_; }
  void drop_seen(std::size_t bytes) { seen_.erase(0, bytes); }

  // The caller may free the buffers of what was under way as soon as this returns.
  void cancel(std::error_code& error);
  void close(std::error_code& error);
  void shutdown(Socket::shutdown_type what, std::error_code& error);
  asio::awaitable<void> end_output();  // as shutdown, but waits until the other side can be told
  void non_blocking(bool is_on, std::error_code& error) { socket_.non_blocking(is_on, error); }
  bool is_open() const { return socket_.is_open(); }
  asio::any_io_executor get_executor() { return socket_.get_executor(); }
  Socket& socket() { return socket_; }  // for its options and addresses
  // Other streams give way to this one when the uplink is congested (bulk_senders.hpp).
  void mark_as_member_link() { is_member_link_ = true; }

 private:
  void note_write(std::span<const asio::const_buffer> buffers);
  // Makes a step of TLS, again and again for as long as the socket is not ready for it.
  template <typename Step>
  Moved repeat(Step step);
  Moved read_by_tls(asio::mutable_buffer into);
  Moved write_by_tls(std::span<const asio::const_buffer> buffers);
  Moved write_one_by_tls(asio::const_buffer buffer);
  Moved read_seen(asio::mutable_buffer into);
  std::size_t take_seen(asio::mutable_buffer into);

  Socket socket_;
  std::unique_ptr<TlsSession> tls_;
  std::string seen_;  // read already, for whoever reads next
  std::uint64_t cancelled_ = 0;
  bool is_member_link_ = false;
  // This record points to `socket_`, so it does not move with the stream.
  std::shared_ptr<BulkSender> sender_;
};

}  // namespace bellwether::transport
