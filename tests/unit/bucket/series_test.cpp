// When a series is continued, replaced, deleted and warned about (docs/internals/bucket.md, OS3 to OS8).
#include "world.hpp"

namespace bellwether::bucket::test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;

class Series : public BucketTest {
 protected:
  std::set<std::uint64_t> series() {
    std::set<std::uint64_t> numbers;
    for (const auto& [key, body] : world_.objects) {
      if (const auto parsed = parse_key(key)) numbers.insert(parsed->name.series);
    }
    return numbers;
  }
  Index last_of(std::uint64_t number) { return listing_of(world_).to_continue(number, 0)->name.last; }
};

TEST_F(Series, AnIdleClusterMakesOnePutAnHour) {
  pass(0);
  const std::size_t before = world_.objects.size();
  for (int minutes = 0; minutes < 300; ++minutes) pass(minute, 0);
  EXPECT_EQ(world_.objects.size(), before + 5);
  EXPECT_EQ(leader_->problems() + leader_->warnings, "");
}

TEST_F(Series, NewEntriesWaitTenSecondsUnlessTheLeaderStops) {
  pass(0);
  pass(9000);
  EXPECT_LT(last_of(1), log_.size());
  pass(1000);
  EXPECT_EQ(last_of(1), log_.size());
  pass(0);
  leader_->uploader.step(true);
  EXPECT_EQ(last_of(1), log_.size());
}

TEST_F(Series, NeitherAnElectionNorAnOutageUploadsAnythingTwice) {
  for (int steps = 0; steps < 3; ++steps) leader_->uploader.step();
  elect();
  world_.is_down = true;
  pass(minute);
  EXPECT_THAT(leader_->problems(), HasSubstr("down"));
  world_.is_down = false;
  pass(minute);
  EXPECT_EQ(listing_of(world_).best(is_restore_point)->chain.objects, world_.objects.size());
  EXPECT_EQ(leader_->problems(), "");
}

// The leader once retried such an upload for ever. Some servers refuse by closing the connection.
TEST_F(Series, ALockedBucketsRefusalOfAnUploadThatHasArrivedIsASuccess) {
  pass(0);
  for (const std::errc refusal : {std::errc::permission_denied, unavailable}) {
    world_.lock = refusal;
    world_.loses_next_response = true;
    pass(minute);
    EXPECT_THAT(leader_->problems(), HasSubstr("no response"));
    pass(minute);
    pass(minute);
    EXPECT_EQ(last_of(1), log_.size());
    EXPECT_EQ(listing_of(world_).best(is_restore_point)->chain.objects, world_.objects.size());
    EXPECT_EQ(leader_->problems() + leader_->warnings, "");
  }
}

TEST_F(Series, ARefusedUploadCountsOnlyOnceItHasBeenReadBack) {
  pass(0);
  const Index before = log_.size();
  world_.lock = std::errc::permission_denied;
  world_.loses_next_response = world_.refuses_reads = true;
  for (int minutes = 0; minutes < 3; ++minutes) pass(minute);
  EXPECT_THAT(leader_->problems(), HasSubstr("locked"));
  EXPECT_EQ(last_of(1), before + 1);
  world_.refuses_reads = false;
  pass(minute);
  pass(minute);
  EXPECT_EQ(last_of(1), log_.size());
}

TEST_F(Series, OtherBytesUnderALockedNameEndTheSeries) {
  pass(0);
  world_.lock = std::errc::permission_denied;
  world_.loses_next_response = true;
  pass(minute);
  world_.objects.at(best_key()).back() ^= 1;
  // A maintenance page has other bytes, too, but lists no key.
  world_.unlisted.insert(best_key());
  pass(minute);
  EXPECT_THAT(series(), ElementsAre(1));
  world_.unlisted.clear();
  pass(minute);
  pass(minute);
  EXPECT_THAT(leader_->warnings, HasSubstr("has stored other bytes"));
  EXPECT_THAT(series(), ElementsAre(1, 2));
  EXPECT_EQ(last_of(2), log_.size());
  EXPECT_TRUE(world_.folder().get(leader_->store, parse_key(best_key()).value().name));
}

