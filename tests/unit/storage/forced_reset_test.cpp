#include "storage/recovery/forced_reset.hpp"

#include <gtest/gtest.h>

#include <fstream>
#include <string>
#include <vector>

#include "samples.hpp"
#include "state/state_encoding.hpp"
#include "storage/archive/after_reset.hpp"
#include "storage/archive/packer.hpp"
#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/files/posix_folder.hpp"
#include "storage/recovery/inspection.hpp"
#include "storage/write_once.hpp"

namespace bellwether::storage::forced_reset_test {
namespace {

constexpr NodeId n1{1}, n2{2}, n3{3};
constexpr Ballot ballot{.round = 4, .priority = 0, .id = n1};

// The directory of node 2 of three voters: the last two of its ten entries are not decided as far as it knows.
class ForcedReset : public testing::Test {
 protected:
  void SetUp() override {
    auto opened = DataDirectory::open(temporary.path() / "data");
    ASSERT_TRUE(opened) << opened.error().what;
    directory.emplace(*std::move(opened));
    write({InitCluster{"owls", "t1", "a:1", 0}, AddMember{n2, "t2", "b:2", 7, false}, PromoteMember{n2},
           AddMember{n3, "t3", "c:3", 0, false}, PromoteMember{n3}, RegisterProducer{}, Noop{}, Noop{},
           Noop{}, Noop{}},
          8);
    keep(identity());
  }

  static Identity identity() {
    Identity identity;
    identity.cluster = "owls";
    identity.key = "old key";
    identity.token = "t2";
    identity.id = n2;
    identity.contacts = {{n1, "a:1"}, {n3, "c:3"}};
    return identity;
  }

  void keep(const Identity& identity) { ASSERT_TRUE(directory->write_identity(identity)); }

  void write(const std::vector<EntryContent>& contents, Index decided) {
    const auto written = write_once(directory->log_path(), {}, [&](const replication::StableState& log) {
      std::vector<replication::Record> records{replication::PromiseRecord{ballot}};
      Index index = log.last();
      for (const EntryContent& content : contents) {
        ++index;
        records.emplace_back(replication::AppendRecord{index, {make_entry(index, ballot, 0, content)}});
      }
      records.emplace_back(replication::DecidedRecord{decided});
      return records;
    });
    ASSERT_TRUE(written) << written.error().what;
  }

  void recover(const std::string& cluster, const std::string& key) {
    const auto survivor = examine_survivor(*directory, cluster);
    ASSERT_TRUE(survivor) << survivor.error().what;
    const auto done = force_reset(*directory, *survivor, key, 5);
    ASSERT_TRUE(done) << done.error().what;
  }

  void expect_refused(const std::string& why) {
    const auto survivor = examine_survivor(*directory, "crows");
    ASSERT_FALSE(survivor);
    EXPECT_NE(survivor.error().what.find(why), std::string::npos) << survivor.error().what;
  }

  replication::StableState log() {
    replication::StableState found;
    LogOptions options;
    options.may_create = false;
    const auto read = write_once(directory->log_path(), options, [&](const replication::StableState& state) {
      found = state;
      return std::vector<replication::Record>();
    });
    EXPECT_TRUE(read);
    return found;
  }

