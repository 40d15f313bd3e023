#include "api/kafka/sasl_mechanisms.hpp"

#include <algorithm>
#include <optional>
#include <string>

#include "access/login_name.hpp"
#include "api/kafka/limits.hpp"
#include "base/ascii.hpp"

namespace bellwether::kafka {
namespace {

// The rest is for the request's header, a user name and extensions.
static_assert(access::jwt_bytes_max + 2048 <= limits::unauthenticated_request_bytes_max);

// The message is an authorization id, a user and a password, separated by NUL.
std::optional<std::string_view> plain_password(std::string_view message) {
  if (std::ranges::count(message, '\0') != 2) return std::nullopt;
  return message.substr(message.rfind('\0') + 1);
}

// The scheme is case-insensitive, and one or more spaces follow it (RFC 6750, section 2.1).
std::optional<std::string_view> bearer_token(std::string_view credentials) {
  constexpr std::string_view scheme = "bearer ";
  const std::size_t start = credentials.find_first_not_of(' ', scheme.size());
  if (start == std::string_view::npos ||
      !ascii::equals_ignoring_case(credentials.substr(0, scheme.size()), scheme))
    return std::nullopt;
  return credentials.substr(start);
}

// The message is a GS2 header, pairs of the form KEY=VALUE, and an empty field. The byte 1 ends each of them.
std::optional<std::string_view> oauthbearer_token(std::string_view message) {
  constexpr std::string_view auth_key = "auth=";
  if (!message.ends_with("\1\1")) return std::nullopt;
  message.remove_suffix(1);
  const auto next_field = [&message] {
    const std::string_view field = message.substr(0, message.find('\1'));
    message.remove_prefix(field.size() + 1);
    return field;
  };
  // The header's other flag, "p", demands channel binding, which this mechanism lacks.
  const std::string_view header = next_field();
  if (!(header.starts_with("n,") || header.starts_with("y,")) || !header.substr(2).ends_with(','))
    return std::nullopt;
  std::optional<std::string_view> credentials;
  while (!message.empty()) {
    const std::string_view pair = next_field();
    if (pair.find('=') == std::string_view::npos) return std::nullopt;
    if (!pair.starts_with(auth_key)) continue;
    if (credentials) return std::nullopt;
    credentials = pair.substr(auth_key.size());
  }
  return credentials ? bearer_token(*credentials) : std::nullopt;
}

}  // namespace

Result<std::string_view> token_in(std::string_view mechanism, std::string_view message) {
  // A client that reauthenticates may send megabytes, which the I/O thread must not search or hash (CA1).
  if (message.size() > limits::unauthenticated_request_bytes_max) {
    return failure(std::errc::message_size, "the SASL message has " + std::to_string(message.size()) +
                                                " bytes, which is more than a node accepts");
  }
  const auto token = mechanism == plain_mechanism ? plain_password(message) : oauthbearer_token(message);
  if (token) return *token;
  return failure(std::errc::invalid_argument, "this is not a SASL " + std::string(mechanism) + " login");
}

}  // namespace bellwether::kafka
