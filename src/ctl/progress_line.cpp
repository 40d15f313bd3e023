#include "ctl/progress_line.hpp"

#include <unistd.h>

#include <algorithm>
#include <cmath>
#include <cstdio>
#include <utility>

#include "base/utc_text.hpp"

namespace bellwether::ctl {
namespace {

constexpr std::chrono::milliseconds shown_every{200};
constexpr const char* clear_line = "\r\x1B[K";

}  // namespace

ProgressLine::ProgressLine(std::string what)
    : what_(std::move(what)),
      is_seen_(::isatty(STDERR_FILENO) == 1),
      next_(std::chrono::steady_clock::now()) {}

ProgressLine::~ProgressLine() {
  if (is_seen_) std::fputs(clear_line, stderr);
}

void ProgressLine::show(double share, const std::string& more) {
  const auto now = std::chrono::steady_clock::now();
  if (!is_seen_ || now < next_) return;
  next_ = now + shown_every;
  const int percent = static_cast<int>(std::floor(100 * std::clamp(share, 0.0, 1.0)));
  std::fprintf(stderr, "%s%s: %d %%%s%s", clear_line, what_.c_str(), percent, more.empty() ? "" : ", ",
               more.c_str());
}

void ProgressLine::show_messages(std::uint64_t done, std::uint64_t expected) {
  if (is_seen_ && expected > 0)
    show(static_cast<double>(done) / static_cast<double>(expected), count_of_messages(done));
}

std::string count_of_messages(std::uint64_t count) {
  return std::to_string(count) + (count == 1 ? " message" : " messages");
}

std::string utc_time_in_words(std::uint64_t ms) { return utc_text(ms, "%Y-%m-%d %H:%M:%S UTC"); }

}  // namespace bellwether::ctl
