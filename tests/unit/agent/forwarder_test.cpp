// What the agent changes in the calls that it forwards (docs/internals/agent.md, AG3).
#include "agent/forwarder.hpp"

#include <gtest/gtest.h>

#include "client/leaderless_calls.hpp"

namespace bellwether::agent::forwarder_test {
namespace {

TEST(Forwarder, TakesOnlyTheNamedParametersOutOfATarget) {
  EXPECT_EQ(without_parameters("/v1/kv/a?token=x&recurse&tokens=y&token", {"token"}),
            "/v1/kv/a?recurse&tokens=y");
  EXPECT_EQ(without_parameters("/v1/kv/wait=1?index=7&wait=1s", {"index", "wait"}), "/v1/kv/wait=1");
  EXPECT_EQ(without_parameters("/v1/kv/a", {"token"}), "/v1/kv/a");
}

TEST(Forwarder, GivesASessionItsHostUnlessItNamesANode) {
  for (const char* body : {"", "{}", R"({"node":""})", R"({"NODE":"","Node":null})"})
    EXPECT_EQ(with_default_node(body, "web1"), R"({"Node":"web1"})") << body;
  for (const char* body : {R"({"node":"db1"})", R"({"Node":7})", "[]", "{"})
    EXPECT_EQ(with_default_node(body, "web1"), body);
}

TEST(Forwarder, RecognisesASessionThatMayEndWithItsHost) {
  for (const char* body : {R"({"Node":"WEB1"})", R"({"Node":"web1","TTL":"0s"})"})
    EXPECT_TRUE(may_end_with_host(body, "web1")) << body;
  for (const char* body : {R"({"Node":"web2"})", R"({"Node":"web1","ttl":"15s"})", "{"})
    EXPECT_FALSE(may_end_with_host(body, "web1")) << body;
}

TEST(Forwarder, RecognisesTheCallsThatNeedNoLeader) {
  for (const char* target : {"/v1/kv/a?stale", "/v1/kv/a?index=1&stale=&wait=1s", "/v1/status/leader"})
    EXPECT_FALSE(client::needs_leader({.target = target})) << target;
  for (const char* target : {"/v1/kv/stale", "/v1/kv/a?staler&x=stale", "/v1/kv/a?"})
    EXPECT_TRUE(client::needs_leader({.target = target})) << target;
  EXPECT_TRUE(client::needs_leader({.method = "PUT", .target = "/v1/kv/a?stale"}));
}

TEST(Forwarder, PassesOnTheHeadersThatAreNotAboutTheConnection) {
  const http::Response response = response_for_caller(
      {404,
       "HTTP/1.1 404 Not Found\r\nDate: now\r\nContent-Type: text/plain\r\nTransfer-Encoding: chunked\r\n"
       "X-Consul-Index: 7\r\nconnection: close\r\n",
       "gone"});
  EXPECT_EQ(response.status, 404);
  EXPECT_EQ(response.type + " " + response.body, "text/plain gone");
  ASSERT_EQ(response.headers.size(), 1U);
  EXPECT_EQ(response.headers[0].name + "=" + response.headers[0].value, "X-Consul-Index=7");
}

}  // namespace
}  // namespace bellwether::agent::forwarder_test