  test::TemporaryDirectory temporary;
  std::optional<DataDirectory> directory;
};

TEST_F(ForcedReset, ShowsWhatThisNodeHasAndChangesNothing) {
  const auto survivor = examine_survivor(*directory, "crows");
  ASSERT_TRUE(survivor) << survivor.error().what;
  EXPECT_EQ(survivor->end.index, 10u);
  EXPECT_EQ(survivor->end.ballot, ballot);
  EXPECT_EQ(survivor->decided, 8u);
  EXPECT_EQ(survivor->members.voters(), (std::vector{n1, n2, n3}));
  EXPECT_FALSE(survivor->is_begun);
  EXPECT_EQ(log().last(), 10u);
}

// The new cluster decides other entries at these indexes, and would take the files for its own checkpoints.
TEST_F(ForcedReset, RemovesCheckpointsBeyondTheDecidedEntries) {
  for (const Index index : {8U, 9U, 20U})
    std::ofstream(directory->log_path() / checkpoint_name(index)) << "unreadable";
  recover("crows", "new key");
  PosixFolder folder(directory->log_path());
  EXPECT_EQ(list_checkpoints(folder).value(), std::vector<Index>{8});
}

TEST_F(ForcedReset, LeavesThisNodeAloneInANewClusterWithAllThatItHad) {
  recover("crows", "new key");
  const auto state = log();
  EXPECT_EQ(state.last(), 11u);
  EXPECT_EQ(state.decided(), 11u);
  EXPECT_EQ(state.promised(), (Ballot{5, 7, n2}));
  EXPECT_EQ(state.decided_state().cluster(), "crows");
  EXPECT_EQ(state.decided_state().epoch(), 1u);
  EXPECT_EQ(state.decided_state().former(), std::vector<std::string>{"owls"});
  EXPECT_EQ(state.decided_state().members().voters(), std::vector{n2});
  EXPECT_EQ(state.decided_state().members().find(n2)->address, "b:2");
  EXPECT_EQ(state.decided_state().members().next_id(), NodeId{4});
  EXPECT_TRUE(state.decided_state().producers().knows(ProducerId{6}));
  const auto kept = directory->read_identity();
  ASSERT_TRUE(kept && *kept);
  EXPECT_EQ((*kept)->cluster, "crows");
  EXPECT_EQ((*kept)->key, "new key");
  EXPECT_EQ((*kept)->epoch, 1u);
  EXPECT_EQ((*kept)->token, "t2");
  EXPECT_TRUE((*kept)->contacts.empty());
  EXPECT_FALSE(unfinished_reset(state, **kept));
}

// Its second call finds the entry of the first one, and gives the cluster no second name.
TEST_F(ForcedReset, CutShortBeforeTheIdentityIsFinishedUnderTheSameName) {
  recover("crows", "a key that was never written");
  keep(identity());
  const auto begun = unfinished_reset(log(), identity());
  ASSERT_TRUE(begun);
  EXPECT_EQ(begun->cluster, "crows");
  recover("daws", "new key");
  const auto kept = directory->read_identity();
  ASSERT_TRUE(kept && *kept);
  EXPECT_EQ((*kept)->cluster, "crows");
  EXPECT_EQ((*kept)->epoch, 1u);
  EXPECT_EQ((*kept)->key, "new key");
  EXPECT_EQ(log().last(), 11u);
}

TEST_F(ForcedReset, AnEntryThatIsNotKnownAsDecidedIsFoundAsWell) {
  write({ResetCluster{"crows", "owls", 1, n2, "t2", "b:2", 7}}, 8);
  const auto begun = unfinished_reset(log(), identity());
  ASSERT_TRUE(begun);
  EXPECT_EQ(begun->cluster, "crows");
}

TEST_F(ForcedReset, MayBeDoneAgainWhenTheNewClusterLosesItsMajorityToo) {
  recover("crows", "key");
  write({AddMember{NodeId{4}, "t4", "d:4", 0, false}, PromoteMember{NodeId{4}}}, 13);
  recover("daws", "another key");
  const auto state = log();
  EXPECT_EQ(state.decided_state().epoch(), 2u);
  EXPECT_EQ(state.decided_state().former(), (std::vector<std::string>{"owls", "crows"}));
  EXPECT_EQ(state.decided_state().members().next_id(), NodeId{5});
}

// The forced ballot comes behind what this node knows, not behind the end that no log reaches.
TEST_F(ForcedReset, EndsADoubt) {
  const auto doubt = [](const replication::StableState&) {
    return std::vector<replication::Record>{replication::LostRecord{replication::beyond_every_log}};
  };
  ASSERT_TRUE(write_once(directory->log_path(), {}, doubt));
  recover("crows", "new key");
  EXPECT_EQ(log().promised(), (Ballot{5, 7, n2}));
  EXPECT_EQ(log().lost().index, 0u);
  // Copied between the log's last record and the new identity.
  ASSERT_TRUE(write_once(directory->log_path(), {}, doubt));
  keep(identity());
  recover("daws", "new key");
  EXPECT_EQ(log().lost().index, 0u);
}

TEST_F(ForcedReset, IsRefusedToOneWhoseRemovalIsInItsLog) {
  write({RemoveMember{n2}}, 8);
  expect_refused("was begun and is in its log");
}

TEST_F(ForcedReset, IsRefusedWhereNothingIsLost) {
  write({RemoveMember{n1}, RemoveMember{n3}}, 12);
  expect_refused("just start it");
}

TEST_F(ForcedReset, IsRefusedToWhoIsNoMemberAnyMore) {
  Identity gone = identity();
  gone.membership = Membership::left;
  keep(gone);
  expect_refused("has left its cluster");
  gone.membership = Membership::removed;
  keep(gone);
  expect_refused("was removed from its cluster");
}

TEST_F(ForcedReset, IsRefusedToWhoHasNotReadThatItIsAMember) {
  Identity late = identity();
  late.id = NodeId{9};
  keep(late);
  expect_refused("not got far enough in the log");
}

TEST_F(ForcedReset, IsRefusedOnceARejoinHasMovedTheLog) {
  ASSERT_TRUE(directory->begin_rejoin(
      {.token = "t", .old = n2, .cluster = "owls", .contacts = {}, .aside = "aside-2-1"}));
  std::filesystem::create_directories(directory->path() / "aside-2-1" / "log");
  expect_refused("joining again");
}

// A --rejoin that had found nobody blocked the recovery of the only copy.
TEST_F(ForcedReset, EndsARejoinThatHasMovedNothing) {
  ASSERT_TRUE(directory->begin_rejoin(
      {.token = "t", .old = n2, .cluster = "owls", .contacts = {}, .aside = "aside-2-1"}));
  recover("crows", "new key");
  EXPECT_FALSE(directory->read_rejoin().value().has_value());
  EXPECT_EQ(directory->read_identity().value()->cluster, "crows");
}

// The base is entry 12, and the log ends with entry 14, which is not decided.
class ResetWithArchive : public ForcedReset {
 protected:
  void SetUp() override {
    ForcedReset::SetUp();
    state::State state = log().decided_state();
    for (const auto& content :
         std::vector<EntryContent>{Noop{}, Noop{}, RaiseLevel{state::logs_level}, SetLog{"orders"}})
      state.apply(state.applied() + 1, *make_entry(state.applied() + 1, ballot, 0, content));
    const replication::Snapshot base{12, ballot, Bytes::of(state::encode(state))};
    const replication::Record install =
        replication::InstallRecord{std::make_shared<replication::Snapshot>(base)};
    ASSERT_TRUE(write_once(directory->log_path(), {}, [&](const auto&) { return std::vector{install}; }));
    write({Noop{}, Noop{}}, 13);
  }

