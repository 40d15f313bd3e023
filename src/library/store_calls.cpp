#include "library/store_calls.hpp"

#include <utility>

#include "base/printable.hpp"
#include "base/utf8.hpp"
#include "protocol/key_range.hpp"

namespace bellwether::library {

std::optional<ClientError> refuse_name(std::string_view noun, std::string_view text) {
  const auto invalid = [&](const std::string& why) {
    return ClientError(ClientError::Kind::invalid, "the " + std::string(noun) + " " + why);
  };
  if (text.empty()) return invalid("is empty. Is a variable unset?");
  if (text.size() > name_bytes_max)
    return invalid("has " + std::to_string(text.size()) + " bytes, and may have " +
                   std::to_string(name_bytes_max) + " at most");
  if (is_own_key(text))
    return invalid(printable(text) + " begins with a zero byte, as only the cluster's own do");
  if (!is_utf8(text))
    return invalid(printable(text) + " is not UTF-8 text: write such bytes as hexadecimal digits");
  return std::nullopt;
}

ClientError error_of(const Runtime& runtime, const Error& error) {
  if (error.code == std::errc::operation_canceled) return closed_error();
  if (error.code != std::errc::timed_out) return {ClientError::Kind::refused, error.what};
  return {ClientError::Kind::unavailable,
          "the cluster has not answered for " + runtime.patience_in_words() + ": " + error.what};
}

ClientError foreign_answer_error(const Served& served) {
  return {ClientError::Kind::refused, client::words_of_foreign_answer(served)};
}

client::HttpTerms terms_of(const Runtime& runtime, const client::Cancellation& cancellation) {
  return {.until = std::chrono::steady_clock::now() + runtime.patience(), .cancellation = cancellation};
}

Expected<Served> response_in(const Runtime& runtime, client::HttpClient::Outcome served, bool is_read) {
  if (!served) return error_of(runtime, served.error().error);
  if (served->status != 200 && served->status != 404)
    return ClientError(ClientError::Kind::refused, client::words_of_refusal(served->member, *served));
  if (is_read && client::index_of(*served).empty()) return foreign_answer_error(*served);
  return *std::move(served);
}

asio::awaitable<Expected<Served>> ask_store(Runtime& runtime, client::HttpCall call,
                                            client::Cancellation cancellation, bool is_read) {
  client::HttpTerms terms = terms_of(runtime, cancellation);
  client::HttpClient::Outcome served = co_await runtime.http().call(std::move(call), std::move(terms));
  co_return response_in(runtime, std::move(served), is_read);
}

Expected<Served> read_store(Runtime& runtime, client::HttpCall call) {
  return runtime.wait_for<Served>(
      [&] { return ask_store(runtime, std::move(call), runtime.closing(), true); });
}

}  // namespace bellwether::library
