#include "ctl/topics/message_line.hpp"

#include <cstddef>

#include "base/printable.hpp"
#include "ctl/output.hpp"
#include "ctl/terminal.hpp"
#include "protocol/plain_json.hpp"

namespace bellwether::ctl {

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
      MessageLines().add_of_part(text, stamp, message);
    } else {
      MessageLines().add(text, stamp, message);
    }
    if (is_for_terminal) text.replace(begin, text.npos, with_controls_escaped(text.substr(begin)));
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
