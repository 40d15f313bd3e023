#include "ctl/topics/message_printer.hpp"

#include "ctl/commands.hpp"
#include "ctl/schemas/decoded_fields.hpp"
#include "ctl/topics/message_line.hpp"
#include "protocol/limits.hpp"

namespace bellwether::ctl {
namespace {

void warn_of_undecoded(const Stamp& stamp, const char* field, const std::string& reason) {
  warn("partition " + std::to_string(stamp.part) + ", offset " + std::to_string(stamp.offset) + ": the " +
       field + " is not decoded: " + reason);
}

}  // namespace

template <typename AnyMessages>
bool MessagePrinter::print_any(const AnyMessages& messages, std::uint64_t count) {
  StampedMessages to_decode;
  for_each_log_message(messages, [&](const Stamp& stamp, const TopicMessage& message) {
    count -= 1;
    const MessageSearch::Verdict verdict = search_.judge_stored_bytes(message);
    if (verdict == MessageSearch::Verdict::differs || is_at_limit()) return;
    if (options_.decodes) {
      to_decode.emplace_back(stamp, message);
    } else if (verdict == MessageSearch::Verdict::matches) {
      add_message_line(text_, options_, stamp, message);
      ++printed_;
    }
  });
  if (count != 0) problem_ = "a member sent a body that does not hold its messages";
  if (const Result<void> added = add_decoded(to_decode); !added)
    problem_ = "the messages cannot be decoded: " + added.error().what;
  return flush() && problem_.empty();
}

bool MessagePrinter::print(const Messages& messages, std::uint64_t count) {
  return print_any(messages, count);
}

bool MessagePrinter::print(const LogMessages& messages, std::uint64_t count) {
  return print_any(messages, count);
}

Result<void> MessagePrinter::add_decoded(const StampedMessages& messages) {
  std::vector<std::string_view> keys_and_values;
  for (const auto& [stamp, message] : messages) {
    // Only --json shows keys, and only --key compares them.
    keys_and_values.push_back(options_.json || options_.searched_key ? message.key.value_or("") : "");
    keys_and_values.push_back(message.value.value_or(""));
  }
  ValueDecoder decoder(decode_call_, std::move(keys_and_values));
  for (const auto& [stamp, message] : messages) {
    const auto key = decoder.next();
    if (!key) return std::unexpected(key.error());
    const auto value = decoder.next();
    if (!value) return std::unexpected(value.error());
    const auto decoded = [&](MessageSearch::Field field, std::string_view /*bytes*/) {
      const std::string& json = (field == MessageSearch::Field::key ? *key : *value).json;
      return json.empty() ? std::nullopt : std::optional(json);
    };
    if (!search_.matches(message, decoded)) continue;
    add_decoded_line(stamp, message, *key, *value);
    ++printed_;
    if (is_at_limit() || (text_.size() >= limits::mib && !flush())) break;
  }
  return {};
}

void MessagePrinter::add_decoded_line(const Stamp& stamp, const TopicMessage& message,
                                      const DecodedValue& key, const DecodedValue& value) {
  // Keys that are binary integers begin with a zero byte, too. The same reason is not repeated for each of them.
  if (!key.error.empty() && std::exchange(last_key_error_, key.error) != key.error)
    warn_of_undecoded(stamp, "key", key.error);
  if (!value.error.empty()) warn_of_undecoded(stamp, "value", value.error);
  // With JSON's own escapes, the text is both safe for a terminal and still JSON.
  const std::string json = with_controls_escaped(value.json);
  if (options_.json || json.empty()) {
    add_message_line(text_, options_, stamp, message);
  } else {
    add_message_line(text_, options_, stamp, {.value = json});
  }
  if (options_.json) add_decoded_fields(text_, with_controls_escaped(key.json), json);
}

bool MessagePrinter::flush() {
  if (written_ == Written::all) written_ = write_to_stdout(text_);
  text_.clear();
  if (written_ == Written::failed) problem_ = "stdout cannot be written";
  return written_ == Written::all;
}

}  // namespace bellwether::ctl