TEST_F(Series, AServerThatHasOtherBytesUnderEveryNameCausesNoFloodOfSeries) {
  world_.lock = std::errc::permission_denied;
  world_.on_put = [this](const std::string& key) { world_.objects[key] = "a page"; };
  for (int minutes = 0; minutes < 3; ++minutes) pass(minute);
  EXPECT_THAT(leader_->problems(), HasSubstr("locked"));
  EXPECT_LE(world_.traffic.puts, 3U);
}

TEST_F(Series, AChunkIsContinuedOnlyBelowTheBase) {
  elect(10);
  while (world_.objects.empty()) leader_->uploader.step();
  elect(8);
  pass(minute);
  EXPECT_EQ(leader_->problems(), "");
  EXPECT_EQ(listing_of(world_).best(is_restore_point)->chain.objects, world_.objects.size() - 1);
}

TEST_F(Series, ARollbackBeginsANewSeriesEvenIfTheBaseHidesIt) {
  pass(0);
  for (const bool is_hidden : {false, true}) {
    log_.resize(log_.size() - 3);
    append_messages(world_, log_, 6);
    elect(is_hidden ? log_.size() - 1 : 0);
    pass(minute);
    EXPECT_THAT(leader_->warnings, HasSubstr(is_hidden ? "already cleaned" : "rolled back"));
  }
  EXPECT_THAT(series(), ElementsAre(1, 2, 3));
}

TEST_F(Series, ALeaderContinuesItsOwnObjectWithoutAWitness) {
  pass(0);
  leader_->base = log_.size();
  ++leader_->term;
  pass(minute);
  EXPECT_THAT(series(), ElementsAre(1));
}

