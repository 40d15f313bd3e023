#include "client/member_connection.hpp"

#include <algorithm>
#include <asio/buffer.hpp>
#include <asio/co_spawn.hpp>
#include <asio/this_coro.hpp>
#include <exception>
#include <utility>

#include "client/describe.hpp"
#include "protocol/limits.hpp"
#include "transport/coroutine.hpp"
#include "transport/credential_problems.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::client {
namespace {

using transport::as_result;

// An answer may hold one message of the largest size and its header.
constexpr std::size_t answer_bytes_max = limits::peer_body_bytes_max;

}  // namespace

MemberConnection::MemberConnection(asio::any_io_executor executor, std::string address)
    : executor_(executor),
      address_(std::move(address)),
      socket_(executor),
      dial_(executor),
      watchdog_(executor),
      input_(answer_bytes_max) {}

asio::awaitable<Result<MemberConnection::Pointer>> MemberConnection::open(std::string address,
                                                                          std::chrono::milliseconds within) {
  auto executor = co_await asio::this_coro::executor;
  auto connection = std::make_shared<MemberConnection>(executor, address);
  Result<void> connected = co_await connection->connect(within, true);
  if (!connected && connected.error().code == std::errc::protocol_not_supported) {
    connection = std::make_shared<MemberConnection>(executor, address);
    connected = co_await connection->connect(within, false);
  }
  if (!connected) co_return std::unexpected(std::move(connected.error()));
  co_return connection;
}

asio::awaitable<Result<void>> MemberConnection::connect(std::chrono::milliseconds within, bool by_tls) {
  const auto self = shared_from_this();
  expect_answer(within);
  std::string target = address_;
  transport::Dial::Outcome connected = co_await dial_.connect(std::move(target));
  if (!connected) {
    answered();
    co_return broken(connected.error());
  }
  socket_ = *std::move(connected);
  transport::set_link_options(socket_.socket());
  Result<std::string> login = std::string();
  if (by_tls) login = co_await login_.begin(socket_);
  answered();
  const bool is_refused = !login && (login.error().code == std::errc::protocol_error ||
                                     login.error().code == std::errc::protocol_not_supported);
  if (is_refused) co_return failure(login.error().code, address_ + ": " + login.error().what);
  if (!login) co_return broken(login.error().code);
  if (!login->empty()) output_.push({*std::move(login), {}});
  co_return Result<void>();
}

void MemberConnection::send(const Packet& packet, std::string_view id) {
  output_.push(packet, id);
  if (writing_) return;
  writing_ = true;
  // Every message comes this way, and transport::start_coroutine() would allocate a std::function for it.
  asio::co_spawn(
      executor_, [self = shared_from_this()] { return self->write_loop(); },
      [](const std::exception_ptr& exception) { transport::rethrow_if_any(exception); });
}

asio::awaitable<void> MemberConnection::write_loop() {
  while (!output_.is_empty() && socket_.is_open()) {
    const auto buffers = output_.take_buffers();
    auto [error, written] = co_await socket_.async_write_some(buffers, as_result);
    // The reader learns of an error by itself: what the member said before it closed is worth reading first.
    output_.written(error ? output_.bytes() : written);
  }
  writing_ = false;
}

asio::awaitable<Result<void>> MemberConnection::receive() {
  const auto space = asio::buffer(input_.space().data(), input_.space().size());
  auto [error, size] = co_await socket_.async_read_some(space, as_result);
  if (error) {
    // The socket is still open unless this side has closed it.
    std::optional<Error> pending = socket_.is_open() ? login_.on_closed(address_) : std::nullopt;
    if (pending) co_return std::unexpected(*std::move(pending));
    co_return broken(error);
  }
  input_.grew(size);
  co_return Result<void>();
}

std::optional<Result<Tagged>> MemberConnection::take_received() {
  FrameReader::Next next = input_.next();
  if (std::holds_alternative<std::monostate>(next)) return std::nullopt;
  if (const auto* wrong = std::get_if<PacketError>(&next))
    return refusal("what came from " + address_, wrong->answer);
  Frame& frame = std::get<Frame>(next);
  auto decoded = decode(frame.header, std::move(frame.body));
  if (!decoded) return refusal("what came from " + address_, decoded.error().answer);
  auto* error = std::get_if<ErrorAnswer>(&decoded->packet);
  if (error == nullptr) {
    login_.on_accepted();
  } else if (auto pending = login_.on_error(address_, *error)) {
    return Result<Tagged>(std::unexpected(*std::move(pending)));
  } else if (error->code == ErrorCode::refused) {
    error->message += transport::CredentialProblems::of_process().remark();
  }
  return std::move(*decoded);
}

asio::awaitable<Result<Packet>> MemberConnection::ask(Packet request, std::chrono::milliseconds within) {
  send(request);
  expect_answer(within);
  std::optional<Result<Tagged>> answer = take_received();
  while (!answer) {
    Result<void> more = co_await receive();
    if (!more) co_return std::unexpected(std::move(more.error()));
    answer = take_received();
  }
  answered();
  if (!*answer) co_return std::unexpected(std::move(answer->error()));
  co_return std::move((*answer)->packet);
}

void MemberConnection::expect_answer(std::chrono::milliseconds within) {
  silence_ = within;
  watch_ += 1;
  watchdog_.expires_after(within);
  watchdog_.async_wait([self = weak_from_this(), watch = watch_](asio::error_code) {
    const Pointer connection = self.lock();
    if (!connection || connection->watch_ != watch) return;
    connection->timed_out_ = true;
    connection->close();
  });
}

void MemberConnection::answered() {
  watch_ += 1;
  watchdog_.cancel();
}

void MemberConnection::close() {
  answered();
  asio::error_code ignored;
  dial_.cancel();
  socket_.shutdown(asio::ip::tcp::socket::shutdown_both, ignored);
  socket_.close(ignored);
}

std::unexpected<Error> MemberConnection::broken(asio::error_code error) const {
  if (timed_out_) return no_answer(address_, silence_);
  if (error == asio::error::eof) return failure(error, address_ + ": it closed the connection");
  return failure(error, address_ + ": " + error.message());
}

asio::awaitable<Result<Packet>> ask_once(std::string address, Packet request,
                                         std::chrono::milliseconds within) {
  using std::chrono::steady_clock;
  const auto until = steady_clock::now() + within;
  Result<MemberConnection::Pointer> opened = co_await MemberConnection::open(address, within);
  if (!opened) co_return std::unexpected(std::move(opened.error()));
  const MemberConnection::Pointer connection = *std::move(opened);
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(until - steady_clock::now());
  Result<Packet> answer =
      co_await connection->ask(std::move(request), std::max(left, std::chrono::milliseconds(1)));
  connection->close();
  if (!answer && answer.error().code == std::errc::timed_out) co_return no_answer(address, within);
  co_return answer;
}

}  // namespace bellwether::client
