// Consul's calls for services and their checks, as its clients rely on them.
#include "fixture.hpp"

namespace bellwether::consul {
namespace {

using testing::HasSubstr;
using testing::Not;

class ServicesTest : public FrontEndTest {
 protected:
  void register_service(std::string_view body) {
    EXPECT_EQ(put("/v1/agent/service/register", body).status, 200) << answered->body;
  }
  std::string passing(const std::string& name) { return get("/v1/health/service/" + name + "?passing").body; }
  std::vector<catalog::Check> checks_of_web() const {
    return catalog::find(node.keys.store, {"web", node.self, "web"}).value().service.checks;
  }
  std::size_t count_sessions() const { return node.keys.store.sessions().size(); }
};

TEST_F(ServicesTest, ARegistrationThatKeepsTheAddressReplacesNoOtherInstance) {
  const std::string target = "/v1/agent/service/register?keep-address";
  EXPECT_EQ(put(target, R"({"Name":"web","Address":"192.0.2.1"})").status, 200);
  EXPECT_EQ(put(target, R"({"Name":"web","Address":"192.0.2.1","Tags":["v2"]})").status, 200);
  EXPECT_EQ(put(target, R"({"Name":"web","Address":"192.0.2.2"})").status, 409);
  EXPECT_EQ(put(target, R"({"Name":"web","Address":"192.0.2.1","Port":81})").status, 409);
  EXPECT_THAT(passing("web"), HasSubstr("v2"));
}

TEST_F(ServicesTest, AServiceIsListedInAllForms) {
  register_service(
      R"({"Name":"web","ID":"web-1","Tags":["v1"],"Port":80,"Address":"10.0.0.9","Meta":{"a":"b"}})");
  const std::string service =
      R"({"ID":"web-1","Service":"web","Tags":["v1"],"Meta":{"a":"b"},"Port":80,"Address":"10.0.0.9",)"
      R"("TaggedAddresses":{},"Weights":{"Passing":1,"Warning":1},"EnableTagOverride":false,"CreateIndex":2,"ModifyIndex":2})";
  EXPECT_EQ(get("/v1/agent/services").body,
            R"({"web-1":)" + service.substr(0, service.size() - 1) + R"(,"Datacenter":"dc1"}})");
  EXPECT_THAT(get("/v1/agent/services?filter=Datacenter==dc1").body, HasSubstr("web-1"));
  EXPECT_THAT(get("/v1/agent/health/service/id/web-1").body,
              HasSubstr(R"("ModifyIndex":2,"Datacenter":"dc1"})"));
  const auto one = get("/v1/agent/service/web-1");
  EXPECT_EQ(one.body, service.substr(0, service.size() - 1) + R"(,"ContentHash":")" +
                          header(one, "X-Consul-ContentHash") + R"(","Datacenter":"dc1"})");
  const std::string node_1 =
      R"({"ID":"00000001-0123-4567-89ab-cdef01234567","Node":"node-1","Address":"127.0.0.1","Datacenter":"dc1",)"
      R"("TaggedAddresses":{"lan":"127.0.0.1","wan":"127.0.0.1"},"Meta":{},"CreateIndex":1,"ModifyIndex":1})";
  EXPECT_EQ(
      get("/v1/health/service/web").body,
      R"([{"Node":)" + node_1 + R"(,"Service":)" + service +
          R"(,"Checks":[{"Node":"node-1","CheckID":"serfHealth","Name":"Serf Health Status","Status":"passing","Notes":"",)"
          R"("Output":"Agent alive and reachable","ServiceID":"","ServiceName":"","ServiceTags":[],"Type":"","Definition":{},)"
          R"("CreateIndex":1,"ModifyIndex":1}]}])");
  EXPECT_EQ(get("/v1/catalog/services").body, R"({"consul":[],"web":["v1"]})");
  const std::string listed = get("/v1/catalog/service/web").body;
  for (const char* field :
       {R"("Node":"node-1","Address":"127.0.0.1")", R"("ServiceID":"web-1","ServiceName":"web")",
        R"("ServiceTags":["v1"],"ServiceAddress":"10.0.0.9")", R"("ServicePort":80)"})
    EXPECT_THAT(listed, HasSubstr(field));
  EXPECT_EQ(
      get("/v1/catalog/node/node-1").body,
      R"({"Node":)" + node_1 +
          R"(,"Services":{"consul":{"ID":"consul","Service":"consul","Tags":[],"Meta":{},"Port":8001,"Address":"",)"
          R"("TaggedAddresses":{},"Weights":{"Passing":1,"Warning":1},"EnableTagOverride":false,"CreateIndex":1,"ModifyIndex":1},)"
          R"("web-1":)" +
          service + "}}");
  EXPECT_EQ(get("/v1/catalog/node/node-9").body, "null");
  EXPECT_EQ(get("/v1/catalog/service/none").body, "[]");
  EXPECT_THAT(get("/v1/catalog/service/consul").body, HasSubstr(R"("ServicePort":8002)"));
  EXPECT_EQ(get("/v1/catalog/datacenters").body, R"(["dc1"])");
}

