#include "api/native/topics/timer_records.hpp"

#include <chrono>
#include <expected>
#include <span>
#include <string_view>
#include <utility>

#include "api/http/query_names.hpp"
#include "api/http/request.hpp"
#include "base/checksum.hpp"
#include "base/hex.hpp"
#include "base/percent.hpp"
#include "base/random_name.hpp"
#include "protocol/entry_fields.hpp"
#include "protocol/limits.hpp"
#include "records/builder.hpp"
#include "records/fields.hpp"
#include "records/timer_records.hpp"
#include "settings/amount.hpp"

namespace bellwether::http {
namespace {

Refusal bad_timer(std::string message, std::string_view hint) {
  return refuse(400, ErrorCode::bad_packet, std::move(message), std::string(hint));
}

std::optional<std::string> timer_parameter(const Request& request, std::string_view name) {
  return query_value(target_of(request).query, name).transform(percent_decoded);
}

std::optional<Refusal> refuse_timer_id(std::string_view id) {
  if (!id.empty() && id.size() <= records::timer_id_bytes_max) return std::nullopt;
  return bad_timer("the id is not 1 to 255 bytes long", "send one such as id=order-17");
}

std::expected<std::uint64_t, Refusal> read_due_ms(const std::optional<std::string>& at,
                                                  const std::optional<std::string>& delay,
                                                  std::uint64_t now_ms) {
  if (at.has_value() == delay.has_value())
    return std::unexpected(bad_timer(at ? "a timer cannot have both at and delay" : "the timer has no time",
                                     "send either delay=15m or at=2030-01-31T09:00:00Z"));
  if (at) {
    if (const auto due_ms = records::parse_due_time(*at)) return *due_ms;
    return std::unexpected(bad_timer("at is not a valid time", records::due_time_rule));
  }
  const auto duration = settings::read_duration(*delay);
  if (!duration) return std::unexpected(bad_timer("delay is not a valid duration", duration.error().what));
  // The clock is truncated to milliseconds, so the delay could otherwise end up to one of them early.
  const auto delay_ms =
      static_cast<std::uint64_t>(std::chrono::ceil<std::chrono::milliseconds>(*duration).count());
  const std::uint64_t due_ms = now_ms + delay_ms + (delay_ms > 0 ? 1 : 0);
  if (due_ms < records::due_ms_end) return due_ms;
  return std::unexpected(bad_timer("the delay ends after the year 2100", "send a shorter one"));
}

// A retry has to get the id of the first attempt, so an idempotency key determines the id. Keys belong to a client's name.
std::string invent_timer_id(const Request& request, const AppendRequest& append) {
  std::string origin;
  if (!append.key.empty()) {
    origin = (request.grant ? request.grant->name() : "") + '\0' + append.key;
  } else if (append.producer != no_producer) {
    origin = std::to_string(number(append.producer)) + " " + std::to_string(append.sequence);
  } else {
    return random_name();
  }
  const WideChecksum sum = wide_checksum_of(std::as_bytes(std::span(origin)));
  return hex_of(sum.high, 16) + hex_of(sum.low, 16);
}

}  // namespace

std::optional<Refusal> make_timers(const Request& request, std::uint64_t now_ms, AppendRequest& append) {
  const auto delay = timer_parameter(request, "delay");
  const auto key = timer_parameter(request, "key");
  const auto id = timer_parameter(request, "id");
  const auto due_ms = read_due_ms(timer_parameter(request, "at"), delay, now_ms);
  if (!due_ms) return due_ms.error();
  if (auto refusal = id ? refuse_timer_id(*id) : std::nullopt) return refusal;
  if (id && append.count > 1)
    return bad_timer("one id cannot name several timers", "leave out the id, or send each timer by itself");

  const std::string due = std::to_string(*due_ms);
  const std::string first_id = id ? *id : invent_timer_id(request, append);
  records::Message timer{.time_ms = static_cast<std::int64_t>(now_ms)};
  timer.headers.reserve(3);
  timer.headers.push_back({records::due_header, due});
  if (key) timer.headers.push_back({records::job_key_header, *key});
  if (delay && !append.key.empty()) timer.headers.push_back({records::delay_header, *delay});
  records::BatchBuilder batch(append.messages.size());
  for (FieldReader messages(append.messages.span()); messages.left() > 0;) {
    const std::string own_id = append.count == 1 ? first_id : first_id + "-" + std::to_string(batch.count());
    timer.key = own_id;
    timer.value = messages.take_long_view();
    if (records::TimerFields::of(timer).bytes > records::timer_bytes_max)
      return bad_timer("the timer is too large", records::timer_size_rule);
    batch.add(timer);
    if (batch.bytes() > bellwether::limits::client_body_bytes_max)
      return refuse(413, ErrorCode::too_large, "the timers, each with its id and time, are over 8 MiB",
                    "split them into several requests");
  }
  append.messages = std::move(batch).finish();
  append.is_record_batch = true;
  return std::nullopt;
}

std::optional<Refusal> make_cancellation(const Request& request, std::uint64_t now_ms,
                                         AppendRequest& append) {
  const std::string id = timer_parameter(request, "id").value_or("");
  if (auto refusal = refuse_timer_id(id)) return refusal;
  records::BatchBuilder batch;
  batch.add({.key = id, .time_ms = static_cast<std::int64_t>(now_ms)});
  append.messages = std::move(batch).finish();
  append.is_record_batch = true;
  return std::nullopt;
}

// The key of the first record follows its length, its attributes, and the deltas of its time and its offset.
std::string id_of_timers(const AppendRequest& append) {
  records::FieldReader record(append.messages.text().substr(records::batch_header_bytes));
  record.varint();
  record.fixed<std::uint8_t>();
  record.varint();
  record.varint();
  const std::string_view id = record.bytes(record.varint());
  return std::string(append.count == 1 ? id : id.substr(0, id.size() - 1));
}

}  // namespace bellwether::http
