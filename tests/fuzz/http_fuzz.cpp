// An HTTP connection's bytes: cut into requests, however they arrive, each routed and answered as far as no socket is
// needed. In whatever pieces the bytes come, the requests are the same.
#include <cstring>
#include <optional>
#include <vector>

#include "../unit/service/idle_service.hpp"
#include "api/http/content_coding.hpp"
#include "api/http/request_parser.hpp"
#include "api/http/response.hpp"
#include "api/native/append_call.hpp"
#include "api/native/calls.hpp"
#include "api/native/message_pieces.hpp"
#include "api/native/message_query.hpp"
#include "api/native/message_text.hpp"
#include "base/assert.hpp"
#include "input.hpp"

namespace bellwether::http {
namespace {

// To write more messages as text would slow the fuzzer down.
constexpr std::size_t written_bytes_max = 4 * 1024 * 1024;

class Node : public service::IdleService {
 public:
  std::vector<Sighting> elections() override { return {{}}; }
  std::vector<Check> readiness() override { return {{"leader", false, "no-leader", "nobody leads"}}; }
  std::string metrics() override { return "# nothing\n"; }
};

// What a client sees has to be an answer whose end it finds.
void say(const Response& response, bool has_body) {
  const Manner manner{.has_body = has_body, .keeps_alive = true};
  const EncodedResponse encoded = encode(response, manner, 1'700'000'000'000);
  const std::string text = encoded.head + encoded.body;
  const auto end = text.find("\r\n\r\n");
  BELLWETHER_ASSERT(end != std::string::npos);
  BELLWETHER_ASSERT(text.substr(end + 4) == (has_body ? response.body : std::string()));
  const bool has_length = text.find("Content-Length: " + std::to_string(response.body.size()) + "\r\n") < end;
  BELLWETHER_ASSERT(has_length || response.body.empty());
}

void append(Request request, AppendCall call) {
  const auto small = read_small_append(request, call);
  const ReadAppend read = small ? *small : read_append(std::move(request), call);
  if (const auto* refusal = std::get_if<Refusal>(&read)) return say(response_of(*refusal), true);
  const auto& asked = std::get<AppendRequest>(read);
  BELLWETHER_ASSERT(asked.count > 0);
  BELLWETHER_ASSERT(asked.key.empty() || asked.producer == no_producer);
  if (asked.messages.size() > written_bytes_max) return;
  Messages messages;
  messages.count = asked.count;
  messages.times_ms.resize(asked.count);
  messages.body = {asked.messages};
  BELLWETHER_ASSERT(!lines_of(messages).empty() && !events_of(messages).empty());
}

void serve(const Request& request) {
  Node node;
  const bool has_body = request.method != Method::head;
  const auto resolved = native_routes().resolve(request);
  if (const auto* refusal = std::get_if<Refusal>(&resolved)) return say(response_of(*refusal), has_body);
  const auto& handler = std::get<const Route*>(resolved)->handler;
  if (const auto* at_once = std::get_if<Route::AtOnce>(&handler)) {
    static_cast<void>(wants_gzip(request.header("accept-encoding")));
    return say((*at_once)(target_of(request), node), has_body);
  }
  const Route::Later later = std::get<Route::Later>(handler);
  if (later == append_messages) append(request, AppendCall::messages);
  if (later == append_log_line) append(request, AppendCall::log_line);
  if (later == read_messages) {
    const auto asked = read_message_query(request, target_of(request).query, 1'800'000'000'000);
    if (const auto* refusal = std::get_if<Refusal>(&asked)) say(response_of(*refusal), has_body);
  }
}

struct Heard {
  std::vector<Request> requests;
  std::optional<Refusal> refusal;
};

Heard hear(std::span<const std::byte> bytes, std::size_t piece_bytes_max) {
  Heard heard;
  RequestParser parser(native_routes());
  while (!heard.refusal) {
    auto next = parser.next();
    if (auto* request = std::get_if<Request>(&next)) {
      heard.requests.push_back(std::move(*request));
      continue;
    }
    if (auto* refusal = std::get_if<Refusal>(&next)) {
      heard.refusal = std::move(*refusal);
      break;
    }
    static_cast<void>(parser.take_expectation());
    if (bytes.empty()) break;
    const auto space = parser.space();
    const auto count = std::min({space.size(), piece_bytes_max, bytes.size()});
    std::memcpy(space.data(), bytes.data(), count);
    parser.grew(count);
    bytes = bytes.subspan(count);
  }
  return heard;
}

bool are_same(const Request& one, const Request& other) {
  const auto same = [](const Header& left, const Header& right) {
    return left.name == right.name && left.value == right.value;
  };
  return one.method == other.method && one.target == other.target && one.body() == other.body() &&
         one.keeps_alive == other.keeps_alive && one.takes_chunks == other.takes_chunks &&
         std::ranges::equal(one.headers, other.headers, same);
}

}  // namespace
}  // namespace bellwether::http

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  using namespace bellwether;
  fuzz::Input input(data, size);
  const std::size_t piece_bytes_max = std::size_t{1} << (input.byte() % 17);
  const auto bytes = input.piece(size);
  const http::Heard in_pieces = http::hear(bytes, piece_bytes_max);
  const http::Heard at_once = http::hear(bytes, bytes.size() + 1);
  BELLWETHER_ASSERT(std::ranges::equal(in_pieces.requests, at_once.requests, http::are_same));
  BELLWETHER_ASSERT(in_pieces.refusal.has_value() == at_once.refusal.has_value());
  if (at_once.refusal) {
    BELLWETHER_ASSERT(in_pieces.refusal->status == at_once.refusal->status);
    http::say(http::response_of(*at_once.refusal), true);
  }
  for (const http::Request& request : at_once.requests) http::serve(request);
  return 0;
}
