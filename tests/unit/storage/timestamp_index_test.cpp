// A read with a TimestampFilter skips what the indexes exclude, and never a record that a search needs (KA13).
#include "storage/format/timestamp_index.hpp"

#include <gtest/gtest.h>

#include <future>
#include <random>

#include "log_of_parts.hpp"
#include "records/builder.hpp"
#include "records/fields.hpp"
#include "samples.hpp"
#include "storage/archive/packer.hpp"
#include "storage/index_file.hpp"
#include "storage/reading/timestamp_skips.hpp"

namespace bellwether::storage::timestamp_index_test {
namespace {

using replication::Record;
using test::Image;
using test::MemoryFolder;

constexpr PartitionId one{1};

StoredBatch batch_of(const std::vector<std::int64_t>& times_ms, records::Compression compression = {}) {
  records::BatchBuilder builder;
  const std::string value(200, 'x');
  for (const std::int64_t time_ms : times_ms) builder.add({.value = value, .time_ms = time_ms});
  const std::uint32_t count = builder.count();
  return {one, 0, count, true, 0, 77, std::move(builder).finish(0, {.compression = compression})};
}

StoredBatch with_header_maximum(StoredBatch batch, std::int64_t time_ms) {
  std::string bytes(batch.bytes.text());
  records::store_big_endian<std::int64_t>(&bytes[records::at::max_time], time_ms);
  batch.bytes = Bytes::of(std::move(bytes));
  return batch;
}

TEST(TimestampBounds, TrustTheHeaderOnlyOfACompressedBatchThatHasSetIt) {
  EXPECT_EQ(TimestampBound::of(with_header_maximum(batch_of({5, 9, 7}), 7)), (TimestampBound{9, 0}));
  const StoredBatch compressed = batch_of({5, 9, 7}, records::Compression::gzip);
  EXPECT_EQ(TimestampBound::of(compressed), (TimestampBound{9, 0}));
  EXPECT_EQ(TimestampBound::of(with_header_maximum(compressed, -1)), TimestampBound::unindexed(77));
  EXPECT_EQ(TimestampBound::of({one, 0, 1, false, 0, 77, {}}), (TimestampBound{77, 0}));
}

TEST(TimestampSpans, LeadToTheFirstSpanThatMayPassAlsoAfterATruncation) {
  TimestampIndex index;
  Offset offset = 0;
  for (const std::int64_t time_ms : {10, 11, 50, 12, 13, 14, 60, 15}) {
    StoredBatch batch = batch_of({time_ms});
    batch.offset = offset++;
    index.add(batch, batch.offset * TimestampIndex::spacing_bytes / 2);
  }
  EXPECT_EQ(index.first_candidate(one, 0, {20}), 2U);
  EXPECT_EQ(index.first_candidate(one, 3, {20}), 3U);
  EXPECT_EQ(index.first_candidate(one, 4, {20}), 6U);
  EXPECT_EQ(index.first_candidate(one, 0, {61}), std::nullopt);
  EXPECT_EQ(index.first_candidate(PartitionId{2}, 0, {0}), std::nullopt);
  index.truncate(6);
  EXPECT_EQ(index.first_candidate(one, 4, {20}), std::nullopt);
}

// Each entry has one record, for `messages` or for the partition 1. About ten entries fill a segment.
class TimestampsOnDisk : public testing::Test {
 protected:
  void add(PartitionId partition, std::int64_t time_ms) {
    const StoredBatch batch = batch_of({time_ms});
    const Group group{.count = 1,
                      .bytes = static_cast<std::uint32_t>(batch.bytes.size()),
                      .part = partition,
                      .is_record_batch = true,
                      .offset = partition == messages_part ? 0 : model_.next(partition)};
    model_.add(Batch{{group}}, {batch.bytes});
    writes_.push_back({model_.record_from(model_.last())});
    times_[partition].push_back(time_ms);
  }
  Image image() {
    writes_.push_back({replication::DecidedRecord{model_.last()}, test::promise(9)});
    return test::image_of(writes_);
  }
  // Returns the offset of the first batch that the read returns, or the partition's end.
  Offset first_read(LogStore& log, PartitionId partition, Offset from, const TimestampFilter& filter) {
    const WantedPartition want{
        .partition = partition, .offset = from, .until = model_.next(partition), .timestamps = filter};
    const auto picker = std::make_shared<BatchPicker>(std::vector{want},
                                                      BatchPicker::Limits{.bytes_max = 1, .batches_max = 1});
    std::promise<void> done;
    log.read_parts(picker, model_.last() + 1, [&done] { done.set_value(); });
    done.get_future().wait();
    EXPECT_EQ(picker->damage(), "");
    return picker->batches().empty() ? want.until : picker->batches().front().offset;
  }
  // A read may begin up to `early_max` offsets before the first record that passes, but never after it.
  void expect_reads(const Image& files, Offset early_max) {
    MemoryFolder folder(files);
    const auto log = test::open(folder).value().store;
    for (const auto& [partition, times] : times_) {
      for (std::int64_t since_ms = 0; since_ms < 1'200; since_ms += 37) {
        const std::int64_t from = since_ms % std::ssize(times);
        const auto passes = [since_ms](std::int64_t time_ms) { return time_ms >= since_ms; };
        const auto match =
            static_cast<Offset>(std::find_if(times.begin() + from, times.end(), passes) - times.begin());
        const Offset first = first_read(*log, partition, static_cast<Offset>(from), {since_ms});
        ASSERT_LE(first, match) << since_ms;
        ASSERT_LE(match - first, early_max) << since_ms;
      }
    }
  }
  void add_unordered() {
    std::mt19937 chance(1);
    for (std::int64_t at = 0; at < 200; ++at)
      add(chance() % 2 == 0 ? one : messages_part, 5 * at + static_cast<std::int64_t>(chance() % 100));
  }

