#include "transport/stream.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <cstring>
#include <utility>

#include "transport/bulk_senders.hpp"

namespace bellwether::transport {
namespace {

constexpr std::size_t looked_at_once_bytes = 4096;

// A socket's operation never ends within the call that began it, and neither does one by TLS. Meanwhile other connections have
// their turn, however much this one is sent, and what its owner says next gathers for one write.
asio::awaitable<void> end_later(const asio::any_io_executor& executor) {
  co_await asio::post(executor, asio::use_awaitable);
}

}  // namespace

Stream::Stream(Stream&& other) noexcept
    : socket_(std::move(other.socket_)), tls_(std::move(other.tls_)), seen_(std::move(other.seen_)) {}

Stream& Stream::operator=(Stream&& other) {
  sender_.reset();
  std::error_code ignored;
  close(ignored);
  socket_ = std::move(other.socket_);
  tls_ = std::move(other.tls_);
  seen_ = std::move(other.seen_);
  return *this;
}

Stream::~Stream() {
  std::error_code ignored;
  if (tls_) close(ignored);
}

// OpenSSL reads and writes by itself, and must not be held up.
void Stream::use(std::unique_ptr<TlsSession> tls) {
  tls_ = std::move(tls);
  std::error_code ignored;
  socket_.non_blocking(true, ignored);
}

// A wait may already have ended with success when it is cancelled, and the step behind it has not been made yet.
asio::awaitable<std::error_code> Stream::wait(TlsSession::Wait what) {
  const std::uint64_t cancelled_before = cancelled_;
  const auto side = what == TlsSession::Wait::input ? Socket::wait_read : Socket::wait_write;
  const auto [error] = co_await socket_.async_wait(side, as_result);
  if (cancelled_ != cancelled_before || !socket_.is_open()) co_return asio::error::operation_aborted;
  co_return error;
}

asio::awaitable<std::error_code> Stream::shake_hands() {
  while (true) {
    const TlsSession::Step step = tls_->shake_hands();
    if (step.error || step.wait == TlsSession::Wait::nothing) co_return step.error;
    const std::error_code error = co_await wait(step.wait);
    if (error) co_return error;
  }
}

template <typename Step>
Stream::Moved Stream::repeat(Step step) {
  while (socket_.is_open()) {
    const TlsSession::Step made = step();
    if (made.wait == TlsSession::Wait::nothing) {
      co_await end_later(socket_.get_executor());
      co_return std::tuple(made.error, made.bytes);
    }
    const std::error_code error = co_await wait(made.wait);
    if (error) co_return std::tuple(error, std::size_t{0});
  }
  co_return std::tuple(std::error_code(asio::error::bad_descriptor), std::size_t{0});  // as a socket says it
}

// ---- input

Stream::Moved Stream::async_read_some(asio::mutable_buffer into, const AsResult& token) {
  if (!seen_.empty()) return read_seen(into);
  return tls_ ? read_by_tls(into) : socket_.async_read_some(into, token);
}

std::size_t Stream::take_seen(asio::mutable_buffer into) {
  const std::size_t size = std::min(into.size(), seen_.size());
  std::memcpy(into.data(), seen_.data(), size);
  seen_.erase(0, size);
  return size;
}

Stream::Moved Stream::read_seen(asio::mutable_buffer into) {
  co_return std::tuple(std::error_code(), take_seen(into));
}

Stream::Moved Stream::read_by_tls(asio::mutable_buffer into) {
  const std::span bytes(static_cast<std::byte*>(into.data()), into.size());
  return repeat([this, bytes] { return tls_->read(bytes); });
}

std::size_t Stream::read_some(asio::mutable_buffer into, std::error_code& error) {
  error = {};
  if (!seen_.empty()) return take_seen(into);
  if (!tls_ || !socket_.is_open()) return socket_.read_some(into, error);
  const TlsSession::Step step = tls_->read({static_cast<std::byte*>(into.data()), into.size()});
  error = step.wait == TlsSession::Wait::nothing ? step.error : std::error_code(asio::error::would_block);
  return step.bytes;
}

asio::awaitable<Stream::Input> Stream::wait_for_input() {
  if (!seen_.empty()) co_return Input::bytes;
  while (socket_.is_open()) {
    TlsSession::Step step{0, TlsSession::Wait::input};
    if (tls_) step = tls_->peek();
    if (step.bytes > 0) co_return Input::bytes;
    if (step.wait == TlsSession::Wait::nothing) co_return Input::end;
    const std::error_code error = co_await wait(step.wait);
    if (error) co_return Input::cancelled;
    std::error_code failed;
    if (!tls_) co_return socket_.available(failed) > 0 ? Input::bytes : Input::end;
  }
  co_return Input::cancelled;
}

asio::awaitable<std::error_code> Stream::look_ahead() {
  std::string more(looked_at_once_bytes, '\0');
  const asio::mutable_buffer buffer(more.data(), more.size());
  Moved reading = tls_ ? read_by_tls(buffer) : socket_.async_read_some(buffer, as_result);
  const auto [error, size] = co_await std::move(reading);
  seen_.append(more, 0, size);
  co_return error;
}

// ---- output

void Stream::note_write(std::span<const asio::const_buffer> buffers) {
  if (sender_ && sender_->is_listed) return;
  if (!is_member_link_ && asio::buffer_size(buffers) < BulkSenders::write_bytes_min) return;
  asio::execution_context& context = asio::query(socket_.get_executor(), asio::execution::context);
  if (!asio::has_service<BulkSenders>(context)) return;
  auto& listed = asio::use_service<BulkSenders>(context).newly_listed;
  if (!is_member_link_ && listed.size() >= BulkSenders::clients_max) return;
  sender_ = std::make_shared<BulkSender>(BulkSender{&socket_, is_member_link_, true});
  listed.push_back(sender_);
}

Stream::Moved Stream::async_write_some(std::span<const asio::const_buffer> buffers, const AsResult& token) {
  note_write(buffers);
  return tls_ ? write_by_tls(buffers) : socket_.async_write_some(buffers, token);
}

Stream::Moved Stream::async_write_some(asio::const_buffer buffer, const AsResult& token) {
  note_write({&buffer, 1});
  return tls_ ? write_one_by_tls(buffer) : socket_.async_write_some(buffer, token);
}

Stream::Moved Stream::write_one_by_tls(asio::const_buffer buffer) {
  const std::span<const asio::const_buffer> all(&buffer, 1);
  co_return co_await write_by_tls(all);
}

Stream::Moved Stream::write_by_tls(std::span<const asio::const_buffer> buffers) {
  return repeat([this, buffers] { return tls_->write(buffers); });
}

std::size_t Stream::write_some(asio::const_buffer buffer, std::error_code& error) {
  const std::span<const asio::const_buffer> all(&buffer, 1);
  return write_some(all, error);
}

std::size_t Stream::write_some(std::span<const asio::const_buffer> buffers, std::error_code& error) {
  note_write(buffers);
  if (!tls_ || !socket_.is_open()) return socket_.write_some(buffers, error);
  const TlsSession::Step step = tls_->write(buffers);
  error = step.wait == TlsSession::Wait::nothing ? step.error : std::error_code(asio::error::would_block);
  return step.bytes;
}

asio::awaitable<std::error_code> Stream::write_all(std::string text) {
  for (std::size_t at = 0; at < text.size();) {
    const asio::const_buffer rest(text.data() + at, text.size() - at);
    const auto [error, size] = co_await async_write_some(rest, as_result);
    if (error) co_return error;
    at += size;
  }
  co_return std::error_code();
}

// ---- the end

void Stream::cancel(std::error_code& error) {
  ++cancelled_;
  socket_.cancel(error);
}

void Stream::close(std::error_code& error) {
  if (tls_ && socket_.is_open()) tls_->say_end();
  socket_.close(error);
}

void Stream::shutdown(Socket::shutdown_type what, std::error_code& error) {
  if (tls_ && socket_.is_open() && what != Socket::shutdown_receive) tls_->say_end();
  socket_.shutdown(what, error);
}

asio::awaitable<void> Stream::end_output() {
  while (tls_ && socket_.is_open() && tls_->say_end() == TlsSession::Wait::output) {
    const std::error_code error = co_await wait(TlsSession::Wait::output);
    if (error) co_return;
  }
  std::error_code ignored;
  socket_.shutdown(Socket::shutdown_send, ignored);
}

}  // namespace bellwether::transport
