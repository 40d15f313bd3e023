// A program whose requests reach changing members, as behind a load balancer (docs/internals/services.md, SV9).
#include "fixture.hpp"

namespace bellwether::consul::balancer_test {
namespace {

class BalancerTest : public FrontEndTest {
 protected:
  BalancerTest() { client = "10.0.0.9"; }

  int put_at(std::uint64_t member, const std::string& path, const std::string& body = {}) {
    node.self = NodeId{member};
    return put("/v1/agent/" + path, body).status;
  }
  void register_at(std::uint64_t member, const std::string& fields) {
    EXPECT_EQ(put_at(member, "service/register", R"({"Name":"web",)" + fields + "}"), 200) << answered->body;
  }
  std::size_t instances() { return nlohmann::json::parse(get("/v1/catalog/service/web").body).size(); }

  const std::string plain = R"("ID":"web-1","Address":"10.0.0.50","Port":80)";
  const std::string checked = plain + R"(,"Check":{"TTL":"30s"})";
};

TEST_F(BalancerTest, AProgramThatRestartsIsListedOnceAndServedByEveryMember) {
  register_at(1, checked);
  register_at(2, checked);
  EXPECT_EQ(instances(), 1U);
  EXPECT_EQ(put_at(1, "check/pass/service:web-1"), 200);
  EXPECT_EQ(put_at(1, "service/maintenance/web-1?enable=true"), 200);
  put_at(1, "service/maintenance/web-1?enable=false");
  EXPECT_THAT(get("/v1/health/service/web?passing").body, testing::HasSubstr("web-1"));
  put_at(1, "service/deregister/web-1");
  EXPECT_EQ(instances(), 0U);
}

TEST_F(BalancerTest, AMemberAtWhichTheProgramHasDeregisteredServesItsNextInstance) {
  register_at(1, checked);
  put_at(1, "service/deregister/web-1");
  register_at(2, checked);
  EXPECT_EQ(put_at(1, "check/pass/service:web-1"), 200);
  client = "10.0.0.8";
  EXPECT_EQ(put_at(1, "check/pass/service:web-1"), 404);
}

TEST_F(BalancerTest, AnInstanceWithoutACheckMovesToo) {
  register_at(1, plain);
  register_at(2, plain);
  EXPECT_EQ(instances(), 1U);
}

TEST_F(BalancerTest, AnInstanceOfAnOlderReleaseIsRecognisedByItsCheck) {
  register_at(1, checked);
  const std::string key = catalog::key_of({"web", NodeId{1}, "web-1"});
  const std::string value = node.keys.store.keys().present(key)->value;
  node.keys.run(command::Transaction{{command::Put{key, value}}}, [](const auto&) {});
  register_at(2, checked);
  EXPECT_EQ(instances(), 1U);
}

TEST_F(BalancerTest, InstancesThatMayBelongToDifferentHostsStayApart) {
  std::size_t expected = 0;
  const auto expect_two = [&](const std::string& fields, const std::string& first,
                              const std::string& second) {
    client = first;
    register_at(1, fields);
    client = second;
    register_at(2, fields);
    expected += 2;
    EXPECT_EQ(instances(), expected) << fields;
  };
  expect_two(R"("Address":"172.17.0.2")", "10.0.0.9", "10.0.0.9");
  expect_two(R"("ID":"no-address")", "10.0.0.9", "10.0.0.9");
  expect_two(R"("ID":"loopback","Address":"localhost")", "10.0.0.9", "10.0.0.9");
  expect_two(R"("ID":"local-client","Address":"172.17.0.2")", "127.0.0.1", "127.0.0.1");
  expect_two(R"("ID":"two-clients","Address":"172.17.0.2")", "10.0.0.8", "10.0.0.9");
  expect_two(R"("ID":"docker","Address":"172.17.0.2")", "172.17.0.2", "172.17.0.2");
  expect_two(R"("ID":"podman","Address":"10.88.0.2")", "10.88.0.2", "10.88.0.2");
  for (const std::size_t learner : {0U, 1U}) {
    node.change_status = [learner](StatusAnswer& status) { status.members[learner].learner = true; };
    expect_two(R"("Address":"172.17.0.2","Check":{"TTL":"9s"},"ID":")" + std::to_string(learner) + "\"",
               "10.0.0.9", "10.0.0.9");
  }
}

TEST_F(BalancerTest, ARetriedDeregistrationLeavesAnotherInstanceOfTheSameClientAlone) {
  register_at(1, plain);
  register_at(2, R"("ID":"web-1","Address":"10.0.0.51","Port":80)");
  for (int attempt = 0; attempt < 2; ++attempt) put_at(1, "service/deregister/web-1");
  EXPECT_EQ(instances(), 1U);
}

TEST_F(BalancerTest, ARepeatedDeregistrationLeavesALaterInstanceAtAnotherAddressAlone) {
  register_at(1, plain);
  put_at(1, "service/deregister/web-1");
  register_at(2, R"("ID":"web-1","Address":"10.0.0.51","Port":80)");
  put_at(1, "service/deregister/web-1");
  EXPECT_EQ(instances(), 1U);
}

TEST_F(BalancerTest, AMovedInstanceIsFoundBesideThatOfAnotherClient) {
  register_at(1, checked);
  register_at(2, checked);
  client = "10.0.0.8";
  register_at(3, checked);
  client = "10.0.0.9";
  EXPECT_EQ(put_at(1, "check/pass/service:web-1"), 200);
}

}  // namespace
}  // namespace bellwether::consul::balancer_test
