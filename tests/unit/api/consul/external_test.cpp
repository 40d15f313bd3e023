// External nodes with their services, and the maintenance of a member.
#include "fixture.hpp"

namespace bellwether::consul::external_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

class ExternalTest : public FrontEndTest {
 protected:
  http::Response add(const std::string& fields) {
    return put("/v1/catalog/register", R"({"Node":"rds","Address":"192.0.2.7",)" + fields + "}");
  }
  std::vector<std::string> listed(const std::string& call, const std::string& pointer = "/Node") {
    std::vector<std::string> texts;
    for (const auto& item : nlohmann::json::parse(whole(get("/v1/" + call))))
      texts.push_back(item.at(nlohmann::json::json_pointer(pointer)));
    return texts;
  }
  std::vector<std::string> passing() { return listed("health/service/db?passing", "/Node/Node"); }

  const std::string db = R"("Service":{"Service":"db","Port":5432})";
};

TEST_F(ExternalTest, AServiceIsListedWithItsNodeAndWithoutSerfHealth) {
  EXPECT_EQ(add(db + R"(,"NodeMeta":{"env":"a:b","zone":"1"})").body, "true");
  EXPECT_THAT(passing(), ElementsAre("rds"));
  EXPECT_THAT(answered->body, HasSubstr(R"("Checks":[])"));
  EXPECT_THAT(listed("catalog/nodes"), ElementsAre("node-1", "node-2", "rds"));
  EXPECT_THAT(get("/v1/catalog/node/RDS").body, HasSubstr(R"("Services":{"db":)"));
  EXPECT_THAT(get("/v1/services").body, HasSubstr(R"("member":0,"address":"192.0.2.7:5432")"));
  put("/v1/agent/service/register", R"({"Name":"db"})");
  for (const std::string call : {"catalog/nodes", "catalog/service/db"}) {
    EXPECT_THAT(listed(call + "?node-meta=env:a:b&node-meta=zone:1", "/Address"), ElementsAre("192.0.2.7"));
    EXPECT_THAT(listed(call + "?node-meta=env:a:b&node-meta=zone:2"), IsEmpty());
  }
  EXPECT_EQ(get("/v1/catalog/services?node-meta=zone:1").body, R"({"db":[]})");
}

TEST_F(ExternalTest, ChecksHaveTheStatusThatWasLastRegistered) {
  add(db + R"(,"Check":{"Name":"up","ServiceID":"db"})");
  add(db);
  EXPECT_THAT(passing(), IsEmpty());
  const std::string up = R"("Check":{"Name":"up","ServiceID":"db","Status":"passing"})";
  add(up);
  const Revision revision = node.keys.store.revision();
  add(up);
  EXPECT_EQ(node.keys.store.revision(), revision);
  EXPECT_THAT(passing(), ElementsAre("rds"));
  EXPECT_EQ(add(R"("Check":{"Name":"up"})").status, 400);
  add(R"("Checks":[{"Name":"disk","Status":"critical"}])");
  EXPECT_THAT(passing(), IsEmpty());
  EXPECT_THAT(listed("health/node/rds", "/CheckID"), ElementsAre("disk", "up"));
  put("/v1/catalog/deregister", R"({"Node":"rds","CheckID":"disk"})");
  EXPECT_THAT(passing(), ElementsAre("rds"));
}

TEST_F(ExternalTest, ACheckKeepsItsTypeAndDefinition) {
  const std::string check = R"(,"Check":{"Name":"up","ServiceID":"db","Type":"http","Definition":)";
  add(db + check +
      R"({"http":"http://rds/","TCP":"","Header":{"A":["b"]},"Interval":"60s","Timeout":1500000000}})");
  EXPECT_THAT(whole(get("/v1/health/checks/db")),
              HasSubstr(R"("Type":"http","Definition":{"HTTP":"http://rds/","Header":{"A":["b"]},)"
                        R"("Interval":"1m0s","Timeout":"1.5s"})"));
  add(db + check + R"({"Interval":"10s"}})");
  EXPECT_THAT(listed("health/checks/db", "/Definition/Interval"), ElementsAre("10s"));
  EXPECT_EQ(add(db + check + R"({"Interval":"soon"}})").status, 400);
}

TEST_F(ExternalTest, ANewAddressWakesQueriesUnlessTheUpdateIsSkipped) {
  for (const std::string call : {"/v1/catalog/nodes", "/v1/catalog/service/db", "/v1/health/service/db"}) {
    add(db);
    get(call + "?index=" + header(get(call), "X-Consul-Index"));
    const auto response = answered;
    const auto query = waiting;
    put("/v1/catalog/register", R"({"Node":"rds","Address":"192.0.2.8","SkipNodeUpdate":true})");
    EXPECT_EQ(response->status, 0) << call;
    put("/v1/catalog/register", R"({"Node":"rds","Address":"192.0.2.8"})");
    EXPECT_THAT(response->body, HasSubstr("192.0.2.8")) << call;
  }
}

TEST_F(ExternalTest, OnlyTheCatalogDeregistersAndLeavesNothingBehind) {
  add(db + R"(,"Check":{"Name":"disk","Status":"passing"})");
  for (int i = 0; i < 32; ++i) add(R"("Service":{"Service":"Db","ID":")" + std::to_string(i) + "\"}");
  put("/v1/agent/service/deregister/db?force", "");
  EXPECT_EQ(passing().size(), 33U);
  put("/v1/catalog/deregister", R"({"Node":"rds","ServiceID":"db"})");
  EXPECT_EQ(passing().size(), 32U);
  EXPECT_EQ(put("/v1/catalog/deregister", R"({"Node":"rds"})").body, "true");
  EXPECT_EQ(node.keys.store.keys().summary().keys, 0U);
}

TEST_F(ExternalTest, MistakesAreRefusedWhole) {
  for (const char* body :
       {"[]", R"({"Address":"a"})", R"({"Node":"a"})", R"({"Node":"Node-9","Address":"a"})"})
    EXPECT_EQ(put("/v1/catalog/register", body).status, 400) << body;
  for (const char* fields : {R"("Service":{})", R"("NodeMeta":{"a":1})", R"("Checks":7)",
                             R"("Check":{"Name":"up","ServiceID":"none"})"})
    EXPECT_EQ(add(fields).status, 400) << fields;
  EXPECT_EQ(add(R"("NodeMeta":{"a":")" + std::string(8192, 'x') + "\"}").status, 400);
  EXPECT_EQ(node.keys.store.revision(), 1U);
}

TEST_F(ExternalTest, OnlyTheMemberItselfEndsItsMaintenance) {
  put("/v1/agent/service/register", R"({"Name":"db"})");
  EXPECT_EQ(put("/v1/agent/maintenance?enable=true", "").status, 200);
  EXPECT_THAT(listed("health/state/critical", "/CheckID"), ElementsAre("_node_maintenance"));
  for (const NodeId member : {NodeId{2}, NodeId{1}}) {
    EXPECT_THAT(passing(), IsEmpty());
    node.self = member;
    EXPECT_EQ(put("/v1/agent/maintenance?enable=false", "").status, 200);
  }
  EXPECT_THAT(passing(), ElementsAre("node-1"));
}

}  // namespace
}  // namespace bellwether::consul::external_test
