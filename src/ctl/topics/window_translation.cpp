#include "ctl/topics/window_translation.hpp"

#include <utility>

namespace bellwether::ctl {

WindowTranslation::WindowTranslation(Offset start, state::ShareWindow window)
    : old_(std::move(window)), boundary_(start) {}

std::optional<Offset> WindowTranslation::boundary() const {
  return translated_ > old_.runs.size() ? std::nullopt : std::optional(boundary_);
}

// Runs only shrink, vanish or merge, so the window's weight does not grow (QU18).
void WindowTranslation::translate(Offset restored) {
  if (translated_ == 0) {
    start_ = restored;
  } else if (restored > end_) {
    const state::ShareRecord record = old_.runs[translated_ - 1].record;
    if (window_.runs.empty() && record.state == state::ShareRecord::State::done) {
      start_ = restored;
    } else {
      window_.append(record, restored - end_);
    }
  }
  end_ = restored;
  if (translated_ < old_.runs.size()) boundary_ += old_.runs[translated_].length;
  ++translated_;
}

}  // namespace bellwether::ctl
