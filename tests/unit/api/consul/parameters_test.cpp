// The parameters that many of Consul's calls share, and the answers to what is not built.
#include "fixture.hpp"

namespace bellwether::consul::parameters_test {
namespace {

using testing::HasSubstr;

class ParametersTest : public FrontEndTest {
 protected:
  void add_services() {
    put("/v1/agent/service/register",
        R"({"Name":"web","ID":"a","Port":80,"Tags":["v1","eu"],"Meta":{"env":"prod","x.y":"1"}})");
    put("/v1/agent/service/register",
        R"({"Name":"web","ID":"b","Port":81,"Tags":["v1"],"Check":{"TTL":"9s"}})");
    put("/v1/agent/service/register", R"({"Name":"web","ID":"c","Port":80,"Meta":{"env":"a \"test\""}})");
  }
  // Returns the ids of the instances that the filter keeps, or the status of its refusal.
  std::string kept_by(const std::string& filter) {
    if (get("/v1/health/service/web?filter=" + filter).status != 200) return std::to_string(answered->status);
    std::string ids;
    for (const auto& entry : nlohmann::json::parse(answered->body))
      ids += entry["Service"]["ID"].get<std::string>();
    return ids;
  }
};

TEST_F(ParametersTest, AFilterKeepsWhatItsExpressionHoldsFor) {
  add_services();
  const std::pair<std::string, std::string> cases[] = {
      {"", "abc"},
      {"Service.Port==80", "ac"},
      {R"(Service.ID+!=+"a")", "bc"},
      {"Service.Meta.env == prod", "a"},
      {"Service.Meta.env != prod", "bc"},
      {R"(Service.Meta.env == "a \"test\"")", "c"},
      {R"(Service.Meta["x.y"] == `1`)", "a"},
      {"v1 in Service.Tags", "ab"},
      {R"("eu" not in Service.Tags)", "bc"},
      {"env in Service.Meta", "ac"},
      {"Service.Meta.env contains ro", "a"},
      {"Service.Tags not contains v1", "c"},
      {"Service.Tags is empty", "c"},
      {"Service.Meta is not empty", "ac"},
      {"Checks.Status == critical", "b"},
      {"Node.Address == 127.0.0.1 and Node.Node == node-1", "abc"},
      {"Service.ID == b or Service.Port == 80 and eu in Service.Tags", "ab"},
      {"(Service.ID == b or Service.Port == 80) and not (eu in Service.Tags)", "bc"},
      {"Service.Prot == 80", "400"},
      {"Service.Tags.x == 80", "400"},
      {"Service.Port = 80", "400"},
      {"Service.Port == 80 Service.Port == 81", "400"},
      {"(Service.Port == 80", "400"},
      {"Service.ID == \"a", "400"},
      {"Service.ID == a and", "400"},
      {std::string(8'000, '('), "400"},
      {std::string(9'000, ' ') + "Service.ID == a", "400"},
      {"Service.ID matches a", "501"}};
  for (const auto& [filter, kept] : cases) EXPECT_EQ(kept_by(filter), kept) << filter.substr(0, 80);
}

TEST_F(ParametersTest, EachListIsFilteredByItsOwnFields) {
  add_services();
  for (const char* target :
       {"/v1/agent/services?filter=Port==81", "/v1/agent/checks?filter=ServiceID==b",
        "/v1/agent/members?filter=Port==8002", "/v1/catalog/nodes?filter=Node==node-2",
        "/v1/catalog/service/web?filter=eu in ServiceTags", "/v1/health/state/any?filter=Type==ttl"})
    EXPECT_EQ(nlohmann::json::parse(get(target).body).size(), 1U) << target;
  EXPECT_EQ(get("/v1/catalog/services?filter=ServiceID==b").body, R"({"web":["v1"]})");
}

TEST_F(ParametersTest, NoMemberHasMetadata) {
  add_services();
  for (const std::string call : {"health/service/web", "health/state/any", "health/checks/web",
                                 "catalog/service/web", "catalog/nodes"})
    EXPECT_EQ(get("/v1/" + call + "?node-meta=env:prod").body, "[]") << call;
  EXPECT_EQ(get("/v1/catalog/services?node-meta=env:prod").body, "{}");
}

// Teams with a namespace each deleted each other's keys.
TEST_F(ParametersTest, AnotherNamespacePartitionOrDatacenterIsRefused) {
  put("/v1/kv/k?ns=default&partition=&dc=dc1", "1");
  EXPECT_EQ(call(Method::remove, "/v1/kv/k?ns=team1").status, 400);
  EXPECT_EQ(call(Method::remove, "/v1/kv/k?partition=team1").status, 400);
  for (const std::string call : {"kv/k", "txn", "session/create", "session/renew/x", "session/destroy/x"})
    EXPECT_THAT(put("/v1/" + call + "?dc=dc2", "").body, HasSubstr("No path to datacenter")) << call;
  EXPECT_EQ(get("/v1/kv/k?raw").body, "1");
  headers = {{"x-consul-namespace", "team1"}};
  EXPECT_THAT(get("/v1/kv/k").body, HasSubstr("Namespaces are a Consul Enterprise feature"));
}

TEST_F(ParametersTest, PrettyIndentsEveryAnswerOfJson) {
  add_services();
  put("/v1/session/create", R"({"Name":"a\\\"{[,:\\"})");
  for (const std::string call : {"session/list", "agent/self", "status/leader", "status/peers",
                                 "catalog/services", "health/service/web", "services", "locks"})
    EXPECT_EQ(get("/v1/" + call + "?pretty").body, indented(get("/v1/" + call).body)) << call;
  EXPECT_EQ(put("/v1/kv/k?pretty", "[1,2]").body, "true\n");
  EXPECT_EQ(get("/v1/kv/k?raw&pretty").body, "[1,2]");
}

TEST_F(ParametersTest, WhatIsNotBuiltSaysSo) {
  const std::pair<const char*, const char*> puts[] = {
      {"/v1/agent/force-leave/node-2", ""},
      {"/v1/acl/token", ""},
      {"/v1/txn", R"([{"Node":{}}])"},
      {"/v1/session/create", R"({"Checks":["service:web"]})"},
      {"/v1/agent/service/register", R"({"Name":"web","Check":{"Args":["true"]}})"},
      {"/v1/agent/service/register", R"({"Name":"web","Check":{"H2PING":"a:1","Interval":"5s"}})"},
      {"/v1/agent/service/register", R"({"Name":"web","Kind":"connect-proxy"})"}};
  for (const auto& [target, body] : puts) {
    EXPECT_TRUE(front_end.has(target)) << target;
    EXPECT_EQ(put(target, body).status, 501) << target << body;
    EXPECT_THAT(answered->body, HasSubstr("not supported"));
  }
  for (const char* target :
       {"/v1/health/connect/web", "/v1/catalog/node-services/node-1", "/v1/health/service/web?peer=other",
        "/v1/agent/service/web?hash=1", "/v1/session/list?filter=x", "/v1/kv/k?filter=x"})
    EXPECT_EQ(get(target).status, 501) << target;
}

}  // namespace
}  // namespace bellwether::consul::parameters_test
