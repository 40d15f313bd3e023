#include "transport/acceptor.hpp"

#include "transport/close_on_exec.hpp"

namespace bellwether::transport {

namespace {

using asio::ip::tcp;

Error bind_error(std::error_code code, const std::string& host, std::uint16_t port) {
  const std::string what = "port " + std::to_string(port) + " on " + host;
  if (code == std::errc::address_in_use) {
    return {code, what + " is in use by another program: stop it or choose another --myport"};
  }
  if (code == std::errc::permission_denied) {
    return {code, what + " is not allowed for this user: choose a --myport above 1023"};
  }
  if (code == std::errc::address_not_available) {
    return {code, host + " is not an address of this machine: choose another --bind"};
  }
  return {code, "cannot listen on " + what + ": " + code.message()};
}

Result<tcp::endpoint> resolve(asio::io_context& io, std::string host, std::uint16_t port) {
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  std::error_code error;
  const auto address = asio::ip::make_address(host, error);
  if (!error) return tcp::endpoint(address, port);
  tcp::resolver resolver(io);
  const auto found = resolver.resolve(host, std::to_string(port), tcp::resolver::passive, error);
  if (error || found.empty()) {
    return failure(error,
                   "the host name " + host + " has no address: correct --bind (" + error.message() + ")");
  }
  return found.begin()->endpoint();
}

}  // namespace

// Asio's own system category does not compare equal to std::errc's conditions, so its errors are said in the
// standard's.
std::error_code bind_and_listen(tcp::acceptor& acceptor, const tcp::endpoint& endpoint) {
  std::error_code error = open_close_on_exec(acceptor, endpoint.protocol());
  if (!error) acceptor.set_option(tcp::acceptor::reuse_address(true), error);  // a restart does not wait
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(tcp::acceptor::max_listen_connections, error);
  return {error.value(), std::system_category()};
}

Result<tcp::acceptor> open_acceptor(asio::io_context& io, const std::string& host, std::uint16_t port) {
  const auto endpoint = resolve(io, host, port);
  if (!endpoint) return std::unexpected(endpoint.error());
  tcp::acceptor acceptor(io);
  if (const std::error_code error = bind_and_listen(acceptor, *endpoint)) {
    return std::unexpected(bind_error(error, host, port));
  }
  return acceptor;
}

}  // namespace bellwether::transport
