// Jobs, conflicts, unknown outcomes and dropped calls (SR3, SR13).
#include <chrono>

#include "fixture.hpp"

namespace bellwether::registry::runner_test {
namespace {

class Running : public RegistryTest {
 protected:
  // Returns how many jobs have run.
  int run_jobs() {
    int count = 0;
    for (settle(); held.waiting() > 0; settle()) {
      EXPECT_EQ(held.waiting(), 1U);
      held.run_one();
      ++count;
    }
    return count;
  }
  // Registers through another member's front end, whose jobs run at once.
  void add_elsewhere(const std::string& subject, const json& request) {
    service::WorkService* const work = std::exchange(node.keys.work, &node.keys.at_once);
    asio::io_context elsewhere{1};
    FrontEnd other(node, elsewhere.get_executor(), {.store_bytes_max = 1 << 26});
    const Pending added =
        begin_call(other, elsewhere, HttpMethod::post, "/subjects/" + subject + "/versions", request.dump());
    elsewhere.poll();
    EXPECT_EQ(added.code(), 200);
    node.keys.work = work;
  }
};

TEST_F(Running, EachEarlierVersionIsAJobAndOtherCallsRunInBetween) {
  level("a", "FULL_TRANSITIVE");
  for (const char* doc : {"1", "2", "3", "4", "5"}) add("a", avro_record(doc));
  node.keys.work = &held;
  const Pending slow = add("a", avro_record("6"));
  const Pending quick = post("/subjects/a", avro_record("1"));
  for (int job = 0; job < 2; ++job) {
    ASSERT_EQ(held.waiting(), 1U);
    held.run_one();
    settle();
  }
  EXPECT_EQ(quick.code(), 200);
  EXPECT_EQ(run_jobs(), 4);
  EXPECT_EQ(slow.version(), 6);
}

// Each client of a new deploy registers the same next version.
TEST_F(Running, CallsShareTheirComparisonsAndADroppedCallLosesNone) {
  constexpr int versions = 40, clients = 20;
  for (int at = 0; at < versions; ++at) add("a", avro_record(std::to_string(at)));
  level("a", "FULL_TRANSITIVE");
  node.keys.work = &held;
  {
    const Pending dropped = add("a", avro_record("next"));
    for (int job = 0; job < versions / 2; ++job, settle()) held.run_one();
  }
  std::vector<Pending> calls;
  for (int at = 0; at < clients; ++at) calls.push_back(add("a", avro_record("next")));
  EXPECT_LE(run_jobs(), versions / 2 + 2 * clients);
  for (const Pending& one : calls) EXPECT_EQ(one.version(), versions + 1);
}

TEST_F(Running, OfManyLongCallsAFewFinishFirst) {
  constexpr std::size_t versions = 40, clients = 20;
  for (std::size_t at = 0; at < versions; ++at) add("a", avro_record(std::to_string(at)));
  level("a", "FULL_TRANSITIVE");
  node.keys.work = &held;
  std::vector<Pending> calls;
  for (std::size_t at = 0; at < clients; ++at)
    calls.push_back(post("/compatibility/subjects/a/versions", avro_record("next " + std::to_string(at))));
  std::size_t jobs = 0;
  for (; calls.front().status() == 0; ++jobs, settle()) held.run_one();
  EXPECT_LE(jobs, clients * short_call_jobs_max + long_calls_max * versions);
  // The calls that are dropped while they run or wait leave their turns to the last one.
  calls.erase(calls.begin(), calls.end() - 1);
  run_jobs();
  EXPECT_EQ(calls.back().body()["is_compatible"], true);
}

TEST_F(Running, AfterARestartEachJobParsesOneVersionToFindARequest) {
  for (int at = 0; at < 10; ++at) add("a", avro_record(std::to_string(at)));
  restart({.store_bytes_max = 1 << 26});
  node.keys.work = &held;
  for (const int jobs : {10, 1}) {
    const Pending missing = post("/subjects/a", avro_record("other"));
    EXPECT_EQ(run_jobs(), jobs);
    EXPECT_EQ(missing.code(), 40403);
  }
  // A registration has no need to parse the versions that were registered here.
  restart({.store_bytes_max = 1 << 26});
  const Pending added = add("a", avro_record("other"));
  EXPECT_EQ(run_jobs(), 1);
  EXPECT_EQ(added.version(), 11);
}

TEST_F(Running, AfterAConflictOnlyTheNewVersionIsCompared) {
  level("a", "BACKWARD_TRANSITIVE");
  for (const char* doc : {"1", "2", "3"}) add("a", avro_record(doc));
  node.keys.work = &held;
  const Pending late = add("a", avro_record("5"));
  add_elsewhere("a", avro_record("4"));
  EXPECT_EQ(run_jobs(), 4);
  EXPECT_EQ(late.version(), 5);
}

TEST_F(Running, TheLoserOfAConflictIsCheckedAgainstTheWinner) {
  add("a", avro_record("1"));
  node.keys.work = &held;
  const Pending late = add("a", avro_record("2", {optional_field("n", "int")}));
  add_elsewhere("a", avro_record("2", {optional_field("n", "string")}));
  run_jobs();
  EXPECT_EQ(late.code(), 409);
}

TEST_F(Running, ConflictsEndAfterTheTimeout) {
  restart({.store_bytes_max = 1 << 26, .timeout = std::chrono::milliseconds(5)});
  node.keys.work = &held;
  const Pending starved = add("a", avro_record("1"));
  for (int at = 0; starved.status() == 0 && at < 5'000; ++at) {
    add_elsewhere("other" + std::to_string(at), avro_record("1"));
    held.run_one();
    settle();
  }
  EXPECT_EQ(starved.code(), 50301);
  EXPECT_EQ(get("/subjects/a/versions").code(), 40401);
}

TEST_F(Running, AnUnknownOutcomeIsReportedAndAudited) {
  node.keys.work = &held;
  const Pending doubtful = add("a", avro_record("1"));
  node.keys.error = refusal(ErrorCode::unknown, "the leader is gone");
  run_jobs();
  EXPECT_EQ(doubtful.code(), 50401);
  EXPECT_THAT(node.lines, testing::ElementsAre(HasSubstr("may have registered")));
  node.keys.error.reset();
  const Pending retried = add("a", avro_record("1"));
  run_jobs();
  EXPECT_EQ(retried.version(), 1);
}

TEST_F(Running, DroppedCallsHoldUpNobody) {
  node.keys.work = &held;
  Pending running = add("a", avro_record("1")), waiting = add("b", avro_record("1"));
  const Pending kept = add("c", avro_record("1"));
  running.handle.reset();
  waiting.handle.reset();
  EXPECT_EQ(run_jobs(), 2);
  EXPECT_EQ(kept.code(), 200);
  EXPECT_EQ(text("/subjects"), R"(["c"])");
}

TEST_F(Running, AJobThatNeverReportsBackHoldsUpNobody) {
  auto dropping = std::make_optional<service::HeldBackWork>();
  node.keys.work = &*dropping;
  const Pending lost = add("a", avro_record("1"));
  const Pending next = add("b", avro_record("1"));
  node.keys.work = &node.keys.at_once;
  dropping.reset();
  settle();
  EXPECT_EQ(next.code(), 200);
}

TEST_F(Running, TheCallsThatWaitAreBounded) {
  node.keys.work = &held;
  const std::string body(std::size_t{4} << 20, ' ');
  std::vector<Pending> calls;
  for (int at = 0; at < 8; ++at) calls.push_back(call(HttpMethod::post, "/subjects/a/versions", body));
  EXPECT_EQ(calls[6].status(), 0);
  EXPECT_EQ(calls[7].code(), 42901);
  calls.clear();
  EXPECT_EQ(call(HttpMethod::post, "/subjects/a/versions", body).status(), 0);
}

TEST_F(Running, ACopyOfTheStoreIsNotKeptForEver) {
  node.keys.has_moved_on = true;
  EXPECT_EQ(add("a", avro_record("1")).code(), 50301);
}

}  // namespace
}  // namespace bellwether::registry::runner_test
