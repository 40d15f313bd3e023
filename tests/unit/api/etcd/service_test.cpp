#include "api/etcd/service.hpp"

#include <etcd.pb.h>
#include <health.pb.h>

#include <set>

#include "fixture.hpp"

namespace bellwether::etcd::service_test {
namespace {

class EtcdService : public EtcdTest {};

TEST_F(EtcdService, NamesEachCallOnce) {
  std::set<std::string_view> paths;
  std::set<std::string_view> json;
  for (const Service::Method& method : Service::methods()) {
    EXPECT_TRUE(paths.insert(method.path).second) << method.path;
    EXPECT_TRUE(method.json.empty() || json.insert(method.json).second) << method.json;
  }
}

TEST_F(EtcdService, SaysWhatDoesTheSameHere) {
  FakeCall call(*service, "/etcdserverpb.Cluster/MemberRemove");
  EXPECT_EQ(call.handler, nullptr);
  EXPECT_EQ(call.ended->code, grpc::Code::unimplemented);
  EXPECT_EQ(call.ended->text, "etcdserver: not supported: use bellwetherctl remove");
}

TEST_F(EtcdService, AnswersWhetherItWorks) {
  FakeCall call(*service, "/grpc.health.v1.Health/Check");
  call.ask(::grpc::health::v1::HealthCheckRequest());
  const auto answers = call.take<::grpc::health::v1::HealthCheckResponse>();
  ASSERT_EQ(answers.size(), 1U);
  EXPECT_EQ(answers.front().status(), ::grpc::health::v1::HealthCheckResponse::SERVING);
}

TEST_F(EtcdService, KnowsTheHealthOfItsOwnServicesAlone) {
  using ::grpc::health::v1::HealthCheckResponse;
  for (const bool is_own : {true, false}) {
    ::grpc::health::v1::HealthCheckRequest request;
    request.set_service(is_own ? "etcdserverpb.KV" : "etcdserverpb");
    FakeCall check(*service, "/grpc.health.v1.Health/Check");
    check.ask(request);
    EXPECT_EQ(check.ended->code, is_own ? Code::ok : Code::not_found);
    FakeCall watch(*service, "/grpc.health.v1.Health/Watch");
    watch.ask(request);
    EXPECT_EQ(watch.take<HealthCheckResponse>().at(0).status(),
              is_own ? HealthCheckResponse::SERVING : HealthCheckResponse::SERVICE_UNKNOWN);
    EXPECT_FALSE(watch.ended);
  }
}

TEST_F(EtcdService, ReadsThatEtcdAnswersByItselfNeedNoLeader) {
  const auto asked_by = [this](const std::string& path, std::string_view body) {
    EXPECT_TRUE(post(path, body).starts_with("200 "));
    return node.keys.asked;
  };
  const std::string own = R"({"request_range":{"key":"YQ==","serializable":true}})";
  const std::string compare = R"("compare":[{"key":"YQ=="}])";
  EXPECT_EQ(asked_by("/kv/txn", "{" + compare + R"(,"success":[)" + own + "]}"), Freshness::stale);
  EXPECT_EQ(
      asked_by("/kv/txn", R"({"success":[)" + own + R"(],"failure":[{"request_range":{"key":"YQ=="}}]})"),
      Freshness::latest);
  for (const bool has_leader : {true, false}) {
    node.has_leader = has_leader;
    const Freshness expected = has_leader ? Freshness::latest : Freshness::stale;
    EXPECT_EQ(asked_by("/kv/txn", "{" + compare + "}"), expected);
    EXPECT_EQ(asked_by("/lease/leases", "{}"), expected);
  }
}

// Clients go on at another member then.
TEST_F(EtcdService, ACallThatRequiresALeaderFailsOnlyOnceTheClusterIsLost) {
  grpc::Metadata metadata;
  metadata.add("hasleader", "true");
  node.has_leader = false;
  EXPECT_NE(FakeCall(*service, "/etcdserverpb.KV/Range", metadata).handler, nullptr);
  const FakeCall watch(*service, "/etcdserverpb.Watch/Watch", metadata);
  const FakeCall plain_watch(*service, "/etcdserverpb.Watch/Watch");
  EXPECT_FALSE(watch.ended);
  node.lose_cluster();
  EXPECT_EQ(watch.ended.value().text, "etcdserver: no leader");
  EXPECT_FALSE(plain_watch.ended);
  const FakeCall call(*service, "/etcdserverpb.KV/Range", metadata);
  EXPECT_EQ(call.handler, nullptr);
  EXPECT_EQ(call.ended->text, "etcdserver: no leader");
}

TEST_F(EtcdService, WaitsForLocksEndAtAMemberThatIsFarBehind) {
  const FakeCall lock(*service, "/v3lockpb.Lock/Lock");
  const FakeCall campaign(*service, "/v3electionpb.Election/Campaign");
  const FakeCall observe(*service, "/v3electionpb.Election/Observe");
  node.lose_cluster(service::Contact::far_behind);
  for (const FakeCall* call : {&lock, &campaign, &observe})
    EXPECT_EQ(call->ended.value().text, "etcdserver: leader changed");
}

TEST_F(EtcdService, AStartingNodeEndsAWatchSoThatItsClientResumes) {
  node.is_member = false;
  EXPECT_EQ(FakeCall(*service, "/etcdserverpb.Watch/Watch").ended.value().text, "etcdserver: leader changed");
}

TEST_F(EtcdService, TakesNoMessageOfAnotherKind) {
  FakeCall call(*service, "/etcdserverpb.KV/Range");
  call.handler->on_message("\xff\xff");
  EXPECT_EQ(call.ended->code, grpc::Code::internal);
}

TEST_F(EtcdService, TellsItsStateAndThatTheStoreIsFull) {
  FakeCall status(*service, "/etcdserverpb.Maintenance/Status");
  status.ask(etcdserverpb::StatusRequest());
  EXPECT_EQ(status.take<etcdserverpb::StatusResponse>().at(0).version(), "3.5.24");
  EXPECT_EQ(post("/maintenance/alarm", "{}"), R"(200 {"header":{"revision":"1"}})");
  const std::string value(1'000'000, 'x');
  command::Transaction transaction;
  transaction.operations.push_back(command::Put{.key = "a", .value = value});
  node.keys.run(transaction, [](const auto&) {});
  EXPECT_EQ(post("/maintenance/alarm", "{}"),
            R"(200 {"header":{"revision":"2"},"alarms":[{"memberID":"1","alarm":"NOSPACE"}]})");
}

// The hash of equal keys is equal, whichever way they came about.
TEST_F(EtcdService, HashesTheKeysOfARevision) {
  const auto hash = [this](std::int64_t revision) {
    FakeCall call(*service, "/etcdserverpb.Maintenance/HashKV");
    etcdserverpb::HashKVRequest request;
    request.set_revision(revision);
    call.ask(request);
    return call.take<etcdserverpb::HashKVResponse>().at(0).hash();
  };
  post("/kv/put", R"({"key":"YQ=="})");
  const auto before = hash(0);
  post("/kv/put", R"({"key":"YQ=="})");
  EXPECT_NE(hash(0), before);
  EXPECT_EQ(hash(2), before);
  FakeCall call(*service, "/etcdserverpb.Maintenance/Hash");
  call.ask(etcdserverpb::HashRequest());
  EXPECT_EQ(call.take<etcdserverpb::HashResponse>().at(0).hash(), hash(0));
}

}  // namespace
}  // namespace bellwether::etcd::service_test