  StorageId id() { return list_segments(folder)->front().header.log; }

  // Writes one file with a batch for each entry.
  void archive(ArchiveChunk chunk) {
    for (Index index = 1; index <= chunk.to; ++index)
      chunk.batches.push_back({.offset = 100 + index, .count = 1, .index = index, .bytes = Bytes::of("m")});
    const auto opened = Archive::open(folder, id()).value();
    ASSERT_TRUE(opened->commit({}));
    Packer packer(*opened, 0, 7);
    ASSERT_TRUE(packer.add(chunk, {}) && packer.commit());
  }

  void expect_end(Index end) {
    const ManifestPtr manifest = inspect_log(folder).archive;
    EXPECT_EQ(manifest->end, end);
    EXPECT_EQ(manifest->ballots.size(), 1u);
    EXPECT_EQ(PackedReader(folder, manifest->files.at(0)).read(0, 99, 9'999).value().batches.size(), end);
  }

  PosixFolder folder{temporary.path() / "data" / "log"};
};

TEST_F(ResetWithArchive, AnotherHistoryDoesNotContinueTheArchive) {
  archive({.to = 13, .ballots = {{1, ballot}}});
  const auto opened = Archive::open(folder, id()).value();
  const Packer packer(*opened, 13, 7);
  const Ballot other{5, 0, n3};
  EXPECT_FALSE(packer.is_of_another_history({.from = 13, .to = 20, .ballots = {{1, ballot}, {14, other}}}));
  EXPECT_TRUE(packer.is_of_another_history({.from = 13, .to = 20, .ballots = {{13, other}}}));
}

TEST_F(ResetWithArchive, AnArchiveWithinTheLogStaysAndRaisesTheLevel) {
  archive({.to = 13, .cleaned_at = 13, .ballots = {{1, ballot}}});
  EXPECT_FALSE(examine_survivor(*directory, "crows")->is_cleaned_beyond_log);
  recover("crows", "key");
  expect_end(13);
  EXPECT_TRUE(log().decided_state().has_retention());
}

TEST_F(ResetWithArchive, AnArchiveOfOtherEntriesThanTheUndecidedOnesEndsAtTheBase) {
  archive({.to = 14, .ballots = {{1, ballot}, {14, {5, 0, n3}}}});
  recover("crows", "key");
  expect_end(12);
}

TEST_F(ResetWithArchive, NothingInTheManifestStaysBeyondTheLog) {
  archive({.to = 30,
           .cleaned_at = 40,
           .cut = {20, {{messages_part, 5}, {PartId{1}, 5}, {PartId{2}, 5}}},
           .ballots = {{1, ballot}}});
  EXPECT_TRUE(examine_survivor(*directory, "crows")->is_cleaned_beyond_log);
  recover("crows", "key");
  for (int attempt = 0; attempt < 2; ++attempt) {
    expect_end(12);
    const ManifestPtr manifest = inspect_log(folder).archive;
    EXPECT_EQ(manifest->cleaned_at, 15u);
    EXPECT_EQ(manifest->cut.index, 15u);
    EXPECT_TRUE(manifest->cut.dropped.empty());
    ASSERT_TRUE(fit_archive_after_reset(folder, id(), log(), 8));
  }
}

}  // namespace
}  // namespace bellwether::storage::forced_reset_test
