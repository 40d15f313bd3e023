#include "api/native/message_query.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/http/query_names.hpp"
#include "api/native/topics/group_bodies.hpp"
#include "base/percent.hpp"
#include "settings/place_in_log.hpp"

namespace bellwether::http {
namespace {

Refusal wrong(std::string_view name, std::string_view needed) {
  return refuse(400, ErrorCode::bad_packet, std::string(name) + " has to be " + std::string(needed));
}

// Returns the offset that follows the event with this id, or nullopt if no event has such an id. The id is the offset of the
// event's message; a stream that began in front of message 0 has sent -1 (message_text.hpp).
std::optional<Offset> offset_behind(std::string_view id) {
  if (id == "-1") return 0;
  const auto offset = number_of(id);
  return offset && *offset < std::numeric_limits<Offset>::max() ? std::optional(*offset + 1) : std::nullopt;
}

// Returns the text with its + as blanks, which forms send in this way. In a zone behind a clock time, as in 10:00+01:00, a +
// is a plus sign and stays.
std::string with_blanks(std::string text) {
  const auto clock = std::min(text.find(':'), text.size());
  std::replace(text.begin(), text.begin() + static_cast<std::ptrdiff_t>(clock), '+', ' ');
  return text;
}

std::optional<Refusal> read_place(std::string_view query, std::uint64_t now_ms, ReadFrom& from) {
  const auto place = query_value(query, "offset");
  const auto since = query_value(query, "since");
  if (place && since) {
    return refuse(400, ErrorCode::bad_packet, "the query has both offset and since",
                  "send one of them, not both");
  }
  if (!place && !since) return std::nullopt;
  const auto read = place ? settings::read_from(percent_decoded(*place))
                          : read_since(with_blanks(percent_decoded(*since)), now_ms);
  if (!read && place) return wrong("offset", "an offset, -10 for the last ten messages, earliest or latest");
  if (!read) return wrong("since", "a time, 2026-12-18T10:00Z, or how long ago it was, 10m");
  from = *read;
  return std::nullopt;
}

// Reads what all logs have in common, but for the place to begin at.
std::optional<Refusal> read_manner(const Request& request, std::string_view query, MessageQuery& asked) {
  asked.as_events = request.header("accept").find("text/event-stream") != std::string_view::npos;
  asked.tail.follow = asked.as_events;
  if (const auto text = query_value(query, "limit")) {
    asked.tail.limit = number_of(*text);
    if (!asked.tail.limit) return wrong("limit", "a number of messages");
  }
  if (query_value(query, "follow")) asked.tail.follow = has_flag(query, "follow");
  return std::nullopt;
}

// Returns an empty list if `read_one` does not understand an item, or if there are more items than a log has parts.
std::vector<Offset> offsets_in(std::string_view list, std::optional<Offset> (*read_one)(std::string_view)) {
  std::vector<Offset> offsets;
  while (offsets.size() < bellwether::limits::log_parts_max) {
    const auto comma = list.find(',');
    const auto offset = read_one(list.substr(0, comma));
    if (!offset) break;
    offsets.push_back(*offset);
    if (comma == std::string_view::npos) return offsets;
    list.remove_prefix(comma + 1);
  }
  return {};
}

std::optional<Refusal> read_place_in_parts(std::string_view query, std::uint64_t now_ms, ReadRequest& read) {
  const auto from = query_value(query, "offset");
  const auto reader = query_value(query, "group");
  const int places =
      int{from.has_value()} + int{reader.has_value()} + int{query_value(query, "since").has_value()};
  if (places > 1) {
    return refuse(400, ErrorCode::bad_packet, "there is more than one of offset, since and group",
                  "send one of them, or none");
  }
  if (reader) {
    auto name = reader_name_in(*reader);
    if (!name) return name.error();
    read.reader = *std::move(name);
  } else if (const std::string list = percent_decoded(from.value_or(""));
             list.find(',') != std::string::npos) {
    read.offsets = offsets_in(list, number_of);
    if (read.offsets.empty()) return wrong("offset", "an offset for each partition, as in 18,5,0");
  } else if (places > 0) {
    return read_place(query, now_ms, read.from.emplace());
  }
  return std::nullopt;
}

// The id of an event has the last offset of each part that is read, and the log's id: 17,4,-1@7 (message_text.hpp).
std::optional<Refusal> go_on_behind(std::string_view event_id, ReadRequest& read) {
  const auto at = event_id.find('@');
  read.from.reset();
  read.reader.clear();
  read.offsets = offsets_in(event_id.substr(0, at), offset_behind);
  const auto log_id = at == std::string_view::npos ? std::nullopt : number_of(event_id.substr(at + 1));
  if (read.offsets.empty() || (at != std::string_view::npos && !log_id))
    return wrong("Last-Event-ID", "the id of an event of this topic");
  if (log_id) read.log_id = LogId{*log_id};
  return std::nullopt;
}

std::optional<Refusal> read_selection(std::string_view query, ReadRequest& read, Selection& selection) {
  selection.search = MessageSearch(query_value(query, "key").transform(percent_decoded),
                                   query_value(query, "contains").transform(percent_decoded));
  if (const auto list = query_value(query, "before")) {
    read.before = selection.before = offsets_in(percent_decoded(*list), number_of);
    if (read.before.empty() || read.follow)
      return wrong("before", "an offset for each partition, as in 18,5,0, and without follow");
  }
  if (const auto text = query_value(query, "value_bytes")) {
    selection.value_bytes = number_of(*text);
    if (!selection.value_bytes) return wrong("value_bytes", "a number");
  }
  // The node would also count the messages that are not sent.
  if (selection.search.filters() || !selection.before.empty())
    selection.limit = std::exchange(read.limit, std::nullopt);
  return std::nullopt;
}

}  // namespace

Result<ReadFrom> read_since(const std::string& text, std::uint64_t now_ms) {
  const settings::TimePoint now{std::chrono::milliseconds(now_ms)};
  if (auto utc = settings::read_since(text + "Z", now)) return utc;
  return settings::read_since(text, now);
}

std::optional<Refusal> read_part(std::string_view query, std::optional<std::uint32_t>& part) {
  const auto text = query_value(query, "partition");
  if (!text) return std::nullopt;
  const auto number = number_of(*text);
  if (!number || *number >= bellwether::limits::log_parts_max)
    return wrong("partition", "a number from 0 to 255");
  part = static_cast<std::uint32_t>(*number);
  return std::nullopt;
}

std::variant<MessageQuery, Refusal> read_message_query(const Request& request, std::string_view query,
                                                       std::uint64_t now_ms) {
  MessageQuery asked;
  asked.tail.details = true;
  if (auto refusal = read_place(query, now_ms, asked.tail.from)) return *std::move(refusal);
  if (auto refusal = read_manner(request, query, asked)) return *std::move(refusal);
  const auto last_seen = request.header("last-event-id");
  if (asked.as_events && !last_seen.empty()) {
    const auto next = offset_behind(last_seen);
    if (!next) return wrong("Last-Event-ID", "an offset");
    asked.tail.from = {.value = *next};
  }
  return asked;
}

std::variant<MessageQuery, Refusal> read_log_query(const Request& request, std::string log,
                                                   std::string_view query, std::uint64_t now_ms) {
  MessageQuery asked;
  if (auto refusal = read_manner(request, query, asked)) return *std::move(refusal);
  ReadRequest read{.log = std::move(log), .limit = asked.tail.limit, .follow = asked.tail.follow};
  if (auto refusal = read_part(query, read.part)) return *std::move(refusal);
  if (auto refusal = read_place_in_parts(query, now_ms, read)) return *std::move(refusal);
  read.local = has_flag(query, "local");
  read.uncommitted = has_flag(query, "uncommitted");
  if (const auto text = query_value(query, "topic_id")) {
    const auto id = number_of(*text);
    if (!id) return wrong("topic_id", "the id that GET /v1/topics shows");
    read.log_id = LogId{*id};
  }
  if (const auto last_seen = request.header("last-event-id"); asked.as_events && !last_seen.empty()) {
    if (auto refusal = go_on_behind(last_seen, read)) return *std::move(refusal);
  }
  if (auto refusal = read_selection(query, read, asked.selection)) return *std::move(refusal);
  asked.of_log = std::move(read);
  return asked;
}

}  // namespace bellwether::http
