#include "api/http/request_parser.hpp"

#include <llhttp.h>

#include <algorithm>
#include <array>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "api/http/body_buffer.hpp"
#include "api/http/limits.hpp"
#include "api/http/query_names.hpp"
#include "api/http/routes.hpp"
#include "base/assert.hpp"

namespace bellwether::http {
namespace {

constexpr std::size_t input_bytes = 4096;  // of a connection that waits: there may be 10,000 of them

Method method_of(const llhttp_t& parser) {
  switch (parser.method) {
    case HTTP_GET:
      return Method::get;
    case HTTP_HEAD:
      return Method::head;
    case HTTP_POST:
      return Method::post;
    case HTTP_PUT:
      return Method::put;
    case HTTP_DELETE:
      return Method::remove;
    case HTTP_OPTIONS:
      return Method::options;
    default:
      return Method::other;
  }
}

// Else an empty body is as good as a forgotten one.
bool needs_body(const Routes& routes, const Request& request) {
  const auto resolved = routes.resolve(request);
  const auto* found = std::get_if<const Route*>(&resolved);
  // A front end may accept a PUT without a body, as one with an empty value.
  if (found == nullptr) return request.method != Method::put;
  return (*found)->input.body == CallInput::Body::required;
}

bool brings_a_body(const llhttp_t& parser) {
  return parser.method == HTTP_POST || parser.method == HTTP_PUT || parser.method == HTTP_PATCH;
}

Refusal too_large_head(std::size_t bytes_max) {
  return refuse(431, ErrorCode::too_large,
                "the request's head is over " + std::to_string(bytes_max / bellwether::limits::kib) + " KiB",
                "send fewer or shorter headers");
}

Refusal too_large_target() { return refuse(414, ErrorCode::too_large, "the request's target is over 8 KiB"); }

Refusal too_many_headers() {
  return refuse(431, ErrorCode::too_large, "the request has more than 256 headers", "send fewer headers");
}

Refusal too_large_body(std::size_t bytes_max) {
  const std::size_t kib = (bytes_max + bellwether::limits::kib - 1) / bellwether::limits::kib;
  const std::string size =
      kib % 1024 == 0 ? std::to_string(kib / 1024) + " MiB" : std::to_string(kib) + " KiB";
  return refuse(413, ErrorCode::too_large, "the body is over " + size, "split it into several requests");
}

Refusal refusal_of(llhttp_errno_t error, const char* reason) {
  if (error == HPE_INVALID_METHOD) {
    return refuse(501, ErrorCode::not_built, "this method is not supported",
                  "use GET, HEAD, POST or OPTIONS");
  }
  const std::string why = reason == nullptr ? std::string(llhttp_errno_name(error)) : std::string(reason);
  // llhttp reports a wrong line break after a good version as a wrong version, too. From release 9 on, a bare LF is one.
  const bool is_other_version = error == HPE_INVALID_VERSION && why != "Expected CRLF after version";
  if (is_other_version || error == HPE_PAUSED_H2_UPGRADE) {
    return refuse(505, ErrorCode::not_built, "this version of HTTP is not supported", "use HTTP/1.1");
  }
  return refuse(400, ErrorCode::bad_packet, "that is not an HTTP/1.1 request: " + why);
}

// Those that are read here and may come in several lines, which count together (RFC 9110, section 5.3).
bool is_list(std::string_view name) {
  constexpr std::array<std::string_view, 6> lists = {
      "accept", "accept-encoding", "accept-language", "content-encoding", "expect", "transfer-encoding"};
  return std::ranges::find(lists, name) != lists.end();
}

std::string lower_case(std::string text) {
  std::ranges::transform(text, text.begin(),
                         [](char c) { return c >= 'A' && c <= 'Z' ? static_cast<char>(c - 'A' + 'a') : c; });
  return text;
}

}  // namespace

struct RequestParser::Impl {
  explicit Impl(const Routes& table) : routes(table) { llhttp_init(&parser, HTTP_REQUEST, &settings()); }

  static const llhttp_settings_t& settings();
  static Impl& of(llhttp_t* parser);

  int on_target(std::string_view piece);
  int on_header();
  bool joins_earlier_line();
  int on_head();
  int on_body(std::string_view piece);
  std::optional<Refusal> check_head() const;
  std::optional<Refusal> check_coding() const;
  int fail(Refusal why);

  void feed();
  Request take();

  const Routes& routes;
  llhttp_t parser{};
  std::array<std::byte, input_bytes> input;
  std::size_t begin = 0;  // in input: what llhttp has not seen yet, [begin, end)
  std::size_t end = 0;