  test::LogOfParts model_{1};
  std::vector<std::vector<Record>> writes_{{test::promise(1), model_.record_from(1)}};
  std::map<PartitionId, std::vector<std::int64_t>> times_;
};

TEST_F(TimestampsOnDisk, AReadBeginsInTheSegmentOfTheFirstRecordThatPasses) {
  add_unordered();
  Image files = image();
  expect_reads(files, 12);
  files.at(index_name(2)).back() ^= std::byte{1};
  files.erase(index_name(3));
  expect_reads(files, 12);
}

TEST_F(TimestampsOnDisk, TruncatedEntriesHideNothing) {
  for (int at = 0; at < 40; ++at) add(one, 1);
  const Index first = model_.last() - 24;
  model_.truncate(first);
  times_[one].resize(15);
  writes_.push_back({test::promise(2), replication::TruncateRecord{first}});
  for (std::int64_t at = 0; at < 40; ++at) add(one, 100 + 20 * at);
  expect_reads(image(), 12);
}

TEST_F(TimestampsOnDisk, SegmentsOfOlderReleasesAreSkippedOnlyByTheirAppendTimes) {
  add_unordered();
  Image files = image();
  const std::vector<SegmentPlace> segments = test::read(files).value().map->segments();
  for (const SegmentPlace& place : segments) {
    const auto file = files.find(index_name(place.header.number));
    if (file == files.end()) continue;
    SegmentIndex index = decode_index(place.header, file->second).value();
    index.parts().put_timestamps(std::nullopt);
    file->second = encode_index(place.header, index);
  }
  expect_reads(files, 200);
  MemoryFolder folder(files);
  const auto log = test::open(folder).value().store;
  EXPECT_EQ(first_read(*log, one, 0, {5'000}), 0U);
  const std::uint64_t appended_ms = model_.time_ms - 100;
  const Offset first = first_read(*log, one, 0, {5'000, appended_ms});
  EXPECT_GT(first, 25U);
  EXPECT_LT(first, 65U);
}

// Each of three packed files has one record, appended at the time 77.
class TimestampsInArchive : public testing::Test {
 protected:
  TimestampsInArchive() {
    EXPECT_TRUE(archive_->commit({}));
    Index index = 0;
    for (const std::int64_t time_ms : {10, 90, 20}) {
      StoredBatch batch = batch_of({time_ms});
      batch.offset = index;
      batch.index = ++index;
      Packer packer(*archive_, index - 1, index);
      EXPECT_TRUE(packer.add({.from = index - 1, .to = index, .batches = {batch}}, {}) && packer.commit());
    }
    manifest_ = *archive_->manifest();
  }

  Offset skip(Offset from, const TimestampFilter& filter) {
    BatchPicker picker({{.partition = one, .offset = from, .until = 9, .timestamps = filter}}, {});
    ArchiveSkip skipping(archive_->folder(), std::make_shared<const Manifest>(manifest_), usages_, bounds_,
                         picker);
    while (!skipping.take_turn()) continue;
    return picker.wants().front().offset;
  }

  MemoryFolder memory_;
  const std::unique_ptr<Folder> folder_ = memory_.folder();
  const std::unique_ptr<Archive> archive_ = Archive::open(*folder_, StorageId{7}).value();
  Manifest manifest_;
  PackedUsages usages_;
  FileBounds bounds_;
};

TEST_F(TimestampsInArchive, AReadMovesToTheFirstFileThatMayPass) {
  EXPECT_EQ(skip(0, {10}), 0U);
  EXPECT_EQ(skip(0, {11}), 1U);
  EXPECT_EQ(skip(2, {11}), 2U);
  EXPECT_EQ(skip(2, {21}), 3U);
  EXPECT_EQ(skip(0, {91}), 3U);
}

TEST_F(TimestampsInArchive, AFileOfAnOlderReleaseIsSkippedOnlyByItsAppendTimes) {
  // Such a file ends after its usage, and so lacks a section with one span.
  manifest_.files.at(1).bytes -= section_overhead_bytes + 36;
  EXPECT_EQ(skip(0, {91}), 1U);
  EXPECT_EQ(skip(0, {91, 77}), 1U);
  EXPECT_EQ(skip(2, {91}), 3U);
  EXPECT_EQ(skip(0, {91, 78}), 3U);
}

TEST_F(TimestampsInArchive, AnUnreadableFileIsNotSkipped) {
  ASSERT_TRUE(folder_->remove(packed_name(manifest_.files.at(1).id)));
  EXPECT_LE(skip(0, {91}), 1U);
}

}  // namespace
}  // namespace bellwether::storage::timestamp_index_test
