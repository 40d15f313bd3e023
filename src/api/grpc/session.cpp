#include "api/grpc/session.hpp"

#include <algorithm>
#include <array>
#include <asio/buffer.hpp>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <system_error>
#include <utility>

#include "api/grpc/grpc_text.hpp"
#include "api/grpc/limits.hpp"
#include "transport/network.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::grpc {
namespace {

using transport::as_result;
using transport::Deadline;

// Some hundred small calls, which take a millisecond. Then others have their turn.
constexpr std::size_t read_bytes = 16 * limits::kib;
constexpr std::size_t written_in_turn_bytes = 1 * limits::mib;

Client client_of(transport::Stream& stream, transport::Standing standing) {
  std::error_code unknown;
  const auto address = stream.socket().remote_endpoint(unknown).address();
  const bool is_by_tls = stream.tls() != nullptr;
  const bool is_by_certificate =
      standing.grant && is_by_tls && stream.tls()->certificate_of_client() != nullptr;
  return {unknown ? std::string() : transport::plain(address).to_string(), is_by_tls, std::move(standing),
          is_by_certificate};
}

}  // namespace

Session::Session(transport::Stream stream, transport::Standing standing, std::shared_ptr<Service> service,
                 const transport::ConnectionLimits& limits, std::shared_ptr<transport::MemoryBudget> memory,
                 const OnFinished& on_finished, std::shared_ptr<Sessions> sessions)
    : socket_(std::move(stream)),
      limits_(limits),
      multiplexer_(std::move(service), client_of(socket_, std::move(standing)), limits.output_bytes_max,
                   events(on_finished)),
      turn_(socket_.get_executor()),
      watch_timer_(socket_.get_executor()),
      memory_(std::move(memory), [this] { close(); }),
      sessions_(std::move(sessions)) {}

Multiplexer::Events Session::events(const OnFinished& on_finished) {
  Multiplexer::Events events;
  events.on_output = [this] { flush_soon(); };
  events.on_end_set = [this](Clock::time_point end) {
    if (end < watched_until_) watch_timer_.cancel();
  };
  events.on_known = [this](transport::RecentLogins::Principal principal) {
    if (on_known) on_known(std::move(principal));
  };
  events.on_refused = [this](const access::MissingCredential& lacks) { on_locked_out(lacks, {}); };
  events.on_finished = [on_finished](std::string_view method, Code code) {
    if (on_finished) on_finished(method, name_of(code));
  };
  return events;
}

Session::~Session() { sessions_->erase(this); }

// Some clients send nothing before they have the settings of the server.
void Session::start() {
  transport::set_stream_options(socket_.socket());
  std::error_code ignored;
  socket_.non_blocking(true, ignored);
  sessions_->insert(this);
  const auto executor = socket_.get_executor();
  transport::spawn(executor, shared_from_this(), &Session::read_loop, "an HTTP/2 session");
  transport::spawn(executor, shared_from_this(), &Session::watch_loop, "watching an HTTP/2 session");
  flush();
}

void Session::close() {
  if (!std::exchange(is_open_, false)) return;
  sessions_->erase(this);
  std::error_code ignored;
  socket_.close(ignored);
  watch_timer_.cancel();
  multiplexer_.drop_calls();
  memory_.hold(0);
  upload_.reset();
  share_.reset();
  admitted_.notify();
  place.reset();
}

void Session::stop(const Status& why) { multiplexer_.stop(why); }

// Other calls of the connection may have a valid token, so the code makes clients retry. The flush is posted first.
void Session::dismiss() {
  if (!is_open_) return;
  stop({Code::unavailable, "a token of this connection was revoked"});
  asio::post(socket_.get_executor(), [self = shared_from_this()] { self->close(); });
}

// ---- input

asio::awaitable<void> Session::read_loop() {
  bool goes_on = true;
  while (goes_on && is_open_) {
    const std::size_t taken = co_await take_first_bytes();
    if (!turn_.take()) co_await turn_.wait();
    if (is_open_ && multiplexer_.input_bytes() >= limits::admitted_from_bytes) co_await wait_for_admission();
    goes_on = is_open_ && read(taken);
    std::error_code ignored;
    if (upload_ && socket_.socket().available(ignored) == 0) upload_.reset();
  }
  close();
}

// Calls that block, as for a lock, may hold the share for long. So after the deadline the message is read all the same.
asio::awaitable<void> Session::wait_for_admission() {
  auto& admission = memory_.admission(transport::MemoryShare::key_writes, socket_.get_executor());
  const auto notify = [this] { admitted_.notify(); };
  if (!share_) share_.emplace(admission, notify);
  if (share_->is_waiting() || upload_) co_return;
  bool is_late = false;
  std::optional<Deadline> deadline;
  const auto next_notice = [&] {
    if (!deadline) {
      deadline.emplace(socket_.get_executor(), transport::admission_within, [&is_late, notify] {
        is_late = true;
        notify();
      });
    }
    return admitted_.wait();
  };
  share_->request(limits::stream_window_bytes);
  while (is_open_ && !is_late && share_->is_waiting()) co_await next_notice();
  if (!is_open_ || is_late) co_return;
  // Slow uploads let others in, also when the node itself is slow. If all of them were then read in turns, their
  // unfinished messages would exceed the memory budget. So only as many are read at once as fit into the share.
  upload_.emplace(admission, notify);
  upload_->hold_when_possible(limits::stream_window_bytes);
  while (upload_ && !is_late && upload_->is_waiting()) co_await next_notice();
}

