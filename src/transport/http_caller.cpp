#include "transport/http_caller.hpp"

#include <netinet/tcp.h>
#include <openssl/err.h>

#include <algorithm>
#include <cstdlib>

#include "transport/socket_options.hpp"

namespace bellwether::transport {
namespace {

constexpr std::chrono::milliseconds server_reached_within{10'000};
constexpr std::size_t response_read_bytes = 64 * 1024UL;
// Megabytes that wait in the kernel for a slow link would look like a silent server.
constexpr int unsent_request_bytes_max = 256 * 1024;

// Without `ca_file`, the context trusts the system's authorities, or those of the file that SSL_CERT_FILE names
// (SSL_CTX_load_verify_locations(3)). Returns null if `ca_file` has no certificate.
TlsContext verifying_context(const std::string& ca_file) {
  auto context = new_tls_context_for_other_servers();
  SSL_CTX_set_verify(context.get(), SSL_VERIFY_PEER, nullptr);
  if (ca_file.empty()) {
    SSL_CTX_set_default_verify_paths(context.get());
  } else if (SSL_CTX_load_verify_file(context.get(), ca_file.c_str()) != 1) {
    ERR_clear_error();
    return nullptr;
  }
  return context;
}

// A body that grew by doubling would take up to three times its size.
void reserve_body(HttpResponse& response, std::size_t bytes_max) {
  const std::size_t length = std::strtoull(header_of(response, "Content-Length").c_str(), nullptr, 10);
  response.body.reserve(std::min(length, bytes_max));
}

}  // namespace

asio::awaitable<Result<HttpResponseParser>> HttpCaller::call(Request request) {
  is_late_ = false;
  HttpResponseParser parser;
  Result<void> connected;
  if (stream_.is_open()) parser = co_await exchange(&request);
  if (parser.response().status == 0 && !is_late_) {
    connected = co_await connect();
    if (connected) parser = co_await exchange(&request);
  }
  deadline_.reset();
  // A server that refuses a request may not have read its body.
  if (!parser.is_complete() || !parser.unparsed().empty() || parser.response().status >= 300) close();
  if (is_late_ && parser.response().status == 0)
    co_return failure(std::errc::timed_out, "it does not answer in time");
  if (!connected) co_return tl::unexpected(connected.error());
  co_return parser;
}

asio::awaitable<Result<void>> HttpCaller::connect() {
  expect_progress(std::min(silence_, server_reached_within));
  Dial& dial = dial_.emplace(stream_.get_executor());
  std::string address = to_string(server_.address);
  auto dialled = co_await dial.connect(std::move(address));
  dial_.reset();
  if (!dialled || is_late_) {
    co_return failure(std::errc::host_unreachable,
                      "it cannot be reached (" + (dialled ? "" : dialled.error().message()) + ")");
  }
  set_stream_options(*dialled);
  ::setsockopt(dialled->native_handle(), IPPROTO_TCP, TCP_NOTSENT_LOWAT, &unsent_request_bytes_max,
               sizeof(int));
  stream_ = Stream(*std::move(dialled));
  if (!server_.uses_tls) co_return Result<void>();
  if (!tls_) tls_ = verifying_context(ca_file_);
  if (!tls_) {
    co_return failure(std::errc::invalid_argument,
                      "TLS fails, because " + ca_file_ + " cannot be read as certificates in PEM");
  }
  auto session = std::make_unique<TlsSession>(*tls_, stream_.socket().native_handle());
  session->dials();
  session->expect_host(server_.address.host);
  stream_.use(std::move(session));
  const std::error_code error = co_await stream_.shake_hands();
  if (!error) co_return Result<void>();
  const std::string& problem = stream_.tls()->problem;
  const std::string advice =
      stream_.tls()->verify_result() == X509_V_OK
          ? "The port has to offer TLS 1.2 or later, and must not demand a client certificate"
          : "Its certificate has to name that host, and to come from an authority " +
                (ca_file_.empty() ? "that this machine trusts or that the file in SSL_CERT_FILE has"
                                  : "in " + ca_file_);
  co_return failure(std::errc::protocol_error,
                    "TLS fails (" + (problem.empty() ? error.message() : problem) + "). " + advice);
}

// A server that refuses a request by its head may close before it has the body. Its response then says more than the
// error of the write.
asio::awaitable<void> HttpCaller::send(const Request* request) {
  std::string head = request->method + " " + request->target + " HTTP/1.1\r\nHost: " + server_.authority +
                     "\r\nUser-Agent: bellwether-node/" BELLWETHER_VERSION "\r\n" + request->headers;
  if (!request->body.empty()) head += "Content-Length: " + std::to_string(request->body.size()) + "\r\n";
  head += "\r\n";
  expect_progress(silence_);
  co_await stream_.write_all(std::move(head));
  for (asio::const_buffer rest(request->body.data(), request->body.size()); rest.size() > 0 && !is_late_;) {
    const auto [error, size] = co_await stream_.async_write_some(rest, as_result);
    if (error) break;
    rest += size;
    expect_progress(silence_);
  }
}

asio::awaitable<HttpResponseParser> HttpCaller::exchange(const Request* request) {
  co_await send(request);
  HttpResponseParser parser;
  std::string buffer(std::min(response_read_bytes, request->response_bytes_max), '\0');
  for (std::size_t received = 0;
       parser.needs_input() && received < request->response_bytes_max && !is_late_;) {
    const auto [error, size] = co_await stream_.async_read_some(asio::buffer(buffer), as_result);
    const bool had_head = parser.response().status != 0;
    parser.add({buffer.data(), size});
    if (error == asio::error::eof) parser.end();
    if (error || (request->has_enough != nullptr && request->has_enough(parser))) break;
    if (!had_head) reserve_body(parser.response(), request->response_bytes_max);
    received += size;
    expect_progress(silence_);
  }
  co_return parser;
}

void HttpCaller::expect_progress(std::chrono::milliseconds within) {
  deadline_.emplace(stream_.get_executor(), within, [this] { time_out(); });
}

void HttpCaller::time_out() {
  is_late_ = true;
  if (dial_) dial_->cancel();
  close();
}

void HttpCaller::close() {
  std::error_code ignored;
  stream_.close(ignored);
}

}  // namespace bellwether::transport
