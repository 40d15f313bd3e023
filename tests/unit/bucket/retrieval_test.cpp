// Which restore point a restore takes (docs/internals/bucket.md, OS9 to OS11).
#include "backup/restore.hpp"
#include "base/base64.hpp"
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
    auto found = retrieve({.settings = {{}, "s3://acme/", prefix + "/", "", {}, world_.cipher},
                           .open_store = [&] { return std::make_unique<MemoryStore>(world_); },
                           .limit = limit,
                           .is_for_new_cluster = true});
    if (!found) return found.error().what;
    retrieved_ = *std::move(found);
    return std::to_string(retrieved_->reader.contents().last);
  }
  std::string last() const { return std::to_string(log_.size()); }
  // The new series has nothing of what was written until now but its result.
  void begin_series() {
    elect(log_.size());
    pass(minute);
  }

  storage::test::TemporaryDirectory scratch_;
  std::optional<Retrieved> retrieved_;
};

// These objects have a chunk, a snapshot and entries, encrypted with a secret of zeros.
TEST_F(Retrieval, TheFirstFormatStaysReadable) {
  world_.cipher = Cipher(access::Secret{access::KeyBytes(access::secret_bytes)});
  world_.objects = {{"prod/owls/00000000000000000001-3ab8feacaee77b1fb4b9f9d708b850c3/00000000000000000003"
                     "-00000000086400000013-snapshot-5edfffb0a1180e1309d7152814d89685-00000000000000000000"
                     "000000000000",
                     "F5n+PMV1K6NWRhM/VNFjPd5UjrHSJfU1sECbhplkWZWuEpVxJMAWoRrMN1yGHGJqRiK+HeW8fw0KpVcIEqB4"
                     "N4D+t87I/opMpyq4uiPSZaN5evwamGPn8WR0V+r6HBX+UDJnHXUbtH7UxCG40wyZmmlYB66v70Swsp43TF9Y"
                     "ndv/9NrxWD1u7CWWTNn+d2E3OGNH6hlIPvUXrMqPVEix1mqfl9l44KaBLb1QOt461sVUSb9s2XUjz4vbj3IG"
                     "o6FIFXBwDGnqSk86tYOqY2aRCYuR3GTR7iz32q+0eKZ0z6tDD/xZvQvTU8etVhVv7vl9m28RhDdK1p4giyrs"
                     "CXYooLMVHOQGxWXQMa4wwCEuKEmm+ffH8nWwJmXARwO730/NbFJY/aOHLiTTscFICq+X3kwl8sqb4PaVFaga"
                     "8WwG9iFIecW76S15vTxh1yh+Knc7B1AsZJoeY8VtEEWVHBwbtFQKxufvAtCZ0i+iTreDr13OPuXyDqDWn9kw"
                     "NEilaa8wxIJ40gulo2jT8c31LlWsSYoPxamWh6zPgQtz2zvyQq2ttgr3uoMJQEoPRm1UeeKrz62mrE764TkT"
                     "MZS+0/25Xa7Hd+w6SpxqoCo0dWWupq/XxNTH+j4C3nmY3yuRCugOz8pMdtvZn1WVB+50GAGtn8baJVjRqrms"
                     "LoKCV4BCVuKkBQd28sgnbxaSBEC0yZU/irKnmPJtESfao4MJbPt9vk0KJ6ZrYqVr8yhG"},
                    {"prod/owls/00000000000000000001-3ab8feacaee77b1fb4b9f9d708b850c3/00000000000000000004"
                     "-00000000086400000013-run-ffb93dbfbb453bea9bd408a4cd4ccb6f-5edfffb0a1180e1309d715281"
                     "4d89685",
                     "RqBhnZNHXfl2uwGcSyC8rSkc8FWqwq+qR0GKSIu6clMZxPy784QfJyNS7G1PNLcd0Dpyp6lr1H2MsPx173gk"
                     "Q4ui1J4Jf/maJnX7GoGCWFtxvPr8XgnV+RFUyqJAktQasv94cmhI6FGNpsJrQ0wFJa0EIGlj2rBOz9D6Ggcz"
                     "CCzqqEDlrOxn6zPg+qFkqmEdYygbFvso2ovTDsQxcWLVQ2DTFQ4h8MDg/VLPJiedwFpBfvunVdKjpgeOpd2C"
                     "rz2Jc2MxGJGWm4ILtPdWxwjphd+WF4YIrQX5VvquSD+U/3ADRsr/uWaFM1SibukfhZHWAhOGwOR/A3NsN0dN"
                     "UQsq9tC50oURomE8OmARii3Py7jAVd81vvbKKm96DfvZ1KlM5BTSwA=="}};
  for (auto& [key, body] : world_.objects) body = from_base64(body).value();
  ASSERT_EQ(chosen(), "4");
  EXPECT_EQ(backup::restore(retrieved_->reader, scratch_.path() / "data", {}, {}).value().next_offset, 2U);
}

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

