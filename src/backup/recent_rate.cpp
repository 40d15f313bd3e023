#include "backup/recent_rate.hpp"

#include <algorithm>

namespace bellwether::backup {
namespace {

constexpr double rate_margin = 2;
// The busiest second may be the start of a new load. More often it is one batch, which says nothing about a whole day.
constexpr double burst_seconds_max = 600;
constexpr std::uint64_t known_ms_min = 10'000;

}  // namespace

void RecentRate::Periods::add(std::uint64_t time_ms, std::uint64_t messages) {
  if (periods_.empty() || time_ms < periods_.back().start_ms ||
      time_ms - periods_.back().start_ms >= length_ms_) {
    if (periods_.size() > count_) periods_.erase(periods_.begin());
    periods_.push_back({.start_ms = time_ms});
  }
  periods_.back().messages += messages;
}

double RecentRate::Periods::peak_rate(std::uint64_t end_ms, std::uint64_t known_ms) const {
  std::uint64_t peak = 0;
  for (const Period& period : periods_) {
    if (period.start_ms + (count_ + 1) * length_ms_ > end_ms) peak = std::max(peak, period.messages);
  }
  return 1000 * static_cast<double>(peak) / static_cast<double>(std::min(length_ms_, known_ms));
}

void RecentRate::add(std::uint64_t time_ms, std::uint64_t messages) {
  if (first_ms_ == 0) first_ms_ = time_ms;
  for (Periods* periods : {&seconds_, &minutes_, &hours_}) periods->add(time_ms, messages);
}

double RecentRate::messages_after(std::uint64_t end_ms, double seconds) const {
  // The partition may be new, or its older batches deleted, so the time before the first batch does not count as idle.
  const std::uint64_t known_ms = std::max(end_ms - std::min(end_ms, first_ms_), known_ms_min);
  const double sustained = std::max(minutes_.peak_rate(end_ms, known_ms), hours_.peak_rate(end_ms, known_ms));
  return rate_margin * sustained * seconds +
         seconds_.peak_rate(end_ms, known_ms) * std::min(seconds, burst_seconds_max);
}

}  // namespace bellwether::backup
