#include "producer/stall_watch.hpp"

#include <sstream>
#include <utility>

namespace bellwether::producer {
namespace {

// Returns the words that have no digit. A reason stays the same when only its addresses, times or sizes change.
std::string kind_of_reason(const std::string& reason) {
  std::istringstream words(reason);
  std::string kind;
  for (std::string word; words >> word;) {
    if (word.find_first_of("0123456789") == std::string::npos) kind += word + " ";
  }
  return kind;
}

std::string in_whole_seconds(std::chrono::nanoseconds time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::seconds>(time).count()) + " s";
}

}  // namespace

std::optional<std::string> StallWatch::on_tick(bool has_work, TimePoint now) {
  if (!has_work) {
    waiting_since_.reset();
  } else if (!waiting_since_) {
    waiting_since_ = now;
  }
  return report(now);
}

std::optional<std::string> StallWatch::on_waiting(std::string reason, TimePoint now) {
  reason_ = std::move(reason);
  return report(now);
}

std::optional<std::string> StallWatch::on_acknowledged(TimePoint now) {
  waiting_since_.reset();
  reason_.clear();
  if (!stalled_since_) return std::nullopt;
  const auto lasted = now - *stalled_since_;
  stalled_since_.reset();
  reported_.clear();
  return "shipping has resumed after " + in_whole_seconds(lasted);
}

std::optional<std::string> StallWatch::report(TimePoint now) {
  if (!waiting_since_ || now - *waiting_since_ < stalled_after) return std::nullopt;
  const std::string reason = reason_.empty() ? "the cluster has not responded" : reason_;
  if (reported_.size() == reasons_max || !reported_.insert(kind_of_reason(reason)).second)
    return std::nullopt;
  if (!stalled_since_) stalled_since_ = waiting_since_;
  return "nothing has been shipped for " + in_whole_seconds(now - *stalled_since_) + ": " + reason;
}

}  // namespace bellwether::producer
