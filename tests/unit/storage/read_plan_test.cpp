// A read takes few calls, reads little that it does not return, and keeps little else alive (LG14).
#include "storage/reading/read_plan.hpp"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

#include "protocol/limits.hpp"

namespace bellwether::storage::read_plan_test {
namespace {

using Extent = ReadPlan::Extent;
using limits::kib;
using limits::mib;

// One partition has a batch of `batch_bytes` at every multiple of `stride` in a file.
class PlannedRead : public testing::Test, ReadPlan::Files {
 protected:
  static constexpr std::size_t batch_count = 2'000;

  // Returns the batches of one read.
  std::vector<StoredBatch> read_up_to(std::size_t bytes_max) {
    picker_.emplace(std::vector<WantedPartition>{{.until = batch_count, .bytes_left = bytes_max}},
                    BatchPicker::Limits{.bytes_max = bytes_max, .batches_max = batches_max});
    WantedPartition& want = picker_->wants().front();
    ReadPlan plan(*this, *picker_);
    while (!picker_->is_full()) {
      StoredBatch batch{.offset = want.offset, .count = 1, .bytes = {}};
      if (!picker_->admits(want, batch, batch_bytes)) break;
      batch.bytes = plan.load(extent_of(want.offset));
      if (batch.bytes.empty()) break;
      EXPECT_EQ(batch.bytes.text(), text_of(extent_of(want.offset)));
      picker_->add(want, std::move(batch), batch_bytes);
    }
    plan.finish();
    return std::move(picker_->batches());
  }

  std::size_t read_bytes() const { return bytes_of(calls); }
  static std::size_t bytes_of(const std::vector<Extent>& extents) {
    std::size_t bytes = 0;
    for (const Extent& extent : extents) bytes += extent.bytes();
    return bytes;
  }
  std::size_t living_bytes() const {
    std::size_t bytes = 0;
    for (const auto& weak : buffers_) {
      if (const auto buffer = weak.lock()) bytes += buffer->size();
    }
    return bytes;
  }

  std::size_t batch_bytes = 16 * kib;
  std::size_t stride = batch_bytes + 64;
  std::size_t batches_max = batch_count;
  std::uint64_t bad_byte = UINT64_MAX;
  std::vector<Extent> calls;
  std::vector<Extent> prefetched;

 private:
  Extent extent_of(Offset offset) const { return {0, offset * stride, offset * stride + batch_bytes}; }
  static std::string text_of(const Extent& extent) {
    std::string text(extent.bytes(), '\0');
    for (std::size_t at = 0; at < text.size(); ++at) text[at] = static_cast<char>((extent.begin + at) % 251);
    return text;
  }

  void list(ReadPlan::Needs& needs) override {
    const WantedPartition& want = picker_->wants().front();
    needs.begin_partition(want);
    for (Offset offset = want.offset; needs.add(extent_of(offset), offset, batch_bytes);) ++offset;
  }
  Bytes read(const Extent& extent) override {
    calls.push_back(extent);
    if (extent.contains({0, bad_byte, bad_byte}) && bad_byte < extent.end) return {};
    const auto buffer = std::make_shared<const std::string>(text_of(extent));
    buffers_.push_back(buffer);
    return {buffer, std::as_bytes(std::span(*buffer))};
  }
  void prefetch(const Extent& extent) override { prefetched.push_back(extent); }

  std::optional<BatchPicker> picker_;
  std::vector<std::weak_ptr<const std::string>> buffers_;
};

TEST_F(PlannedRead, ADenseRangeIsReadOnceInPiecesOfFourMibAndNotCopied) {
  const auto batches = read_up_to(10 * mib);
  ASSERT_EQ(batches.size(), 640U);
  EXPECT_EQ(calls.size(), 3U);
  for (const Extent& call : calls) EXPECT_LE(call.bytes(), 4 * mib);
  EXPECT_LT(read_bytes(), 640 * stride);
  EXPECT_EQ(living_bytes(), read_bytes());
  EXPECT_TRUE(prefetched.empty());
}

TEST_F(PlannedRead, ASmallResponseReadsNoMoreThanItReturns) {
  EXPECT_EQ(read_up_to(100 * kib).size(), 6U);
  EXPECT_EQ(read_bytes(), 5 * stride + batch_bytes);
  calls.clear();
  batches_max = 3;
  EXPECT_EQ(read_up_to(mib).size(), 3U);
  EXPECT_EQ(read_bytes(), 2 * stride + batch_bytes);
}

TEST_F(PlannedRead, TheFirstBatchIsReadWhateverItsSize) {
  batch_bytes = stride = 5 * mib;
  EXPECT_EQ(read_up_to(kib).size(), 1U);
  EXPECT_EQ(read_bytes(), 5 * mib);
}

TEST_F(PlannedRead, ScatteredBatchesAreAnnouncedForTwoReadsAndReadAlone) {
  stride = 12 * batch_bytes;
  EXPECT_EQ(read_up_to(mib).size(), 64U);
  EXPECT_EQ(read_bytes(), mib);
  EXPECT_EQ(bytes_of(prefetched), 2 * mib);
}

TEST_F(PlannedRead, BatchesThatFillLittleOfTheirBufferAreCopied) {
  batch_bytes = 30;
  stride = 120;
  const auto batches = read_up_to(30 * kib);
  EXPECT_EQ(batches.size(), 1024U);
  EXPECT_EQ(calls.size(), 1U);
  EXPECT_EQ(living_bytes(), 0U);
}

TEST_F(PlannedRead, ABadSectorCostsOnlyItsOwnBatch) {
  bad_byte = 40 * stride + 5;
  EXPECT_EQ(read_up_to(mib).size(), 40U);
  EXPECT_EQ(calls.size(), 42U);
}

}  // namespace
}  // namespace bellwether::storage::read_plan_test
