#include "api/http/response.hpp"

#include <array>
#include <cstdio>
#include <utility>
#include <variant>

#include "api/http/content_coding.hpp"
#include "api/http/gzip.hpp"
#include "api/http/limits.hpp"
#include "base/utc_text.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::http {
namespace {

std::string_view reason_of(int status) {
  switch (status) {
    case 200:
      return "OK";
    case 204:
      return "No Content";
    case 400:
      return "Bad Request";
    case 401:
      return "Unauthorized";
    case 403:
      return "Forbidden";
    case 404:
      return "Not Found";
    case 405:
      return "Method Not Allowed";
    case 408:
      return "Request Timeout";
    case 409:
      return "Conflict";
    case 410:
      return "Gone";
    case 411:
      return "Length Required";
    case 413:
      return "Content Too Large";
    case 414:
      return "URI Too Long";
    case 415:
      return "Unsupported Media Type";
    case 417:
      return "Expectation Failed";
    case 422:
      return "Unprocessable Content";
    case 429:
      return "Too Many Requests";
    case 431:
      return "Request Header Fields Too Large";
    case 501:
      return "Not Implemented";
    case 503:
      return "Service Unavailable";
    case 504:
      return "Gateway Timeout";
    case 505:
      return "HTTP Version Not Supported";
    case 507:
      return "Insufficient Storage";
    default:
      return "Error";
  }
}

// Each thread makes the text once a second, and not for every answer.
std::string_view date_of(std::uint64_t now_ms) {
  thread_local std::uint64_t made_for = UINT64_MAX;
  thread_local std::string text;
  if (const std::uint64_t seconds = now_ms / 1000; std::exchange(made_for, seconds) != seconds)
    text = utc_text(now_ms, "%a, %d %b %Y %H:%M:%S GMT");
  return text;
}

void add(std::string& head, std::string_view name, std::string_view value) {
  head.append(name).append(": ").append(value).append("\r\n");
}

// Nothing from elsewhere, nothing inline, no text that becomes markup, and in nobody's frame.
void add_page_headers(std::string& text) {
  add(text, "Content-Security-Policy",
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self'; "
      "base-uri 'none'; form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; "
      "trusted-types 'none'");
  add(text, "X-Content-Type-Options", "nosniff");
  add(text, "Referrer-Policy", "no-referrer");
  add(text, "Cache-Control", "no-cache");  // the next version's files are others
}

}  // namespace

Manner manner_of(const Request& request) {
  return {.has_body = request.method != Method::head,
          .keeps_alive = request.keeps_alive,
          .takes_chunks = request.takes_chunks,
          .gzip = wants_gzip(request.header("accept-encoding"))};
}

bool is_packed(const Response& response, const Manner& manner) {
  return manner.gzip && response.body.size() >= limits::gzip_bytes_min;
}

EncodedResponse encode(Response response, const Manner& manner, std::uint64_t now_ms) {
  // A usual head and a short body behind it fit, so the text need not grow.
  constexpr std::size_t usual_bytes = 512;
  std::string text;
  text.reserve(usual_bytes);
  text.append("HTTP/1.1 ").append(std::to_string(response.status)).append(" ");
  text.append(reason_of(response.status)).append("\r\n");
  add(text, "Date", date_of(now_ms));
  if (!response.type.empty()) add(text, "Content-Type", response.type);
  const bool is_worth_gzip = response.body.size() >= limits::gzip_bytes_min;
  const bool is_gzip = is_packed(response, manner);
  std::string body = is_gzip ? compress(response.body) : std::move(response.body);
  if (response.status != 204) add(text, "Content-Length", std::to_string(body.size()));
  if (is_gzip) add(text, "Content-Encoding", "gzip");
  if (is_worth_gzip) add(text, "Vary", "Accept-Encoding");
  if (!response.allowed.empty()) add(text, "Allow", response.allowed);
  for (const Header& header : response.headers) add(text, header.name, header.value);
  if (response.status == 503 || response.status == 429) add(text, "Retry-After", "1");
  if (response.is_page) add_page_headers(text);
  if (!manner.keeps_alive) add(text, "Connection", "close");
  if (manner.keeps_alive && !manner.takes_chunks) add(text, "Connection", "keep-alive");
  text += "\r\n";
  return {std::move(text), manner.has_body ? std::move(body) : std::string()};
}

