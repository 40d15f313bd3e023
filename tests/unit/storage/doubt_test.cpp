// A start on files that are a copy (consensus.md OC1, OC2): the log says what it said, and the member is in doubt until the core
// ends that.
#include "storage/recovery/doubt.hpp"

#include <gtest/gtest.h>

#include <random>
#include <string>
#include <utility>
#include <vector>

#include "base/checksum.hpp"
#include "base/little_endian.hpp"
#include "samples.hpp"
#include "storage/recovery/vouching.hpp"

namespace bellwether::storage::doubt_test {
namespace {

using replication::beyond_every_log;
using replication::DecidedRecord;
using replication::LostRecord;
using replication::Record;
using test::append;
using test::batch;
using test::Image;
using test::MemoryFolder;
using test::promise;

constexpr NodeId self{1};

std::string text(Index index) { return std::string(700, static_cast<char>('a' + index % 26)); }

// Through three segments, with every way in which one may be left: not begun, begun, and full with the next one empty.
std::vector<std::vector<Record>> story() {
  std::vector<std::vector<Record>> batches{{promise(2)}};
  for (Index index = 1; index <= 12; ++index)
    batches.push_back({append(index, {batch(index, text(index))}), DecidedRecord{index - 1}});
  return batches;
}

Image log_of(std::size_t batches) {
  const auto all = story();
  return test::image_of({all.begin(), all.begin() + static_cast<std::ptrdiff_t>(batches)});
}

// As a member starts that knows of others, or of none.
Result<LogStore::Opened> start(MemoryFolder& folder, bool has_others = true,
                               const LogStore::Events& events = {}) {
  const LogOptions options{.segment_bytes = test::small_segment_bytes,
                           .may_create = false,
                           .self = self,
                           .has_others = has_others};
  return SegmentedLog::open(folder.folder(), options, events, {});
}

bool is_copy(MemoryFolder& folder) {
  const auto segments = list_segments(*folder.folder());
  EXPECT_TRUE(segments) << segments.error().what;
  return segments && are_copies(*segments);
}

// Whatever the start has to do for it, the log says the same as before, in doubt, and no start finds a copy again.
void expect_in_doubt(const Image& image, const std::string& said, const std::string& what) {
  MemoryFolder folder(image);
  for (int starts = 0; starts < 2; ++starts) {
    const auto log = start(folder);
    ASSERT_TRUE(log) << what << ": " << log.error().what;
    EXPECT_EQ(log->state.lost(), beyond_every_log) << what;
    EXPECT_EQ(test::summary(log->state), said) << what;
    EXPECT_FALSE(is_copy(folder)) << what;
    for (Index index = 1; index <= log->state.last(); ++index)
      ASSERT_TRUE(test::read(*log->store, index, index + 1)) << what << ", entry " << index;
  }
}

void write(LogStore& store, test::Listener& listener, std::vector<Record> records) {
  auto numbered = test::Numbering().number(std::move(records));
  const RecordNumber last = numbered.back().number;
  store.write(std::move(numbered));
  ASSERT_TRUE(listener.wait_for_durable(last));
}

TEST(Doubt, IsNotThereOnFilesThatStayedWhatTheyAre) {
  MemoryFolder folder(log_of(5));
  for (int starts = 0; starts < 2; ++starts) {
    const auto log = start(folder);
    ASSERT_TRUE(log) << log.error().what;
    EXPECT_EQ(log->state.lost().index, 0u);
    EXPECT_TRUE(log->report.notes.empty());
  }
}

TEST(Doubt, BeginsOnACopyWhereverTheLogEnds) {
  for (std::size_t batches = 1; batches <= story().size(); ++batches) {
    const Image image = log_of(batches);
    const auto before = test::read(image);
    ASSERT_TRUE(before) << before.error().what;
    expect_in_doubt(image.as_copied(), test::summary(before->state), std::to_string(batches) + " batches");
  }
}

TEST(Doubt, BeginsWithoutASegmentMadeAhead) {
  Image image = log_of(3);
  ASSERT_EQ(test::segments_in(image), 2u);
  image.erase(segment_name(2));
  expect_in_doubt(image.as_copied(), test::summary(test::read(image)->state), "no next segment");
}

// Its member may have promised and confirmed a lot since the copy was made.
TEST(Doubt, BeginsOnACopyOfALogThatWasStillEmpty) {
  MemoryFolder folder;
  ASSERT_TRUE(test::open(folder));
  expect_in_doubt(folder.written().as_copied(), test::summary({}), "an empty log");
}

TEST(Doubt, BeginsWhereNoOtherMemberIsKnown) {
  MemoryFolder folder(log_of(5).as_copied());
  const auto log = start(folder, false);
  ASSERT_TRUE(log) << log.error().what;
  EXPECT_EQ(log->state.lost(), beyond_every_log);
  ASSERT_EQ(log->report.notes.size(), 1u);
  EXPECT_NE(log->report.notes[0].find("copied or restored"), std::string::npos);
}

TEST(Doubt, IsOverWhenTheLogSaysSo) {
  MemoryFolder folder(log_of(5).as_copied());
  {
    test::Listener listener;
    const auto log = start(folder, true, listener.events());
    ASSERT_TRUE(log) << log.error().what;
    write(*log->store, listener, {LostRecord{}, append(5, {batch(5, text(5))})});
  }
  const auto log = start(folder);
  ASSERT_TRUE(log) << log.error().what;
  EXPECT_EQ(log->state.lost().index, 0u);
  EXPECT_EQ(log->state.last(), 5u);
}

Image after_writing(const Image& image, std::vector<Record> records) {
  MemoryFolder folder(image);
  test::Listener listener;
  const auto log = start(folder, true, listener.events());
  if (!records.empty()) write(*log.value().store, listener, std::move(records));
  log.value().store->close();
  return folder.written();
}

Result<std::optional<replication::LogEnd>> lost_before_copy_of(const Image& image) {
  MemoryFolder folder(image);
  return lost_before_copy(*folder.folder());
}

TEST(Vouching, IsNeededOnlyForACopyWhetherItWasStartedOrNot) {
  for (std::size_t batches = 1; batches <= story().size(); ++batches) {
    const Image copy = log_of(batches).as_copied();
    const Image started = after_writing(copy, {});
    EXPECT_EQ(lost_before_copy_of(log_of(batches)).value(), std::nullopt) << batches;
    for (const Image& image : {copy, started, after_writing(started.as_copied(), {})})
      EXPECT_EQ(lost_before_copy_of(image).value(), replication::LogEnd{}) << batches;
    EXPECT_EQ(lost_before_copy_of(after_writing(started, {LostRecord{}})).value(), std::nullopt) << batches;
  }
}

TEST(Vouching, KeepsWhatTheLogHadLostBeforeItWasCopied) {
  const replication::LogEnd lost{.ballot = {.round = 2, .priority = 0, .id = self}, .index = 9};
  const Image copy = after_writing(log_of(5), {LostRecord{lost}}).as_copied();
  EXPECT_EQ(lost_before_copy_of(after_writing(copy, {})).value(), lost);
}

TEST(Vouching, IsRefusedIfOtherMembersHaveFoundTheLogOutdated) {
  const Image outdated = after_writing(log_of(5), {LostRecord{beyond_every_log}});
  EXPECT_FALSE(lost_before_copy_of(outdated));
  EXPECT_FALSE(lost_before_copy_of(after_writing(outdated.as_copied(), {})));
}

TEST(Doubt, BeginsAnewOnACopyOfTheCopy) {
  MemoryFolder folder(log_of(5).as_copied());
  {
    test::Listener listener;
    const auto log = start(folder, true, listener.events());
    ASSERT_TRUE(log) << log.error().what;
    write(*log->store, listener, {LostRecord{}});
  }
  const Image image = folder.written();
  expect_in_doubt(image.as_copied(), test::summary(test::read(image)->state), "a copy of the copy");
}

TEST(Doubt, SurvivesAPowerCutAtEachOperationOfItsFirstStart) {
  std::mt19937 random(1);
  for (const std::size_t batches : {2u, 6u, 13u}) {
    const Image image = log_of(batches).as_copied();
    const std::string said = test::summary(test::read(image)->state);
    MemoryFolder whole(image);
    ASSERT_TRUE(start(whole));
    const int operations = whole.operations();
    ASSERT_GT(operations, 5);
    for (int operation = 0; operation <= operations; ++operation) {
      MemoryFolder folder(image);
      folder.cut_power_at(operation);
      (void)start(folder);
      const std::string what =
          std::to_string(batches) + " batches, power cut at operation " + std::to_string(operation);
      expect_in_doubt(folder.durable(), said, what);
      expect_in_doubt(folder.written(), said, what + ", nothing lost");
      for (int i = 0; i < 4; ++i)
        expect_in_doubt(folder.torn([&] { return random() % 2 == 0; }), said, what + ", torn");
    }
  }
}

// What damage took is not all that such a log lacks.
TEST(Doubt, TakesThePlaceOfWhatDamageTook) {
  Image image = log_of(4);
  const std::string message = text(2);
  memory::Contents& bytes = test::segment(image, 1);
  const auto body =
      std::ranges::search(bytes, message, {}, [](std::byte byte) { return std::to_integer<char>(byte); });
  ASSERT_FALSE(body.empty());
  body.front() ^= std::byte{1};
  MemoryFolder folder(image.as_copied());
  for (int starts = 0; starts < 2; ++starts) {
    const auto log = start(folder);
    ASSERT_TRUE(log) << log.error().what;
    EXPECT_EQ(log->state.last(), 1u);
    EXPECT_EQ(log->state.lost(), beyond_every_log);
    EXPECT_FALSE(is_copy(folder));
  }
}

// The header of a segment that an older release made says nothing of its birth. The next one may be of this release.
TEST(Doubt, DoesNotBeginWhereNoHeaderTellsABirth) {
  Image image = log_of(5);
  const auto forget_birth = [&](std::uint64_t number) {
    const std::span<std::byte> header = std::span(test::segment(image, number)).first(segment_header_bytes);
    store_little_endian(header.data() + 12, std::uint32_t{0});
    store_little_endian(header.data() + 56, Checksum::of(header.first(56), 0));
  };
  forget_birth(1);
  MemoryFolder upgraded(image.as_copied());
  EXPECT_TRUE(is_copy(upgraded));
  forget_birth(2);
  MemoryFolder folder(image.as_copied());
  const auto log = start(folder);
  ASSERT_TRUE(log) << log.error().what;
  EXPECT_EQ(log->state.lost().index, 0u);
}

}  // namespace
}  // namespace bellwether::storage::doubt_test
