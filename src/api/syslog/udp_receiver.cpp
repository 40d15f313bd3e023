#include "api/syslog/udp_receiver.hpp"

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/post.hpp>
#include <utility>
#include <variant>

#include "access/grant.hpp"
#include "api/syslog/udp_socket.hpp"
#include "base/step_name.hpp"
#include "service/token_audit.hpp"
#include "service/topic_service.hpp"

namespace bellwether::syslog {
namespace {

using asio::ip::udp;

const StepName udp_step("syslog");
// Every other request waits this long in each turn of the event loop during a flood.
constexpr std::chrono::microseconds receive_turn{100};
constexpr std::uint32_t drops_counted_at_once_max = 10'000;

// At a secured node the appends need an owner, or any client could use their producer (SC24).
service::GrantPtr grant_for(const UdpSettings& settings) {
  if (!settings.senders) return nullptr;
  return std::make_shared<const access::Grant>(access::Grant::read("syslog-udp append").value());
}

}  // namespace

UdpReceiver::UdpReceiver(udp::socket socket, service::Service& service, std::string topic,
                         UdpSettings settings)
    : socket_(std::move(socket)),
      service_(service),
      topic_(std::move(topic)),
      settings_(std::move(settings)),
      grant_(grant_for(settings_)),
      retry_timer_(socket_.get_executor()),
      buffer_(limits::record_bytes_max, '\0') {}

void UdpReceiver::start() {
  std::error_code ignored;
  if (settings_.stores)
    socket_.set_option(udp::socket::receive_buffer_size(limits::udp_socket_bytes), ignored);
  transport::start_coroutine(socket_.get_executor(), [self = shared_from_this()] { return self->receive(); });
}

bool UdpReceiver::has_input() {
  std::error_code ignored;
  return queued_bytes_ > 0 || (settings_.stores && input_ != Input::ended && socket_.available(ignored) > 0);
}

void UdpReceiver::end_input() {
  std::error_code ignored;
  if (input_ == Input::open) input_ = socket_.available(ignored) > 0 ? Input::ending : Input::ended;
}

Unstored UdpReceiver::abandon() {
  input_ = Input::ended;
  Unstored unstored{.records = in_flight_ ? in_flight_->count : 0, .last_error = last_error_};
  for (const Records& batch : batches_) unstored.records += batch.count();
  batches_.clear();
  in_flight_.reset();
  queued_bytes_ = 0;
  count(ErrorCode::leaving, unstored.records);
  return unstored;
}

// ---- receiving

asio::awaitable<void> UdpReceiver::receive() {
  while (true) {
    const auto [error] = co_await socket_.async_wait(udp::socket::wait_read, transport::as_result);
    if (error) co_return;
    udp_step.begin();
    const auto end = transport::Clock::now() + receive_turn;
    while (receive_one() && transport::Clock::now() < end) {
    }
    if (std::error_code ignored; input_ == Input::ending && socket_.available(ignored) == 0)
      input_ = Input::ended;
    store_next();
    while (!count_kernel_drops()) co_await asio::post(socket_.get_executor(), asio::use_awaitable);
  }
}

bool UdpReceiver::receive_one() {
  udp::endpoint sender;
  std::error_code error;
  const std::size_t size = socket_.receive_from(asio::buffer(buffer_), sender, 0, error);
  const std::string_view datagram(buffer_.data(), size);
  if (begins_with_priority(datagram)) take(without_line_break(datagram), transport::plain(sender.address()));
  return !error;
}

void UdpReceiver::take(std::string_view record, const asio::ip::address& sender) {
  const auto drop = [&](ErrorCode reason, const char* why) {
    count(reason, 1);
    if (is_due(reason)) service_.warn("syslog by UDP from " + sender.to_string() + " is dropped: " + why);
  };
  const auto has_sender = [&](const transport::Network& network) { return network.has(sender); };
  if (!settings_.stores)
    return drop(ErrorCode::not_built, "start this node with --syslog-udp to store it, or send it by TCP");
  if (settings_.senders && std::ranges::none_of(*settings_.senders, has_sender))
    return drop(ErrorCode::refused, "a secured node takes datagrams only from the networks of --syslog-from");
  if (input_ == Input::ended) return drop(ErrorCode::leaving, "this node is stopping");
  const std::size_t bytes = Records::bytes_for(record);
  if (queued_bytes_ + bytes > settings_.queue_bytes_max) {
    return drop(
        ErrorCode::busy,
        "the queue is full, because the cluster does not store records as fast as they arrive. A sender "
        "that uses TCP would wait instead");
  }
  if (batches_.empty() || batches_.back().bytes().size() + bytes > limits::udp_append_bytes_max)
    batches_.emplace_back();
  batches_.back().add(record);
  queued_bytes_ += bytes;
}

bool UdpReceiver::count_kernel_drops() {
  const std::uint32_t uncounted = kernel_drops(socket_) - counted_kernel_drops_;
  if (uncounted == 0) return true;
  const std::uint32_t drops = std::min(uncounted, drops_counted_at_once_max);
  counted_kernel_drops_ += drops;
  count(settings_.stores ? ErrorCode::busy : ErrorCode::not_built, drops);
  if (settings_.stores && is_due(ErrorCode::busy)) {
    service_.warn(
        "syslog by UDP is dropped: the socket's buffer is full, because datagrams arrive faster than this "
        "node "
        "reads them. Raise net.core.rmem_max and restart the node, or send by TCP");
  }
  return drops == uncounted;
}

void UdpReceiver::count(ErrorCode reason, std::uint64_t datagrams) {
  for (; datagrams > 0; --datagrams) service_.on_refused(service::Service::Speaker::syslog, reason);
}

// Anybody can forge a datagram's sender, so the limit holds for all senders together.
bool UdpReceiver::is_due(ErrorCode reason) {
  const auto now = transport::Clock::now();
  const auto [logged, is_first] = logged_at_.try_emplace(reason, now);
  if (!is_first && now - logged->second < limits::named_again_after) return false;
  logged->second = now;
  return true;
}

// ---- storing

void UdpReceiver::store_next() {
  if (in_flight_ || batches_.empty()) return;
  in_flight_ = batches_.front().take();
  in_flight_->to.log = topic_;
  batches_.pop_front();
  send();
}

void UdpReceiver::send() {
  if (!in_flight_) return;
  if (service_.logs() == nullptr) return on_response(service::not_joined_yet());
  auto done = [self = shared_from_this()](const Packet& response) { self->on_response(response); };
  // A batch has the datagrams of many senders.
  const service::Actor actor{grant_, "any address", "syslog"};
  service::OnReply<Appended> respond = udp_step.bind(service::to_packet(std::move(done)));
  service_.logs()->append(*in_flight_, grant_,
                          service::auditing_creation(service_, actor, topic_, std::move(respond)));
}

// A failed attempt is not counted, so that the metric says how many datagrams were dropped.
void UdpReceiver::on_response(const Packet& response) {
  if (!in_flight_) return;
  const auto* error = std::get_if<ErrorAnswer>(&response);
  last_error_ = error == nullptr ? "" : error->message;
  if (error != nullptr && !is_final(error->code)) {
    // A full queue has the reason `busy`, and this line must not suppress the one about its losses.
    if (is_due(ErrorCode::retry))
      service_.warn("syslog by UDP waits in a queue, and is retried: " + error->message);
    retry_timer_.expires_after(limits::again_after);
    retry_timer_.async_wait([self = shared_from_this()](const std::error_code&) { self->send(); });
    return;
  }
  if (error != nullptr) {
    count(error->code, in_flight_->count);
    if (is_due(error->code)) service_.warn("syslog by UDP is dropped: " + error->message);
  }
  queued_bytes_ -= in_flight_->messages.size();
  in_flight_.reset();
  store_next();
}

}  // namespace bellwether::syslog
