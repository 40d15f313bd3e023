#include "api/syslog/session.hpp"

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <variant>

#include "api/syslog/limits.hpp"
#include "base/step_name.hpp"
#include "base/wall_clock.hpp"
#include "service/token_audit.hpp"
#include "service/topic_service.hpp"
#include "transport/refusal.hpp"
#include "transport/reset_on_close.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::syslog {
namespace {

using service::Service;
using transport::as_result;
using transport::Clock;
using transport::Deadline;

const StepName syslog_step("syslog");

}  // namespace

Session::Session(transport::Stream stream, const transport::Standing& standing, Service& service,
                 std::string log, std::shared_ptr<Sessions> all, const transport::ConnectionLimits& limits,
                 std::shared_ptr<transport::MemoryBudget> memory)
    : socket_(std::move(stream)),
      sender_(transport::peer_address(socket_).to_string()),
      grant_(standing.grant ? std::make_shared<const access::Grant>(*standing.grant) : nullptr),
      service_(service),
      log_(std::move(log)),
      all_(std::move(all)),
      limits_(limits),
      memory_(std::move(memory),
              [this] {
                drop(ErrorCode::busy, "its record is unfinished, and this node's memory for clients is full");
              }),
      wakeup_(socket_.get_executor()) {
  transport::set_stream_options(socket_.socket());
  all_->open.insert(this);
  follow_phase();
}

Session::~Session() { all_->open.erase(this); }

void Session::start() {
  if (all_->phase == Phase::stopped) return drop(ErrorCode::leaving, "this node is stopping");
  const auto executor = socket_.get_executor();
  transport::spawn(executor, shared_from_this(), &Session::run, "a syslog session");
}

// ---- the end

// The listener has only these two reasons to call this function.
void Session::close() {
  if (grant_ && grant_->has_ended(wall_clock_ms()))
    return drop(ErrorCode::refused, "its certificate or token has expired");
  drop(ErrorCode::busy, "this node has reached its connection limit");
}

void Session::dismiss() { drop(ErrorCode::refused, "its certificate or token is no longer accepted"); }

void Session::drop(ErrorCode code, const std::string& why) {
  const Unstored lost = abandon();
  if (!lost.is_empty())
    refuse(code, "the connection is closed, and " + lost.text() + " are lost: " + why, true);
}

Unstored Session::abandon() {
  if (!std::exchange(is_open_, false)) return {};
  Unstored lost = std::exchange(in_hand_, {});
  lost.unread_bytes = framer_.held_bytes() + unread_bytes();
  framer_.release();
  memory_.hold(0);
  close_socket();
  wakeup_.notify();
  all_->open.erase(this);
  place.reset();
  return lost;
}

void Session::close_socket() {
  if (!has_sender_closed_) transport::reset_on_close(socket_.socket());
  std::error_code ignored;
  socket_.close(ignored);
}

// With TLS the socket's bytes may be a mere goodbye, and OpenSSL may hold records that the socket no longer has.
std::size_t Session::unread_bytes() {
  if (!socket_.is_open()) return 0;
  std::error_code ignored;
  std::size_t in_socket = socket_.socket().available(ignored);
  if (socket_.tls() != nullptr)
    in_socket = socket_.tls()->peek().bytes > 0 ? std::max<std::size_t>(in_socket, 1) : 0;
  return socket_.seen().size() + in_socket;
}

bool Session::has_read_last_bytes() { return all_->phase == Phase::ending && unread_bytes() == 0; }

// The end is sent without TLS's close_notify. rsyslog peeks at its socket before it writes, and takes any byte there
// as a sign that the connection is alive.
void Session::follow_phase() {
  std::error_code ignored;
  if (all_->phase == Phase::draining)
    socket_.socket().shutdown(transport::Stream::Socket::shutdown_send, ignored);
  if (all_->phase == Phase::ending) socket_.cancel(ignored);
}

// ---- bytes come in

