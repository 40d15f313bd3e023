#include "ctl/message_line.hpp"

#include <cstddef>

#include "base/hex.hpp"
#include "base/printable.hpp"
#include "ctl/terminal.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::ctl {
namespace {

// JSON leaves DEL and the controls from U+0080 to U+009F as they are, and a terminal may obey them.
void escape_controls(std::string& text, std::size_t from) {
  for (std::size_t at = from; at < text.size(); ++at) {
    const auto byte = static_cast<unsigned char>(text[at]);
    const auto next = at + 1 < text.size() ? static_cast<unsigned char>(text[at + 1]) : 0u;
    const bool is_c1 = byte == 0xC2 && next >= 0x80 && next < 0xA0;
    if (byte != 0x7F && !is_c1) continue;
    const std::string escaped = "\\u" + hex_of(is_c1 ? next : byte, 4);
    text.replace(at, is_c1 ? 2 : 1, escaped);
    at += escaped.size() - 1;
  }
}

}  // namespace

void add_message_line(std::string& text, const Options& options, Offset offset, std::uint64_t time_ms,
                      std::string_view message) {
  add_message_line(text, options, {.offset = offset, .time_ms = time_ms}, {.value = message});
}

void add_message_line(std::string& text, const Options& options, const Stamp& stamp,
                      const LogMessage& message) {
  static const bool is_for_terminal = Terminal::is_there();
  if (options.json) {
    const std::size_t begin = text.size();
    if (options.log.is_by_name()) {
      MessageLines().add_of_part(text, stamp, message, options.words());
    } else {
      MessageLines().add(text, stamp, message);
    }
    if (is_for_terminal) escape_controls(text, begin);
    return;
  }
  if (options.offsets && !options.log.name.empty() && !options.log.part)
    text += std::to_string(stamp.part) + ":";
  if (options.offsets) text += std::to_string(stamp.offset) + "\t";
  const std::string_view value = message.value.value_or("");
  if (is_for_terminal) {
    append_printable(text, value);
  } else {
    text += value;
  }
  text += '\n';
}

}  // namespace bellwether::ctl
