#include "backup/restore.hpp"

#include <fstream>

#include "log_of_owls.hpp"
#include "state/epochs.hpp"
#include "storage/checkpoint/checkpoint_file.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/write_once.hpp"

namespace bellwether::backup::restore_test {
namespace {

namespace fs = std::filesystem;

Offset end_of_messages(const state::State& state) { return state.end_before_reset(state.logs().messages()); }

class Restore : public test::OwlsTest {
 protected:
  void SetUp() override { back_up(test::log_of_owls()); }

  Result<Restored> restore_to(const LogLimit& limit) {
    auto reader = Reader::open(folder());
    EXPECT_TRUE(reader);
    return restore(*reader, data(), limit, {});
  }

  // What a node finds when it starts.
  replication::StableState log() {
    replication::StableState found;
    storage::LogOptions options;
    options.may_create = false;
    const auto read =
        storage::write_once(data() / "log", options, [&](const replication::StableState& state) {
          found = state;
          return std::vector<replication::Record>();
        });
    EXPECT_TRUE(read) << read.error().what;
    return found;
  }
};

TEST_F(Restore, MakesAClusterOfOneNewMemberWithAllThatThereWas) {
  const auto restored = restore_to({});
  ASSERT_TRUE(restored) << restored.error().what;
  const auto found = log();
  const state::State& state = found.decided_state();
  EXPECT_EQ(found.decided(), 6u);
  EXPECT_EQ(end_of_messages(state), 6u);
  EXPECT_GE(state.next_offset(), 1'000'006U);
  EXPECT_EQ(state.cluster(), restored->cluster);
  EXPECT_EQ(state.former(), std::vector<std::string>{"owls"});
  EXPECT_TRUE(state::is_dated(state.epoch()));
  EXPECT_EQ(state.members().voters(), std::vector{NodeId{2}});
  EXPECT_TRUE(state.store().revoked().has("02865e billing"));
  const auto identity = storage::DataDirectory::open(data())->read_identity();
  ASSERT_TRUE(identity && *identity);
  EXPECT_EQ((*identity)->id, NodeId{2});
  EXPECT_EQ((*identity)->cluster, restored->cluster);
  EXPECT_EQ((*identity)->epoch, state.epoch());
}

TEST_F(Restore, EndsBeforeAMessageAndKeepsLaterRevocations) {
  const auto restored = restore_to({.offset = 5, .time_ms = {}});
  ASSERT_TRUE(restored) << restored.error().what;
  EXPECT_EQ(restored->next_offset, 4u);  // e and f came together
  EXPECT_EQ(restored->later_revocations, 1u);
  const auto found = log();
  EXPECT_EQ(end_of_messages(found.decided_state()), 4u);
  EXPECT_TRUE(found.decided_state().store().revoked().has("02865e billing"));
}

TEST_F(Restore, LI10RefusesTheLoginsThatWereRevokedAtItsPointOrAtTheBackupsEnd) {
  back_up({make_entry(6, test::ballot, 1'006, RaiseLevel{state::login_revocations_level}),
           test::revocation(7, "sso:early"), test::revocation(8, "sso:early", true),
           test::revocation(9, "sso:late"), test::revocation(10, "sso:mistake"),
           test::revocation(11, "sso:mistake", true)});
  EXPECT_EQ(Reader::open(folder())->contents().version, 7U);
  const std::string zeros(32, '0');
  const state::Revoked::Names at_end = {"02865e billing", zeros + " sso:late"};
  state::Revoked::Names with_early = at_end;
  with_early.insert(zeros + " sso:early");
  // The first point lies before the entry that raises the level.
  for (const auto& [time_ms, names] : {std::pair(1'003UL, at_end), {1'008, with_early}, {1'009, at_end}}) {
    fs::remove_all(data());
    ASSERT_TRUE(restore_to({.offset = {}, .time_ms = time_ms}));
    const auto found = log();
    EXPECT_EQ(*found.decided_state().store().revoked().names(), names) << time_ms;
    EXPECT_EQ(found.decided_state().level(), state::messages_gaps_level);
  }
}

TEST_F(Restore, LI10RevokesALoginOfANewerBackupAtALevelThatAllowsIt) {
  LogLimit limit;
  ASSERT_TRUE(limit.revoked_later.add({"web", {"02865e"}}));
  ASSERT_TRUE(limit.revoked_later.add({"sso:ann", {}}));
  const auto restored = restore_to(limit);
  EXPECT_EQ(restored.value().state.level(), state::messages_gaps_level);
  EXPECT_TRUE(restored.value().state.store().revoked().has(std::string(32, '0') + " sso:ann"));
}

// The names of the restore point and the later ones may each fit the limit, but not together. A restore once dropped
// the excess silently.
TEST_F(Restore, NamesTheLaterRevocationsThatExceedTheLimit) {
  std::vector<std::string> secrets;
  for (std::size_t i = 2; i < state::Revoked::names_max; ++i) secrets.push_back(std::to_string(i));
  std::string commands;
  for (std::size_t at = 0; at < secrets.size(); at += 200) {
    const auto some = std::span(secrets).subspan(at, std::min<std::size_t>(200, secrets.size() - at));
    command::write(commands, command::Revoke{.name = "old", .secrets = {some.begin(), some.end()}});
  }
  const CommandGroup group{.count = 50, .bytes = static_cast<std::uint32_t>(commands.size())};
  back_up({make_entry(6, test::ballot, 1'006, Commands{{group}}, {Bytes::copy_of(commands)})});
  LogLimit limit;
  ASSERT_TRUE(limit.revoked_later.add({"sso:ann", {}}));
  EXPECT_TRUE(restore_to(limit).value().lost_revocations.empty());
  fs::remove_all(data());
  ASSERT_TRUE(limit.revoked_later.add({"web", {"02865e", "02865f"}}));
  EXPECT_EQ(restore_to(limit).value().lost_revocations, std::vector<std::string>{"web"});
}

TEST_F(Restore, EndsBeforeATime) {
  const auto restored = restore_to({.offset = {}, .time_ms = 1'003});
  ASSERT_TRUE(restored) << restored.error().what;
  EXPECT_EQ(restored->next_offset, 2u);
  EXPECT_EQ(restored->last_time_ms, 1'002u);
}

TEST_F(Restore, ATimeBeforeTheFirstEntryIsRefused) {
  const auto restored = restore_to({.offset = {}, .time_ms = 5});
  ASSERT_FALSE(restored);
  EXPECT_NE(restored.error().what.find("nothing was stored"), std::string::npos);
}

TEST_F(Restore, BeginsAgainWhereItWasCutShort) {
  fs::create_directories(data() / "log");
  std::ofstream(data() / "restoring") << "\n";
  std::ofstream(data() / "log" / "00000000000000000001.segment") << "half a segment";
  EXPECT_TRUE(restore_to({}));
  EXPECT_EQ(log().decided(), 6u);
  const auto again = restore_to({});
  ASSERT_FALSE(again);
  EXPECT_NE(again.error().what.find("is not empty"), std::string::npos);
}

class RestoreWithLogs : public Restore {
 protected:
  // The log `orders` is made twice. The second one has the parts with the ids 2 and 3.
  static std::vector<EntryPtr> entries() {
    using node::test::plain_group;
    auto entries = test::log_of_owls();
    entries.push_back(make_entry(6, test::ballot, 1'006, RaiseLevel{state::logs_level}));
    entries.push_back(make_entry(7, test::ballot, 1'007, SetLog{"orders"}));
    entries.push_back(node::test::mixed(8, {plain_group({"old", "old", "old"}, PartitionId{1})}));
    entries.push_back(make_entry(9, test::ballot, 1'009, RemoveLog{TopicId{7}}));
    entries.push_back(make_entry(10, test::ballot, 1'010, SetLog{"orders", 2}));
    entries.push_back(node::test::mixed(
        11, {plain_group({"0", "1"}, PartitionId{2}), plain_group({"g"}), plain_group({"0"}, PartitionId{3}),
             node::test::batch_group(Bytes::of("h and i"), 2), plain_group({"2"}, PartitionId{2}, 2)}));
    return entries;
  }
  void SetUp() override { back_up(entries()); }

  // Returns the next offsets of `messages` and of the parts of `orders`, without what the restore has passed over (LG13).
  std::vector<Offset> ends_for(const LogLimit& limit) {
    fs::remove_all(data());
    const auto restored = restore_to(limit);
    EXPECT_TRUE(restored && restored->named_topics == 1);
    const auto found = log();
    const state::Topics& topics = found.decided_state().logs();
    std::vector<Offset> ends{end_of_messages(found.decided_state())};
    for (const PartitionId partition : topics.find("orders")->partitions)
      ends.push_back(found.decided_state().end_before_reset(*topics.find(partition)));
    return ends;
  }
};

TEST_F(RestoreWithLogs, AllLogsEndAtTheSameMomentAndNoBatchIsCut) {
  EXPECT_EQ(ends_for({}), (std::vector<Offset>{9, 3, 1}));
  EXPECT_EQ(ends_for({.offset = 8, .time_ms = {}}), (std::vector<Offset>{7, 2, 1}));
  EXPECT_EQ(ends_for({.offset = 2, .time_ms = {}, .log = "orders"}), (std::vector<Offset>{9, 2, 1}));
  EXPECT_EQ(ends_for({.offset = 0, .time_ms = {}, .log = "orders", .partition = 1}),
            (std::vector<Offset>{7, 2, 0}));
}

TEST_F(RestoreWithLogs, NamesTheTopicsWhoseOffsetsNoGapProtects) {
  EXPECT_TRUE(restore_to({}).value().topics_that_repeat_offsets.empty());
  fs::remove_all(data());
  EXPECT_EQ(restore_to({.offset = {}, .time_ms = 1'007}).value().topics_that_repeat_offsets,
            (std::vector<std::string>{"orders"}));
}

TEST_F(RestoreWithLogs, ALimitInALogOrPartThatIsNotThereIsRefused) {
  EXPECT_EQ(restore_to({.offset = 1, .time_ms = {}, .log = "ordres"}).error().what,
            "the backup has no topic ordres");
  EXPECT_EQ(restore_to({.offset = 1, .time_ms = {}, .log = "orders", .partition = 2}).error().what,
            "the topic orders has no partition 2: its last one is 1");
  EXPECT_FALSE(fs::exists(data()));
}

TEST_F(RestoreWithLogs, OnlyABackupWithLevel3HasTheFormatThatOlderReleasesRefuse) {
  const auto format = [&] {
    const std::string text = storage::read_whole_file(folder() / contents_name).value();
    return text.substr(text.find("\"format\": ") + 10, 1);
  };
  const auto all = entries();
  fs::remove_all(folder());
  back_up({all.begin(), all.begin() + 5});
  EXPECT_EQ(format(), "1");
  back_up({all.begin() + 5, all.begin() + 6});
  back_up({all.begin() + 6, all.end()});
  EXPECT_EQ(format(), "2");
}

TEST_F(RestoreWithLogs, ABaseBringsItsLogsAndBoundsTheLimit) {
  fs::remove_all(folder());
  const std::string state = state::encode(test::state_behind(entries()));
  {
    auto writer = Writer::open(folder());
    writer->begin("owls");
    ASSERT_TRUE(writer->add_base({.index = 11, .last_ballot = test::ballot, .total = state.size()},
                                 Bytes::copy_of(state)));
    ASSERT_TRUE(writer->commit(7));
  }
  EXPECT_EQ(Reader::open(folder())->contents().version, 2u);
  EXPECT_TRUE(
      restore_to({.offset = 2, .time_ms = {}, .log = "orders"}).error().what.ends_with("--to-offset 3"));
  EXPECT_EQ(ends_for({}), (std::vector<Offset>{9, 3, 1}));
}

class RestoreWithABase : public Restore {
 protected:
  // The first message behind the base is c, in entry 3.
  void SetUp() override {
    const auto entries = test::log_of_owls();
    const std::string state = state::encode(test::state_behind({entries.begin(), entries.begin() + 2}));
    {
      auto writer = Writer::open(folder());
      ASSERT_TRUE(writer);
      writer->begin("owls");
      const SnapshotName name{.index = 2, .last_ballot = test::ballot, .total = state.size()};
      ASSERT_TRUE(writer->add_base(name, Bytes::copy_of(state)));
      ASSERT_TRUE(writer->commit(7));
    }
    back_up({entries.begin() + 2, entries.end()});
  }
};

TEST_F(RestoreWithABase, ALogThatDoesNotBeginWithTheClusterBeginsWithItsState) {
  const auto restored = restore_to({});
  ASSERT_TRUE(restored) << restored.error().what;
  EXPECT_EQ(restored->first_offset, 2u);
  const auto found = log();
  ASSERT_TRUE(found.base());
  EXPECT_EQ(found.base()->index, found.last());
  EXPECT_EQ(end_of_messages(found.decided_state()), 6u);
}

TEST_F(RestoreWithABase, TheSizeOfABackupHasThatOfItsBase) {
  const auto reader = Reader::open(folder());
  ASSERT_TRUE(reader);
  const auto base_bytes = fs::file_size(folder() / storage::checkpoint_name(2));
  EXPECT_GT(base_bytes, 0u);
  EXPECT_EQ(stored_bytes(folder(), reader->contents()), reader->contents().bytes + base_bytes);
}

// Such a limit left out every entry, and the state of the base came back all the same, with what was to be left out.
TEST_F(RestoreWithABase, ALimitBeforeTheBaseIsRefusedWithTheEarliestOne) {
  for (const LogLimit& limit :
       {LogLimit{.offset = 1, .time_ms = {}}, LogLimit{.offset = {}, .time_ms = 1'003}}) {
    const auto refused = restore_to(limit);
    ASSERT_FALSE(refused);
    EXPECT_NE(refused.error().what.find("--to-offset 2, or --to-time 1970-01-01T00:00:02Z"),
              std::string::npos)
        << refused.error().what;
    EXPECT_FALSE(fs::exists(data()));
  }
  const auto restored = restore_to({.offset = 2, .time_ms = 2'000});
  ASSERT_TRUE(restored) << restored.error().what;
  EXPECT_EQ(restored->next_offset, 2u);
}

}  // namespace
}  // namespace bellwether::backup::restore_test
