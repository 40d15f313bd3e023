#include "api/native/append_call.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>

#include "api/http/body_buffer.hpp"
#include "api/http/content_coding.hpp"
#include "api/http/gzip.hpp"
#include "api/http/limits.hpp"
#include "api/http/query_names.hpp"
#include "api/http/request.hpp"
#include "api/native/message_query.hpp"
#include "api/native/ndjson.hpp"
#include "api/native/record_lines.hpp"
#include "api/native/topics/timer_records.hpp"
#include "api/native/topics/topic_bodies.hpp"
#include "api/native/topics/topic_call.hpp"
#include "base/percent.hpp"
#include "protocol/entry_fields.hpp"
#include "protocol/limits.hpp"
#include "protocol/timer_topics.hpp"
#include "records/builder.hpp"
#include "records/key_hash.hpp"
#include "service/rights.hpp"
#include "service/token_audit.hpp"
#include "service/topic_service.hpp"

namespace bellwether::http {
namespace {

bool names_topic(AppendCall call) { return call != AppendCall::messages && call != AppendCall::log_line; }
bool is_for_timers(AppendCall call) { return call == AppendCall::timers || call == AppendCall::cancellation; }

std::optional<std::uint64_t> positive(std::string_view text) {
  std::uint64_t value = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), value);
  if (error != std::errc() || end != text.data() + text.size() || value == 0) return std::nullopt;
  return value;
}

std::optional<Refusal> read_producer(const Request& request, AppendRequest& append) {
  if (!request.has("bellwether-producer") && !request.has("bellwether-sequence")) return std::nullopt;
  const auto id = positive(request.header("bellwether-producer"));
  const auto number = positive(request.header("bellwether-sequence"));
  if (!id || !number) {
    return refuse(400, ErrorCode::bad_packet,
                  "Bellwether-Producer and Bellwether-Sequence must both be positive numbers",
                  "POST /v1/producers registers a producer; number its batches 1, 2, 3 and so on");
  }
  append.producer = ProducerId{*id};
  append.sequence = *number;
  return std::nullopt;
}

std::optional<Refusal> read_key(const Request& request, AppendRequest& append) {
  if (!request.has("idempotency-key")) return std::nullopt;
  const auto key = request.header("idempotency-key");
  const bool is_printable = std::ranges::all_of(key, [](char c) { return c >= ' ' && c <= '~'; });
  if (key.empty() || !is_printable || key.size() > bellwether::limits::append_key_bytes_max) {
    return refuse(400, ErrorCode::bad_packet, "Idempotency-Key is not 1 to 255 printable characters of ASCII",
                  "a UUID will do");
  }
  if (append.producer != no_producer) {
    return refuse(400, ErrorCode::bad_packet, "there is an Idempotency-Key and a Bellwether-Producer",
                  "send one of them, not both");
  }
  append.key = key;
  return std::nullopt;
}

std::optional<Refusal> read_lock(const Request& request, AppendRequest& append) {
  if (!request.has("bellwether-lock") && !request.has("bellwether-session")) return std::nullopt;
  const std::string key = percent_decoded(request.header("bellwether-lock"));
  const auto session = session_id_in(request.header("bellwether-session"));
  if (key.empty() || !session) {
    return refuse(
        400, ErrorCode::bad_packet,
        "Bellwether-Lock and Bellwether-Session are a key, percent-encoded, and the UUID of its session",
        "send both: the message is stored only if that session holds the key");
  }
  append.lock = HeldLock{key, *session};
  return std::nullopt;
}

std::optional<std::string> message_key_of(const Request& request) {
  const auto key = query_value(target_of(request).query, "key");
  return key ? std::optional(percent_decoded(*key)) : std::nullopt;
}

std::optional<Refusal> read_destination(const Request& request, Destination& to) {
  const std::string_view query = target_of(request).query;
  auto log = log_in_path(request);
  if (!log) return std::move(log.error());
  to.log = *std::move(log);
  return read_part(query, to.part);
}

// Only a record batch has room for a key (LG4). All messages of the request get the same one, and so go to one part (LG3).
std::optional<Refusal> add_message_key(std::string_view key, std::uint64_t now_ms, AppendRequest& append) {
  records::BatchBuilder batch(append.messages.size());
  for (FieldReader messages(append.messages.span()); messages.left() > 0;) {
    batch.add({.key = key, .value = messages.take_long_view(), .time_ms = static_cast<std::int64_t>(now_ms)});
    if (batch.bytes() > bellwether::limits::client_body_bytes_max) {
      return refuse(413, ErrorCode::too_large, "the messages, each with the key, are over 8 MiB",
                    "split them into several requests");
    }
  }
  append.messages = std::move(batch).finish();
  append.is_record_batch = true;
  if (!append.to.part) append.to.hash = records::hash_of_key(key);
  return std::nullopt;
}

