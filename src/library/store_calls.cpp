#include "library/store_calls.hpp"

#include <utility>

#include "base/printable.hpp"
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
  if (!client::is_utf8(text))
    return invalid(printable(text) + " is no text in UTF-8: write such bytes as hexadecimal digits");
  return std::nullopt;
}

ClientError error_of(const Runtime& runtime, const Error& error) {
  if (error.code == std::errc::operation_canceled) return closed_error();
  if (error.code != std::errc::timed_out) return {ClientError::Kind::refused, error.what};
  return {ClientError::Kind::unavailable,
          "the cluster has not answered for " + runtime.patience_in_words() + ": " + error.what};
}

ClientError foreign_answer_error(const Served& served) {
  return {ClientError::Kind::refused,
          served.member + " gives an answer that no Bellwether node gives. Is that the right address?"};
}

asio::awaitable<Expected<Served>> ask_store(Runtime& runtime, client::HttpCall call,
                                            client::Cancellation cancellation) {
  client::HttpTerms terms{.until = std::chrono::steady_clock::now() + runtime.patience(),
                          .cancellation = std::move(cancellation)};
  client::HttpClient::Outcome served = co_await runtime.http().call(std::move(call), std::move(terms));
  if (!served) co_return error_of(runtime, served.error().error);
  if (served->status != 200 && served->status != 404)
    co_return ClientError(ClientError::Kind::refused, client::words_of_refusal(served->member, *served));
  co_return *std::move(served);
}

Expected<Served> read_store(Runtime& runtime, client::HttpCall call) {
  Expected<Served> served =
      runtime.wait_for<Served>([&] { return ask_store(runtime, std::move(call), runtime.closing()); });
  // Any web server answers with 404, and that must not pass for a key that is absent.
  if (served && client::header_of(*served, "X-Consul-Index").empty()) return foreign_answer_error(*served);
  return served;
}

}  // namespace bellwether::library
