// The groups of parts are found on the disk, whatever has happened to the log, and none is ever left out in silence.
#include <gtest/gtest.h>

#include <future>
#include <limits>
#include <optional>
#include <random>
#include <set>

#include "log_of_parts.hpp"
#include "samples.hpp"
#include "storage/index_file.hpp"
#include "storage/reading/batch_picker.hpp"

namespace bellwether::storage::partition_reader_test {
namespace {

using replication::DecidedRecord;
using replication::Record;
using test::Image;
using test::LogOfParts;
using test::MemoryFolder;
using test::texts_of;
using Offsets = std::map<PartitionId, Offset>;

constexpr std::size_t any = std::numeric_limits<std::size_t>::max();

void remove_indexes(Image& image) {
  std::erase_if(image, [](const auto& file) { return segment_number_of_index(file.first).has_value(); });
}

// A model, and a log on a disk in memory that is told the same.
class PartsOnDisk : public testing::Test {
 protected:
  static constexpr std::uint32_t partitions = 6;

  PartsOnDisk() {
    start({});
    write({model_.record_from(1)});
  }

  void start(const Image& image) {
    log_.reset();
    folder_.emplace(image);
    listener_.emplace();
    numbering_ = {};
    LogStore::Events events = listener_->events();
    events.on_damage = [this](const Damage& damage) {
      for (Index index = damage.first; index <= damage.last; ++index) damaged_.insert(index);
    };
    const LogOptions options{
        .segment_bytes = test::small_segment_bytes, .self = NodeId{2}, .has_others = true};
    auto opened = SegmentedLog::open(folder_->folder(), options, events, {});
    ASSERT_TRUE(opened) << opened.error().what;
    log_ = std::move(opened->store);
  }
  Image stop() {
    log_->close();
    return folder_->written();
  }
  // Returns when all is durable. The promise sees to that, since a hint asks for no sync.
  void write(std::vector<Record> records) {
    records.push_back(test::promise(++promises_));
    auto numbered = numbering_.number(std::move(records));
    const RecordNumber last = numbered.back().number;
    log_->write(std::move(numbered));
    ASSERT_TRUE(listener_->wait_for_durable(last));
  }
  void add_decided(const std::vector<LogOfParts::NewGroup>& batches) {
    model_.add_groups(batches);
    decided_ = model_.last();
    write({model_.record_from(decided_), DecidedRecord{decided_}});
  }

  std::shared_ptr<BatchPicker> search(std::vector<WantedPartition> wants, const BatchPicker::Limits& limits) {
    const state::State decided = model_.state_behind(decided_);
    for (WantedPartition& want : wants) want.until = decided.logs().find(want.partition)->next;
    auto picker = std::make_shared<BatchPicker>(std::move(wants), limits);
    std::promise<void> done;
    log_->read_parts(picker, decided_ + 1, [&] { done.set_value(); });
    done.get_future().get();
    return picker;
  }
  std::shared_ptr<BatchPicker> read(const Offsets& offsets, std::size_t batches_max = any) {
    std::vector<WantedPartition> wants;
    for (const auto& [partition, offset] : offsets)
      wants.push_back({.partition = partition, .offset = offset, .bytes_left = any});
    return search(std::move(wants), {.bytes_max = any, .batches_max = batches_max});
  }
  void expect_all_from(const Offsets& offsets) {
    const auto picker = read(offsets);
    EXPECT_EQ(texts_of(picker->batches()), texts_of(model_.batches_from(offsets, decided_ + 1)));
    for (const WantedPartition& want : picker->wants())
      EXPECT_GE(want.offset, want.until) << picker->damage();
  }
  // Returns the number of the segment.
  static std::uint64_t spoil(Image& image, Index index) {
    for (auto& [name, contents] : image) {
      const std::string_view text(reinterpret_cast<const char*>(contents.data()), contents.size());
      const auto found = text.find(LogOfParts::mark_of(index));
      if (found == text.npos || !segment_number(name)) continue;
      contents[found + 20] ^= std::byte{1};
      return *segment_number(name);
    }
    ADD_FAILURE() << "entry " << index << " is nowhere";
    return 0;
  }
  void repair(Index index) {
    std::promise<Result<void>> written;
    log_->write_repair({{index, model_.at(index)}},
                       [&](const Result<void>& done) { written.set_value(done); });
    EXPECT_TRUE(written.get_future().get());
  }