// The packet leaves the part out if it is 0.
std::string json_with_part(const Appended& appended) {
  const auto or_null = [&](std::uint64_t number) {
    return appended.offset ? std::to_string(number) : "null";
  };
  return "{\"offset\":" + or_null(appended.offset.value_or(0)) +
         ",\"count\":" + std::to_string(appended.count) + ",\"partition\":" + or_null(appended.part) + "}\n";
}

// What senders call a body of lines; whoever cannot choose the type says so in the query.
constexpr std::array types_of_lines = {"application/x-ndjson", "application/ndjson", "application/jsonl",
                                       "application/x-jsonlines", "application/stream+json"};

std::string_view media_type_of(const Request& request) {
  const auto type = request.header("content-type");
  return trimmed(type.substr(0, type.find(';')));
}

// A form (`curl -F file=@...`) wraps the file into parts with headers, all of which would become the message.
std::optional<Refusal> refuse_form(const Request& request, AppendCall append_call) {
  if (!is_same_word(media_type_of(request), "multipart/form-data")) return std::nullopt;
  const std::string host(request.header("host"));
  const std::string path(names_topic(append_call) ? target_of(request).path : "/v1/messages");
  const std::string call = "curl --data-binary @FILE 'http://" + (host.empty() ? "HOST:PORT" : host) + path;
  return refuse(415, ErrorCode::bad_packet, "the body is a form (multipart/form-data), not messages",
                "send the file itself, each line as a message: " + call +
                    "?lines'; or all of it as one message: " + call + "'");
}

bool is_lines(const Request& request) {
  const std::string_view query = target_of(request).query;
  if (query_value(query, "lines")) return has_flag(query, "lines");
  const auto name = media_type_of(request);
  return std::ranges::any_of(types_of_lines,
                             [&](std::string_view known) { return is_same_word(name, known); });
}

// A body of gzip takes time for its own bytes, too: each few of them may bring a table of codes.
constexpr std::size_t unpacked_at_once_bytes_max = 16 * bellwether::limits::kib;

// Replaces the body by what it becomes, and forgets that it was packed. Any other outcome than `done` leaves the request as it was.
Decompressor::Step unpack(Request& request, std::size_t plain_bytes_max) {
  Decompressor decompressor(request.body(), plain_bytes_max);
  std::string plain;
  auto step = decompressor.step(plain);
  while (step == Decompressor::Step::goes_on) step = decompressor.step(plain);
  if (step != Decompressor::Step::done) return step;
  BodyBuffer body;
  body.add(std::as_bytes(std::span(plain)));
  request.message = body.take();
  std::erase_if(request.headers, [](const Header& header) { return header.name == "content-encoding"; });
  return step;
}

std::optional<Refusal> unpack_whole(Request& request) {
  auto coding = coding_of(request);
  if (auto* refusal = std::get_if<Refusal>(&coding)) return std::move(*refusal);
  if (std::get<Coding>(coding) == Coding::none) return std::nullopt;
  const auto step = unpack(request, limits::body_bytes_max);
  if (step == Decompressor::Step::done) return std::nullopt;
  if (step == Decompressor::Step::no_gzip)
    return refuse(400, ErrorCode::bad_packet, "the body is not valid gzip, or is truncated");
  return refuse(413, ErrorCode::too_large, "the decompressed body is over 8 MiB",
                "split it into several requests");
}

asio::awaitable<Response> append_as(AppendCall call, Request request, Exchange& exchange) {
  const std::uint64_t now_ms = now_ms_at(exchange.service());
  const service::Actor actor{request.grant, request.client, "HTTP"};
  std::optional<ReadAppend> read = read_small_append(request, call, now_ms);
  if (!read) read = co_await read_large_append(std::move(request), call, now_ms, exchange);
  if (const auto* refusal = std::get_if<Refusal>(&*read)) co_return response_of(*refusal);
  Exchange::Question question = [&exchange, &read, &actor](service::Service::OnAnswered done) {
    service::LogService* logs = exchange.service().logs();
    if (logs == nullptr) return done(service::not_joined_yet());
    auto& append = std::get<AppendRequest>(*read);
    auto respond =
        service::auditing_creation(exchange.service(), actor, append.to.log,
                                   service::OnReply<Appended>(service::to_packet(std::move(done))));
    logs->append(std::move(append), exchange.grant(), std::move(respond));
  };
  const Packet answer = co_await exchange.ask(std::move(question));
  const auto* appended = names_topic(call) ? std::get_if<Appended>(&answer) : nullptr;
  Response response = appended != nullptr ? Response{200, "application/json", json_with_part(*appended), {}}
                                          : response_of(answer);
  if (const auto* stored = std::get_if<Appended>(&answer); stored != nullptr && stored->violations != 0)
    response.headers.push_back({"Bellwether-Warning", warning_of(stored->violations)});
  if (call == AppendCall::log_line && response.status == 200) {
    response.type = "text/plain; charset=utf-8";
    response.body = "OK";
  }
  co_return response;
}

}  // namespace

