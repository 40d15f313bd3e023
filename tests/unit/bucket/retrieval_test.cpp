// Which restore point a restore takes (docs/internals/bucket.md, OS9 to OS11).
#include "backup/restore.hpp"
#include "world.hpp"

namespace bellwether::bucket::test {
namespace {

using testing::AllOf;
using testing::HasSubstr;

class Retrieval : public BucketTest {
 protected:
  Retrieval() { pass(0); }

  // Returns the last entry of the chosen restore point, or the error.
  std::string chosen(const backup::LogLimit& limit = {}, const std::string& prefix = "prod") {
    const auto found = retrieve({.settings = {{}, "s3://acme/", prefix + "/", "", {}, world_.cipher},
                                 .open_store = [&] { return std::make_unique<MemoryStore>(world_); },
                                 .scratch = scratch_.path(),
                                 .limit = limit,
                                 .needs_revocations = true});
    if (!found) return found.error().what;
    retrieved_ = *found;
    return std::to_string(backup::Reader::open(found->directory).value().contents().last);
  }
  std::string last() const { return std::to_string(log_.size()); }
  // The new series has nothing of what was written until now but its result.
  void begin_series() {
    elect(log_.size());
    pass(minute);
  }

  storage::test::TemporaryDirectory scratch_;
  Retrieved retrieved_;
};

TEST_F(Retrieval, TakesTheHighestEntryEvenIfAnotherPointHasALaterTime) {
  leader_->clock_ahead_ms = 50 * minute;
  pass(minute);
  leader_->clock_ahead_ms = 0;
  pass(minute);
  EXPECT_EQ(chosen(), last());
}

TEST_F(Retrieval, AsksWhichOfSeveralClustersIsMeant) {
  const std::string key = best_key();
  world_.objects["prod/hens" + key.substr(9)] = "x";
  EXPECT_THAT(chosen(), AllOf(HasSubstr("s3://acme/prod/hens/"), HasSubstr("s3://acme/prod/owls/")));
  EXPECT_EQ(chosen({}, "prod/owls"), last());
  EXPECT_THAT(chosen({}, "pro"), HasSubstr("has no backup"));
}

TEST_F(Retrieval, NamesAnOlderPointInsteadOfTakingIt) {
  const std::string older = best_key();
  pass(minute);
  const std::string middle = best_key();
  pass(minute);
  world_.objects[middle].pop_back();
  EXPECT_THAT(chosen(), AllOf(HasSubstr(middle + " is damaged"), HasSubstr("s3://acme/" + older)));
  world_.objects.erase(middle);
  EXPECT_THAT(chosen(), AllOf(HasSubstr("missing"), HasSubstr("s3://acme/" + older)));
  EXPECT_EQ(chosen({}, older), "13");
  EXPECT_THAT(retrieved_.warning, HasSubstr("valid again"));
}

TEST_F(Retrieval, AsksWhichHistoryIsMeantAfterARollback) {
  log_.resize(5);
  elect();
  pass(hour);
  EXPECT_THAT(chosen(), HasSubstr("may have been rolled back"));
}

TEST_F(Retrieval, RefusesAnUnencryptedBackupIfItHasAKey) {
  const Cipher cipher = std::exchange(world_.cipher, Cipher());
  EXPECT_THAT(chosen(), HasSubstr("the mark " + cipher.mark()));
  world_.objects.clear();
  elect();
  pass(0);
  EXPECT_EQ(chosen(), last());
  world_.cipher = cipher;
  EXPECT_THAT(chosen(), HasSubstr("not encrypted"));
}

TEST_F(Retrieval, FindsAPointInAnOlderSeriesButNoneBetweenTwo) {
  const std::uint64_t end_ms = world_.now_ms;
  world_.now_ms += hour;
  append_messages(world_, log_, 5);
  log_.push_back(backup::test::revocation(log_.size() + 1, "billing"));
  begin_series();
  EXPECT_EQ(chosen({{}, world_.now_ms + day}), last());
  EXPECT_THAT(chosen({{}, end_ms + minute}), HasSubstr("series 1: it ends earlier"));
  EXPECT_THAT(chosen({13, {}}), HasSubstr("series 1: it ends earlier"));
  EXPECT_EQ(chosen({11, {}}), "13");
  EXPECT_EQ(chosen({{}, end_ms}), "13");

  backup::LogLimit limit;
  limit.revoked_later = retrieved_.revoked_later;
  backup::Reader reader = backup::Reader::open(retrieved_.directory).value();
  EXPECT_EQ(backup::restore(reader, scratch_.path() / "data", limit, {}).value().later_revocations, 1U);
}

TEST_F(Retrieval, FindsADeletedTopicInAnOlderSeries) {
  append(world_, log_, SetLog{"orders", 1, 0, ""});
  const LogId orders{log_.size()};
  pass(minute);
  const std::string with_topic = last();
  append(world_, log_, RemoveLog{orders});
  begin_series();
  EXPECT_EQ(chosen({{}, {}, "orders"}), with_topic);
  EXPECT_THAT(chosen({{}, {}, "other"}), HasSubstr("no topic other"));
}

}  // namespace
}  // namespace bellwether::bucket::test
