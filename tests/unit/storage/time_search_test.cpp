// Where the messages of a time begin: the first one that a leader took then or later.
#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <future>
#include <numeric>
#include <optional>
#include <thread>
#include <vector>

#include "samples.hpp"
#include "storage/index_file.hpp"
#include "storage/reading/batch_picker.hpp"

namespace bellwether::storage::time_search_test {
namespace {

using replication::CompactRecord;
using replication::DecidedRecord;
using replication::Record;
using replication::TruncateRecord;
using test::append;
using test::Image;
using test::MemoryFolder;

constexpr std::size_t text_bytes = 700;  // so that five of them fill a segment

// A message for each time, in a batch of its own.
std::vector<std::vector<Record>> batches_at(const std::vector<std::uint64_t>& times_ms) {
  std::vector<std::vector<Record>> batches;
  for (const std::uint64_t time_ms : times_ms) {
    const Index index = batches.size() + 1;
    batches.push_back(
        {append(index, {test::batch(index, std::string(text_bytes, 'x'), time_ms)}), DecidedRecord{index}});
  }
  return batches;
}

// The entries before `end` have so many messages.
std::optional<Offset> find(LogStore& store, std::uint64_t time_ms, Index end, Offset messages) {
  const WantedPartition want{.partition = messages_part, .until = messages, .since_ms = time_ms};
  const auto picker = std::make_shared<BatchPicker>(
      std::vector{want}, BatchPicker::Limits{.bytes_max = 1, .batches_max = 1, .wants_bytes = false});
  std::promise<void> done;
  store.read_parts(picker, end, [&done] { done.set_value(); });
  done.get_future().wait();
  EXPECT_EQ(picker->damage(), "");
  return picker->batches().empty() ? std::nullopt : std::optional(picker->batches().front().offset);
}

// In the log as a restart finds it. Entry N brings message N - 1.
void expect_right_places(const Image& image, const std::vector<std::uint64_t>& times_ms) {
  MemoryFolder folder(image);
  const auto log = test::open(folder);
  ASSERT_TRUE(log) << log.error().what;
  for (std::uint64_t asked = 0; asked <= std::ranges::max(times_ms) + 1; ++asked) {
    const auto first = std::ranges::find_if(times_ms, [asked](std::uint64_t time) { return time >= asked; });
    const auto expected =
        first == times_ms.end() ? std::nullopt : std::optional<Offset>(first - times_ms.begin());
    EXPECT_EQ(find(*log->store, asked, times_ms.size() + 1, times_ms.size()), expected)
        << "from " << asked << " ms on";
  }
}

TEST(TimeSearch, FindsTheFirstMessageThatIsNotOlderInAnySegment) {
  std::vector<std::uint64_t> times_ms(40);
  std::iota(times_ms.begin(), times_ms.end(), 1);
  for (std::uint64_t& time : times_ms) time *= 3;
  const Image image = test::image_of(batches_at(times_ms));
  ASSERT_GE(test::segments_in(image), 9u);
  expect_right_places(image, times_ms);
  expect_right_places(test::with_checkpoint(image), times_ms);
}

// The next leader's clock may be behind: what is younger than asked for is never left out for that.
TEST(TimeSearch, GoesByTheFirstSuchMessageWhereClocksStepBack) {
  const std::vector<std::uint64_t> times_ms = {10, 20, 90, 21, 22, 23, 24, 25, 26, 27, 28, 29, 95, 30, 31,
                                               32, 33, 34, 35, 36, 37, 99, 38, 39, 40, 41, 42, 43, 44, 45};
  const Image image = test::image_of(batches_at(times_ms));
  expect_right_places(image, times_ms);
  expect_right_places(test::with_checkpoint(image), times_ms);
}

// A start reads the newest segment alone. The one before it ended with a message of a clock that was ahead.
TEST(TimeSearch, KnowsAfterARestartWhatTheSegmentsSaidThatWereNotRead) {
  for (std::size_t ahead = 0; ahead < 20; ++ahead) {
    std::vector<std::uint64_t> times_ms(20);
    std::iota(times_ms.begin(), times_ms.end(), 1);
    times_ms[ahead] = 50;
    Image image = test::with_checkpoint(test::image_of(batches_at(times_ms)));
    expect_right_places(image, times_ms);
    std::erase_if(image, [](const auto& file) { return segment_number_of_index(file.first).has_value(); });
    expect_right_places(image, times_ms);
  }
}

TEST(TimeSearch, EntriesWithoutMessagesCountForNothing) {
  std::vector<std::vector<Record>> batches;
  const auto add = [&](const EntryPtr& entry) {
    batches.push_back({append(batches.size() + 1, {entry}), DecidedRecord{batches.size() + 1}});
  };
  add(test::batch(1, "old", 1'000));
  for (Index index = 2; index <= 200; ++index) add(test::noop(index));  // of a clock that is far ahead
  add(test::batch(201, "new", 2'000));
  for (Index index = 202; index <= 400; ++index) add(test::noop(index));
  MemoryFolder folder(test::image_of(batches));
  const auto log = test::open(folder);
  ASSERT_TRUE(log) << log.error().what;
  EXPECT_EQ(find(*log->store, 1'000, 401, 2), 0u);
  EXPECT_EQ(find(*log->store, 1'001, 401, 2), 1u);
  EXPECT_EQ(find(*log->store, 2'001, 401, 2), std::nullopt);
  EXPECT_EQ(find(*log->store, test::sample_time_ms, 401, 2), std::nullopt);
}

TEST(TimeSearch, WhatWasTruncatedIsNotFoundAndWhatTookItsPlaceIs) {
  auto batches = batches_at({1, 2, 3, 4, 5, 70, 71, 72, 73, 74, 75, 76});
  batches.push_back({TruncateRecord{6}});
  const std::vector<std::uint64_t> times_ms = {1, 2, 3, 4, 5, 16, 17, 18, 19, 20, 21, 22, 23, 24, 25, 26};
  for (auto& records : batches)
    std::erase_if(records, [](const Record& record) {
      const auto* decided = std::get_if<DecidedRecord>(&record);
      return decided != nullptr && decided->decided > 5;
    });
  const auto whole = batches_at(times_ms);
  batches.insert(batches.end(), whole.begin() + 5, whole.end());
  expect_right_places(test::image_of(batches), times_ms);
}

TEST(TimeSearch, WhatWasDroppedDoesNotCount) {
  std::vector<std::uint64_t> times_ms(40);
  std::iota(times_ms.begin(), times_ms.end(), 1);
  auto batches = batches_at(times_ms);
  replication::StableState state;
  for (std::size_t i = 0; i < 20; ++i) {
    for (const Record& record : batches[i]) ASSERT_TRUE(state.replay(record));
  }
  MemoryFolder folder(test::image_of(batches));
  const auto log = test::open(folder);
  ASSERT_TRUE(log) << log.error().what;
  test::Listener listener;
  log->store->write(test::Numbering().number({CompactRecord{test::snapshot_of(state)}}));
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(60);
  while (log->store->base().index < 20 && std::chrono::steady_clock::now() < deadline)
    std::this_thread::yield();
  EXPECT_EQ(find(*log->store, 0, 41, 40), 20u);
  EXPECT_EQ(find(*log->store, 10, 41, 40), 20u);
  EXPECT_EQ(find(*log->store, 30, 41, 40), 29u);
  EXPECT_EQ(find(*log->store, 10, 21, 20), std::nullopt);
}

}  // namespace
}  // namespace bellwether::storage::time_search_test
