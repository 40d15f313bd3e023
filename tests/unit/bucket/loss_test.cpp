// How a leader continues a long series, and finds out that it cannot be restored (docs/internals/bucket.md, OS12 to OS14).
#include "world.hpp"

namespace bellwether::bucket::test {
namespace {

using testing::HasSubstr;

// The series has several pages, and its listings are more than a minute apart.
class LongSeries : public BucketTest {
 protected:
  LongSeries() {
    world_.page_keys = 10;
    for (int runs = 0; runs < 120; ++runs) pass(10'000);
    elect();
  }

  Findings found() {
    return leader_->findings.with([](const Findings& findings) { return findings; });
  }
  auto middle() { return std::next(world_.objects.begin(), 60); }
  void request_verification() {
    leader_->findings.with([](Findings& findings) { ++findings.verification.requested; });
  }
  void expect_whole_backup_in(std::uint64_t series) {
    const Listing listing = listing_of(world_);
    const ListedObject* best = listing.best(is_restore_point);
    ASSERT_TRUE(best != nullptr && best->is_whole);
    EXPECT_EQ(std::pair(best->name.series, best->name.last), std::pair(series, log_.size()));
    EXPECT_EQ(found().uploaded_point.chain_bytes, best->chain.bytes);
    EXPECT_EQ(leader_->problems(), "");
  }
};

TEST_F(LongSeries, ANewLeaderUploadsBeforeItListsEverything) {
  append_messages(world_, log_, 1);
  world_.traffic.listed_keys = 0;
  for (int steps = 0; steps < 2; ++steps) leader_->uploader.step();
  EXPECT_EQ(found().uploaded_point.last, log_.size());
  EXPECT_LT(world_.traffic.listed_keys, 60U);
  pass(minute);
  expect_whole_backup_in(1);
  EXPECT_EQ(listing_of(world_).best(is_restore_point)->chain.objects, world_.objects.size());
  // The series' age counts from its first restore point, and not from the election.
  pass(7 * day - 10 * minute);
  expect_whole_backup_in(2);
}

TEST_F(LongSeries, AServerWithOnlyPlainListingsIsEnough) {
  world_.refuses_pages = true;
  pass(minute);
  expect_whole_backup_in(1);
}

TEST_F(LongSeries, DeletedMessagesEndItBeforeTheFirstListing) {
  leader_->uploader.step();
  append_messages(world_, log_, 3);
  leader_->base = leader_->cut = log_.size();
  leader_->uploader.step();
  EXPECT_THAT(leader_->warnings, HasSubstr("has deleted messages"));
}

TEST_F(LongSeries, ANewLeaderFindsAHoleThatTheEndDoesNotShow) {
  world_.objects.erase(middle());
  pass(0);
  pass(20'000);
  expect_whole_backup_in(2);
}

// An emptied bucket was once reported to have every write for an hour.
TEST_F(LongSeries, AnIdleLeaderNoticesAnEmptiedBucketAndSaysSo) {
  pass(0);
  world_.objects.clear();
  world_.now_ms += 30'000;
  leader_->uploader.step();
  EXPECT_EQ(found().uploaded_point.last + found().known_point.last, 0U);
  EXPECT_THAT(leader_->problems(), HasSubstr("series 1 of the backup has lost an object"));
  pass(0, 0);
  expect_whole_backup_in(2);
}

TEST_F(LongSeries, AProbeMissesTheFirstObject) {
  pass(0);
  world_.objects.erase(world_.objects.begin());
  pass(30'000);
  expect_whole_backup_in(2);
}

TEST_F(LongSeries, AProbeMissesAnUploadThatLaterOnesHide) {
  pass(0);
  pass(10'000);
  world_.objects.erase(best_key());
  for (int runs = 0; runs < 2; ++runs) pass(10'000);
  expect_whole_backup_in(2);
}

TEST_F(LongSeries, ARefusedProbeWithdrawsThePointButKeepsTheSeries) {
  pass(0);
  world_.refuses_reads = true;
  pass(30'000);
  EXPECT_EQ(found().uploaded_point.last, 0U);
  EXPECT_THAT(leader_->problems(), HasSubstr("cannot read"));
  world_.refuses_reads = false;
  pass(30'000);
  expect_whole_backup_in(1);
}

TEST_F(LongSeries, DamageIsFoundAtABoundedRate) {
  middle()->second[20] ^= 1;
  for (int seconds = 0; seconds < 300; ++seconds) pass(1000, 0);
  EXPECT_EQ(leader_->warnings, "");
  for (int seconds = 0; seconds < 70; ++seconds) pass(1000, 0);
  EXPECT_THAT(leader_->warnings, HasSubstr(middle()->first + " is damaged"));
  expect_whole_backup_in(2);
}

TEST_F(LongSeries, ARequestedVerificationEndsOnlyWithAWholeChain) {
  pass(0);
  request_verification();
  pass(0, 0);
  EXPECT_EQ(found().verification.completed, 1U);
  EXPECT_EQ(found().verification.progress.objects, world_.objects.size());

  middle()->second[20] ^= 1;
  request_verification();
  world_.refuses_reads = true;
  pass(0, 0);
  EXPECT_EQ(found().verification.completed, 1U);
  world_.refuses_reads = false;
  pass(1000, 0);
  const Verification verification = found().verification;
  EXPECT_EQ(verification.completed, 2U);
  EXPECT_THAT(verification.progress.losses, testing::ElementsAre(middle()->first + " is damaged"));
  EXPECT_EQ(verification.progress.bytes, found().uploaded_point.chain_bytes);
  expect_whole_backup_in(2);
}

}  // namespace
}  // namespace bellwether::bucket::test
