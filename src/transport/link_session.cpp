#include "transport/link_session.hpp"

#include <asio/buffer.hpp>
#include <utility>
#include <variant>

#include "protocol/error_answer.hpp"
#include "protocol/limits.hpp"
#include "transport/address.hpp"
#include "transport/log_in.hpp"

namespace bellwether::transport {
namespace {

using asio::ip::tcp;

// Of bulk handed to the writer: enough to keep the socket busy, and little for a heartbeat to wait behind.
constexpr std::size_t bulk_bytes_at_once = 256 * 1024;

}  // namespace

LinkSession::LinkSession(asio::io_context& io)
    : socket_(io.get_executor()),
      dial_(io.get_executor()),
      input_(limits::peer_body_bytes_max),
      writer_(io.get_executor()) {}

asio::awaitable<std::error_code> LinkSession::connect(std::string address, std::chrono::milliseconds within,
                                                      std::chrono::milliseconds pause) {
  const Deadline deadline(socket_.get_executor(), within, [this] { close(); });
  dial_.repeat_every(pause);
  Dial::Outcome connected = co_await dial_.connect(std::move(address));
  if (!connected) co_return connected.error();
  if (!is_open_) co_return std::make_error_code(std::errc::operation_canceled);
  socket_ = *std::move(connected);
  set_link_options(socket_.socket());
  socket_.mark_as_member_link();
  co_return std::error_code();
}

asio::awaitable<std::optional<Packet>> LinkSession::greet(Hello hello, std::chrono::milliseconds within,
                                                          bool by_tls) {
  const Deadline deadline(socket_.get_executor(), within, [this] { close(); });
  access::LinkName link{hello.cluster, number(hello.from), number(hello.to)};
  Result<std::string> login = std::string();
  if (by_tls) login = co_await log_in(socket_, std::move(link));
  if (!is_open_) co_return std::nullopt;
  needs_plain_ = !login && login.error().code == std::errc::protocol_not_supported;
  if (!login && login.error().code != std::errc::protocol_error) co_return std::nullopt;  // it broke off
  if (!login) co_return Packet(refusal(ErrorCode::refused, std::move(login.error().what)));
  const Packet greeting = std::move(hello);
  output_.push({*std::move(login) + encode(greeting).header, {}});
  spawn(socket_.get_executor(), shared_from_this(), &LinkSession::write_loop, "writing to a member");
  std::optional<Packet> first = co_await read();
  co_return first;
}

asio::awaitable<std::optional<Packet>> LinkSession::read() {
  while (is_open_) {
    FrameReader::Next next = input_.next();
    if (auto* frame = std::get_if<Frame>(&next)) {
      auto decoded = decode(frame->header, std::move(frame->body));
      if (!decoded) break;
      co_return std::move(decoded->packet);
    }
    if (std::holds_alternative<PacketError>(next)) break;
    const auto space = input_.space();
    const auto buffer = asio::buffer(space.data(), space.size());
    const auto [error, size] = co_await socket_.async_read_some(buffer, as_result);
    if (error) break;
    input_.grew(size);
  }
  co_return std::nullopt;
}

void LinkSession::send(EncodedPacket packet, Lane lane) {
  if (!is_open_) return;
  if (lane == Lane::urgent) {
    output_.push(std::move(packet));
  } else {
    bulk_bytes_ += packet.bytes();
    bulk_.push_back(std::move(packet));
  }
  writer_.notify();
}

void LinkSession::refill_output() {
  while (!bulk_.empty() && output_.bytes() < bulk_bytes_at_once) {
    bulk_bytes_ -= bulk_.front().bytes();
    output_.push(std::move(bulk_.front()));
    bulk_.pop_front();
  }
}

asio::awaitable<void> LinkSession::write_loop() {
  while (is_open_) {
    refill_output();
    if (output_.is_empty()) {
      co_await writer_.wait();
      continue;
    }
    const auto buffers = output_.take_buffers();
    const auto [error, size] = co_await socket_.async_write_some(buffers, as_result);
    if (error) co_return close();  // ends the reading too, which is where the loss is noticed
    output_.written(size);
  }
}

std::string LinkSession::remote() {
  std::error_code error;
  const tcp::endpoint other = socket_.socket().remote_endpoint(error);
  return error ? std::string() : to_string(HostAndPort{other.address().to_string(), other.port()});
}

void LinkSession::close() {
  is_open_ = false;
  std::error_code ignored;
  socket_.close(ignored);
  dial_.cancel();
  writer_.notify();
}

}  // namespace bellwether::transport
