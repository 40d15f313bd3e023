// ctl/output.hpp: what goes to stdout, in large writes.
// Threads: one.
#pragma once

#include <string>
#include <string_view>

namespace bellwether::ctl {

enum class Written { all, reader_gone, failed };

// The reader of a pipe may go away at any time (`bellwetherctl tail | head`): that is no error.
Written write_to_stdout(std::string_view text);
// From now on, the control characters that JSON allows in strings are escaped too, because a terminal obeys them.
void treat_stdout_as_json();
// Escapes those characters, U+007F to U+009F.
std::string with_controls_escaped(std::string_view json);

bool stdout_has_colour();  // a terminal, and NO_COLOR is not set

}  // namespace bellwether::ctl
