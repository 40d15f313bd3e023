#include "api/syslog/session.hpp"

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/steady_timer.hpp>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <variant>

#include "api/syslog/limits.hpp"
#include "base/step_name.hpp"
#include "service/topic_service.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::syslog {
namespace {

using service::Service;
using transport::as_result;
using transport::Clock;
using transport::Deadline;

const StepName syslog_step("syslog");

// Sent again it would be refused again.
bool is_final(ErrorCode code) {
  return code == ErrorCode::bad_packet || code == ErrorCode::too_large || code == ErrorCode::refused ||
         code == ErrorCode::removed;
}

// Empty if the connection is gone already.
std::string address_of(const asio::ip::tcp::socket& socket) {
  std::error_code error;
  const auto endpoint = socket.remote_endpoint(error);
  return error ? std::string() : endpoint.address().to_string();
}

}  // namespace

Session::Session(transport::Stream stream, const transport::Standing& standing, Service& service,
                 std::string log, std::shared_ptr<transport::Semaphore> places,
                 std::shared_ptr<RefusalLog> refusals, const transport::ConnectionLimits& limits)
    : socket_(std::move(stream)),
      sender_(address_of(socket_.socket())),
      grant_(standing.grant ? std::make_shared<const access::Grant>(*standing.grant) : nullptr),
      service_(service),
      log_(std::move(log)),
      places_(std::move(places)),
      refusals_(std::move(refusals)),
      limits_(limits),
      wakeup_(socket_.get_executor()) {}

void Session::start() {
  transport::set_stream_options(socket_.socket());
  const auto executor = socket_.get_executor();
  transport::spawn(executor, shared_from_this(), &Session::run, "a syslog session");
}

void Session::close() {
  if (!std::exchange(is_open_, false)) return;
  std::error_code ignored;
  socket_.close(ignored);
  wakeup_.notify();
  place.reset();
}

asio::awaitable<void> Session::run() {
  for (bool goes_on = true; goes_on;) {
    co_await wait_for_bytes();
    const transport::Semaphore::Permit permit = places_->acquire(1, [this] { wakeup_.notify(); });
    while (is_open_ && !permit) co_await wakeup_.wait();
    if (!is_open_) break;
    syslog_step.begin();
    Records records;
    goes_on = read(records) && !is_late_;
    if (!framer_.is_within_record() || records.count() > 0) waited_ = {};
    if (!goes_on) framer_.finish(records);  // Whatever was read is stored before the connection is closed.
    report_cut_records();
    if (records.count() > 0) co_await store(std::move(records));
    goes_on = goes_on && is_open_;
  }
  close();
}

// ---- bytes come in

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

bool Session::read(Records& records) {
  std::string bytes(limits::read_bytes, '\0');
  std::error_code error;
  socket_.non_blocking(true, error);
  const std::size_t size = socket_.read_some(asio::buffer(bytes), error);
  framer_.feed(std::string_view(bytes).substr(0, size), records);
  return !error || error == asio::error::would_block;
}

void Session::report_cut_records() {
  for (auto cut = framer_.take_cut(); cut > 0; --cut)
    refuse(ErrorCode::too_large, "a record is longer than 64 KiB: its end is left out");
}

void Session::refuse(ErrorCode code, const std::string& what) {
  service_.on_refused(Service::Speaker::syslog, code);
  refusals_->say(sender_, what, Clock::now());
}

// ---- and are stored

asio::awaitable<void> Session::store(Records records) {
  AppendRequest request = records.take();
  request.to.log = log_;
  while (is_open_) {
    AppendRequest again = request;
    const Packet answer = co_await append(std::move(again));
    const auto* error = std::get_if<ErrorAnswer>(&answer);
    if (error == nullptr || !is_open_) co_return;
    const bool is_lost = is_final(error->code);
    refuse(error->code,
           error->message + (is_lost ? "; the received records are lost, and the connection is closed"
                                     : "; the received records are kept and retried, and this sender waits "
                                       "until they are stored"));
    if (is_lost) co_return close();
    co_await pause();
  }
}

asio::awaitable<Packet> Session::append(AppendRequest request) {
  if (service_.logs() == nullptr) co_return Packet(service::not_joined_yet());
  const auto answered = std::make_shared<std::optional<Packet>>();
  auto done = [self = shared_from_this(), answered](const Packet& answer) {
    *answered = answer;
    self->wakeup_.notify();
  };
  service_.logs()->append(std::move(request), grant_, service::to_packet(std::move(done)));
  while (!*answered && is_open_) co_await wakeup_.wait();
  if (!*answered) co_return Packet(ErrorAnswer{});  // nobody hears it any more
  co_return std::move(**answered);
}

asio::awaitable<void> Session::pause() {
  asio::steady_timer timer(socket_.get_executor(), limits::again_after);
  co_await timer.async_wait(as_result);
}

}  // namespace bellwether::syslog