asio::awaitable<void> Session::run() {
  for (bool goes_on = true; goes_on;) {
    if (all_->phase < Phase::ending) co_await wait_for_bytes();
    const std::size_t bytes_max =
        all_->phase == Phase::running ? limits::read_bytes : limits::drain_read_bytes;
    const transport::Semaphore::Permit permit =
        all_->places.acquire(bytes_max / limits::read_bytes, [this] { wakeup_.notify(); });
    while (is_open_ && !permit) co_await wakeup_.wait();
    if (!is_open_) break;
    syslog_step.begin();
    Records records;
    if (!has_read_last_bytes()) goes_on = read(records, bytes_max) && !is_late_;
    // The socket is closed before its last records are stored, so that the sender writes nothing into it meanwhile.
    if (has_read_last_bytes()) {
      close_socket();
      goes_on = false;
    }
    if (!framer_.is_within_record() || records.count() > 0) waited_ = {};
    if (!goes_on) framer_.finish(records);  // Whatever was read is stored before the connection is closed.
    report_cut_records();
    // This connection may have to give way here, and the log then names these records as lost, too.
    in_hand_ = {.records = records.count()};
    memory_.moved();
    memory_.hold(framer_.allocated_bytes());
    if (!is_open_) break;
    if (records.count() > 0) {
      co_await store(std::move(records));
    } else if (goes_on) {
      // The next read may not have to wait, and a stream without records must not hold up the thread.
      co_await asio::post(socket_.get_executor(), asio::use_awaitable);
    }
    goes_on = goes_on && is_open_;
  }
  abandon();
}

// Without a buffer: a connection that says nothing costs next to nothing. While this node does not read, since it has
// nowhere to store what it has, a record's time stands still.
asio::awaitable<void> Session::wait_for_bytes() {
  const auto began = Clock::now();
  const bool is_within_record = framer_.is_within_record();
  std::optional<Deadline> deadline;
  if (is_within_record) {
    const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(limits_.packet_within - waited_);
    deadline.emplace(socket_.get_executor(), std::max(left, std::chrono::milliseconds(0)), [this] {
      is_late_ = true;
      std::error_code ignored;
      socket_.cancel(ignored);
    });
  }
  co_await socket_.wait_for_input();
  if (is_within_record) waited_ += Clock::now() - began;
  if (is_late_ && is_open_) {
    refuse(ErrorCode::bad_packet,
           "a record did not arrive completely in time. It is stored as it came, and the connection is "
           "closed; records end with a line break or NUL, or have their length in front");
  }
}

bool Session::read(Records& records, std::size_t bytes_max) {
  std::string bytes(bytes_max, '\0');
  std::error_code error;
  socket_.non_blocking(true, error);
  const std::size_t size = socket_.read_some(asio::buffer(bytes), error);
  framer_.feed(std::string_view(bytes).substr(0, size), records);
  has_sender_closed_ = error && error != asio::error::would_block;
  return !has_sender_closed_;
}

void Session::report_cut_records() {
  for (auto cut = framer_.take_cut(); cut > 0; --cut)
    refuse(ErrorCode::too_large, "a record is longer than 64 KiB: its end is left out", true);
}

void Session::refuse(ErrorCode code, const std::string& what, bool is_loss) {
  service_.on_refused(Service::Speaker::syslog, code);
  all_->refusals.say(sender_, what, Clock::now(), is_loss ? std::optional(code) : std::nullopt);
}

// ---- and are stored

asio::awaitable<void> Session::store(Records records) {
  AppendRequest request = records.take();
  request.to.log = log_;
  while (is_open_) {
    AppendRequest again = request;
    const Packet answer = co_await append(std::move(again));
    const auto* error = std::get_if<ErrorAnswer>(&answer);
    if (error == nullptr || !is_open_) break;
    in_hand_.last_error = error->message;
    if (error->cause == ErrorAnswer::Cause::missing_permission)
      service::audit_refusal(service_.audit_trail(), {grant_, sender_, "syslog"}, "an append",
                             error->message);
    const bool is_lost = is_final(error->code);
    refuse(error->code,
           error->message + (is_lost ? "; the received records are lost, and the connection is closed"
                                     : "; the received records are kept and retried, and this sender waits "
                                       "until they are stored"),
           is_lost);
    if (is_lost) {
      abandon();
    } else {
      co_await pause();
    }
  }
  in_hand_ = {};
}

asio::awaitable<Packet> Session::append(AppendRequest request) {
  if (service_.logs() == nullptr) co_return Packet(service::not_joined_yet());
  const auto answered = std::make_shared<std::optional<Packet>>();
  auto done = [self = shared_from_this(), answered](const Packet& answer) {
    *answered = answer;
    self->wakeup_.notify();
  };
  const service::Actor actor{grant_, sender_, "syslog"};
  service_.logs()->append(
      std::move(request), grant_,
      service::auditing_creation(service_, actor, log_,
                                 service::OnReply<Appended>(service::to_packet(std::move(done)))));
  while (!*answered && is_open_) co_await wakeup_.wait();
  if (!*answered) co_return Packet(ErrorAnswer{});  // nobody hears it any more
  co_return std::move(**answered);
}

asio::awaitable<void> Session::pause() {
  asio::steady_timer timer(socket_.get_executor(), limits::again_after);
  co_await timer.async_wait(as_result);
}

}  // namespace bellwether::syslog
