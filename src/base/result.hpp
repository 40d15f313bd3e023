// base/result.hpp: a value, or an error that the caller must look at.
// Errors: `what` names the thing and the next step, ready to be shown to a person.
#pragma once

#include <expected>
#include <string>
#include <system_error>
#include <utility>

namespace bellwether {

struct Error {
  std::error_code code;
  std::string what;
};

template <typename T>
using Result = std::expected<T, Error>;

inline std::unexpected<Error> failure(std::error_code code, std::string what) {
  return std::unexpected<Error>(Error{code, std::move(what)});
}
inline std::unexpected<Error> failure(std::errc code, std::string what) {
  return failure(std::make_error_code(code), std::move(what));
}

}  // namespace bellwether
