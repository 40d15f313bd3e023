#include "transport/dial.hpp"

#include <algorithm>
#include <asio/error.hpp>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "transport/address.hpp"
#include "transport/close_on_exec.hpp"
#include "transport/coroutine.hpp"
#include "transport/look_up.hpp"

namespace bellwether::transport {
namespace {

// When a port of this machine is dialled that nobody listens on, the system may choose that very port for our end: the
// connection is then one with itself.
bool is_with_itself(const asio::ip::tcp::socket& socket) {
  std::error_code local_error;
  std::error_code remote_error;
  const bool is_same = socket.local_endpoint(local_error) == socket.remote_endpoint(remote_error);
  return !local_error && !remote_error && is_same;
}

// A client chooses the host of a health check, so the number of its addresses must not decide how many sockets are open.
constexpr std::size_t vetted_sockets_max = 2;

// Often all addresses of one family are unreachable (RFC 8305, section 4).
void alternate_families(std::vector<asio::ip::address>& addresses) {
  for (auto at = addresses.begin(); at != addresses.end(); ++at) {
    const auto other =
        std::find_if(at + 1, addresses.end(), [&](const auto& each) { return each.is_v6() != at->is_v6(); });
    if (other == addresses.end()) return;
    std::rotate(at + 1, other, other + 1);
  }
}

}  // namespace

// What the look-up, the timer and the sockets share. Each of their handlers keeps it alive, and finds it over if it comes late.
struct Dial::Attempt : std::enable_shared_from_this<Attempt> {
  using Socket = std::shared_ptr<asio::ip::tcp::socket>;

  explicit Attempt(const asio::any_io_executor& its_executor)
      : executor(its_executor), next_address(its_executor), ended(its_executor) {}

  void begin(const std::string& address);
  void try_next();
  void drop_repeated();
  void on_connected(const Socket& socket, const asio::ip::address& address, std::error_code why_not);
  void end(std::error_code why);

  asio::any_io_executor executor;
  asio::steady_timer next_address;
  Wakeup ended;
  std::string host;
  std::uint16_t port = 0;
  std::vector<asio::ip::address> addresses;
  std::size_t tried = 0;           // of addresses
  std::vector<Socket> connecting;  // side by side
  // Beyond this number, a new socket takes the place of the oldest.
  std::size_t connecting_max = SIZE_MAX;
  std::optional<std::chrono::milliseconds> repeats_every;
  // Each repetition takes the place of the one before. The first tries stay, since their way may only be long.
  Socket repeated;
  std::optional<asio::ip::address> reached;
  std::optional<asio::ip::tcp::socket> connected;
  std::error_code error;
  bool is_over = false;
};

void Dial::Attempt::begin(const std::string& address) {
  if (is_over) return;
  const auto where = parse_address(address);
  if (!where) return end(where.error().code);
  host = where->host;
  port = where->port;
  LookUps::of(executor).start(host, [self = shared_from_this()](const LookUps::Answer& answer) {
    if (self->is_over) return;
    if (answer.error) return self->end(answer.error);
    self->addresses = answer.addresses;
    self->try_next();
  });
}

void Dial::Attempt::try_next() {
  const bool is_repetition = tried >= addresses.size();
  if (is_over || addresses.empty() || (is_repetition && !repeats_every)) return;
  const asio::ip::address address = addresses[tried++ % addresses.size()];
  auto socket = std::make_shared<asio::ip::tcp::socket>(executor);
  if (is_repetition) {
    drop_repeated();
    repeated = socket;
  } else {
    connecting.push_back(socket);
  }
  if (connecting.size() > connecting_max) {
    std::error_code ignored;
    connecting.front()->close(ignored);
    connecting.erase(connecting.begin());
  }
  auto on_end = [self = shared_from_this(), socket, address](std::error_code why_not) {
    self->on_connected(socket, address, why_not);
  };
  const asio::ip::tcp::endpoint endpoint(address, port);
  if (const std::error_code not_opened = open_close_on_exec(*socket, endpoint.protocol())) {
    asio::post(executor, [on_end, not_opened] { on_end(not_opened); });
  } else {
    socket->async_connect(endpoint, std::move(on_end));
  }
  next_address.expires_after(tried < addresses.size() ? next_address_after
                                                      : repeats_every.value_or(next_address_after));
  next_address.async_wait([self = shared_from_this()](std::error_code is_cancelled) {
    if (!is_cancelled) self->try_next();
  });
}

void Dial::Attempt::drop_repeated() {
  std::error_code ignored;
  if (repeated) repeated->close(ignored);
  repeated.reset();
}

void Dial::Attempt::on_connected(const Socket& socket, const asio::ip::address& address,
                                 std::error_code why_not) {
  if (is_over) return;
  if (socket == repeated) {
    repeated.reset();
  } else if (std::erase(connecting, socket) == 0) {
    return;  // a dropped socket
  }
  if (!why_not && is_with_itself(*socket)) why_not = asio::error::connection_refused;
  if (!why_not) {
    reached = address;
    connected = std::move(*socket);
    if (addresses.size() > 1) LookUps::of(executor).note_worked(host, address);
    return end({});
  }
  if (tried < addresses.size()) return try_next();
  if (connecting.empty()) end(why_not);
}

void Dial::Attempt::end(std::error_code why) {
  if (std::exchange(is_over, true)) return;
  error = why;
  next_address.cancel();
  std::error_code ignored;
  for (const Socket& socket : connecting) socket->close(ignored);
  connecting.clear();
  drop_repeated();
  ended.notify();
}

Dial::Dial(const asio::any_io_executor& executor) : attempt_(std::make_shared<Attempt>(executor)) {}

Dial::~Dial() { cancel(); }

asio::awaitable<Dial::Outcome> Dial::connect(std::string address) {
  attempt_->begin(address);
  return outcome_of(attempt_);
}

asio::awaitable<Dial::Outcome> Dial::connect(HostAndPort where, std::vector<asio::ip::address> addresses) {
  if (addresses.empty()) attempt_->end(asio::error::host_not_found);
  alternate_families(addresses);
  attempt_->host = std::move(where.host);
  attempt_->port = where.port;
  attempt_->addresses = std::move(addresses);
  attempt_->connecting_max = vetted_sockets_max;
  attempt_->try_next();
  return outcome_of(attempt_);
}

asio::awaitable<Dial::Outcome> Dial::outcome_of(std::shared_ptr<Attempt> attempt) {
  while (!attempt->is_over) co_await attempt->ended.wait();
  if (!attempt->connected) co_return std::unexpected(attempt->error);
  Outcome socket(*std::move(attempt->connected));
  co_return std::move(socket);
}

void Dial::repeat_every(std::chrono::milliseconds pause) { attempt_->repeats_every = pause; }

void Dial::cancel() {
  attempt_->end(asio::error::operation_aborted);
  if (!attempt_->connected) return;
  attempt_->connected.reset();  // made already, and not yet handed to whoever waits for connect()
  attempt_->error = asio::error::operation_aborted;
}

void Dial::note_useless() {
  if (attempt_->reached && attempt_->addresses.size() > 1)
    LookUps::of(attempt_->executor).note_useless(attempt_->host, *attempt_->reached);
}

}  // namespace bellwether::transport