TEST_F(ServicesTest, KeysOfTheClusterAreNoKeysOfClients) {
  register_service(R"({"Name":"web"})");
  EXPECT_EQ(get("/v1/kv/?keys").body, "[]");
  EXPECT_EQ(call(Method::remove, "/v1/kv/?recurse").body, "true");
  EXPECT_EQ(get("/v1/kv/%00service").status, 400);
  EXPECT_EQ(put("/v1/txn", R"([{"KV":{"Verb":"delete-tree","Key":"\u0000"}}])").status, 400);
  EXPECT_THAT(get("/v1/agent/services").body, HasSubstr(R"("web":{)"));
}

TEST_F(ServicesTest, TagsAndHealthFilter) {
  register_service(R"({"Name":"web","ID":"a","Tags":["v1","eu"]})");
  register_service(R"({"Name":"web","ID":"b","Tags":["v1"],"Check":{"TTL":"10s"}})");
  EXPECT_THAT(get("/v1/catalog/service/web?tag=v1&tag=eu").body, Not(HasSubstr(R"("ServiceID":"b")")));
  EXPECT_THAT(get("/v1/health/service/web").body, HasSubstr(R"("ID":"b")"));
  EXPECT_THAT(passing("web"), Not(HasSubstr(R"("ID":"b")"))) << "nobody has reported yet";
  EXPECT_THAT(get("/v1/health/service/web?passing=false").body, HasSubstr(R"("ID":"b")"));
}

TEST_F(ServicesTest, ATtlCheckLivesAsLongAsItsSession) {
  register_service(R"({"Name":"web","Check":{"TTL":"10s","Notes":"n"}})");
  EXPECT_EQ(put("/v1/agent/check/pass/service:web?note=all%20well", "").status, 200);
  EXPECT_THAT(passing("web"), HasSubstr(R"("Status":"passing","Notes":"n","Output":"all well")"));
  const Revision revision = node.keys.store.revision();
  put("/v1/agent/check/pass/service:web?note=other", "");
  EXPECT_EQ(node.keys.store.revision(), revision) << "a report like the last one writes nothing";
  EXPECT_THAT(get("/v1/agent/checks").body, HasSubstr(R"("Output":"other")")) << "but this member shows it";
  put("/v1/agent/check/update/service:web", R"({"Status":"warning","Output":"slow"})");
  EXPECT_EQ(get("/v1/agent/health/service/name/web?format=text").body, "warning");
  EXPECT_EQ(answered->status, 429);
  EXPECT_EQ(count_sessions(), 1u);
  EXPECT_EQ(get("/v1/session/list").body, "[]") << "it is none of the clients";

  SessionId session;
  node.keys.store.sessions().visit_opened_after(0, [&](const Session& one) { session = one.id; });
  node.keys.run(command::End{session}, [](const auto&) {});  // as the leader does when the time is over
  EXPECT_EQ(passing("web"), "[]");
  EXPECT_EQ(get("/v1/agent/health/service/id/web").status, 503);
  put("/v1/agent/check/pass/service:web", "");
  EXPECT_NE(passing("web"), "[]");
  EXPECT_EQ(put("/v1/agent/check/pass/none", "").status, 404);
  EXPECT_EQ(put("/v1/agent/service/deregister/web", "").status, 200);
  EXPECT_EQ(count_sessions(), 0u);
  EXPECT_EQ(get("/v1/health/state/critical").body, "[]");
}

