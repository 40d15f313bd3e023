#include "client/http_connection.hpp"

#include <asio/buffer.hpp>
#include <asio/error.hpp>
#include <utility>
#include <variant>

#include "base/trace_parent.hpp"
#include "client/describe.hpp"
#include "protocol/codec.hpp"
#include "transport/credential_problems.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::client {
namespace {

// Most answers are small, so a connection begins with a small buffer.
constexpr std::size_t first_piece_bytes = 2 * 1024;
constexpr std::size_t later_piece_bytes = 64 * 1024;
constexpr std::size_t http_answer_bytes_max = 1024 * 1024 * 1024;

std::string text_of(const std::string& address, const HttpCall& call, const std::string& headers) {
  std::string text = call.method + " " + call.target + " HTTP/1.1\r\nHost: " + address + "\r\n";
  if (const TraceParent trace = read_traceparent(call.traceparent))
    text += "traceparent: " + to_string(trace) + "\r\n";
  if (!call.idempotency_key.empty()) text += "Idempotency-Key: " + call.idempotency_key + "\r\n";
  text += headers;
  text += "Content-Length: " + std::to_string(call.body.size()) + "\r\n\r\n";
  return text += call.body;
}

// A node that turns a connection away before it has seen a request sends a packet, which is one line of JSON.
bool needs_more(const transport::HttpResponseParser& parser) {
  if (!parser.is_malformed()) return parser.needs_input();
  const std::string_view packet = parser.unparsed();
  return packet.starts_with('{') && packet.find('\n') == packet.npos && packet.size() < later_piece_bytes;
}

// Returns nullopt if the parser has a member's complete response.
std::optional<Error> problem_of(const std::string& address, const transport::HttpResponseParser& parser,
                                const ConnectionLogin& login) {
  const HttpAnswer& answer = parser.response();
  const auto error = [&](std::errc code, const std::string& what) {
    return Error{std::make_error_code(code), address + what};
  };
  if (answer.body.size() > http_answer_bytes_max)
    return error(std::errc::message_size, " gives an answer of more than 1 GiB");
  if (answer.status != 0 && answer.head.starts_with("HTTP/1.1 ")) {
    if (parser.is_complete()) return std::nullopt;
    return error(login.has_jwt() ? login_pending : std::errc::protocol_error,
                 " closed the connection during its response");
  }
  const auto decoded = decode(parser.unparsed().substr(0, parser.unparsed().find('\n')), {});
  const auto* refusal = decoded ? std::get_if<ErrorAnswer>(&decoded->packet) : nullptr;
  if (auto pending = refusal == nullptr ? login.on_closed(address) : login.on_error(address, *refusal))
    return pending;
  if (refusal == nullptr) return error(std::errc::protocol_error, " sent no complete HTTP response");
  return error(refusal->code == ErrorCode::busy ? std::errc::resource_unavailable_try_again
                                                : std::errc::operation_not_permitted,
               ": " + describe(*refusal) + transport::CredentialProblems::of_process().remark());
}

}  // namespace

HttpConnection::HttpConnection(const asio::any_io_executor& executor, std::string address,
                               Authentication authentication)
    : address_(std::move(address)), authentication_(authentication), stream_(executor), dial_(executor) {}

asio::awaitable<Result<void>> HttpConnection::open(std::chrono::milliseconds within) {
  expect_within(within);
  std::string target = address_;
  transport::Dial::Outcome dialled = co_await dial_.connect(std::move(target));
  if (closed_by_) co_return std::unexpected(*closed_by_);
  if (!dialled) {
    co_return fail(std::make_error_code(std::errc::host_unreachable),
                   address_ + " cannot be reached: " + dialled.error().message());
  }
  stream_ = *std::move(dialled);
  transport::set_link_options(stream_.socket());
  std::error_code ignored;
  stream_.non_blocking(true, ignored);
  own_host_ = stream_.socket().local_endpoint(ignored).address().to_string();
  Result<std::string> login = co_await login_.begin(stream_);
  if (closed_by_) co_return std::unexpected(*closed_by_);
  if (!login) co_return fail(login.error().code, address_ + ": " + login.error().what);
  if (authentication_ == Authentication::by_login) login_line_ = *std::move(login);
  deadline_.reset();
  co_return Result<void>();
}

asio::awaitable<Result<HttpAnswer>> HttpConnection::ask(const HttpCall& call,
                                                        std::chrono::milliseconds within) {
  expect_within(within);
  std::string request = std::exchange(login_line_, {}) + text_of(address_, call, headers_for(call));
  // A member that refuses a long request may close before it has read all. What it has said is worth reading even so.
  const std::error_code write_error = co_await stream_.write_all(std::move(request));
  transport::HttpResponseParser parser;
  std::string piece(first_piece_bytes, '\0');
  bool has_ended = false;
  while (!has_ended && needs_more(parser) && parser.response().body.size() <= http_answer_bytes_max) {
    const auto [error, size] = co_await stream_.async_read_some(asio::buffer(piece), transport::as_result);
    if (error && closed_by_) co_return std::unexpected(*closed_by_);
    has_ended = static_cast<bool>(error);
    is_receiving_ = true;
    if (call.on_received) call.on_received(size);
    parser.add({piece.data(), size});
    if (size == piece.size()) piece.resize(later_piece_bytes);
    if (needs_more(parser)) expect_within(within);
  }
  deadline_.reset();
  is_receiving_ = false;
  parser.end();
  if (auto problem = problem_of(address_, parser, login_))
    co_return fail(problem->code, std::move(problem->what));
  login_.on_accepted();
  if (write_error || has_ended || !parser.unparsed().empty() ||
      header_of(parser.response(), "Connection") == "close")
    close({std::make_error_code(std::errc::connection_reset), address_ + " has closed the connection"});
  co_return std::move(parser.response());
}

std::string HttpConnection::headers_for(const HttpCall& call) {
  if (authentication_ == Authentication::by_login) return {};
  // A token is never sent without TLS.
  const std::string token = stream_.tls() == nullptr ? "" : call.token.value_or(login_.token_for(stream_));
  return "Bellwether-Forwarded: 1\r\n" + (token.empty() ? "" : "Authorization: Bearer " + token + "\r\n");
}

bool HttpConnection::takes_request() {
  if (closed_by_) return false;
  char unasked = 0;
  std::error_code error;
  stream_.read_some(asio::buffer(&unasked, 1), error);
  return error == asio::error::would_block;
}

void HttpConnection::close(Error why) {
  if (!closed_by_) closed_by_ = std::move(why);
  std::error_code ignored;
  dial_.cancel();
  // Without a reset, the kernel would still deliver an abandoned request when a broken link returns.
  if (authentication_ == Authentication::by_header)
    stream_.socket().set_option(asio::socket_base::linger(true, 0), ignored);
  stream_.close(ignored);
}

void HttpConnection::close_as_silent() {
  close({std::make_error_code(std::errc::timed_out), address_ + " does not answer"});
}

void HttpConnection::expect_within(std::chrono::milliseconds within) {
  deadline_.emplace(stream_.get_executor(), within, [this] { close_as_silent(); });
}

std::unexpected<Error> HttpConnection::fail(std::error_code code, std::string what) {
  close({code, std::move(what)});
  return std::unexpected(*closed_by_);
}

}  // namespace bellwether::client
