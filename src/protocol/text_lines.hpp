// protocol/text_lines.hpp: which messages a text brings, the same for a file, the standard input and the body of a request.
// A line ends with LF or with CR LF, and every byte before that is the message. The last line needs no line end. A byte
// order mark of UTF-8 at the front of a text belongs to no message. Text in UTF-16 or UTF-32 is refused, because its line
// ends are other bytes: cut at them it would become messages that nobody can read.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace bellwether {

enum class LinePlace : std::uint8_t {
  first,  // of its text
  later
};

// Returns the message in a line. `line` is the text between two LF, or after the last LF.
std::string_view message_in_line(std::string_view line, LinePlace place);

struct OtherEncoding {
  std::string what;  // names the encoding
  std::string hint;  // how such a text can be sent
};
// Looks at the first bytes of a text, of which the first line is enough. Returns nullopt if the text can be cut into
// lines.
std::optional<OtherEncoding> other_encoding_of(std::string_view text);

}  // namespace bellwether
