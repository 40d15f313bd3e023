// What the members do for the hosts of agents (docs/internals/agent.md, AG7, AG9, AG10 and AG13).
#include "api/catalog/hosts.hpp"

#include "../../service/held_work.hpp"
#include "api/catalog/roll_call.hpp"
#include "fixture.hpp"

namespace bellwether::consul::hosts_test {
namespace {

using std::chrono::hours;
using std::chrono::seconds;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;

std::string service(const std::string& name, const std::string& id = "", const std::string& checks = "") {
  return R"({"Service":")" + name + R"(","ID":")" + id + R"(","Checks":[)" + checks + "]}";
}

std::string many_services(int first, int count) {
  std::string list;
  for (int i = first; i < first + count; ++i)
    list += (list.empty() ? "" : ",") + service("web", std::to_string(i));
  return list;
}

class HostsTest : public FrontEndTest {
 protected:
  HostsTest() {
    node.change_status = [](StatusAnswer& status) {
      status.role = MemberRole::leader;
      for (MemberStatus& member : status.members) member.vote = true;
    };
  }

  int announce(const std::string& host, const std::string& services,
               const std::string& address = "192.0.2.1") {
    return put("/v1/hosts/" + host, R"({"Address":")" + address + R"(","Services":[)" + services + "]}")
        .status;
  }
  // The leader does this when the host's check has not been renewed in time.
  void expire(const std::string& host) {
    const auto found = catalog::find_host(node.keys.store, catalog::external_id_of(host));
    node.keys.run(command::End{found.value_or(catalog::Host()).session}, [](const auto&) {});
  }
  void let_pass(seconds time) {
    now += time;
    roll_call->tick(now);
  }
  std::vector<std::string> listed(const std::string& call, const std::string& pointer) {
    std::vector<std::string> texts;
    for (const auto& item : nlohmann::json::parse(whole(get("/v1/" + call))))
      texts.push_back(item.at(nlohmann::json::json_pointer(pointer)));
    std::ranges::sort(texts);
    return texts;
  }
  std::vector<std::string> passing() { return listed("health/service/web?passing", "/Service/ID"); }
  // Starts a blocking query, whose response has the status 0 while it waits.
  std::shared_ptr<http::Response> watch(const std::string& call) {
    get("/v1/" + call + "?index=" + header(get("/v1/" + call), "X-Consul-Index"));
    watches.push_back(waiting);
    return answered;
  }