// An idle connection has room for a small call alone. It could do without if it waited first and read then, but a socket on which
// Asio waits without reading is given to epoll anew each time.
asio::awaitable<std::size_t> Session::take_first_bytes() {
  if (socket_.tls() != nullptr || !socket_.seen().empty()) {
    co_await socket_.wait_for_input();
    co_return 0;
  }
  const auto [error, size] = co_await socket_.async_read_some(asio::buffer(first_), as_result);
  co_return size;
}

bool Session::read(std::size_t taken) {
  static thread_local std::array<char, read_bytes> buffer;
  std::copy_n(first_.begin(), taken, buffer.begin());
  std::size_t size = taken;
  if (taken == 0 || taken == first_.size()) {
    std::error_code error;
    size += socket_.read_some(asio::buffer(buffer) + taken, error);
    if (size == 0) return error == asio::error::would_block;
  }
  if (ends_at_) return true;  // what comes behind the last word is dropped
  last_input_ = Clock::now();
  pinged_.reset();
  const std::size_t input_before = multiplexer_.input_bytes();
  multiplexer_.receive({buffer.data(), size}, last_input_);
  const bool has_read_message =
      multiplexer_.input_bytes() < std::max(input_before, limits::admitted_from_bytes);
  if (share_) share_->update(multiplexer_.unanswered_bytes(), has_read_message);
  if (has_read_message) upload_.reset();
  memory_.moved();
  flush();
  if (multiplexer_.owes_ping() && watched_until_ > last_input_ + limits::ping_owed_max) watch_timer_.cancel();
  return true;
}

// ---- output

// Whatever else is said in this turn goes out with it.
void Session::flush_soon() {
  if (!is_open_ || std::exchange(is_flush_due_, true)) return;
  asio::post(socket_.get_executor(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->flush();
  });
}

void Session::flush() {
  is_flush_due_ = false;
  for (std::size_t written = 0; is_open_ && !is_writing_;) {
    if (output_.is_empty()) multiplexer_.flush(output_);
    if (output_.is_empty()) break;
    if (written >= written_in_turn_bytes) return flush_soon();
    std::error_code error;
    const std::size_t size = socket_.write_some(output_.buffers(), error);
    output_.drop(size);
    written += size;
    if (error == asio::error::would_block) {
      is_writing_ = true;
      transport::spawn(socket_.get_executor(), shared_from_this(), &Session::write_rest,
                       "writing to an HTTP/2 session");
    } else if (error) {
      return close();
    }
  }
  if (is_open_ && !is_writing_ && !ends_at_ && multiplexer_.is_over()) {
    std::error_code ignored;
    socket_.shutdown(transport::Stream::Socket::shutdown_send, ignored);
    ends_at_ = Clock::now() + limits_.linger_within;
    watch_timer_.cancel();
  }
  count_memory();
}

asio::awaitable<void> Session::write_rest() {
  const auto buffers = output_.buffers();
  std::error_code error;
  {
    const Deadline deadline(socket_, limits_.write_within);
    std::size_t size = 0;
    std::tie(error, size) = co_await socket_.async_write_some(buffers, as_result);
    if (is_open_) output_.drop(size);
  }
  is_writing_ = false;
  if (error) co_return close();
  memory_.moved();
  flush();
}

// The last word of whoever calls it: this connection may be the one that gives way.
void Session::count_memory() {
  if (share_) share_->update(multiplexer_.unanswered_bytes(), false);
  if (is_open_) memory_.hold(multiplexer_.held_bytes() + output_.bytes());
}

// ---- time

asio::awaitable<void> Session::watch_loop() {
  while (is_open_) {
    watched_until_ = next_look();
    watch_timer_.expires_at(watched_until_);
    co_await watch_timer_.async_wait(as_result);
    if (is_open_) look(Clock::now());
  }
}

Session::Clock::time_point Session::next_look() const {
  if (ends_at_) return *ends_at_;
  const auto silent = pinged_ ? *pinged_ + limits::ping_answered_within : last_input_ + limits::ping_after;
  auto next = silent;
  if (!is_going_away_) next = std::min(next, idle_since() + limits_.idle_within);
  if (multiplexer_.has_calls()) next = std::min(next, Clock::now() + limits_.packet_within / 4);
  if (multiplexer_.owes_ping()) next = std::min(next, last_input_ + limits::ping_owed_max);
  return std::min(next, multiplexer_.next_end().value_or(next));
}

Session::Clock::time_point Session::idle_since() const {
  return std::max(last_busy_, multiplexer_.last_call());
}

void Session::look(Clock::time_point now) {
  if (multiplexer_.has_calls()) last_busy_ = now;
  const bool is_gone = pinged_ && now - *pinged_ >= limits::ping_answered_within;
  if (is_gone || (ends_at_ && now >= *ends_at_)) return close();
  multiplexer_.end_overdue(now, limits_.packet_within);
  if (multiplexer_.owes_ping() && now - last_input_ >= limits::ping_owed_max) {
    multiplexer_.answer_ping();
    flush_soon();
  }
  if (!pinged_ && now - last_input_ >= limits::ping_after) {
    pinged_ = now;
    multiplexer_.ping();
  }
  if (is_going_away_ || now - idle_since() < limits_.idle_within) return;
  is_going_away_ = true;
  multiplexer_.go_away();
}

}  // namespace bellwether::grpc
