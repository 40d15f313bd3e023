#include "base/journal.hpp"

#include <sys/stat.h>
#include <unistd.h>

#include <cstdio>
#include <cstdlib>

namespace bellwether::journal {

// The variable alone proves nothing, because a process with a redirected stderr inherits it too.
bool is_stderr() {
  static const bool is_journal = [] {
    const char* stream = std::getenv("JOURNAL_STREAM");
    struct stat status {};
    return stream != nullptr && ::fstat(STDERR_FILENO, &status) == 0 &&
           stream == std::to_string(status.st_dev) + ":" + std::to_string(status.st_ino);
  }();
  return is_journal;
}

std::string with_priority(Priority priority, std::string_view lines) {
  if (!is_stderr()) return std::string(lines);
  std::string text;
  for (const char each : lines) {
    if (text.empty() || text.back() == '\n')
      text.append("<").append(std::to_string(static_cast<int>(priority))).append(">");
    text += each;
  }
  return text;
}

void print(Priority priority, std::string_view lines) {
  std::fputs(with_priority(priority, lines).c_str(), stderr);
}

}  // namespace bellwether::journal