// A restored node once got its former folder as --bucket, and the next restore took the former cluster.
TEST_F(Retrieval, PassesOverNoNewerBackupBelowItsUrl) {
  const std::string own = best_key();
  ObjectKey newer = parse_key(own).value();
  newer.name.time_ms += minute;
  newer.folder = "prod/new/hens/";
  world_.objects[newer.text()] = "x";
  EXPECT_THAT(chosen(), HasSubstr("s3://acme/prod/new/hens/"));
  ASSERT_EQ(chosen({}, "prod/owls"), last());
  EXPECT_THAT(retrieved_->warnings, testing::ElementsAre(HasSubstr("s3://acme/prod/new/hens/")));
  EXPECT_EQ(retrieved_->removable_url, "s3://acme/prod/owls/");
  EXPECT_EQ(retrieved_->options.bucket_url, "s3://acme/prod");

  newer.folder = "prod/owls/hens/";
  world_.objects[newer.text()] = "x";
  EXPECT_THAT(chosen({}, "prod/owls"), AllOf(HasSubstr("s3://acme/prod/owls/hens/"), HasSubstr(own)));
  ASSERT_EQ(chosen({}, own), last());
  EXPECT_EQ(retrieved_->removable_url, "");
}

TEST_F(Retrieval, TellsFromWhichClusterAFolderWasRestored) {
  const std::string other = "prod/hens" + best_key().substr(9);
  append(world_, log_, ResetCluster{"owls", "hens", 1, NodeId{1}, "token", "127.0.0.1:1"});
  begin_series();
  world_.objects[other] = "x";
  EXPECT_THAT(chosen(), HasSubstr("s3://acme/prod/owls/  (restored from hens)"));
}

TEST_F(Retrieval, NamesAnOlderPointInsteadOfTakingIt) {
  const std::string older = best_key();
  pass(minute);
  const std::string middle = best_key();
  pass(minute);
  world_.objects[middle].pop_back();
  EXPECT_THAT(chosen(), AllOf(HasSubstr(middle + " is damaged"), HasSubstr("s3://acme/" + older)));
  world_.objects.erase(middle);
  EXPECT_THAT(chosen(), AllOf(HasSubstr("missing"), HasSubstr("backup --verify-bucket"),
                              HasSubstr("s3://acme/" + older)));
  EXPECT_EQ(chosen({}, older), "13");
  EXPECT_THAT(retrieved_->warnings, testing::ElementsAre(HasSubstr("valid again")));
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
  limit.revoked_later = retrieved_->revoked_later;
  EXPECT_EQ(
      backup::restore(retrieved_->reader, scratch_.path() / "data", limit, {}).value().later_revocations, 1U);
}

TEST_F(Retrieval, FindsADeletedTopicInAnOlderSeries) {
  append(world_, log_, SetLog{"orders", 1, 0, ""});
  const TopicId orders{log_.size()};
  pass(minute);
  const std::string with_topic = last();
  append(world_, log_, RemoveLog{orders});
  begin_series();
  EXPECT_EQ(chosen({{}, {}, "orders"}), with_topic);
  EXPECT_THAT(chosen({{}, {}, "other"}), HasSubstr("no topic other"));
}

}  // namespace
}  // namespace bellwether::bucket::test
