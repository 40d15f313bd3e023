// The windows of share groups in a topic that is restored with new offsets (QU25).
#include "ctl/topics/window_translation.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <vector>

namespace bellwether::ctl::window_translation_test {
namespace {

using state::ShareRecord;
using state::ShareWindow;
constexpr ShareRecord done{ShareRecord::State::done};

// `kept` has the old offsets of the restored messages.
WindowTranslation translated(Offset start, const ShareWindow& window, const std::vector<Offset>& kept) {
  WindowTranslation translation(start, window);
  while (const auto boundary = translation.boundary())
    translation.translate(static_cast<Offset>(std::ranges::lower_bound(kept, *boundary) - kept.begin()));
  return translation;
}

ShareRecord record_at(Offset offset, Offset start, const ShareWindow& window) {
  if (offset < start) return done;
  for (const auto& [record, length] : window.runs) {
    start += length;
    if (offset < start) return record;
  }
  return {};
}

TEST(WindowTranslation, TheStartPassesFinishedJobsIfTheUnfinishedOneIsGone) {
  const ShareWindow window{{}, {{{}, 1}, {done, Offset{1} << 40U}}};
  const auto translation = translated(5, window, {3, 6, 7, Offset{1} << 41U});
  EXPECT_EQ(translation.start(), 3U);
  EXPECT_TRUE(translation.window().runs.empty());
}

TEST(WindowTranslation, EachRestoredMessageKeepsItsStateAndTheWindowStaysValid) {
  const std::vector<ShareRecord> open = {{},
                                         {ShareRecord::State::unfinished, 9},
                                         {ShareRecord::State::rejected, 1},
                                         {ShareRecord::State::exhausted, 10}};
  for (unsigned seed = 0; seed < 20; ++seed) {
    std::mt19937 random(seed);
    ShareWindow window;
    while (window.weight() < 3'995) {
      window.append(open[random() % open.size()], 1 + random() % 3);
      window.append(done, 1 + random() % 12);
    }
    const Offset start = 10;
    std::vector<Offset> kept;
    for (Offset offset = 0, end = start + window.length() + 5; offset < end;
         offset += 1 + random() % (1 + seed))
      kept.push_back(offset);
    const auto translation = translated(start, window, kept);
    const std::string stored = translation.window().encode();
    const ShareWindow loaded = ShareWindow::decode(stored);
    ASSERT_EQ(loaded.encode(), stored) << seed;
    EXPECT_LE(loaded.weight(), window.weight()) << seed;
    for (Offset offset = 0; offset < kept.size(); ++offset)
      ASSERT_EQ(record_at(offset, translation.start(), loaded), record_at(kept[offset], start, window))
          << seed;
  }
}

}  // namespace
}  // namespace bellwether::ctl::window_translation_test
