#include "transport/peer_link.hpp"

#include <asio/steady_timer.hpp>
#include <chrono>
#include <optional>
#include <random>
#include <utility>
#include <variant>

#include "base/wall_clock.hpp"
#include "transport/address.hpp"
#include "transport/backoff.hpp"
#include "transport/coroutine.hpp"
#include "transport/link_session.hpp"
#include "transport/replicas.hpp"

namespace bellwether::transport {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds attempt_within{2'000};
constexpr milliseconds reconnect_within{50};  // E15
constexpr milliseconds looks_every{100};      // E20
// With heavy loss a few bytes pass between two timeouts, which does not make the link usable (E21).
constexpr milliseconds stuck_for{350};
// A name that takes longer to look up counts as leading nowhere for one attempt.
constexpr milliseconds name_known_within{250};
// A node listens for almost a second before it creates a cluster, and has to be dialled within that time.
constexpr Backoff::Range retries{milliseconds(50), milliseconds(500)};
// A member that does not know this node yet soon will.
constexpr Backoff::Range retries_after_refusal{milliseconds(250), milliseconds(5'000)};

}  // namespace

// One coroutine for the life of the link: dial, greet, read until it is lost, and again. A second one watches whether the
// packets arrive.
struct PeerLink::Impl : std::enable_shared_from_this<Impl> {
  Impl(asio::io_context& io, std::string address, Hello hello, Events events);

  asio::awaitable<void> run();
  asio::awaitable<void> watch();
  asio::awaitable<void> replace_stalled();
  asio::awaitable<bool> dial(std::shared_ptr<LinkSession> session, milliseconds within);
  asio::awaitable<bool> establish();
  asio::awaitable<void> read_until_lost();
  asio::awaitable<void> choose_next_address();
  asio::awaitable<void> pause(Clock::time_point since);
  void on_hello_refused(const ErrorAnswer& why);
  void on_refused(const ErrorAnswer& why);
  void report_down();
  void close();

  asio::io_context& io_;
  std::string address_;
  std::string last_reached_;
  Hello hello_;
  Events events_;
  asio::steady_timer pause_timer_;
  asio::steady_timer watch_timer_;
  Backoff retry_{retries, std::random_device{}()};
  Backoff refused_retry_{retries_after_refusal, std::random_device{}()};
  std::shared_ptr<LinkSession> session_;
  std::shared_ptr<LinkSession> dialled_beside_;  // a stalled session
  std::shared_ptr<LinkSession> successor_;       // connected, not greeted
  milliseconds round_trip_{0};
  Clock::time_point stuck_until_;
  bool is_stuck_ = false;
  bool is_stalled_ = false;
  // Packets were lost since the last connection was made, so a refusal may come from a firewall.
  bool has_stalled_ = false;
  bool is_down_ = false;
  bool is_closed_ = false;
  bool is_up_ = false;
  bool is_reported_up_ = false;   // stays while a lost connection is replaced at once
  bool is_refused_ = false;       // by the last attempt
  bool is_plain_ = false;         // without TLS, as worked last
  bool is_without_name_ = false;  // this attempt dials last_reached_
};

PeerLink::Impl::Impl(asio::io_context& io, std::string address, Hello hello, Events events)
    : io_(io),
      address_(std::move(address)),
      hello_(std::move(hello)),
      events_(std::move(events)),
      pause_timer_(io),
      watch_timer_(io) {}

asio::awaitable<void> PeerLink::Impl::run() {
  while (!is_closed_) {
    Clock::time_point began = Clock::now();
    const bool is_established = co_await establish();
    if (is_established) {
      is_without_name_ = false;  // the member may have moved when the connection is lost
      co_await read_until_lost();
      if (!is_refused_) continue;  // the immediate reconnect
      began = Clock::now();
    }
    report_down();
    if (!is_closed_) co_await choose_next_address();
    if (!is_closed_) co_await pause(began);
  }
}

asio::awaitable<void> PeerLink::Impl::watch() {
  while (!is_closed_) {
    watch_timer_.expires_after(looks_every);
    co_await watch_timer_.async_wait(as_result);
    if (!is_up_) continue;
    const PathState path = session_->path();
    round_trip_ = path.round_trip;
    if (path.is_stuck) stuck_until_ = Clock::now() + stuck_for;
    const bool is_stuck = Clock::now() < stuck_until_;
    if (std::exchange(is_stuck_, is_stuck) != is_stuck) events_.on_stuck(is_stuck);
    if (is_closed_) break;
    if (!std::exchange(is_stalled_, path.is_stalled) && is_stalled_) events_.on_stalled();
    if (is_stalled_ && !is_closed_) co_await replace_stalled();
  }
}

// The old connection stays until a new one is made, since TCP may still get through and then nothing is lost. The other
// side closes the old connection when it hears the hello on the new one.
asio::awaitable<void> PeerLink::Impl::replace_stalled() {
  dialled_beside_ = std::make_shared<LinkSession>(io_);
  const bool is_connected = co_await dial(dialled_beside_, attempt_within);
  auto dialled = std::exchange(dialled_beside_, nullptr);
  if (!is_connected || !is_up_ || !session_->path().is_stalled) co_return;
  successor_ = std::move(dialled);
  session_->close();
}

asio::awaitable<bool> PeerLink::Impl::dial(std::shared_ptr<LinkSession> session, milliseconds within) {
  std::string address = is_without_name_ ? last_reached_ : address_;
  const std::error_code error =
      co_await session->connect(std::move(address), within + 2 * round_trip_, looks_every + round_trip_);
  has_stalled_ = error && (has_stalled_ || is_stalled_);
  is_down_ = error == asio::error::connection_refused && !has_stalled_;
  // A machine that refuses a connection gets the packets.
  if (!error || error == asio::error::connection_refused) is_stalled_ = false;
  co_return !error;
}

asio::awaitable<bool> PeerLink::Impl::establish() {
  is_refused_ = false;
  const bool is_successor = successor_ != nullptr;
  session_ = is_successor ? std::exchange(successor_, nullptr) : std::make_shared<LinkSession>(io_);
  const auto session = session_;
  // Only a connection that was lost hints at a death. One that this node has replaced is in no hurry.
  const milliseconds within = is_reported_up_ && !is_successor ? reconnect_within : attempt_within;
  if (!is_successor) {
    const bool is_connected = co_await dial(session, within);
    if (!is_connected) co_return false;
  }
  round_trip_ = session->path().round_trip;
  Hello hello = hello_;
  hello.clock_ms = wall_clock_ms();
  // TLS takes one round trip and the hello another.
  const std::optional<Packet> first =
      co_await session->greet(std::move(hello), within + 3 * round_trip_, !is_plain_);
  // While a cluster is being closed to strangers, some members have no secret yet.
  if (!is_closed_ && session->needs_plain() && !std::exchange(is_plain_, true)) {
    const bool is_established = co_await establish();
    co_return is_established;
  }
  if (is_closed_) co_return false;
  if (first && std::holds_alternative<Hello>(*first)) {
    is_up_ = is_reported_up_ = true;
    retry_.reset();
    refused_retry_.reset();
    if (std::string remote = session->remote(); !remote.empty()) last_reached_ = std::move(remote);
    events_.on_up(std::get<Hello>(*first));
    co_return true;
  }
  session->note_useless();
  session->close();
  if (first && std::holds_alternative<ErrorAnswer>(*first)) on_hello_refused(std::get<ErrorAnswer>(*first));
  co_return false;
}

asio::awaitable<void> PeerLink::Impl::read_until_lost() {
  const auto session = session_;
  while (!is_closed_ && !is_refused_) {
    std::optional<Packet> packet = co_await session->read();
    if (!packet) break;
    if (is_closed_) break;
    if (std::holds_alternative<ErrorAnswer>(*packet)) {
      on_refused(std::get<ErrorAnswer>(*packet));
    } else {
      events_.on_packet(*std::move(packet));
    }
  }
  is_up_ = false;
  session->close();
}

asio::awaitable<void> PeerLink::Impl::choose_next_address() {
  if (std::exchange(is_without_name_, false) || last_reached_.empty()) co_return;
  const auto where = parse_address(address_);
  if (!where) co_return;
  std::string host = where->host;
  const auto found = co_await addresses_of(std::move(host), name_known_within);
  is_without_name_ = !found || found->empty();
}

// The pause counts from the beginning of the attempt, so that a machine that does not answer is dialled without a break.
asio::awaitable<void> PeerLink::Impl::pause(Clock::time_point since) {
  Backoff& backoff = is_refused_ ? refused_retry_ : retry_;
  pause_timer_.expires_at(since + backoff.next());
  co_await pause_timer_.async_wait(as_result);
}

// Whoever is at a former address of the member does not speak for the member. The two refusals that count there are given only
// after the hello's cluster and member have proved right (node/links/hello_check.hpp).
void PeerLink::Impl::on_hello_refused(const ErrorAnswer& why) {
  const bool is_of_the_member = why.code == ErrorCode::removed || why.code == ErrorCode::id_in_use;
  if (!is_without_name_ || is_of_the_member) return on_refused(why);
  if (why.code == ErrorCode::wrong_cluster || why.code == ErrorCode::wrong_node) last_reached_.clear();
}

void PeerLink::Impl::on_refused(const ErrorAnswer& why) {
  is_refused_ = true;
  is_up_ = false;
  report_down();
  if (!is_closed_) events_.on_refused(why);
}

void PeerLink::Impl::report_down() {
  is_plain_ = false;
  if (is_closed_ || !is_reported_up_) return;
  is_reported_up_ = false;
  events_.on_down();
}

void PeerLink::Impl::close() {
  is_closed_ = true;
  is_up_ = false;
  if (session_) session_->close();
  if (dialled_beside_) dialled_beside_->close();
  pause_timer_.cancel();
  watch_timer_.cancel();
}

PeerLink::PeerLink(asio::io_context& io, std::string address, Hello hello, Events events)
    : impl_(std::make_shared<Impl>(io, std::move(address), std::move(hello), std::move(events))) {
  spawn(io.get_executor(), impl_, &Impl::run, "a link to a member");
  spawn(io.get_executor(), impl_, &Impl::watch, "watching a link to a member");
}

PeerLink::~PeerLink() { impl_->close(); }

void PeerLink::set_address(std::string address) { impl_->address_ = std::move(address); }
void PeerLink::retry_now() { impl_->pause_timer_.cancel(); }

void PeerLink::send(EncodedPacket packet) {
  if (!is_up() || output_bytes() + packet.bytes() > output_bytes_max) return;
  impl_->session_->send(std::move(packet), Lane::bulk);
}

void PeerLink::send_first(EncodedPacket packet) {
  if (!is_up() || output_bytes() + packet.bytes() > output_bytes_max) return;
  impl_->session_->send(std::move(packet), Lane::urgent);
}

const std::string& PeerLink::last_reached() const { return impl_->last_reached_; }
void PeerLink::set_last_reached(std::string address) { impl_->last_reached_ = std::move(address); }
bool PeerLink::is_without_name() const { return impl_->is_without_name_; }

bool PeerLink::is_up() const { return impl_->is_up_; }
bool PeerLink::is_stalled() const { return impl_->is_stalled_; }
bool PeerLink::is_down() const { return impl_->is_down_; }
std::size_t PeerLink::output_bytes() const { return is_up() ? impl_->session_->output_bytes() : 0; }

}  // namespace bellwether::transport
