// base/journal.hpp: gives diagnostics their priority in systemd's journal, which otherwise files all of stderr as `info`.
// Source:  sd-daemon(3), and $JOURNAL_STREAM in systemd.exec(5).
// Threads: any.
#pragma once

#include <string>
#include <string_view>

namespace bellwether::journal {

// The values are those of syslog(3).
enum class Priority { critical = 2, error = 3, warning = 4, info = 6, debug = 7 };

bool is_stderr();
// Begins each line with the priority if stderr is the journal, which removes that prefix again.
std::string with_priority(Priority priority, std::string_view lines);
// Writes the result of with_priority() to stderr.
void print(Priority priority, std::string_view lines);

}  // namespace bellwether::journal
