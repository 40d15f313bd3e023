// ctl/topics/window_translation.hpp: moves a group's committed offset, and the window after it, to the consecutive
// offsets of a restored partition (QU25).
// Cost:    linear in the window's runs, however many offsets they span.
// Threads: a value.
#pragma once

#include <cstddef>
#include <optional>

#include "state/share_window.hpp"

namespace bellwether::ctl {

class WindowTranslation {
 public:
  // A consumer group has an empty window.
  WindowTranslation(Offset start, state::ShareWindow window);

  // Returns the old offset to translate next: first the start, and then the end of each run. Returns nullopt after the
  // last one.
  std::optional<Offset> boundary() const;
  // Takes the number of restored messages before boundary().
  void translate(Offset restored);

  // The start is the first restored message that is not done, and the window has no totals.
  Offset start() const { return start_; }
  const state::ShareWindow& window() const { return window_; }

 private:
  state::ShareWindow old_;
  Offset boundary_;
  std::size_t translated_ = 0;
  Offset start_ = 0;
  Offset end_ = 0;
  state::ShareWindow window_;
};

}  // namespace bellwether::ctl