  LogOfParts model_{partitions};
  Index decided_ = 0;
  std::uint64_t promises_ = 1'000;
  std::set<Index> damaged_;
  std::optional<MemoryFolder> folder_;
  std::optional<test::Listener> listener_;
  test::Numbering numbering_;
  std::unique_ptr<LogStore> log_;
};

TEST_F(PartsOnDisk, ReadsNoEntryOfOtherParts) {
  for (std::uint32_t i = 0; i < 120; ++i) add_decided({{.part = i % 40 == 7 ? 1u : 2u, .bytes = 300}});
  for (std::uint32_t i = 0; i < 12; ++i) add_decided({{.part = 3, .bytes = 300}});
  Image image = test::with_checkpoint(stop());
  for (const StoredBatch& batch : model_.batches_from({{PartitionId{2}, 0}})) spoil(image, batch.index);
  start(image);
  expect_all_from({{PartitionId{1}, 0}});
  EXPECT_TRUE(damaged_.empty());
}

TEST_F(PartsOnDisk, ALargeBatchIsReadAndCheckedWithoutTheRestOfItsEntry) {
  for (int i = 0; i < 4; ++i)
    add_decided({{.part = 1, .bytes = 1'000}, {.part = 2, .bytes = 1'000}, {.part = 2, .bytes = 1'000}});
  Image image = test::with_checkpoint(stop());
  spoil(image, 5);
  start(image);
  for (Offset offset = 0; offset < 8; ++offset) expect_all_from({{PartitionId{2}, offset}});
  EXPECT_TRUE(damaged_.empty());
  const auto picker = read({{PartitionId{1}, 0}});
  EXPECT_EQ(picker->batches().size(), 1u);
  EXPECT_EQ(picker->wants()[0].state, WantedPartition::State::unreadable);
  EXPECT_EQ(damaged_, std::set<Index>{5});
  repair(5);
  expect_all_from({{PartitionId{1}, 0}, {PartitionId{2}, 0}});
}

// An index that a search needs is made anew, so the files tell which ones it has needed.
TEST_F(PartsOnDisk, ASearchLooksIntoFewOfManySegments) {
  for (int i = 0; i < 256; ++i) add_decided({{.part = 1, .bytes = 3'000}});
  Image image = test::with_checkpoint(stop());
  remove_indexes(image);
  for (const Offset offset : {0u, 77u, 200u, 255u}) {
    start(image);
    EXPECT_EQ(read({{PartitionId{1}, offset}}, 1)->batches().at(0).offset, offset);
    const auto made = std::ranges::count_if(
        stop(), [](const auto& file) { return segment_number_of_index(file.first).has_value(); });
    EXPECT_LE(made, offset == 255 ? 1 : 17) << "for offset " << offset;
  }
}

TEST_F(PartsOnDisk, GoesOnBehindTheGapOfARecovery) {
  add_decided({{.part = 1, .count = 3}, {.part = 2}});
  model_.recover();
  write({model_.record_from(model_.last())});
  add_decided({{.part = 1}});
  const auto picker = read({{PartitionId{1}, 500}, {PartitionId{2}, 1}});
  ASSERT_EQ(picker->batches().size(), 1u);
  EXPECT_EQ(picker->batches()[0].offset, state::offsets_passed_over + 3);
  EXPECT_EQ(picker->wants()[1].offset, state::offsets_passed_over + 1);
}

// The segment once kept the offset that it had begun with. So the messages behind the snapshot, whose offsets were less than
// that, were looked for in the segment before, and were "not in the log".
TEST_F(PartsOnDisk, FindsMessagesBehindASnapshotThatHasFewerThanTheEntriesThatItReplaced) {
  for (int i = 0; i < 2; ++i) model_.add_groups({{.part = 0, .count = 9, .bytes = 3'000}});
  write({model_.record_from(4)});
  model_.truncate(4);
  for (int i = 0; i < 5; ++i) model_.add_groups({{.part = 1}});
  write({replication::InstallRecord{model_.snapshot(model_.last())}});
  add_decided({{.part = 0}});
  expect_all_from({{messages_part, 0}});
}

// Each entry in turn is damaged: in full segments with their indexes and without, and in the one that a start reads.
TEST_F(PartsOnDisk, DamageStopsItsOwnPartAloneUntilItIsRepaired) {
  for (std::uint32_t i = 0; i < 27; ++i) add_decided({{.part = i % 3, .bytes = 300}});
  add_decided({{.part = 3}, {.part = 0}, {.part = 1}, {.part = 2}});
  const Image good = test::with_checkpoint(stop());
  for (const bool has_indexes : {true, false}) {
    for (const StoredBatch& lost : model_.batches_from({{PartitionId{1}, 0}}, decided_)) {
      SCOPED_TRACE(test::text_of(lost) + (has_indexes ? "" : ", without indexes"));
      Image image = good;
      spoil(image, lost.index);
      if (!has_indexes) remove_indexes(image);
      start(image);
      damaged_.clear();
      expect_all_from({{PartitionId{2}, 0}, {PartitionId{1}, lost.next()}});
      const auto picker = read({{PartitionId{1}, 0}, {PartitionId{3}, 0}});
      EXPECT_EQ(picker->wants()[0].state, WantedPartition::State::unreadable);
      EXPECT_EQ(picker->wants()[0].offset, lost.offset);
      EXPECT_EQ(picker->batches().size(), lost.offset + 1);
      EXPECT_EQ(damaged_, std::set<Index>{lost.index});
      repair(lost.index);
      expect_all_from({{PartitionId{1}, 0}, {PartitionId{2}, 0}, {messages_part, 0}});
    }
  }
}

TEST_F(PartsOnDisk, AnotherThreadReadsWhileTheFirstIsBusyAndSeesRepairsToo) {
  for (std::uint32_t i = 0; i < 27; ++i) add_decided({{.part = 1, .bytes = 300}});
  Image image = test::with_checkpoint(stop());
  spoil(image, 5);
  start(image);
  const auto read_on_another_thread = [this] {
    // The first thread waits until this promise is destroyed.
    std::promise<void> over;
    log_->read(1, 2, 0, [until = over.get_future().share()](const auto&) { until.wait(); });
    log_->read_parts(std::make_shared<BatchPicker>(std::vector<WantedPartition>(), BatchPicker::Limits()), 1,
                     [] {});
    return read({{PartitionId{1}, 0}})->batches().size();
  };
  EXPECT_LT(read_on_another_thread(), 27U);
  repair(5);
  EXPECT_EQ(read_on_another_thread(), 27U);
}

TEST_F(PartsOnDisk, AnEntryThatAStartCouldNotReadStaysKnownWhenItsSegmentIsFull) {
  add_decided({{.part = 1}});
  add_decided({{.part = 1}});
  Image image = test::with_checkpoint(stop());
  spoil(image, decided_ - 1);
  start(image);
  for (int i = 0; i < 30; ++i) add_decided({{.part = 2, .bytes = 300}});
  start(test::with_checkpoint(stop()));
  EXPECT_EQ(read({{PartitionId{1}, 0}})->wants()[0].state, WantedPartition::State::unreadable);
  repair(4);
  expect_all_from({{PartitionId{1}, 0}});
}

TEST_F(PartsOnDisk, AStartIndexesLargeBatchesThatFollowAnEntryThatItCannotRead) {
  add_decided({{.part = 1}});
  add_decided({{.part = 2, .bytes = 1'000}, {.part = 3, .bytes = 1'000}});
  Image image = test::with_checkpoint(stop());
  spoil(image, decided_ - 1);
  start(image);
  expect_all_from({{PartitionId{2}, 0}, {PartitionId{3}, 0}});
}

class PartsByChance : public PartsOnDisk, public testing::WithParamInterface<unsigned> {
 protected:
  std::uint32_t below(std::uint64_t end) { return static_cast<std::uint32_t>(random_() % end); }

  // The higher its number, the rarer a part is. Now and then a leader's clock is behind.
  void grow(std::size_t entries) {
    while (entries-- > 0) {
      if (below(20) == 0) model_.time_ms -= below(10);
      std::vector<LogOfParts::NewGroup> batches(below(4));
      for (auto& batch : batches)
        batch = {below(1 + below(partitions)), 1 + below(3), 30 + below(300), below(2) == 0};
      // The index lists batches of this size one by one.
      if (below(5) == 0) std::ranges::for_each(batches, [](auto& batch) { batch.bytes = 1'000; });
      if (below(30) == 0) batches.push_back({.part = 1 + below(partitions)});
      if (!batches.empty()) {
        model_.add_groups(batches);
      } else {
        below(20) == 0 ? model_.recover() : model_.add(Noop{});
      }
    }
  }
  void append() {
    const Index first = model_.last() + 1;
    grow(1 + below(15));
    write({model_.record_from(first)});
  }
  void decide() {
    decided_ += below(model_.last() - decided_ + 1);
    write({DecidedRecord{decided_}});
  }
  void truncate() {
    if (model_.last() == decided_) return;
    model_.truncate(decided_ + 1 + below(model_.last() - decided_));
    write({replication::TruncateRecord{model_.last() + 1}});
  }
  void compact() {
    if (decided_ == base_) return;
    base_ += 1 + below((decided_ - base_ + 1) / 2);
    write({replication::CompactRecord{model_.snapshot(base_)}});
  }
  // What was not decided here is replaced by other entries, which this log never sees.
  void install() {
    model_.truncate(decided_ + 1);
    grow(1 + below(30));
    base_ = decided_ = model_.last();
    write({replication::InstallRecord{model_.snapshot(base_)}});
  }
  void restart() {
    Image image = stop();
    if (below(2) == 0) image = test::with_checkpoint(image);
    for (auto& [name, contents] : image) {
      if (segment_number_of_index(name) && below(4) == 0) contents[below(contents.size())] ^= std::byte{1};
    }
    std::erase_if(image,
                  [this](const auto& file) { return segment_number_of_index(file.first) && below(5) == 0; });
    start(image);
  }

  Offsets some_offsets() {
    const state::State at_base = model_.state_behind(base_);
    Offsets offsets;
    for (std::uint32_t i = 0, count = 1 + below(4); i < count; ++i) {
      const PartitionId partition{below(partitions + 1)};
      const state::Partition* const first = at_base.logs().find(partition);
      offsets[partition] = first == nullptr ? 0 : first->next;
      const auto batches = model_.batches_from({{partition, offsets[partition]}});
      if (!batches.empty() && below(4) > 0)
        offsets[partition] = batches[below(batches.size())].offset + below(4);
    }
    return offsets;
  }
  void check_read() {
    const Offsets offsets = some_offsets();
    expect_all_from(offsets);
    auto expected = model_.batches_from(offsets, decided_ + 1);
    const std::size_t batches_max = 1 + below(5);
    expected.resize(std::min(expected.size(), batches_max));
    EXPECT_EQ(texts_of(read(offsets, batches_max)->batches()), texts_of(expected));
  }
  void check_times() {
    std::vector<WantedPartition> wants;
    std::map<PartitionId, Offset> expected;
    for (const auto& [partition, offset] : some_offsets()) {
      wants.push_back({.partition = partition,
                       .offset = offset,
                       .since_ms = model_.at(1 + below(model_.last()))->time_ms});
      for (const StoredBatch& batch : model_.batches_from({{partition, offset}}, decided_ + 1)) {
        if (batch.time_ms >= wants.back().since_ms) expected.emplace(partition, batch.offset);
      }
    }
    const auto picker =
        search(std::move(wants), {.bytes_max = any, .batches_max = any, .wants_bytes = false});
    std::map<PartitionId, Offset> found;
    for (const StoredBatch& batch : picker->batches())
      EXPECT_TRUE(found.emplace(batch.part, batch.offset).second);
    EXPECT_EQ(found, expected);
  }

  // Any record of a full segment may be hit, a truncation too. Whatever a read gives is right, and the repairs bring the rest.
  void check_after_damage() {
    decided_ = model_.last();
    write({DecidedRecord{decided_}});
    Image image = test::with_checkpoint(stop());
    const std::vector<SegmentPlace> segments = test::read(image).value().map->segments();
    for (std::size_t at = 0; at + 1 < segments.size(); ++at) {
      const SegmentHeader& header = segments[at].header;
      const std::size_t front_bytes = segment_header_bytes + record_header_bytes + opening_bytes;
      const std::size_t byte = front_bytes + below(segments[at].end - header.start - front_bytes);
      if (below(2) == 0) test::segment(image, header.number)[byte] ^= std::byte{1};
      if (below(2) == 0) image.erase(index_name(header.number));
    }
    ASSERT_NO_FATAL_FAILURE(start(image));
    for (int round = 0; round < 5; ++round) {
      const Offsets offsets = some_offsets();
      do {
        for (const Index index : std::exchange(damaged_, {})) repair(index);
        ASSERT_FALSE(HasFailure());
        const auto picker = read(offsets);
        auto expected = model_.batches_from(offsets);
        std::erase_if(expected, [&](const StoredBatch& batch) {
          const WantedPartition& want =
              *std::ranges::find(picker->wants(), batch.part, &WantedPartition::partition);
          return want.state == WantedPartition::State::unreadable && batch.next() > want.offset;
        });
        ASSERT_EQ(texts_of(picker->batches()), texts_of(expected));
        ASSERT_EQ(picker->damage().empty(), damaged_.empty()) << picker->damage();
      } while (!damaged_.empty());
    }
  }

  std::mt19937_64 random_{GetParam()};
  Index base_ = 0;
};

TEST_P(PartsByChance, AreFoundAsInAPlainListOfEntries) {
  decided_ = model_.last();
  write({DecidedRecord{decided_}});
  for (int step = 0; step < 120 && !HasFailure(); ++step) {
    SCOPED_TRACE("step " + std::to_string(step));
    const std::uint32_t chance = below(100);
    if (chance < 45) {
      append();
    } else if (chance < 70) {
      decide();
    } else if (chance < 84) {
      truncate();
    } else if (chance < 93) {
      ASSERT_NO_FATAL_FAILURE(restart());
    } else {
      chance < 98 ? compact() : install();
    }
    check_read();
    check_times();
  }
  EXPECT_TRUE(damaged_.empty());
  check_after_damage();
}

INSTANTIATE_TEST_SUITE_P(Seeds, PartsByChance, testing::Range(0u, 25u));

}  // namespace
}  // namespace bellwether::storage::partition_reader_test
