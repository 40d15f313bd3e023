// protocol/message_search.hpp: decides which messages a search finds, for the HTTP read and for `tail`. A search matches the stored
// bytes, and also the JSON that users are shown for a key or a value with a schema (docs/internals/schema-registry.md, SR19).
// Cost:    linear in the size of the message, apart from decoding.
// Threads: a value; any thread.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "protocol/topic_message.hpp"

namespace bellwether {

class MessageSearch {
 public:
  enum class Field : std::uint8_t { key, value };
  enum class Verdict : std::uint8_t { differs, matches, needs_decoding };
  // Returns the JSON, without white space, of bytes that begin with a schema's id, or nullopt if they are shown as bytes.
  using Decode = std::function<std::optional<std::string>(Field field, std::string_view bytes)>;

  // Without a key and a text, every message matches.
  MessageSearch() = default;
  // A message must have exactly the key, and have the text in its value or in the name or value of a header.
  MessageSearch(std::optional<std::string> key, std::optional<std::string> text);

  bool filters() const { return key_ || text_; }
  Verdict judge_stored_bytes(const TopicMessage& message) const;
  // Decodes only what the stored bytes leave open.
  bool matches(const TopicMessage& message, const Decode& decode) const;

 private:
  bool has_stored_key(const TopicMessage& message) const;
  bool has_stored_text(const TopicMessage& message) const;
  bool is_key(std::string_view json) const;
  bool has_text(std::string_view json) const;

  std::optional<std::string> key_;
  std::optional<std::string> text_;
  // The dashboard indents JSON. These two are set if the key or the text looks like a copy of that, and lack its white space.
  std::optional<std::string> compact_key_;
  std::optional<std::string> compact_text_;
};

}  // namespace bellwether
