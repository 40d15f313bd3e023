#include "records/abort_filter.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <random>
#include <set>

#include "records/markers.hpp"
#include "transactional_batch.hpp"

namespace bellwether::records::abort_filter_test {
namespace {

StoredBatch stored_at(Offset offset, Bytes bytes) {
  return {.offset = offset, .count = 1, .is_record_batch = true, .bytes = std::move(bytes)};
}

// Three producers write to one partition, and commit or abort at random.
struct History {
  explicit History(unsigned seed) {
    std::mt19937 random(seed);
    while (batches.size() < 30) {
      const std::uint64_t producer = 1 + random() % 3;
      if (open.contains(producer) && random() % 2 == 0) {
        end(producer, random() % 2 == 0);
        continue;
      }
      open[producer].push_back(batches.size());
      batches.push_back(stored_at(batches.size(), test::transactional_batch(producer)));
    }
  }

  Offset stable() const {
    Offset lowest = batches.size();
    for (const auto& [producer, offsets] : open) lowest = std::min(lowest, offsets.front());
    return lowest;
  }

  void end(std::uint64_t producer, bool commits) {
    const std::vector<Offset> offsets = open.extract(producer).mapped();
    const Offset marker = batches.size();
    batches.push_back(stored_at(marker, control_batch({producer}, commits, 0)));
    if (commits) return committed.insert(offsets.begin(), offsets.end());
    items.push_back(
        stored_at(marker, write_aborted_range({producer, offsets.front(), stable(), aborts_end})));
    aborts_end = marker + 1;
  }

  // Returns the offsets with messages, or nullopt if the filter has noticed damage.
  std::optional<std::set<Offset>> read(Offset first, Offset next) const {
    AbortFilter filter(aborts_end);
    for (Offset at = first; at < next; ++at) filter.add(batches[at]);
    while (const auto from = filter.wants()) {
      const auto item = std::ranges::lower_bound(items, *from, {}, &StoredBatch::offset);
      if (item == items.end() || !filter.take(*item)) return std::nullopt;
    }
    std::set<Offset> visible;
    for (Offset at = first; at < next; ++at) {
      StoredBatch batch = batches[at];
      filter.apply(batch);
      if (has_messages(batch)) visible.insert(at);
    }
    return visible;
  }

  // Makes every possible read, and returns how many have failed.
  int check_all_reads() const {
    int failed = 0;
    for (Offset next = 1; next <= stable(); ++next) {
      for (Offset first = 0; first < next; ++first) {
        const std::set<Offset> expected(committed.lower_bound(first), committed.lower_bound(next));
        const auto visible = read(first, next);
        EXPECT_EQ(visible.value_or(expected), expected);
        failed += visible ? 0 : 1;
      }
    }
    return failed;
  }

  std::vector<StoredBatch> batches;
  std::vector<StoredBatch> items;
  std::map<std::uint64_t, std::vector<Offset>> open;
  std::set<Offset> committed;
  Offset aborts_end = 0;
};

TEST(AbortFilter, EveryReadHasExactlyTheCommittedRecords) {
  for (unsigned seed = 0; seed < 30; ++seed) EXPECT_EQ(History(seed).check_all_reads(), 0);
}

TEST(AbortFilter, AMissingItemNeverLooksLikeACommit) {
  int failed = 0;
  for (unsigned seed = 0; seed < 10; ++seed) {
    const History whole(seed);
    for (std::ptrdiff_t lost = 0; lost < std::ssize(whole.items); ++lost) {
      History damaged = whole;
      damaged.items.erase(damaged.items.begin() + lost);
      failed += damaged.check_all_reads();
    }
  }
  EXPECT_GT(failed, 0);
}

TEST(AbortFilter, ReadsNoMoreOfTheListThanItNeeds) {
  AbortFilter filter(100);
  StoredBatch copy = stored_at(1, test::transactional_batch(1));
  copy.copied_ms = 1;
  filter.add(copy);
  filter.add(stored_at(2, control_batch({1}, false, 0)));
  EXPECT_EQ(filter.wants(), std::nullopt);
  filter.add(stored_at(3, test::transactional_batch(1)));
  filter.add(stored_at(100, test::transactional_batch(1)));
  EXPECT_EQ(filter.wants(), 4u);
  EXPECT_FALSE(filter.take(stored_at(9, Bytes::copy_of("damage"))));
  EXPECT_TRUE(filter.take(stored_at(9, write_aborted_range({2, 8, 10, 3}))));
  EXPECT_EQ(filter.wants(), std::nullopt);
}

}  // namespace
}  // namespace bellwether::records::abort_filter_test
