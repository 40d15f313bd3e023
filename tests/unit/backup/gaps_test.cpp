// Backups of a cluster that cleans its log between two runs (docs/internals/backups.md, RT20).
#include <gmock/gmock.h>

#include <fstream>

#include "backup/restore.hpp"
#include "log_of_owls.hpp"
#include "storage/cleaner/batch_source.hpp"
#include "storage/recovery/inspection.hpp"

namespace bellwether::backup::gaps_test {
namespace {

namespace fs = std::filesystem;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

constexpr PartitionId metrics{1};
constexpr std::uint64_t batch_bytes = storage::packed_header_bytes + 5;

// Entry N has the time N * 10 s. Each batch has one message for `messages` and one for `metrics`.
class Gaps : public test::OwlsTest {
 protected:
  void SetUp() override {
    append(InitCluster{"owls", "token", "127.0.0.1:8001", 0});
    append(RaiseLevel{state::retention_level});
    append(SetLog{"metrics", 1, 1'000, "retention.bytes=9\nsegment.ms=5\n"});
    append_batches(2);  // 4, 5
    entries_.push_back(test::revocation(6, "billing"));
    append(TrimLog{TopicId{3}, {1}});
    append_batches(5);  // 8 to 12
  }

  void append(EntryContent content, std::vector<Bytes> messages = {}) {
    const Index index = entries_.size() + 1;
    entries_.push_back(
        make_entry(index, test::ballot, index * 10'000, std::move(content), std::move(messages)));
  }

  void append_batches(int count) {
    for (; count > 0; --count, ++offset_) {
      using node::test::plain_group;
      const auto entry = node::test::mixed(1, {plain_group({"m"}), plain_group({"x"}, metrics, offset_)});
      append(entry->content, {messages_of(*entry)});
    }
  }

  std::vector<EntryPtr> entries(Index from, Index to) const {
    return {entries_.data() + from, entries_.data() + to};
  }

  Bytes chunk(Index from, Index to, Index cleaned_at, storage::Cut cut = {}) const {
    storage::ArchiveChunk made{from, to, cleaned_at, std::move(cut), {{1, test::ballot}}};
    Offset offset = test::state_behind(entries(0, from)).next_offset();
    for (const EntryPtr& entry : entries(from, to))
      storage::append_batches_of(++from, *entry, offset, made.batches);
    return storage::encode_chunk(made);
  }

  Writer writer() {
    Writer opened = Writer::open(folder()).value();
    opened.begin("owls");
    return opened;
  }

  void add_gap(Index from, Index to, Index cleaned_at, storage::Cut cut = {}) {
    Writer run = writer();
    ASSERT_TRUE(run.add_archived(chunk(from, to, cleaned_at, std::move(cut))));
    const Bytes state = Bytes::of(state::encode(test::state_behind(entries(0, to))));
    ASSERT_TRUE(run.add_base({.index = to, .last_ballot = test::ballot, .total = state.size()}, state));
  }

  void back_up_with_gap() {
    back_up(entries(0, 4));
    add_gap(4, 8, 10);
    back_up(entries(8, 12));
  }

  Result<Restored> restore_to(const LogLimit& limit = {}, const RestoreOptions& options = {}) {
    fs::remove_all(data());
    Reader reader = Reader::open(folder()).value();
    return restore(reader, data(), limit, {}, options);
  }

  std::string end_for(const LogLimit& limit) {
    const auto restored = restore_to(limit);
    return restored ? std::to_string(restored->next_offset) : restored.error().what;
  }

  bool is_whole() {
    Reader reader = Reader::open(folder()).value();
    return check(reader, {}).has_value();
  }

  std::vector<Offset> archived(PartitionId partition) {
    std::vector<Offset> offsets;
    const auto manifest = storage::inspect_log(log_).archive;
    for (const storage::PackedFile& file : manifest->files) {
      const auto read = storage::PackedReader(log_, file).read(file.from, file.to, limits::mib);
      for (const StoredBatch& batch : read.value().batches) {
        if (batch.part == partition) offsets.push_back(batch.offset);
      }
    }
    return offsets;
  }

  state::State restored_state() { return storage::inspect_log(log_).reading.value().state.decided_state(); }

  storage::PosixFolder log_{data() / "log"};
  std::vector<EntryPtr> entries_;
  Offset offset_ = 0;
};

TEST_F(Gaps, AllThatIsLiveBecomesTheArchive) {
  add_gap(0, 4, 5);
  back_up(entries(4, 5));
  add_gap(5, 8, 10);
  back_up(entries(8, 12));
  EXPECT_TRUE(is_whole());
  ASSERT_EQ(end_for({}), "7");
  EXPECT_THAT(archived(messages_part), ElementsAre(0, 1, 2, 3, 4, 5, 6));
  EXPECT_THAT(archived(metrics), ElementsAre(1, 2, 3, 4, 5, 6));
  const auto manifest = storage::inspect_log(log_).archive;
  EXPECT_EQ(manifest->end, 13u);
  EXPECT_EQ(manifest->cleaned_at, 13u);
  EXPECT_EQ(storage::ballot_in(manifest->ballots, 8), test::ballot);
}

// A restore once wrote every entry, and so needed twenty times the disk of its node.
TEST_F(Gaps, WhatHadExpiredAtTheRestorePointIsNeitherWrittenNorCounted) {
  append(TrimLog{TopicId{3}, {6}});
  back_up(entries_);
  ASSERT_TRUE(restore_to());
  EXPECT_THAT(archived(metrics), ElementsAre(6));
  ASSERT_TRUE(restore_to({3, {}, "metrics"}));
  EXPECT_THAT(archived(metrics), ElementsAre(1, 2));
  EXPECT_THAT(archived(messages_part), ElementsAre(0, 1, 2, 3));

  const Survey survey = Reader::open(folder()).value().survey({}).value();
  EXPECT_NEAR(static_cast<double>(survey.sizes.live_bytes(state::live_table_of(survey.state), {})),
              8 * batch_bytes, 1);
}

TEST_F(Gaps, ASizeLimitLeavesOutTheOldestMessagesExceptOfCompactedTopics) {
  back_up_with_gap();
  EXPECT_EQ(restore_to({}, {.retain_bytes = 4 * batch_bytes + 5}).value().first_offset, 5u);
  EXPECT_THAT(archived(metrics), ElementsAre(5, 6));
  append(SetLog{"metrics", 1, 0, "cleanup.policy=compact\n"});
  back_up(entries(12, 13));
  EXPECT_EQ(restore_to({}, {.retain_bytes = 4 * batch_bytes + 5}).value().first_offset, 3u);
  EXPECT_THAT(archived(metrics), ElementsAre(1, 2, 3, 4, 5, 6));
}

TEST_F(Gaps, ASnapshotIsUsedOnlyOnceTheEntriesReachTheStateThatCleanedItsGap) {
  back_up(entries(0, 4));
  add_gap(4, 8, 10);
  back_up(entries(8, 9));
  EXPECT_EQ(end_for({}), "1");
  back_up(entries(9, 10));
  EXPECT_EQ(end_for({}), "5");
}

TEST_F(Gaps, AFirstRunWithoutAUsableSnapshotIsNoBackupYet) {
  add_gap(0, 4, 10);
  add_gap(4, 8, 8);
  EXPECT_FALSE(is_whole());
  EXPECT_THAT(end_for({}), HasSubstr("run bellwetherctl backup again"));
}

TEST_F(Gaps, ALimitInAGapIsRefusedWithTheNearestOnesThatWork) {
  back_up_with_gap();
  for (const LogLimit& limit : {LogLimit{2, {}}, {4, {}}, {4, {}, "metrics"}, {{}, 41'001}, {{}, 100'000}}) {
    EXPECT_THAT(end_for(limit),
                HasSubstr("--to-offset 1, or --to-time 1970-01-01T00:00:41Z; the first one after it is "
                          "--to-offset 5, or --to-time 1970-01-01T00:01:41Z"));
  }
  EXPECT_EQ(end_for({1, {}}), "1");
  EXPECT_EQ(end_for({{}, 41'000}), "1");
  EXPECT_EQ(end_for({5, {}}), "5");
  EXPECT_EQ(end_for({{}, 101'000}), "5");
}

TEST_F(Gaps, ANameThatWasRevokedInALaterGapStaysRevoked) {
  back_up_with_gap();
  EXPECT_EQ(restore_to({1, {}}).value().later_revocations, 1u);
  EXPECT_TRUE(restored_state().store().revoked().has("02865e billing"));
}

TEST_F(Gaps, OnlyAFirstRunTakesTheSendersCut) {
  add_gap(0, 8, 8, {4, {{messages_part, 1}}});
  back_up(entries(8, 9));
  const auto added = writer().add_archived(chunk(9, 11, 11, {10, {{messages_part, 5}}}));
  ASSERT_FALSE(added);
  EXPECT_EQ(added.error().code, std::errc::result_out_of_range);
  EXPECT_EQ(restore_to().value().first_offset, 1u);
  EXPECT_THAT(archived(messages_part), ElementsAre(1, 2, 3));
}

TEST_F(Gaps, AnInterruptedGapIsContinuedOrGivenUp) {
  back_up(entries(0, 4));
  {
    Writer run = writer();
    ASSERT_TRUE(run.add_archived(chunk(4, 5, 10)) && run.commit(7));
    ASSERT_TRUE(run.add_archived(chunk(5, 9, 10)) && run.commit(7));
    ASSERT_TRUE(run.add_archived(chunk(9, 10, 10)));
  }
  EXPECT_TRUE(is_whole());
  EXPECT_EQ(end_for({}), "1");
  EXPECT_EQ(writer().contents().position(), 9u);
  EXPECT_FALSE(fs::exists(folder() / archive_file_name({.from = 9})));
  ASSERT_TRUE(writer().shorten_gap());
  add_gap(5, 8, 10);
  back_up(entries(8, 12));
  ASSERT_EQ(end_for({}), "7");
  EXPECT_THAT(archived(messages_part), ElementsAre(0, 1, 2, 3, 4, 5, 6));
}

TEST_F(Gaps, ADamagedOrForeignArchiveFileIsFound) {
  back_up_with_gap();
  const fs::path path = folder() / archive_file_name({.from = 4});
  const std::string good(chunk(4, 8, 10).text());
  for (std::size_t at = 0; at < good.size(); at += 3) {
    std::string bad = good;
    bad[at] ^= 1;
    std::ofstream(path) << bad;
    EXPECT_FALSE(is_whole()) << at;
  }
  std::ofstream(path) << chunk(4, 8, 9).text();
  EXPECT_THAT(end_for({}), HasSubstr("is not the file"));
  std::ofstream(path) << good;
  EXPECT_TRUE(is_whole());
}

TEST_F(Gaps, TopicsWithExpiredMessagesAreNamedOrLoseTheirRetention) {
  back_up_with_gap();
  EXPECT_THAT(restore_to().value().expired_topics, ElementsAre("metrics"));
  EXPECT_THAT(restore_to({0, {}}).value().expired_topics, IsEmpty());
  EXPECT_THAT(restore_to({}, {.retention = TopicRetention::remove}).value().removed_retentions,
              ElementsAre("metrics"));
  const state::Topic topic = *restored_state().logs().find("metrics");
  EXPECT_EQ(topic.retain_ms, 0u);
  EXPECT_EQ(topic.configs, "segment.ms=5\n");
}

TEST_F(Gaps, AnInspectionOfTheRestoredLogReadsAndChecksItsArchive) {
  back_up_with_gap();
  ASSERT_TRUE(restore_to());
  const storage::Inspection found = storage::inspect_log(log_);
  EXPECT_EQ(found.first_offset(), 0u);
  std::vector<Offset> offsets;
  const auto note = [&](Offset offset, const Entry&) { return offsets.push_back(offset), true; };
  ASSERT_TRUE(storage::visit_messages(log_, found, 1, 5, note));
  EXPECT_THAT(offsets, ElementsAre(1, 2, 3, 4));
  EXPECT_TRUE(storage::check_log(log_));

  const storage::PackedFile& file = found.archive->files.at(0);
  fs::resize_file(data() / "log" / storage::packed_name(file.id), file.bytes - 1);
  EXPECT_THAT(storage::verify_log(log_, found, {}).problems, ElementsAre(HasSubstr(".packed is damaged")));
  EXPECT_EQ(storage::check_log(log_).error().code, std::errc::bad_message);
  for (const char* name : {"a.manifest", "b.manifest"}) fs::remove(data() / "log" / name);
  EXPECT_THAT(storage::inspect_log(log_).problem, HasSubstr("manifest"));
}

}  // namespace
}  // namespace bellwether::backup::gaps_test
