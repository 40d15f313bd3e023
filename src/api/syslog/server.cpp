#include "api/syslog/server.hpp"

#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <utility>
#include <vector>

#include "api/syslog/udp_socket.hpp"
#include "service/token_audit.hpp"

namespace bellwether::syslog {
namespace {

constexpr std::chrono::milliseconds drain_poll_interval{2};
// Shutting a socket down takes the kernel some microseconds.
constexpr std::size_t shutdowns_at_once_max = 64;

}  // namespace

Server::Server(service::Service& service, asio::any_io_executor executor, Settings settings)
    : service_(service),
      executor_(std::move(executor)),
      settings_(std::move(settings)),
      sessions_(
          std::make_shared<Sessions>(transport::Semaphore(settings_.in_hand_max), RefusalLog(service))) {}

std::shared_ptr<transport::Session> Server::make(transport::Stream stream, transport::Standing standing,
                                                 std::shared_ptr<transport::MemoryBudget> memory) {
  return std::make_shared<Session>(std::move(stream), std::move(standing), service_, settings_.topic,
                                   sessions_, settings_.connections, std::move(memory));
}

std::error_code Server::open_udp(const asio::ip::udp::endpoint& endpoint, asio::ip::udp::socket* dns) {
  asio::ip::udp::socket socket(executor_);
  if (const std::error_code error = bind_udp(socket, endpoint, dns)) return error;
  udp_ = std::make_shared<UdpReceiver>(std::move(socket), service_, settings_.topic, settings_.udp);
  udp_->start();
  return {};
}

void Server::on_refused(const asio::ip::address& sender, ErrorCode reason, const std::string& why) {
  service_.on_refused(service::Service::Speaker::syslog, reason);
  sessions_->refusals.say(sender.to_string(), "the connection is closed, and its records are lost: " + why,
                          transport::Clock::now(), reason);
}

void Server::on_denied(const asio::ip::address& sender, const access::Grant& grant) {
  service::audit_refusal(service_.audit_trail(),
                         {std::make_shared<const access::Grant>(grant), sender.to_string(), "syslog"},
                         "an append", "the token of " + grant.name() + " lacks the permission append");
}

// ---- the stop

bool Server::has_input() { return !sessions_->open.empty() || (udp_ && udp_->has_input()); }

asio::awaitable<void> Server::drain() {
  const auto began = transport::Clock::now();
  co_await enter(Phase::draining);
  std::function<bool()> has_sessions = [this] { return !sessions_->open.empty(); };
  co_await wait_while(std::move(has_sessions), began + settings_.senders_close_within);
  if (!sessions_->open.empty()) {
    service_.warn("this node stops reading syslog, although " + std::to_string(sessions_->open.size()) +
                  " connections are still open, such as one from " + (*sessions_->open.begin())->sender() +
                  ". These senders have to reconnect, or their later records are lost");
  }
  if (udp_) udp_->end_input();
  co_await enter(Phase::ending);
  std::function<bool()> is_storing = [this] { return has_input(); };
  co_await wait_while(std::move(is_storing), began + settings_.drained_within);
  stop();
}

asio::awaitable<void> Server::enter(Phase phase) {
  if (sessions_->phase > phase) co_return;
  sessions_->phase = phase;
  std::vector<std::weak_ptr<Session>> all;
  for (Session* session : sessions_->open) all.push_back(session->weak_from_this());
  for (std::size_t at = 0; at < all.size(); ++at) {
    if (at > 0 && at % shutdowns_at_once_max == 0) co_await asio::post(executor_, asio::use_awaitable);
    if (const auto session = all[at].lock()) session->follow_phase();
  }
}

asio::awaitable<void> Server::wait_while(std::function<bool()> condition,
                                         transport::Clock::time_point until) {
  asio::steady_timer timer(executor_);
  while (condition() && transport::Clock::now() < until) {
    timer.expires_after(drain_poll_interval);
    co_await timer.async_wait(transport::as_result);
  }
}

void Server::stop() {
  sessions_->phase = Phase::stopped;
  Unstored dropped = udp_ ? udp_->abandon() : Unstored();
  std::string sender = "UDP";
  while (!sessions_->open.empty()) {
    const auto session = (*sessions_->open.begin())->shared_from_this();
    const Unstored unstored = session->abandon();
    if (unstored.is_empty()) continue;
    service_.on_refused(service::Service::Speaker::syslog, ErrorCode::leaving);
    dropped.add(unstored);
    sender = session->sender();
  }
  if (dropped.is_empty()) return;
  service_.warn("this node stops, and drops " + dropped.text() + " of syslog, some of it from " + sender +
                ": " +
                (dropped.last_error.empty() ? "the cluster has not stored it in time" : dropped.last_error));
}

}  // namespace bellwether::syslog