// Else a client from elsewhere could have a member ask what is open to the service's own machine alone.
TEST_F(ServicesTest, ACheckBelongsToTheClientThatRegisteredIt) {
  register_service(R"({"Name":"web","Check":{"TCP":"127.0.0.1:80","Interval":"5s"}})");
  client = "192.0.2.1";
  put("/v1/agent/check/register",
      R"({"ID":"more","Name":"more","ServiceID":"web","TCP":"127.0.0.1:22","Interval":"5s"})");
  const auto checks = checks_of_web();
  ASSERT_EQ(checks.size(), 2u);
  EXPECT_EQ(checks[0].client, "127.0.0.1");
  EXPECT_EQ(checks[1].client, "192.0.2.1");
}

// Added to the time of now, it lay in the past, and the check would have run all the time.
TEST_F(ServicesTest, AnIntervalOfCenturiesIsAYear) {
  register_service(R"({"Name":"web","Check":{"TCP":"127.0.0.1:80","Interval":"2500000h"}})");
  EXPECT_EQ(checks_of_web().at(0).every_ms, 365ull * 24 * 3'600'000);
}

TEST_F(ServicesTest, ACheckIdMeansOneCheck) {
  register_service(R"({"Name":"web","Check":{"CheckID":"alive","TTL":"10s"}})");
  const auto refused =
      put("/v1/agent/service/register", R"({"Name":"db","Check":{"CheckID":"alive","TTL":"10s"}})");
  EXPECT_EQ(refused.status, 400);
  EXPECT_THAT(refused.body, HasSubstr("alive"));
}

