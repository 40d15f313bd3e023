#include "protocol/message_search.hpp"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <utility>

namespace bellwether {
namespace {

// A serializer begins its output with a zero byte and the schema's id, which has four bytes and is not 0.
bool names_schema(std::optional<std::string_view> bytes) {
  constexpr std::size_t header_bytes = 5;
  return bytes && bytes->size() >= header_bytes && bytes->front() == '\0' &&
         bytes->substr(0, header_bytes).find_first_not_of('\0') != std::string_view::npos;
}

// Unlike find(), memmem() takes linear time for any input.
bool occurs_in(std::optional<std::string_view> whole, const std::optional<std::string>& wanted) {
  return whole && wanted && !whole->empty() &&
         ::memmem(whole->data(), whole->size(), wanted->data(), wanted->size()) != nullptr;
}

// Returns the excerpt without the white space outside its strings, or nullopt if it has no field of indented JSON.
std::optional<std::string> without_indentation(const std::optional<std::string>& excerpt) {
  const std::size_t end_of_name = excerpt ? excerpt->find("\": ") : std::string::npos;
  if (end_of_name == std::string::npos) return std::nullopt;
  const std::string& text = *excerpt;
  const auto is_quote = [&text](std::size_t at, bool& is_escaped) {
    const bool was_escaped = std::exchange(is_escaped, !is_escaped && text[at] == '\\');
    return text[at] == '"' && !was_escaped;
  };
  // The excerpt may begin inside a string. That follows from the number of quotes up to the one that ends the field's name.
  bool is_in_string = false;
  bool is_escaped = false;
  for (std::size_t at = 0; at <= end_of_name; ++at) is_in_string ^= is_quote(at, is_escaped);
  std::string compact;
  for (std::size_t at = 0; at < text.size(); ++at) {
    is_in_string ^= is_quote(at, is_escaped);
    if (is_in_string || (text[at] != ' ' && text[at] != '\n')) compact += text[at];
  }
  return compact;
}

}  // namespace

MessageSearch::MessageSearch(std::optional<std::string> key, std::optional<std::string> text)
    : key_(std::move(key)),
      text_(std::move(text)),
      compact_key_(without_indentation(key_)),
      compact_text_(without_indentation(text_)) {}

MessageSearch::Verdict MessageSearch::judge_stored_bytes(const TopicMessage& message) const {
  const bool key_matches = has_stored_key(message);
  if (!key_matches && !names_schema(message.key)) return Verdict::differs;
  const bool text_matches = has_stored_text(message);
  if (!text_matches && !names_schema(message.value)) return Verdict::differs;
  return key_matches && text_matches ? Verdict::matches : Verdict::needs_decoding;
}

bool MessageSearch::matches(const TopicMessage& message, const Decode& decode) const {
  const auto json_in = [&decode](Field field, std::optional<std::string_view> bytes) {
    return bytes && names_schema(bytes) ? decode(field, *bytes) : std::nullopt;
  };
  if (!has_stored_key(message)) {
    const auto json = json_in(Field::key, message.key);
    if (!json || !is_key(*json)) return false;
  }
  if (has_stored_text(message)) return true;
  const auto json = json_in(Field::value, message.value);
  return json && has_text(*json);
}

bool MessageSearch::has_stored_key(const TopicMessage& message) const {
  return !key_ || message.key == *key_ || (compact_key_ && message.key == *compact_key_);
}

bool MessageSearch::has_stored_text(const TopicMessage& message) const {
  return !text_ || has_text(message.value.value_or("")) ||
         std::ranges::any_of(message.headers, [this](const TopicMessage::Header& header) {
           return occurs_in(header.name, text_) || has_text(header.value.value_or(""));
         });
}

// Users type a key that is a string with or without its quotes.
bool MessageSearch::is_key(std::string_view json) const {
  const bool is_string = json.size() >= 2 && json.front() == '"';
  return key_ == json || compact_key_ == json || (is_string && key_ == json.substr(1, json.size() - 2));
}

bool MessageSearch::has_text(std::string_view json) const {
  return occurs_in(json, text_) || occurs_in(json, compact_text_);
}

}  // namespace bellwether
