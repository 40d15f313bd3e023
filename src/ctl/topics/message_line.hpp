// ctl/message_line.hpp: a message as tail and inspect print it. In a pipe or a file each byte is as it was stored. On
// a terminal control characters are shown, as \n or \xNN, so that no message can move the cursor, hide text or type.
// Threads: one.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "ctl/options.hpp"
#include "protocol/ids.hpp"
#include "protocol/topic_message.hpp"

namespace bellwether::ctl {

// Adds one line, as `options` want it: the message, its offset before it, or an object of JSON. `time_ms`: when a leader
// took it.
void add_message_line(std::string& text, const Options& options, Offset offset, std::uint64_t time_ms,
                      std::string_view message);
// Only JSON shows a key and headers. A message without a value is an empty line otherwise.
void add_message_line(std::string& text, const Options& options, const Stamp& stamp,
                      const LogMessage& message);

}  // namespace bellwether::ctl
