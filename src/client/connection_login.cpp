#include "client/connection_login.hpp"

#include <chrono>
#include <utility>

#include "transport/credential_problems.hpp"
#include "transport/credentials.hpp"
#include "transport/log_in.hpp"

namespace bellwether::client {
namespace {

Error pending_because(std::string why) { return {std::make_error_code(login_pending), std::move(why)}; }

}  // namespace

asio::awaitable<Result<std::string>> ConnectionLogin::begin(transport::Stream& stream) {
  credentials_ = transport::Credentials::for_next_login();
  is_accepted_ = false;
  Result<std::string> header = co_await transport::log_in(stream, credentials_);
  // After a rotation of the secret, the former token fails as early as in the handshake.
  if (!header) header.error().what += transport::CredentialProblems::of_process().remark();
  co_return header;
}

std::string ConnectionLogin::token_for(transport::Stream& stream) const {
  return credentials_->login(*stream.tls(), {}).token;
}

bool ConnectionLogin::has_jwt() const { return credentials_ && credentials_->has_jwt(); }

bool ConnectionLogin::is_outdated() const { return has_jwt() && is_replaced(); }

bool ConnectionLogin::is_replaced() const { return credentials_ != transport::Credentials::for_next_login(); }

void ConnectionLogin::on_accepted() {
  if (!std::exchange(is_accepted_, true) && has_jwt()) credentials_->note_accepted();
}

std::optional<Error> ConnectionLogin::on_error(const std::string& address, const ErrorAnswer& answer) const {
  if (is_accepted_ || !has_jwt() || answer.code != ErrorCode::refused) return std::nullopt;
  const std::string why = address + ": " + answer.message;
  // The file may have been half written when it was read, or have been renewed since.
  if (is_outdated()) return pending_because(why);
  // Only the member can tell whether the JWT has expired, because its clock and its leeway count.
  if (answer.expired && credentials_->awaits_renewal(std::chrono::steady_clock::now()))
    return pending_because(why + " (it has not been renewed yet)");
  return std::nullopt;
}

std::optional<Error> ConnectionLogin::on_closed(const std::string& address) const {
  if (!has_jwt()) return std::nullopt;
  return pending_because(address + (is_accepted_ ? ": it closed the connection"
                                                 : ": it closed the connection without checking the JWT; "
                                                   "it may be unable to fetch the provider's keys"));
}

}  // namespace bellwether::client
