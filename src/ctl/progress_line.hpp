// ctl/progress_line.hpp: one line on stderr that says how far a long piece of work is, if that is a terminal.
// Threads: one.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "base/size_text.hpp"

namespace bellwether::ctl {

class ProgressLine {
 public:
  explicit ProgressLine(std::string what);  // such as "reading the backup"
  ~ProgressLine();                          // the line goes
  ProgressLine(const ProgressLine&) = delete;
  ProgressLine& operator=(const ProgressLine&) = delete;

  // `share`: 0 to 1. `more`: what else is worth a word, such as "1.2 GiB".
  void show(double share, const std::string& more = {});
  void show_messages(std::uint64_t done, std::uint64_t expected);

 private:
  const std::string what_;
  const bool is_seen_;
  std::chrono::steady_clock::time_point next_;
};

std::string count_of_messages(std::uint64_t count);  // 1 message
std::string utc_time_in_words(std::uint64_t ms);     // 2026-12-18 10:00:00 UTC

}  // namespace bellwether::ctl