  Request request;
  Header header;  // being read
  BodyBuffer body;
  std::size_t head_bytes = 0;
  std::size_t head_bytes_max = limits::head_bytes_max;
  std::size_t body_bytes_max = limits::body_bytes_max;
  std::size_t token_bytes_max = 0;
  bool has_begun = false;  // something of a request was seen
  bool has_head = false;
  bool is_complete = false;
  bool is_head_taken = false;
  bool expects = false;  // a word before it sends the body
  std::optional<Refusal> refusal;
};

// ---- what llhttp finds

RequestParser::Impl& RequestParser::Impl::of(llhttp_t* parser) { return *static_cast<Impl*>(parser->data); }

const llhttp_settings_t& RequestParser::Impl::settings() {
  static const llhttp_settings_t all = [] {
    llhttp_settings_t made;
    llhttp_settings_init(&made);
    made.on_message_begin = [](llhttp_t* raw) {
      of(raw).has_begun = true;
      // llhttp would keep the previous method until this request names its own.
      raw->method = HTTP_GET;
      return 0;
    };
    made.on_url = [](llhttp_t* raw, const char* at, std::size_t size) {
      return of(raw).on_target({at, size});
    };
    made.on_header_field = [](llhttp_t* raw, const char* at, std::size_t size) {
      if (!of(raw).has_head) of(raw).header.name.append(at, size);
      return 0;
    };
    made.on_header_value = [](llhttp_t* raw, const char* at, std::size_t size) {
      if (!of(raw).has_head) of(raw).header.value.append(at, size);
      return 0;
    };
    made.on_header_value_complete = [](llhttp_t* raw) { return of(raw).on_header(); };
    made.on_headers_complete = [](llhttp_t* raw) { return of(raw).on_head(); };
    made.on_body = [](llhttp_t* raw, const char* at, std::size_t size) {
      return of(raw).on_body({at, size});
    };
    made.on_message_complete = [](llhttp_t* raw) {
      of(raw).is_complete = true;
      return static_cast<int>(HPE_PAUSED);
    };
    return made;
  }();
  return all;
}

int RequestParser::Impl::fail(Refusal why) {
  refusal = std::move(why);
  return -1;
}

int RequestParser::Impl::on_target(std::string_view piece) {
  request.target += piece;
  if (request.target.size() <= limits::target_bytes_max + token_bytes_max) return 0;
  return fail(too_large_target());
}

// Those behind a body in chunks say nothing that is needed here, and are not kept: they may go on for ever.
int RequestParser::Impl::on_header() {
  if (has_head) return 0;
  if (request.headers.size() == limits::headers_max) return fail(too_many_headers());
  header.name = lower_case(std::move(header.name));
  header.value = std::string(trimmed(header.value));  // llhttp leaves the blanks behind it
  if (!joins_earlier_line()) request.headers.push_back(std::move(header));
  header = {};
  return 0;
}

bool RequestParser::Impl::joins_earlier_line() {
  if (!is_list(header.name)) return false;
  const auto earlier = std::ranges::find(request.headers, header.name, &Header::name);
  if (earlier == request.headers.end()) return false;
  if (!earlier->value.empty() && !header.value.empty()) earlier->value += ", ";
  earlier->value += header.value;
  return true;
}

int RequestParser::Impl::on_head() {
  has_head = true;
  parser.upgrade = 0;  // to another protocol: a server may go on with this one
  request.method = method_of(parser);
  request.keeps_alive = llhttp_should_keep_alive(&parser) != 0;
  request.takes_chunks = parser.http_major == 1 && parser.http_minor >= 1;
  // HTTP/1.0 has no transfer coding. A program on the way that knows only this version saw another end of the request, so
  // what follows it on this connection cannot be trusted (RFC 9112, section 6.1).
  if (!request.takes_chunks && request.has("transfer-encoding")) request.keeps_alive = false;
  if (auto why = check_head()) return fail(*std::move(why));
  const bool is_chunked = (parser.flags & F_CHUNKED) != 0;
  const bool has_body = is_chunked || parser.content_length > 0;
  if (has_body && !is_chunked) body.expect(static_cast<std::size_t>(parser.content_length));
  expects = has_body && request.takes_chunks && !request.header("expect").empty();
  return 0;
}

std::optional<Refusal> RequestParser::Impl::check_head() const {
  if (parser.http_major != 1) return refusal_of(HPE_INVALID_VERSION, nullptr);
  if (request.target.size() > limits::target_bytes_max) {
    const std::string_view token = query_value(target_of(request).query, "token").value_or("");
    if (request.target.size() - token.size() > limits::target_bytes_max) return too_large_target();
  }
  const auto hosts = std::ranges::count(request.headers, "host", &Header::name);
  if (hosts > 1 || (hosts == 0 && request.takes_chunks)) {
    return refuse(400, ErrorCode::bad_packet, "a request of HTTP/1.1 has one Host header");
  }
  if (auto why = check_coding()) return why;
  bool can_be_met = true;
  for_each_item(request.header("expect"), [&](std::string_view expectation) {
    can_be_met = can_be_met && is_same_word(expectation, "100-continue");
  });
  if (!can_be_met)
    return refuse(417, ErrorCode::not_built, "this expectation cannot be met", "only 100-continue is known");
  return std::nullopt;
}

std::optional<Refusal> RequestParser::Impl::check_coding() const {
  const auto coding = request.header("transfer-encoding");
  if (!coding.empty() && !is_same_word(coding, "chunked")) {
    return refuse(501, ErrorCode::not_built, "this transfer coding is not supported",
                  "send the body plain or chunked");
  }
  const bool has_length = (parser.flags & F_CONTENT_LENGTH) != 0;
  if (coding.empty() && !has_length && brings_a_body(parser) && needs_body(routes, request)) {
    return refuse(411, ErrorCode::bad_packet, "the length of the body is missing",
                  "send Content-Length, or the body in chunks");
  }
  if (has_length && parser.content_length > limits::body_bytes_max)
    return too_large_body(limits::body_bytes_max);
  return std::nullopt;
}

int RequestParser::Impl::on_body(std::string_view piece) {
  if (piece.size() > body_bytes_max - body.size()) return fail(too_large_body(body_bytes_max));
  body.add(std::as_bytes(std::span(piece)));
  return 0;
}

// ---- feeding it

RequestParser::RequestParser(const Routes& routes) : impl_(std::make_unique<Impl>(routes)) {
  impl_->parser.data = impl_.get();
}
RequestParser::~RequestParser() = default;

std::span<std::byte> RequestParser::space() {
  Impl& impl = *impl_;
  BELLWETHER_ASSERT(impl.begin == impl.end);
  impl.begin = impl.end = 0;
  const auto rest = impl.body.space();
  return rest.empty() ? std::span<std::byte>(impl.input) : rest;
}

void RequestParser::grew(std::size_t bytes) {
  Impl& impl = *impl_;
  const auto rest = impl.body.space();
  if (rest.empty()) {
    impl.end += bytes;
    return;
  }
  // All of it is body: llhttp counts it, and on_body() finds it in its place.
  const auto* at = reinterpret_cast<const char*>(rest.data());
  const auto error = llhttp_execute(&impl.parser, at, bytes);
  BELLWETHER_ASSERT(error == HPE_OK || error == HPE_PAUSED);
}

bool RequestParser::is_empty() const {
  return impl_->begin == impl_->end && !impl_->has_begun && !impl_->refusal;
}

std::size_t RequestParser::held_bytes() const {
  return impl_->head_bytes + impl_->request.headers.size() * sizeof(Header) + impl_->body.held_bytes();
}

bool RequestParser::wants_no_body() const { return impl_->has_begun && impl_->parser.method == HTTP_HEAD; }

// The part of the next request that is there already may be longer than that.
void RequestParser::limit_head(std::size_t bytes) {
  impl_->head_bytes_max = std::max(bytes, impl_->head_bytes + 1);
}

void RequestParser::allow_token_in_target(std::size_t bytes) { impl_->token_bytes_max = bytes; }

void RequestParser::limit_body(std::size_t bytes) {
  Impl& impl = *impl_;
  const bool has_length = (impl.parser.flags & F_CONTENT_LENGTH) != 0;
  const auto length = has_length ? impl.parser.content_length : 0;  // what is still to come of it
  impl.body_bytes_max = bytes;
  if (impl.body.size() > bytes || length > bytes - impl.body.size()) give_up(too_large_body(bytes));
}

bool RequestParser::is_refused() const { return impl_->refusal.has_value(); }

void RequestParser::give_up(Refusal why) {
  impl_->refusal = std::move(why);
  impl_->body = {};
  impl_->request = {};
  impl_->begin = impl_->end = 0;
}

RequestParser::Next RequestParser::next() {
  Impl& impl = *impl_;
  while (!impl.refusal && !impl.is_complete && impl.begin < impl.end) impl.feed();
  if (impl.refusal) return *impl.refusal;
  if (!impl.is_complete) return {};
  return impl.take();
}

void RequestParser::Impl::feed() {
  std::size_t size = end - begin;
  if (!has_head) size = std::min(size, head_bytes_max - head_bytes);
  const auto* at = reinterpret_cast<const char*>(input.data() + begin);
  const auto error = llhttp_execute(&parser, at, size);
  if (error == HPE_OK) {
    begin += size;
  } else if (error == HPE_PAUSED && is_complete) {
    begin += static_cast<std::size_t>(llhttp_get_error_pos(&parser) - at);
  } else if (!refusal) {
    refusal = refusal_of(error, llhttp_get_error_reason(&parser));
  }
  if (has_head || refusal) return;
  head_bytes += size;
  if (head_bytes >= head_bytes_max) refusal = too_large_head(head_bytes_max);
}

Request RequestParser::Impl::take() {
  llhttp_resume(&parser);
  request.message = body.take();
  head_bytes = 0;
  body_bytes_max = limits::body_bytes_max;
  has_begun = has_head = is_complete = is_head_taken = expects = false;
  return std::exchange(request, {});
}

const Request* RequestParser::take_head() {
  Impl& impl = *impl_;
  if (!impl.has_head || impl.is_complete || impl.refusal) return nullptr;
  return std::exchange(impl.is_head_taken, true) ? nullptr : &impl.request;
}

const Request* RequestParser::take_expectation() {
  Impl& impl = *impl_;
  const bool is_waiting = impl.has_head && !impl.is_complete && impl.body.size() == 0 && !impl.refusal;
  return std::exchange(impl.expects, false) && is_waiting ? &impl.request : nullptr;
}

}  // namespace bellwether::http
