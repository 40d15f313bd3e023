// protocol/error_answer.hpp: builds the usual error response.
#pragma once

#include <string>
#include <utility>

#include "protocol/packets.hpp"

namespace bellwether {

// `message` says what happened, and `hint` what the user can do about it.
inline ErrorAnswer refusal(ErrorCode code, std::string message, std::string hint = {}) {
  ErrorAnswer answer;
  answer.code = code;
  answer.message = std::move(message);
  answer.hint = std::move(hint);
  return answer;
}

}  // namespace bellwether