std::string encode_stream_head(std::string_view type, const Manner& manner, std::uint64_t now_ms,
                               const std::vector<Header>& headers) {
  std::string text = "HTTP/1.1 200 OK\r\n";
  add(text, "Date", date_of(now_ms));
  add(text, "Content-Type", type);
  add(text, "Cache-Control", "no-store");
  add(text, "X-Accel-Buffering", "no");  // else nginx keeps what comes until some KiB are full
  if (manner.gzip) add(text, "Content-Encoding", "gzip");
  add(text, "Vary", "Accept, Accept-Encoding");
  if (manner.takes_chunks) add(text, "Transfer-Encoding", "chunked");
  if (!manner.keeps_alive || !manner.takes_chunks) add(text, "Connection", "close");
  for (const Header& header : headers) add(text, header.name, header.value);
  return text + "\r\n";
}

std::string chunk_front(std::size_t bytes, const Manner& manner) {
  if (bytes == 0 || !manner.takes_chunks) return {};
  std::array<char, 32> size{};
  std::snprintf(size.data(), size.size(), "%zx\r\n", bytes);
  return size.data();
}

std::string_view chunk_back(std::size_t bytes, const Manner& manner) {
  return bytes == 0 || !manner.takes_chunks ? "" : "\r\n";
}

std::string encode_stream_end(const Manner& manner) { return manner.takes_chunks ? "0\r\n\r\n" : ""; }

Response response_of(const Refusal& refusal) {
  Response response{refusal.status, "application/json", json_of(refusal.why), refusal.allowed,
                    refusal.why.code};
  if (!refusal.type.empty()) {
    response.type = refusal.type;
    response.body = refusal.body;
  }
  if (!refusal.challenge.empty()) response.headers.push_back({"WWW-Authenticate", refusal.challenge});
  response.client_lacks = refusal.client_lacks;
  if (refusal.status == 403) response.denial = refusal.why.message;
  return response;
}

Response response_of(const Packet& answer) {
  const auto* error = std::get_if<ErrorAnswer>(&answer);
  if (error == nullptr) return {200, "application/json", json_of(answer), {}};
  const int status = error->is_reused_key() ? 422 : status_of(error->code);
  return {status, "application/json", json_of(answer), {}, error->code};
}

int status_of(ErrorCode code) {
  switch (code) {
    case ErrorCode::bad_packet:
    case ErrorCode::refused:
      return 400;
    case ErrorCode::unknown_type:
    case ErrorCode::no_log:
      return 404;
    case ErrorCode::unknown_producer:
    case ErrorCode::sequence_gap:
    case ErrorCode::wrong_cluster:
    case ErrorCode::wrong_node:
    case ErrorCode::id_in_use:
    case ErrorCode::not_a_member:
    case ErrorCode::lock_lost:
    case ErrorCode::log_exists:
    case ErrorCode::log_limit:
    case ErrorCode::stale_epoch:
      return 409;
    case ErrorCode::offset_dropped:
      return 410;
    case ErrorCode::too_large:
      return 413;
    case ErrorCode::busy:
      return 429;
    case ErrorCode::not_built:
    case ErrorCode::version:
      return 501;
    case ErrorCode::not_leader:
    case ErrorCode::no_leader:
    case ErrorCode::no_majority:
    case ErrorCode::retry:
    case ErrorCode::leaving:
    case ErrorCode::removed:
      return 503;
    case ErrorCode::unknown:
      return 504;
    case ErrorCode::disk_full:
    case ErrorCode::store_full:
      return 507;
  }
  return 503;
}

}  // namespace bellwether::http