// Two bursts in one topic once stopped the backup of everything for an hour.
TEST_F(Series, DeletedMessagesEndASeriesAndThePauseDoublesEachTime) {
  const auto overtake = [&] {
    append_messages(world_, log_, 3);
    leader_->base = leader_->cut = log_.size();
    pass(10'000);
  };
  pass(0);
  for (std::uint64_t number = 2; number <= 6; ++number) {
    overtake();
    EXPECT_EQ(last_of(number), log_.size());
  }
  overtake();
  EXPECT_THAT(leader_->problems(), HasSubstr("the next one begins 16 s after the last"));
  EXPECT_EQ(series().size(), 6U);
  pass(6000);
  EXPECT_EQ(last_of(7), log_.size());
  pass(hour);
  for (int cuts = 0; cuts < 2; ++cuts) overtake();
  EXPECT_EQ(last_of(9), log_.size());
}

TEST_F(Series, TheOldSeriesGoesOnUntilTheNewOneHasCaughtUp) {
  pass(0, 40);
  world_.now_ms += 8 * day;
  for (int steps = 0; steps < 8; ++steps) {
    if (steps == 4) elect();
    append_messages(world_, log_, 1);
    world_.now_ms += minute;
    leader_->uploader.step();
  }
  EXPECT_EQ(last_of(1), log_.size());
  EXPECT_LT(last_of(2), log_.size());
  for (int runs = 0; runs < 2; ++runs) pass(minute);
  EXPECT_LT(last_of(1), last_of(2));
}

TEST_F(Series, OnlyAnOldSeriesWithTwoWholeSuccessorsIsDeleted) {
  world_.objects["prod/owls/notes.txt"] = "not ours";
  for (int weeks = 0; weeks < 3; ++weeks) {
    world_.refuses_deletes = weeks == 2;
    pass(8 * day);
  }
  EXPECT_THAT(leader_->problems(), HasSubstr("cannot delete"));
  world_.refuses_deletes = false;
  world_.archived = {std::next(world_.objects.rbegin(), 2)->first};
  EXPECT_TRUE(listing_of(world_).expired(world_.now_ms + 99 * day, day).empty());
  world_.archived.clear();
  pass(hour);
  EXPECT_THAT(series(), ElementsAre(2, 3));
  EXPECT_EQ(leader_->problems(), "");
  EXPECT_TRUE(world_.objects.contains("prod/owls/notes.txt"));
}

TEST_F(Series, AnObjectIsLostWhenTwoListingsLackIt) {
  pass(0);
  world_.unlisted = {world_.objects.begin()->first};
  pass(hour);
  world_.unlisted.clear();
  pass(minute);
  EXPECT_THAT(series(), ElementsAre(1));
  world_.objects.erase(std::next(world_.objects.begin()));
  for (int listings = 0; listings < 2; ++listings) pass(minute);
  ASSERT_THAT(leader_->warnings, HasSubstr("lost an object (two listings lack"));
  pass(5 * minute);
  EXPECT_EQ(last_of(2), log_.size());
  EXPECT_EQ(leader_->problems(), "");
}

TEST_F(Series, ADamagedObjectIsAProblemUntilANewSeriesIsWhole) {
  pass(0);
  const std::string key = best_key();
  world_.objects[key][20] ^= 1;
  elect();
  for (int steps = 0; steps < 2; ++steps) leader_->uploader.step();
  EXPECT_THAT(leader_->problems(), HasSubstr(key + " is damaged"));
  pass(minute);
  EXPECT_EQ(last_of(2), log_.size());
  EXPECT_EQ(leader_->problems(), "");
}

TEST_F(Series, ANewClusterNamesAnotherBackupBelowItsPrefix) {
  pass(0);
  world_.objects = {{"prod/hens" + best_key().substr(9), "x"}, {"prod/archive/notes.txt", "x"}};
  elect();
  pass(0);
  EXPECT_THAT(leader_->warnings, HasSubstr("another cluster's backup in prod/hens/"));
  elect();
  pass(0);
  EXPECT_EQ(leader_->warnings, "");
}

TEST_F(Series, ALeaderWithAnotherKeyChangesNothing) {
  pass(0);
  const auto before = world_.objects;
  const std::string mark = std::exchange(world_.cipher, Cipher(access::new_secret())).mark();
  elect();
  pass(minute);
  EXPECT_EQ(world_.objects, before);
  EXPECT_THAT(leader_->problems(), HasSubstr("needs the key with the mark " + mark));
}

TEST_F(Series, AFollowerNoticesAStoppedBackupAndAWrongClock) {
  pass(0);
  Process follower(world_, log_);
  follower.work();
  world_.now_ms += 4 * hour;
  follower.work();
  EXPECT_THAT(follower.problems(), HasSubstr("no restore point from the last 3"));
  leader_->clock_ahead_ms = 2 * hour;
  pass(5 * minute);
  follower.work();
  EXPECT_THAT(follower.problems(), HasSubstr("dated in the future"));
}

TEST_F(Series, ALeaderNoticesAClone) {
  for (int hours = 0; hours < 3; ++hours) pass(hour);
  EXPECT_EQ(leader_->problems(), "");
  Process(world_, log_, 1).work();
  pass(hour);
  EXPECT_THAT(leader_->problems(), HasSubstr("a clone"));
}

TEST_F(Series, AnObjectShowsNoMessageAndFitsOnlyItsName) {
  pass(0);
  for (const auto& [key, body] : world_.objects) EXPECT_EQ(body.find("in clear"), std::string::npos);
  const std::string key = best_key();
  ObjectKey renamed = parse_key(key).value();
  renamed.name.time_ms += day;
  world_.objects[renamed.text()] = world_.objects[key];
  EXPECT_FALSE(world_.folder().get(leader_->store, renamed.name));
  // The prefix is not part of the name, so a backup can be copied elsewhere.
  world_.objects["copy/" + key] = world_.objects[key];
  EXPECT_TRUE(Folder("copy/prod/owls/", world_.cipher).get(leader_->store, parse_key(key).value().name));
}

TEST_F(Series, EveryChangeOfAnUnencryptedObjectIsFound) {
  world_.cipher = Cipher();
  elect();
  pass(0);
  const auto& [key, body] = *world_.objects.begin();
  const ObjectId id = parse_key(key).value().name.id;
  EXPECT_TRUE(decode_body(id, Bytes::of(body)));
  for (std::size_t at = 0; at < body.size(); ++at) {
    std::string changed = body;
    changed[at] ^= 4;
    EXPECT_FALSE(decode_body(id, Bytes::of(changed)) || decode_body(id, Bytes::of(body.substr(0, at)))) << at;
  }
}

}  // namespace
}  // namespace bellwether::bucket::test
