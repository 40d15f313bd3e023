// client/http_connection.hpp: one connection to one member that speaks HTTP, with one request at a time.
// Errors:  whatever ends the connection is one Error that names the member. The code is operation_not_permitted if the member has
//          refused the login, and timed_out if it was silent.
// Threads: the one that runs the io_context.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <chrono>
#include <optional>
#include <string>

#include "base/result.hpp"
#include "client/connection_login.hpp"
#include "client/http_call.hpp"
#include "transport/coroutine.hpp"
#include "transport/dial.hpp"
#include "transport/stream.hpp"

namespace bellwether::client {

// The connection, and a call that it is given, have to outlive its coroutines.
class HttpConnection {
 public:
  HttpConnection(const asio::any_io_executor& executor, std::string address,
                 Authentication authentication = Authentication::by_login);

  asio::awaitable<Result<void>> open(std::chrono::milliseconds within);
  // Gives up when nothing has come for the time of `within`. A long answer may take longer than that.
  asio::awaitable<Result<HttpAnswer>> ask(const HttpCall& call, std::chrono::milliseconds within);

  // Returns true if the connection is open, and the member has not closed it since its last answer.
  bool takes_request();
  // Returns true if a part of the response to the present request has arrived.
  bool is_receiving() const { return is_receiving_; }
  // Closes the connection for good. What is under way ends with this error.
  void close(Error why);
  void close_as_silent();
  // The server that answered is of no use, so the next connection begins with another address of the same name.
  void note_useless() { dial_.note_useless(); }

  const ConnectionLogin& login() const { return login_; }
  const std::string& address() const { return address_; }
  // Returns this machine's address on the connection, without the port.
  const std::string& own_host() const { return own_host_; }

 private:
  // Returns the header lines of a forwarded request, and an empty string on a connection with a login.
  std::string headers_for(const HttpCall& call);
  void expect_within(std::chrono::milliseconds within);
  // Closes the connection, and returns the first reason that there was for that.
  std::unexpected<Error> fail(std::error_code code, std::string what);

  std::string address_;
  Authentication authentication_;
  std::string own_host_;
  transport::Stream stream_;
  transport::Dial dial_;
  std::optional<transport::Deadline> deadline_;
  ConnectionLogin login_;
  // The login goes out with the first request.
  std::string login_line_;
  std::optional<Error> closed_by_;
  bool is_receiving_ = false;
};

}  // namespace bellwether::client
