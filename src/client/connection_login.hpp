// client/connection_login.hpp: the login of one connection, and which of its failures pass if the program has
// a JWT (docs/internals/logins.md, LI7 and LI14).
// Threads: the one that runs the io_context.
#pragma once

#include <asio/awaitable.hpp>
#include <memory>
#include <optional>
#include <string>
#include <system_error>

#include "base/result.hpp"
#include "protocol/error_answer.hpp"
#include "transport/stream.hpp"

namespace bellwether::transport {
class Credentials;
}

namespace bellwether::client {

// An error with this code passes without anybody's help, so even a command that makes one round retries.
constexpr std::errc login_pending = std::errc::operation_in_progress;

class ConnectionLogin {
 public:
  // Reads the program's files again, and then does what transport::log_in() does.
  asio::awaitable<Result<std::string>> begin(transport::Stream& stream);

  // Returns the program's token for the member at the other end. The TLS handshake has to be complete.
  std::string token_for(transport::Stream& stream) const;
  bool has_jwt() const;
  // Returns true if the file has another JWT by now. The member will close this connection when the former expires.
  bool is_outdated() const;

  // Returns true if the file has any other token by now.
  bool is_replaced() const;

  // The member has served a request.
  void on_accepted();
  // Each returns an error with the code login_pending, or nullopt if the failure has its usual meaning.
  std::optional<Error> on_error(const std::string& address, const ErrorAnswer& answer) const;
  std::optional<Error> on_closed(const std::string& address) const;

 private:
  std::shared_ptr<const transport::Credentials> credentials_;
  bool is_accepted_ = false;
};

}  // namespace bellwether::client
