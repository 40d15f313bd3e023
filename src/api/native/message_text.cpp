#include "api/native/message_text.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "api/http/limits.hpp"
#include "protocol/json_writer.hpp"
#include "protocol/plain_json.hpp"
#include "protocol/topic_message.hpp"

namespace bellwether::http {
namespace {

std::string offset_before(Offset next) { return next == 0 ? "-1" : std::to_string(next - 1); }

// Text is cut between two characters of UTF-8, so that it stays text.
LogMessage with_short_value(LogMessage message, std::size_t bytes) {
  const std::string_view value = message.value.value();
  for (int back = 0; back < 3 && bytes > 0 && (static_cast<unsigned char>(value[bytes]) & 0xc0U) == 0x80U;
       ++back)
    --bytes;
  message.value = value.substr(0, bytes);
  return message;
}

}  // namespace

std::string lines_of(const Messages& messages) {
  std::string text;
  MessageLines lines;
  for_each_log_message(
      messages, [&](const Stamp& stamp, const LogMessage& message) { lines.add(text, stamp, message); });
  return text;
}

std::string events_of(const Messages& messages) {
  if (messages.count == 0) return ":\n\n";
  std::string text;
  MessageLines lines;
  for_each_log_message(messages, [&](const Stamp& stamp, const LogMessage& message) {
    text.append("id: ").append(std::to_string(stamp.offset)).append("\ndata: ");
    lines.add(text, stamp, message);
    text += '\n';
  });
  return text;
}

std::string StreamText::of(const Messages& messages) {
  if (std::exchange(names_place_, false) && messages.count == 0)
    return ":\nid: " + offset_before(messages.offset) + "\n\n";
  if (as_events_) return events_of(messages);
  if (messages.count > 0) {
    blanks_ = 0;
    return lines_of(messages);
  }
  return blank();
}

std::string StreamText::of(const ReadPlace& place) {
  const bool is_first = place_.next.empty();
  place_ = place;
  return is_first && !as_events_ ? std::string() : idle();
}

std::string StreamText::idle() { return as_events_ ? ":\n" + id_line() + "\n" : blank(); }

bool StreamText::is_beyond_selection(const Stamp& stamp) const {
  const std::size_t at = position_of(stamp);
  return is_at_limit() || (at < selection_.before.size() && stamp.offset >= selection_.before[at]);
}

void StreamText::move_past(const Stamp& stamp) {
  if (const std::size_t at = position_of(stamp); at < place_.next.size()) place_.next[at] = stamp.offset + 1;
  ++scanned_;
}

void StreamText::add_message(std::string& text, MessageLines& lines, const Stamp& stamp,
                             const LogMessage& message) {
  ++selected_;
  blanks_ = 0;
  if (as_events_) text.append(id_line()).append("data: ");
  const std::size_t size = message.value.value_or("").size();
  if (size > selection_.value_bytes.value_or(size)) {
    lines.add_of_part(text, stamp, with_short_value(message, *selection_.value_bytes));
    text.insert(text.rfind('}'), ",\"size\":" + std::to_string(size));
  } else {
    lines.add_of_part(text, stamp, message);
  }
  if (as_events_) text += '\n';
}

std::string StreamText::of(const LogMessages& messages) {
  unfinished_ = messages;
  finished_count_ = 0;
  return go_on({}, [] { return false; });
}

std::string StreamText::go_on(const MessageSearch::Decode& decode, const std::function<bool()>& may_decode) {
  using enum MessageSearch::Verdict;
  const MessageSearch& search = selection_.search;
  std::string text;
  MessageLines lines;
  std::size_t count = 0;
  bool has_stopped = false;
  for_each_log_message(unfinished_.value(), [&](const Stamp& stamp, const LogMessage& message) {
    if (has_stopped || ++count <= finished_count_ || is_beyond_selection(stamp)) return;
    const MessageSearch::Verdict verdict = search.judge_stored_bytes(message);
    has_stopped = verdict == needs_decoding && !may_decode();
    if (has_stopped) return;
    finished_count_ = count;
    move_past(stamp);
    if (verdict == matches || (verdict == needs_decoding && search.matches(message, decode)))
      add_message(text, lines, stamp, message);
  });
  if (!has_stopped) unfinished_.reset();
  return text;
}

std::string StreamText::end_of_search(std::string_view reason) const {
  JsonWriter out;
  out.open_object().open_list("next");
  for (const Offset next : place_.next) out.item(next);
  return out.close_list().number("scanned", scanned_).word("end", reason).close_object().take_line();
}

std::string StreamText::id_line() const {
  std::string line = "id: ";
  for (const Offset next : place_.next) line.append(offset_before(next)).append(",");
  line.back() = '@';
  return line.append(std::to_string(number(place_.log_id))).append("\n");
}

std::string StreamText::blank() {
  if (blanks_ == limits::blanks_per_line_max) return {};
  ++blanks_;
  return " ";
}

std::string event_of(const char* name, const Packet& packet) {
  return "event: " + std::string(name) + "\ndata: " + json_of(packet) + "\n";
}

}  // namespace bellwether::http
