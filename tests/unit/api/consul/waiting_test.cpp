// Consul's blocking queries.
#include <chrono>

#include "fixture.hpp"

namespace bellwether::consul {
namespace {

class WaitingTest : public FrontEndTest {
 protected:
  // Starts a query and returns its answer, which `call` would replace.
  std::shared_ptr<http::Response> wait_for(std::string target) {
    get(std::move(target));
    query = std::exchange(waiting, nullptr);
    return answered;
  }
  std::shared_ptr<void> query;
};

TEST_F(WaitingTest, AnOlderIndexIsAnsweredAtOnce) {
  put("/v1/kv/a", "1");
  EXPECT_EQ(get("/v1/kv/a?index=1").status, 200);
  EXPECT_EQ(get("/v1/kv/none?index=0").status, 404);
}

TEST_F(WaitingTest, AQueryWaitsForItsOwnKeysAlone) {
  put("/v1/kv/app/a", "1");
  const auto response = wait_for("/v1/kv/app/?recurse&index=2");
  EXPECT_EQ(response->status, 0);
  put("/v1/kv/other", "1");
  EXPECT_EQ(response->status, 0);
  put("/v1/kv/app/b", "1");
  EXPECT_EQ(response->status, 200);
  EXPECT_EQ(header(*response, "X-Consul-Index"), "4");
  EXPECT_TRUE(node.keys.watches.back().expired());
}

// Spring polls its prefixes in turn, and waited 55 s at each empty one before it saw a changed setting.
TEST_F(WaitingTest, AnEmptyPrefixFollowsItsNearestParentWithKeys) {
  put("/v1/kv/team/config/shop/greeting", "1");
  grant = std::make_shared<const access::Grant>(*access::Grant::read("shop get=team/config/shared/"));
  const auto response = wait_for("/v1/kv/team/config/shared/test/?recurse&index=2");
  grant = nullptr;
  put("/v1/kv/team/other", "1");
  EXPECT_EQ(response->status, 0);
  put("/v1/kv/team/config/shop/greeting", "2");
  EXPECT_EQ(response->status, 404);
  EXPECT_EQ(header(*response, "X-Consul-Index"), "4");
}

TEST_F(WaitingTest, OtherQueriesIgnoreTheirSiblings) {
  put("/v1/kv/config/shop/greeting", "1");
  for (const std::string target :
       {"config/shop/?recurse", "config/none?raw", "config/none/?recurse&lines", "none/?keys"}) {
    const auto response = wait_for("/v1/kv/" + target + "&index=2");
    put("/v1/kv/config/other", target);
    EXPECT_EQ(response->status, 0) << target;
  }
}

TEST_F(WaitingTest, ADeletionEndsTheWaiting) {
  put("/v1/kv/a", "1");
  const auto response = wait_for("/v1/kv/a?index=2");
  call(Method::remove, "/v1/kv/a");
  EXPECT_EQ(response->status, 404);
  EXPECT_EQ(header(*response, "X-Consul-Index"), "3");
}

TEST_F(WaitingTest, WhenItsTimeIsOverAQueryTellsWhatThereIs) {
  put("/v1/kv/a", "1");
  const auto response = wait_for("/v1/kv/a?index=2&wait=5ms");
  io.run();
  EXPECT_EQ(response->status, 200);
  EXPECT_EQ(header(*response, "X-Consul-Index"), "2");
}

TEST_F(WaitingTest, AMemberThatEndsTellsWhatThereIs) {
  put("/v1/kv/a", "1");
  const auto response = wait_for("/v1/kv/a?index=2");
  node.keys.ends = true;
  node.keys.wake_all();
  EXPECT_EQ(response->status, 200);
}

// The holder of a lock at a cut-off member was told minutes after another program had taken the lock.
TEST_F(WaitingTest, AMemberThatHasLostTheClusterFailsAllButStaleQueries) {
  put("/v1/kv/a", "1");
  const auto stale = wait_for("/v1/kv/a?index=2&stale");
  const auto stale_query = query;
  const auto response = wait_for("/v1/kv/a?index=2");
  node.lose_cluster();
  EXPECT_EQ(response->status, 500);
  EXPECT_TRUE(response->body.starts_with("No cluster leader"));
  EXPECT_EQ(stale->status, 0);
}

TEST_F(WaitingTest, AMemberWithoutALeaderDoesNotClaimThatNothingHasChanged) {
  put("/v1/kv/a", "1");
  const auto response = wait_for("/v1/kv/a?index=2&wait=5ms");
  node.sync = service::SyncState::unknown;
  node.keys.own_copy = node.keys.store;
  node.keys.error.emplace().code = ErrorCode::no_leader;
  io.run();
  EXPECT_EQ(response->status, 500);
}

TEST_F(WaitingTest, WhoGoesAwayIsNotWaitedFor) {
  put("/v1/kv/a", "1");
  const auto response = wait_for("/v1/kv/a?index=2");
  query.reset();
  EXPECT_TRUE(node.keys.watches.back().expired());
  put("/v1/kv/a", "2");
  EXPECT_EQ(response->status, 0);
  EXPECT_EQ(io.run(), 1u) << "the timer was given up with the query";
}

}  // namespace
}  // namespace bellwether::consul