TEST_F(ServicesTest, AnotherTtlCountsFromTheNextReportOn) {
  const auto ttl = [this] {
    std::uint64_t ttl_ms = 0;
    node.keys.store.sessions().visit_opened_after(0, [&](const Session& one) { ttl_ms = one.ttl_ms; });
    return ttl_ms;
  };
  register_service(R"({"Name":"web","Check":{"TTL":"10s","Status":"passing"}})");
  EXPECT_EQ(ttl(), 10'000u);
  register_service(R"({"Name":"web","Check":{"TTL":"60s"}})");
  put("/v1/agent/check/pass/service:web", "");
  EXPECT_EQ(ttl(), 60'000u);
  EXPECT_EQ(count_sessions(), 1u);
}

TEST_F(ServicesTest, AFirstStatusIsAReport) {
  register_service(
      R"({"Name":"web","Checks":[{"TTL":"10s","Status":"passing"},{"TTL":"20s","Status":"passing"}]})");
  EXPECT_THAT(passing("web"), HasSubstr(R"("CheckID":"service:web:2")"));
  register_service(R"({"Name":"db","Check":{"TCP":"127.0.0.1:5432","Interval":"10s","Status":"passing"}})");
  EXPECT_NE(passing("db"), "[]");
}

// The check was once written without its status, which a report brought a revision later. Whoever watched saw it critical.
TEST_F(ServicesTest, ATtlCheckHasItsFirstStatusInTheRevisionThatAddsIt) {
  const auto expect_one_revision = [this](std::size_t checks) {
    const state::Store& store = node.keys.store;
    const catalog::Instance web = catalog::find(store, {"web", node.self, "web"}).value();
    ASSERT_EQ(web.states.size(), checks);
    EXPECT_EQ(web.states.back().finding.health, catalog::Health::passing);
    EXPECT_EQ(web.states.back().modified, web.modified);
    EXPECT_EQ(store.revision(), web.modified) << "nothing was written afterwards";
    EXPECT_EQ(count_sessions(), checks);
  };
  constexpr const char* body =
      R"({"Name":"web","Checks":[{"TTL":"10s","Status":"passing"},{"TTL":"20s","Status":"passing"}]})";
  for (int i = 0; i < 2; ++i) {
    register_service(body);
    expect_one_revision(2);
  }
  put("/v1/agent/check/register", R"({"Name":"ttl","ServiceID":"web","TTL":"10s","Status":"passing"})");
  expect_one_revision(3);
}

TEST_F(ServicesTest, RegisteringAgainKeepsTheHealthAndWritesNothing) {
  constexpr const char* body =
      R"({"Name":"web","Port":80,"Check":{"HTTP":"http://127.0.0.1/","Interval":"5s"}})";
  register_service(body);
  const Revision revision = node.keys.store.revision();
  register_service(body);
  EXPECT_EQ(node.keys.store.revision(), revision);
  put("/v1/agent/check/register", R"({"Name":"ttl","ServiceID":"web","TTL":"10s","Status":"passing"})");
  register_service(R"({"Name":"web","Port":81})");
  EXPECT_THAT(get("/v1/health/checks/web").body,
              HasSubstr(R"("CheckID":"ttl","Name":"ttl","Status":"passing")"));
  put("/v1/agent/service/register?replace-existing-checks", R"({"Name":"web","Port":81})");
  EXPECT_EQ(get("/v1/health/checks/web").body, "[]");
}

TEST_F(ServicesTest, ASecondDeregistrationLeavesTheInstanceOfAnotherMemberAlone) {
  register_service(R"({"Name":"web","Check":{"TTL":"10s","Status":"passing"}})");
  node.self = NodeId{2};
  register_service(R"({"Name":"web","Check":{"TTL":"10s","Status":"passing"}})");
  node.self = NodeId{1};
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(put("/v1/agent/service/deregister/web", "").status, 200);
    put("/v1/agent/check/deregister/service:web", "");
    put("/v1/agent/service/maintenance/web?enable=true", "");
    EXPECT_EQ(put("/v1/agent/check/fail/service:web", "").status, 404);
    EXPECT_EQ(put("/v1/agent/check/update/service:web", R"({"Status":"critical"})").status, 404);
    EXPECT_THAT(passing("web"), HasSubstr(R"("Node":"node-2","CheckID":"service:web")"));
    node.keys.run(command::Compact{node.keys.store.revision()}, [](const auto&) {});
  }
  put("/v1/agent/service/deregister/web?force", "");
  EXPECT_EQ(node.keys.store.keys().summary().keys, 0U) << "nothing is left of it";
}

TEST_F(ServicesTest, AMemberThatNeverHadTheServiceMeansTheOnlyOne) {
  register_service(R"({"Name":"web"})");
  node.self = NodeId{2};
  put("/v1/agent/service/deregister/web", "");
  EXPECT_EQ(get("/v1/catalog/service/web").body, "[]");
}

TEST_F(ServicesTest, APlusInAParameterIsABlank) {
  register_service(R"({"Name":"a+b","Tags":["rack 4"],"Check":{"TTL":"60s"}})");
  put("/v1/agent/check/pass/service:a+b?note=all+is%2Bwell", "");
  EXPECT_THAT(get("/v1/health/service/a+b?tag=rack+4").body, HasSubstr("all is+well"));
  put("/v1/agent/service/maintenance/a+b?enable=true&reason=new+disk", "");
  EXPECT_THAT(get("/v1/agent/checks").body, HasSubstr("new disk"));
  put("/v1/kv/x%20y+z", "");
  EXPECT_EQ(get("/v1/kv/?keys&separator=+").body, R"(["x "])");
}

TEST_F(ServicesTest, FieldsMayBeWrittenWithUnderscores) {
  register_service(
      R"({"name":"web","enable_tag_override":true,"tagged_addresses":{"lan":{"address":"a","port":1}}})");
  put("/v1/agent/check/register",
      R"({"name":"c","service_id":"web","ttl":"60s","deregister_critical_service_after":"5m"})");
  EXPECT_EQ(checks_of_web().at(0).removes_after_ms, 300'000U);
  EXPECT_THAT(get("/v1/agent/services").body,
              HasSubstr(R"("TaggedAddresses":{"lan":{"Address":"a","Port":1}})"));
  EXPECT_THAT(answered->body, HasSubstr(R"("EnableTagOverride":true)"));
}

TEST_F(ServicesTest, AMemberThatIsBehindServesNoStaleRead) {
  using Freshness = service::StoreService::Freshness;
  node.sync = service::SyncState::unknown;
  get("/v1/health/service/web?stale");
  EXPECT_EQ(node.keys.asked, Freshness::stale);
  node.sync = service::SyncState::behind;
  for (const char* target : {"/v1/health/service/web?stale", "/v1/kv/a?stale&index=9"}) {
    get(target);
    EXPECT_EQ(node.keys.asked, Freshness::latest) << target;
  }
}

TEST_F(ServicesTest, AChecksUrlMayBeAsLooseAsForConsul) {
  register_service(
      R"({"Name":"web","Checks":[{"HTTP":"HTTP://u:%70@:80/a b@","Interval":"1s"},{"TCP":":80","Interval":"1s"}]})");
  EXPECT_EQ(checks_of_web().at(0).target, "http://localhost:80/a%20b@");
  EXPECT_EQ(checks_of_web().at(0).headers, (catalog::NamedTexts{{"Authorization", "Basic dTpw"}}));
  EXPECT_EQ(checks_of_web().at(1).target, "localhost:80");
}

TEST_F(ServicesTest, NoFieldThatChangesAVerdictIsIgnored) {
  const std::string begin = R"({"Name":"web","Check":{"TCP":"a:1","Interval":"1s",)";
  register_service(begin + R"("tcp_use_tls":"true","FailuresBeforeWarning":2}})");
  EXPECT_TRUE(checks_of_web().at(0).tcp_uses_tls);
  EXPECT_EQ(checks_of_web().at(0).failures_before_warning, 2U);
  EXPECT_EQ(put("/v1/agent/service/register", begin + R"("TCPUseTLS":"please"}})").status, 400);
  EXPECT_EQ(put("/v1/agent/service/register", begin + R"("ScriptArgs":["true"]}})").status, 501);
  EXPECT_EQ(put("/v1/agent/service/register", R"({"Name":"web","Checks":{"TTL":"5s"}})").status, 400);
}

// Such a service was removed after a minute of being critical.
TEST_F(ServicesTest, ADurationOfZeroIsNone) {
  register_service(
      R"({"Name":"web","Check":{"TCP":"a:1","Interval":"5s","TTL":"0s","Timeout":"0s","DeregisterCriticalServiceAfter":"0s"}})");
  EXPECT_EQ(checks_of_web().at(0).removes_after_ms, 0U);
  EXPECT_EQ(checks_of_web().at(0).timeout_ms, 10'000U);
}

TEST_F(ServicesTest, NamesAndTagsAreFoundWhateverTheirCase) {
  register_service(R"({"Name":"myapp","ID":"small"})");
  const std::string index = header(get("/v1/health/service/MYAPP"), "X-Consul-Index");
  get("/v1/health/service/MYAPP?index=" + index);
  const auto waits = answered;
  const auto call = waiting;
  register_service(R"({"Name":"MyOther"})");
  EXPECT_EQ(waits->status, 0);
  register_service(R"({"Name":"MyApp","Tags":["Blue"]})");
  EXPECT_EQ(nlohmann::json::parse(waits->body).size(), 2U);
  EXPECT_EQ(nlohmann::json::parse(get("/v1/catalog/service/myapp?tag=blue").body).size(), 1U);
  EXPECT_THAT(get("/v1/health/node/NODE-1").body, HasSubstr("serfHealth"));
  put("/v1/agent/service/deregister/MyApp", "");
  EXPECT_EQ(get("/v1/health/service/MYAPP?index=" + header(*waits, "X-Consul-Index")).status, 200);
}

TEST_F(ServicesTest, MaintenanceTakesAServiceOut) {
  register_service(R"({"Name":"web"})");
  EXPECT_EQ(put("/v1/agent/service/maintenance/web?enable=true&reason=disk", "").status, 200);
  EXPECT_EQ(passing("web"), "[]");
  EXPECT_THAT(get("/v1/agent/checks").body, HasSubstr(R"("_service_maintenance:web":{)"));
  put("/v1/agent/service/maintenance/web?enable=false", "");
  EXPECT_NE(passing("web"), "[]");
  EXPECT_EQ(put("/v1/agent/service/maintenance/none?enable=true", "").status, 404);
}

TEST_F(ServicesTest, AMemberHasChecksOfItsOwn) {
  EXPECT_EQ(put("/v1/agent/check/register", R"({"Name":"disk","TTL":"10s"})").status, 200);
  EXPECT_THAT(get("/v1/health/node/node-1").body, HasSubstr(R"("CheckID":"serfHealth")"));
  EXPECT_THAT(get("/v1/health/node/node-1").body, HasSubstr(R"("CheckID":"disk")"));
  EXPECT_EQ(get("/v1/agent/services").body, "{}");
  put("/v1/agent/check/deregister/disk", "");
  EXPECT_THAT(get("/v1/health/node/node-1").body, Not(HasSubstr("disk")));
}

TEST_F(ServicesTest, OldClientsSendAGetAndBrowsersMayNot) {
  register_service(R"({"Name":"web"})");
  EXPECT_EQ(get("/v1/agent/service/deregister/web").status, 200);
  EXPECT_EQ(get("/v1/agent/services").body, "{}");
  EXPECT_EQ(get("/v1/agent/service/register").status, 405);
  register_service(R"({"Name":"web"})");
  // A picture in a page from elsewhere: over plain HTTP its request has neither Origin nor Sec-Fetch-Site.
  headers = {{"accept-language", "en"}, {"accept-encoding", "gzip, deflate"}};
  EXPECT_EQ(get("/v1/agent/service/deregister/web").status, 405);
  headers.clear();
  EXPECT_THAT(get("/v1/agent/services").body, HasSubstr("web"));
}

TEST_F(ServicesTest, WhatCannotBeRegisteredSaysWhy) {
  const std::pair<const char*, const char*> cases[] = {
      {"{}", "Missing service name"},
      {"[", "not a JSON object"},
      {R"({"Name":"web","Address":"0.0.0.0"})", "Invalid service address"},
      {R"({"Name":"web","Port":"80"})", "Port is not a number"},
      {R"({"Name":"we\u0000b"})", "zero byte"},
      {R"({"Name":"web","Check":{"Name":"x"}})", "one of TTL, HTTP, TCP and GRPC"},
      {R"({"Name":"web","Check":{"TTL":"5s","Interval":"5s"}})", "Interval and TTL"},
      {R"({"Name":"web","Check":{"HTTP":"http://a/"}})", "Interval must be set"},

      {R"({"Name":"web","Check":{"TCP":"a","Interval":"5s"}})", "HOST:PORT"},
      {R"({"Name":"web","Check":{"TTL":"ten"}})", "TTL is not a duration"}};
  for (const auto& [body, why] : cases) {
    const auto refused = put("/v1/agent/service/register", body);
    EXPECT_EQ(refused.status, 400) << body;
    EXPECT_THAT(refused.body, HasSubstr(why)) << body;
  }
  EXPECT_EQ(put("/v1/agent/service/register", R"({"Name":")" + std::string(600, 'n') + "\"}").status, 400);
  EXPECT_EQ(put("/v1/agent/service/register", std::string(600'000, ' ')).status, 413);
  EXPECT_EQ(get("/v1/catalog/service/web?filter=x").status, 400);
  EXPECT_EQ(get("/v1/catalog/service/web?dc=dc2").status, 500);
}

TEST_F(ServicesTest, AQueryWaitsForItsOwnServiceAlone) {
  register_service(R"({"Name":"web"})");
  const std::string index = header(get("/v1/health/service/web"), "X-Consul-Index");
  EXPECT_EQ(get("/v1/health/service/web?index=" + index).status, 0);
  const auto waits = answered;
  const auto call = waiting;
  register_service(R"({"Name":"other"})");
  EXPECT_EQ(waits->status, 0);
  put("/v1/agent/service/maintenance/web?enable=true", "");
  EXPECT_EQ(waits->status, 200);
  EXPECT_THAT(waits->body, HasSubstr("critical"));
}

}  // namespace
}  // namespace bellwether::consul
