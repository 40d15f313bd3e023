// What the agent changes in the calls that it forwards (docs/internals/agent.md, AG3).
#include "agent/forwarder.hpp"

#include <gtest/gtest.h>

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
