#include "client/http_call.hpp"

#include <asio/this_coro.hpp>
#include <utility>

#include "base/printable.hpp"
#include "client/http_connection.hpp"

namespace bellwether::client {

asio::awaitable<Result<HttpAnswer>> http_call(std::string address, HttpCall call,
                                              std::chrono::milliseconds within) {
  const auto executor = co_await asio::this_coro::executor;
  HttpConnection connection(executor, std::move(address));
  Result<void> opened = co_await connection.open(within);
  if (!opened) co_return tl::unexpected(std::move(opened.error()));
  co_return co_await connection.ask(call, within);
}

std::string reason_of(const HttpAnswer& answer) {
  std::string why = answer.body.empty() ? "status " + std::to_string(answer.status) : answer.body;
  while (why.ends_with('\n')) why.pop_back();
  return why;
}

bool is_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    if (length == 0) return false;
    text.remove_prefix(length);
  }
  return true;
}

std::string percent_encoded(std::string_view text) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string encoded;
  for (const char letter : text) {
    const auto byte = static_cast<unsigned char>(letter);
    const bool is_plain = (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
                          (letter >= '0' && letter <= '9') ||
                          std::string_view("-_.~/").find(letter) != std::string_view::npos;
    if (is_plain) {
      encoded += letter;
    } else {
      encoded += '%';
      encoded += digits[byte >> 4];
      encoded += digits[byte & 15];
    }
  }
  return encoded;
}

}  // namespace bellwether::client