std::optional<ReadAppend> read_small_append(Request& request, AppendCall call, std::uint64_t now_ms) {
  if (call == AppendCall::records) return std::nullopt;
  const auto coding = coding_of(request);
  if (const auto* known = std::get_if<Coding>(&coding); known != nullptr && *known == Coding::gzip) {
    if (request.body().size() > unpacked_at_once_bytes_max) return std::nullopt;
    if (unpack(request, limits::worked_at_once_bytes_max) != Decompressor::Step::done) return std::nullopt;
  }
  const bool is_large = request.body().size() > limits::worked_at_once_bytes_max;
  if (is_large && call != AppendCall::log_line && is_lines(request)) return std::nullopt;
  // Each line of a few bytes becomes a record with an id and headers.
  if (call == AppendCall::timers && (is_large || is_lines(request))) return std::nullopt;
  if (const auto key = call == AppendCall::named_log ? message_key_of(request) : std::nullopt) {
    // Each two bytes of the body may be a line, which gets the key and the fields of a record.
    constexpr std::size_t record_bytes = 8;
    const std::size_t lines_max = is_lines(request) ? request.body().size() / 2 : 1;
    if (is_large || lines_max * (key->size() + record_bytes) > limits::worked_at_once_bytes_max)
      return std::nullopt;
  }
  return read_append(std::move(request), call, now_ms);
}

asio::awaitable<ReadAppend> read_large_append(Request request, AppendCall call, std::uint64_t now_ms,
                                              Exchange& exchange) {
  const std::size_t bytes = request.message.size();
  std::function<ReadAppend()> work = [request = std::move(request), call, now_ms]() mutable {
    return read_append(std::move(request), call, now_ms);
  };
  co_return co_await exchange.read_on_worker(std::move(work), bytes);
}

ReadAppend read_append(Request request, AppendCall call, std::uint64_t now_ms) {
  if (auto refusal = unpack_whole(request)) return *std::move(refusal);
  const bool is_named = names_topic(call);
  AppendRequest append;
  append.trace = request.trace;
  if (auto refusal = refuse_form(request, call)) return *std::move(refusal);
  if (auto refusal = read_producer(request, append)) return *std::move(refusal);
  if (auto refusal = read_key(request, append)) return *std::move(refusal);
  if (auto refusal = read_lock(request, append)) return *std::move(refusal);
  if (auto refusal = is_named ? read_destination(request, append.to) : std::nullopt)
    return *std::move(refusal);
  if (is_for_timers(call)) append.to.log = timer_topic_of(append.to.log);
  if (const auto why = service::refuse_append(request.grant, append)) return Refusal{403, *why};
  if (call == AppendCall::records) {
    auto refusal = read_record_lines(request.body(), now_ms, append);
    return refusal ? ReadAppend(*std::move(refusal)) : ReadAppend(std::move(append));
  }
  if (call == AppendCall::cancellation) {
    auto refusal = make_cancellation(request, now_ms, append);
    return refusal ? ReadAppend(*std::move(refusal)) : ReadAppend(std::move(append));
  }
  append.messages = std::move(request.message);
  if (call != AppendCall::log_line && is_lines(request)) {
    auto split = split_lines(append.messages.text().substr(limits::message_prefix_bytes));
    if (auto* refusal = std::get_if<Refusal>(&split)) return std::move(*refusal);
    append.count = std::get<Lines>(split).count;
    append.messages = std::move(std::get<Lines>(split).messages);
  }
  if (call == AppendCall::timers) {
    auto refusal = make_timers(request, now_ms, append);
    return refusal ? ReadAppend(*std::move(refusal)) : ReadAppend(std::move(append));
  }
  const auto key = is_named ? message_key_of(request) : std::nullopt;
  if (auto refusal = key ? add_message_key(*key, now_ms, append) : std::nullopt) return *std::move(refusal);
  return append;
}

asio::awaitable<Response> append_to_log(Request request, Manner& /*manner*/, Exchange& exchange) {
  return append_as(AppendCall::named_log, std::move(request), exchange);
}

asio::awaitable<Response> append_records(Request request, Manner& /*manner*/, Exchange& exchange) {
  return append_as(AppendCall::records, std::move(request), exchange);
}

asio::awaitable<Response> append_messages(Request request, Manner& /*manner*/, Exchange& exchange) {
  return append_as(AppendCall::messages, std::move(request), exchange);
}

asio::awaitable<Response> append_log_line(Request request, Manner& /*manner*/, Exchange& exchange) {
  return append_as(AppendCall::log_line, std::move(request), exchange);
}

asio::awaitable<Response> register_producer(Request /*request*/, Manner& /*manner*/, Exchange& exchange) {
  Exchange::Question question = [&exchange](service::Service::OnAnswered done) {
    service::LogService* logs = exchange.service().logs();
    if (logs == nullptr) return done(service::not_joined_yet());
    logs->new_producer(exchange.grant(), service::to_packet(std::move(done)));
  };
  const Packet answer = co_await exchange.ask(std::move(question));
  co_return response_of(answer);
}

}  // namespace bellwether::http