  std::shared_ptr<catalog::RollCall> roll_call = std::make_shared<catalog::RollCall>(node);
  catalog::RollCall::Clock::time_point now;
  std::vector<Subscription> watches;
};

TEST_F(HostsTest, AnAnnouncementMakesTheCatalogEqualAndThenWritesNothing) {
  put("/v1/catalog/register", R"({"Node":"a","Address":"192.0.2.9","Service":{"Service":"old"}})");
  ASSERT_EQ(announce("a", many_services(0, 100)), 200);
  EXPECT_EQ(passing().size(), 100U);
  EXPECT_THAT(listed("catalog/service/old", "/Node"), IsEmpty());
  ASSERT_EQ(announce("a", many_services(99, 2)), 200);
  EXPECT_THAT(passing(), ElementsAre("100", "99"));
  const Revision revision = node.keys.store.revision();
  EXPECT_EQ(announce("a", many_services(99, 2)), 200);
  EXPECT_EQ(put("/v1/hosts/A", "").status, 200);
  EXPECT_EQ(node.keys.store.revision(), revision);
}

TEST_F(HostsTest, ACheckMayMoveToAServiceOfAnotherStep) {
  const std::string check = R"({"CheckID":"c","Status":"critical"})";
  ASSERT_EQ(announce("a", many_services(0, 40) + "," + service("web", "z", check)), 200);
  ASSERT_EQ(announce("a", service("web", "0", check)), 200);
  const NodeId host = catalog::external_id_of("a");
  EXPECT_EQ(catalog::place_of_external_check(node.keys.store, host, "c"), (catalog::Place{"web", host, "0"}));
}

TEST_F(HostsTest, AFailedHostTakesItsServicesOutUntilItAnnouncesThemAgain) {
  announce("a", service("web", "1"));
  announce("b", service("web", "2"));
  expire("b");
  EXPECT_THAT(passing(), ElementsAre("1"));
  EXPECT_THAT(listed("health/state/critical", "/Output"), ElementsAre("Agent not live or unreachable"));
  EXPECT_THAT(get("/v1/hosts?limit=1").body, HasSubstr(R"("count":2,"hosts":[{"name":"b")"));
  EXPECT_EQ(put("/v1/hosts/b", "").status, 404);
  announce("b", service("web", "2"));
  EXPECT_THAT(passing(), ElementsAre("1", "2"));
}

// An announcement that a frozen member carried out late left a failed service passing for a minute.
TEST_F(HostsTest, ARenewalRevealsEveryOtherWriteToTheHost) {
  const auto fingerprint = [this] { return nlohmann::json::parse(answered->body).at("fingerprint"); };
  const std::string two = service("web", "1", R"({"CheckID":"c","Status":"critical"})") + "," + service("db");
  for (const std::string& late :
       {service("web", "1", R"({"CheckID":"c","Status":"passing"})") + "," + service("db"), service("db")}) {
    announce("a", two);
    const nlohmann::json announced = fingerprint();
    announce("b", late);
    put("/v1/hosts/a", "");
    EXPECT_EQ(fingerprint(), announced);
    announce("a", late);
    put("/v1/hosts/a", "");
    EXPECT_NE(fingerprint(), announced);
  }
}

TEST_F(HostsTest, AFullStoreDropsWhatHasFailedOrIsGone) {
  const auto checked = [](const std::string& id, const std::string& status) {
    return service("web", id, R"({"CheckID":")" + id + R"(","Status":")" + status + "\"}");
  };
  announce("a", checked("fails", "passing") + "," + checked("stays", "passing") + "," + many_services(0, 40));
  node.keys.is_full = true;
  EXPECT_EQ(
      announce("a", checked("fails", "critical") + "," + checked("stays", "passing") + "," + service("db")),
      507);
  EXPECT_THAT(passing(), ElementsAre("stays"));
  EXPECT_EQ(put("/v1/hosts/a", "").status, 200);
  const std::string in_maintenance = R"({"Address":"192.0.2.1","Checks":[{"CheckID":"m"}],"Services":[)";
  EXPECT_EQ(put("/v1/hosts/a", in_maintenance + checked("stays", "passing") + "]}").status, 507);
  EXPECT_THAT(passing(), IsEmpty());
}

TEST_F(HostsTest, ALivingHostKeepsItsName) {
  announce("a", service("web", "1"));
  put("/v1/catalog/register", R"({"Node":"a","Address":"192.0.2.2"})");
  EXPECT_EQ(announce("A", service("web", "2"), "192.0.2.2"), 409);
  EXPECT_EQ(put("/v1/hosts/a?address=192.0.2.2", "").status, 409);
  EXPECT_EQ(call(Method::remove, "/v1/hosts/a?address=192.0.2.2").status, 409);
  EXPECT_THAT(passing(), ElementsAre("1"));
  expire("a");
  EXPECT_EQ(announce("a", service("web", "2"), "192.0.2.2"), 200);
  EXPECT_THAT(passing(), ElementsAre("2"));
  EXPECT_EQ(call(Method::remove, "/v1/hosts/a?address=192.0.2.2").status, 200);
  EXPECT_EQ(catalog::size_of(node.keys.store, catalog::range_of_all()).records, 0U);
  EXPECT_EQ(node.keys.store.sessions().size(), 0U);
}

TEST_F(HostsTest, AnInvalidAnnouncementChangesNothing) {
  const std::string check = R"({"CheckID":"c"})";
  for (const std::string& services :
       {service(""), service("web") + "," + service("web"),
        service("a", "", check) + "," + service("b", "", check),
        service("web", "", R"({"CheckID":"serfHealth"})"), service("web", "", "{}"), service("a\\u0000b"),
        many_services(0, catalog::host_services_max + 1), std::string("7")})
    EXPECT_EQ(announce("a", services), 400) << services.substr(0, 100);
  for (const char* name : {"", "node-7", "a%00b", "a/b"}) EXPECT_EQ(announce(name, ""), 400) << name;
  EXPECT_EQ(node.keys.store.revision(), 1U);
}

TEST_F(HostsTest, ATokenReachesOnlyTheHostsOfItsPrefix) {
  announce("db1", "");
  for (const char* text : {"agent host=Web", "agent services operate put host=web-"}) {
    grant = std::make_shared<const access::Grant>(*access::Grant::read(text));
    EXPECT_EQ(announce("WEB-1", ""), 200);
    EXPECT_EQ(announce("db1", ""), 403);
    EXPECT_EQ(put("/v1/hosts/db1", "").status, 403);
    EXPECT_EQ(call(Method::remove, "/v1/hosts/db1").status, 403);
  }
  for (const char* text : {"agent host", "agent all"}) {
    grant = std::make_shared<const access::Grant>(*access::Grant::read(text));
    EXPECT_EQ(announce("db1", ""), 200);
  }
  for (const char* text : {"agent host=", "agent host=a/b", "agent hosts"})
    EXPECT_FALSE(access::Grant::read(text));
}

TEST_F(HostsTest, OnlyASessionWithItsCheckAndWithoutATtlEndsWithTheHost) {
  announce("a", "");
  announce("b", "");
  for (const char* fields :
       {R"("Name":"plain")", R"("Name":"ttl","TTL":"1h")", R"("Name":"unchecked","Checks":[])"})
    ASSERT_EQ(put("/v1/session/create", std::string(R"({"Node":"a",)") + fields + "}").status, 200);
  put("/v1/session/create", R"({"Node":"b","Name":"other"})");
  let_pass(seconds(1));
  EXPECT_THAT(listed("session/node/A", "/Node"), ElementsAre("a", "a", "a"));
  expire("a");
  let_pass(seconds(1));
  EXPECT_THAT(listed("session/list", "/Name"), ElementsAre("other", "ttl", "unchecked"));
  EXPECT_THAT(put("/v1/session/create", R"({"Node":"a"})").body, HasSubstr("critical"));
  EXPECT_THAT(put("/v1/session/create", R"({"Node":"c"})").body, HasSubstr("Missing node registration"));
  put("/v1/catalog/deregister", R"({"Node":"b"})");
  let_pass(seconds(1));
  EXPECT_THAT(listed("session/list", "/Name"), ElementsAre("ttl", "unchecked"));
}

TEST_F(HostsTest, AHostIsRemovedAfter72CriticalHoursOfOneLeadership) {
  put("/v1/catalog/register", R"({"Node":"rds","Address":"192.0.2.9","Check":{"CheckID":"serfHealth"}})");
  announce("a", service("web"));
  announce("b", "");
  expire("a");
  let_pass(seconds(1));
  let_pass(hours(71));
  const auto leading = std::exchange(node.change_status, nullptr);
  let_pass(seconds(1));
  node.change_status = leading;
  let_pass(seconds(10));
  let_pass(hours(71));
  EXPECT_THAT(listed("catalog/service/web", "/Node"), ElementsAre("a"));
  let_pass(hours(1));
  EXPECT_THAT(listed("catalog/nodes", "/Node"), ElementsAre("b", "node-1", "node-2", "rds"));
  EXPECT_THAT(listed("catalog/service/web", "/Node"), IsEmpty());
}

TEST_F(HostsTest, AHostWakesOnlyTheQueriesForItsOwnServices) {
  announce("a", service("web"));
  announce("b", service("db"));
  const auto web = watch("health/service/web");
  const auto db = watch("health/service/db");
  const auto db_catalog = watch("catalog/service/db");
  expire("a");
  announce("c", service("cache"));
  EXPECT_EQ(web->status, 200);
  EXPECT_EQ(db->status + db_catalog->status, 0);
  expire("b");
  EXPECT_EQ(db_catalog->status, 0);
  announce("b", service("db"), "192.0.2.2");
  EXPECT_THAT(db_catalog->body, HasSubstr("192.0.2.2"));
}

// The index of a large service is computed by a worker, before the query has its watch.
TEST_F(HostsTest, AChangeWhileAWorkerComputesTheIndexIsNotMissed) {
  announce("a", many_services(0, 300));
  announce("b", many_services(0, 1));
  const std::string target = "/v1/health/service/web?index=";
  service::HeldWork work;
  for (const char* host : {"a", "b"}) {
    node.keys.work = &node.keys.at_once;
    const std::string index = header(get(target), "X-Consul-Index");
    node.keys.work = &work;
    get(target + index);
    ASSERT_EQ(work.held(), 1U);
    if (host == std::string("b")) {
      work.run_all();
      node.keys.wake_all();
      node.keys.wake_all();
      ASSERT_EQ(work.held(), 1U);
    }
    expire(host);
    work.run_all();
    EXPECT_EQ(answered->status, 200) << host;
  }
}

TEST_F(HostsTest, ARebootEndsOnlyTheHostsSessionsWithItsCheckAndWithoutATtl) {
  announce("web1", service("web"));
  announce("web2", "");
  for (int i = 0; i < 70; ++i) put("/v1/session/create", R"({"Node":"web1","Name":"bound"})");
  put("/v1/session/create", R"({"Node":"web1","Name":"timed","TTL":"1h"})");
  put("/v1/session/create", R"({"Node":"web1","Name":"unchecked","Checks":[]})");
  put("/v1/session/create", R"({"Node":"web2","Name":"other"})");
  EXPECT_EQ(call(Method::remove, "/v1/hosts/web1?sessions&address=192.0.2.9").status, 409);
  EXPECT_EQ(listed("session/list", "/Name").size(), 73U);
  EXPECT_EQ(call(Method::remove, "/v1/hosts/web1?sessions&address=192.0.2.1").body, "true");
  EXPECT_THAT(listed("session/list", "/Name"), ElementsAre("other", "timed", "unchecked"));
  EXPECT_THAT(passing(), ElementsAre("web"));
}

TEST_F(HostsTest, ALivingHostMovesOnlyFromTheAddressThatItsAgentNames) {
  announce("web1", service("web"));
  put("/v1/session/create", R"({"Node":"web1","Name":"bound"})");
  const std::string moved = R"({"Address":"192.0.2.2"})";
  EXPECT_EQ(put("/v1/hosts/web1?former=192.0.2.9", moved).status, 409);
  EXPECT_THAT(whole(get("/v1/hosts")), HasSubstr(R"("refused_address":"192.0.2.2")"));
  for (int attempt = 0; attempt < 2; ++attempt)
    EXPECT_EQ(put("/v1/hosts/web1?former=192.0.2.1", moved).status, 200);
  let_pass(seconds(1));
  EXPECT_THAT(whole(get("/v1/hosts")),
              HasSubstr(R"("address":"192.0.2.2","health":"passing","services":0})"));
  EXPECT_THAT(listed("session/list", "/Name"), ElementsAre("bound"));
}

}  // namespace
}  // namespace bellwether::consul::hosts_test
