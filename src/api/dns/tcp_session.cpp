#include "api/dns/tcp_session.hpp"

#include <utility>

#include "api/dns/limits.hpp"
#include "transport/coroutine.hpp"
#include "transport/socket_options.hpp"

namespace bellwether::dns {

TcpSession::TcpSession(std::shared_ptr<Responder> server, transport::Stream stream,
                       std::shared_ptr<transport::MemoryBudget> memory)
    : server_(std::move(server)),
      stream_(std::move(stream)),
      memory_(std::move(memory), [this] { close(); }) {}

void TcpSession::start() {
  std::error_code ignored;
  client_ = stream_.socket().remote_endpoint(ignored).address();
  destination_ = stream_.socket().local_endpoint(ignored).address();
  transport::set_stream_options(stream_.socket());
  transport::spawn(stream_.get_executor(), shared_from_this(), &TcpSession::run, "a DNS session");
}

void TcpSession::close() {
  std::error_code ignored;
  stream_.close(ignored);
  place.reset();
}

asio::awaitable<void> TcpSession::run() {
  for (bool goes_on = true; goes_on;) goes_on = co_await exchange();
  close();
}

asio::awaitable<bool> TcpSession::exchange() {
  const transport::Deadline deadline(stream_, exchange_within);
  const std::string prefix = co_await read(2);
  if (prefix.empty()) co_return false;
  const auto length = static_cast<std::size_t>((prefix[0] & 0xff) << 8 | (prefix[1] & 0xff));
  if (length > query_bytes_max) co_return false;
  memory_.hold(length);
  const std::string query = co_await read(length);
  const Request request{query, client_, destination_, Transport::tcp};
  std::string response = (co_await server_->respond(request, true)).value_or("");
  if (response.empty()) co_return false;
  response = wire_number(response.size()).append(response);
  memory_.hold(length + response.capacity());
  const std::error_code error = co_await stream_.write_all(std::move(response));
  memory_.hold(0);
  co_return !error && server_->serves(client_);
}

asio::awaitable<std::string> TcpSession::read(std::size_t bytes) {
  std::string text(bytes, '\0');
  for (asio::mutable_buffer rest = asio::buffer(text); rest.size() > 0;) {
    const auto [error, size] = co_await stream_.async_read_some(rest, transport::as_result);
    if (error) co_return std::string();
    rest += size;
  }
  co_return text;
}

}  // namespace bellwether::dns
