// api/registry/rejection.hpp: why a call fails, with the error codes of Confluent's API.
#pragma once

#include <expected>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/printable.hpp"
#include "protocol/error_code.hpp"

namespace bellwether::registry {

// The first three digits of a code are the HTTP status.
enum class Code : int {
  bad_request = 400,
  no_such_path = 404,
  wrong_method = 405,
  incompatible = 409,
  forbidden = 40301,
  no_subject = 40401,
  no_version = 40402,
  no_schema = 40403,
  subject_is_deleted = 40404,
  subject_is_live = 40405,
  version_is_deleted = 40406,
  version_is_live = 40407,
  no_config = 40408,
  no_mode = 40409,
  too_long = 41301,
  invalid_schema = 42201,
  invalid_version = 42202,
  invalid_config = 42203,
  invalid_mode = 42204,
  refused_by_mode = 42205,
  referenced = 42206,
  invalid_subject = 42208,
  busy = 42901,
  unavailable = 50301,
  unknown_outcome = 50401,
  full = 50701,
};

constexpr int status_of(Code code) {
  const int digits = static_cast<int>(code);
  return digits < 1000 ? digits : digits / 100;
}

// Returns the code for a status that has no more specific one.
constexpr Code code_of_status(int status) { return static_cast<Code>(status * 100 + 1); }

struct Rejection {
  Code code = Code::bad_request;
  std::string message = {};
  // The node's metrics count the refusal under this code. An ordinary response, such as a 404, has none.
  std::optional<ErrorCode> cause = {};
};

template <typename Value>
using Checked = std::expected<Value, Rejection>;

inline std::unexpected<Rejection> reject(Code code, std::string message,
                                         std::optional<ErrorCode> cause = {}) {
  return std::unexpected(Rejection{code, std::move(message), cause});
}

// Returns a client's text in quotes, for a message or an audit line.
inline std::string in_quotes(std::string_view text) {
  constexpr std::size_t shown_bytes_max = 512;
  std::string shown = "'";
  append_printable(shown, text.substr(0, shown_bytes_max));
  return shown.append(text.size() > shown_bytes_max ? "...'" : "'");
}

}  // namespace bellwether::registry
