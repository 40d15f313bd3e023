// producer/console.hpp: what the producer says on stderr while it works. On a terminal the last line shows
// the progress, and every other line goes above it.
// Threads: one.
#pragma once

#include <string>

#include "base/journal.hpp"

namespace bellwether::producer {

class Console {
 public:
  explicit Console(bool quiet);
  ~Console();  // leaves no half line behind

  void say(const std::string& line);    // unless quiet
  void warn(const std::string& line);   // unless quiet
  void error(const std::string& line);  // always
  // Reports that an error is over, also if the console is quiet.
  void recovered(const std::string& line);
  // Writes a line of --debug, also if the console is quiet.
  void debug(const std::string& line);
  void progress(const std::string& line);
  bool shows_progress() const { return shows_progress_; }

 private:
  void write_above_progress(journal::Priority priority, const std::string& line);

  bool quiet_;
  bool shows_progress_;
  std::string progress_;
};

}  // namespace bellwether::producer
