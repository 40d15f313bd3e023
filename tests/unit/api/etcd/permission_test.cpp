// What docs/security.md says about etcd's calls at a closed node.
#include <etcd.pb.h>

#include "access/secret.hpp"
#include "access/token.hpp"
#include "fixture.hpp"

namespace bellwether::etcd::permission_test {
namespace {

using transport::Standing;

std::shared_ptr<const access::Keyring> new_keyring() {
  return std::make_shared<const access::Keyring>(*access::Keyring::read(line_of(access::new_secret())));
}

class EtcdPermission : public EtcdTest {
 protected:
  EtcdPermission() : EtcdPermission(new_keyring()) {}
  explicit EtcdPermission(const std::shared_ptr<const access::Keyring>& keys)
      : EtcdTest(keys), keyring(keys) {}

  std::string token(const std::string& rights) {
    return access::make_token(keyring->newest(), rights).value();
  }
  void use(const std::string& rights) {
    grant = std::make_shared<const access::Grant>(*access::Grant::read("billing " + rights));
  }
  // The code of the answer to a range request by gRPC, with this token.
  int code_with(const std::string& header, const std::string& value,
                Standing::Kind kind = Standing::Kind::stranger) {
    grpc::Metadata metadata;
    if (!header.empty()) metadata.add(header, value);
    FakeCall call(*service, "/etcdserverpb.KV/Range", metadata, {kind});
    etcdserverpb::RangeRequest request;
    request.set_key("a");
    if (call.handler) call.ask(request);
    text = call.ended->text;
    introduced = call.introduced;
    return static_cast<int>(call.ended->code);
  }

  std::shared_ptr<const access::Keyring> keyring;
  std::string text;
  std::optional<transport::RecentLogins::Principal> introduced;
};

TEST_F(EtcdPermission, ATokenComesAsMetadata) {
  const std::string known = token("billing get");
  EXPECT_EQ(code_with("token", known), 0);
  ASSERT_TRUE(introduced);
  EXPECT_EQ(introduced->name, "billing");
  EXPECT_EQ(code_with("authorization", known), 0);
  EXPECT_EQ(code_with("authorization", "Bearer " + known), 0);
  EXPECT_EQ(code_with("", ""), 3);
  EXPECT_EQ(text, "etcdserver: user name is empty");
  EXPECT_EQ(code_with("token", "bwt1_wrong"), 16);
  EXPECT_EQ(text, "etcdserver: invalid auth token");
  EXPECT_EQ(code_with("token", token("billing append")), 7);
  EXPECT_EQ(text, "etcdserver: permission denied");
  EXPECT_EQ(code_with("token", known, Standing::Kind::plain), 7);
}

TEST_F(EtcdPermission, LocksAndElectionsNeedTheRightsOfTheirKeys) {
  const auto status_of = [this](const std::string& path, std::string_view body) {
    return post(path, body).substr(0, 3);
  };
  grant = std::make_shared<const access::Grant>(*access::Grant::read("other put"));
  post("/lease/grant", R"({"TTL":60,"ID":8})");
  use("put=a/ get=b/");
  post("/lease/grant", R"({"TTL":60,"ID":7})");
  EXPECT_EQ(status_of("/election/campaign", R"({"name":"YQ==","lease":7})"), "200");
  EXPECT_EQ(status_of("/election/leader", R"({"name":"Yg=="})"), "500") << "nobody leads b";
  const std::vector<std::pair<std::string, std::string>> refused = {
      {"/lock/lock", R"({"name":"Yg==","lease":7})"},
      {"/lock/lock", R"({"name":"Yg=="})"},
      {"/lock/lock", R"({"name":"YQ==","lease":8})"},
      {"/lock/unlock", R"({"key":"Yi83"})"},
      {"/election/campaign", R"({"name":"Yg==","lease":7})"},
      {"/election/proclaim", R"({"leader":{"key":"Yi83","rev":2}})"},
      {"/election/proclaim", R"({"leader":{"key":"YS83","rev":2,"lease":8}})"},
      {"/election/resign", R"({"leader":{"key":"Yi83","rev":2}})"},
      {"/election/leader", R"({"name":"Yw=="})"},
      {"/election/observe", R"({"name":"Yw=="})"}};
  for (const auto& [path, body] : refused) EXPECT_EQ(status_of(path, body), "403") << path << " " << body;
  use("put=a/7");
  EXPECT_EQ(status_of("/lock/lock", R"({"name":"YQ==","lease":7})"), "403")
      << "it may not see who else waits";
}

TEST_F(EtcdPermission, ThePasswordIsATokenAndComesBack) {
  const std::string known = token("billing get");
  const std::string answer = post("/auth/authenticate", R"({"name":"any","password":")" + known + "\"}");
  EXPECT_EQ(answer, R"(200 {"header":{"revision":"1"},"token":")" + known + "\"}");
  EXPECT_EQ(
      post("/auth/authenticate", R"({"name":"any","password":"wrong"})"),
      R"(400 {"error":"etcdserver: authentication failed, invalid user ID or password","code":3,"message":"etcdserver: authentication failed, invalid user ID or password"})");
}

TEST_F(EtcdPermission, TheGatewayAsksForNoTokenWhereClientsHaveNoneYet) {
  for (const char* path :
       {"/version", "/health", "/v3/cluster/member/list", "/v3/auth/authenticate", "/v3/auth/status"}) {
    EXPECT_EQ(gateway.right_for(path), access::Right::none) << path;
  }
  for (const char* path :
       {"/v3/kv/range", "/v3/watch", "/v3/lease/keepalive", "/v3/maintenance/status", "/v3/x"}) {
    EXPECT_EQ(gateway.right_for(path), access::Right::token) << path;
  }
}

TEST_F(EtcdPermission, TheGatewayRefusesStrangersSoThatPatroniLogsIn) {
  http::Request request;
  http::Refusal refusal = http::refuse(401, ErrorCode::refused, "this needs a token");
  gateway.reword(request, refusal);
  EXPECT_EQ(refusal.status, 400);
  EXPECT_EQ(
      refusal.body,
      R"({"error":"etcdserver: user name is empty","code":3,"message":"etcdserver: user name is empty"})");
  request.headers.push_back({"authorization", "old"});
  gateway.reword(request, refusal);
  EXPECT_EQ(refusal.status, 401);
  EXPECT_NE(refusal.body.find("\"code\":16"), std::string::npos);
}

// [app/a, app/c) lies in app/.
TEST_F(EtcdPermission, ARangeHasToLieInsideAPrefixOfTheGrant) {
  const auto is_allowed = [this](const char* path, const char* body, const char* rights) {
    use(rights);
    return !post(path, body).starts_with("403 ");
  };
  EXPECT_TRUE(is_allowed("/kv/range", R"({"key":"YXBwL2E=","range_end":"YXBwL2M="})", "get=app/"));
  EXPECT_FALSE(is_allowed("/kv/range", R"({"key":"YXBwL2E=","range_end":"YXBwMQ=="})", "get=app/"));
  EXPECT_FALSE(is_allowed("/kv/range", R"({"key":"AA==","range_end":"AA=="})", "get=app/"));
  EXPECT_TRUE(is_allowed("/kv/range", R"({"key":"AA==","range_end":"AA=="})", "get"));
  EXPECT_FALSE(is_allowed("/kv/put", R"({"key":"YXBwL2E="})", "get=app/"));
  EXPECT_TRUE(is_allowed("/kv/put", R"({"key":"YXBwL2E="})", "put=app/"));
  EXPECT_FALSE(is_allowed("/kv/deleterange", R"({"key":"YXBwL2E=","range_end":"AA=="})", "put=app/"));
  EXPECT_FALSE(is_allowed("/kv/compaction", R"({"revision":1})", "put"));
  EXPECT_TRUE(is_allowed("/kv/compaction", R"({"revision":1})", "operate"));
}

TEST_F(EtcdPermission, ATransactionIsJudgedByBothBranches) {
  use("put=app/");
  EXPECT_TRUE(post("/kv/txn", R"({"success":[{"request_put":{"key":"YXBwL2E="}}]})").starts_with("200 "));
  EXPECT_TRUE(post("/kv/txn", R"({"failure":[{"request_put":{"key":"Yg=="}}]})").starts_with("403 "));
  EXPECT_TRUE(post("/kv/txn", R"({"compare":[{"key":"Yg=="}]})").starts_with("403 "));
}

TEST_F(EtcdPermission, ALeaseBelongsToTheNameThatHasOpenedIt) {
  use("put");
  ASSERT_TRUE(post("/lease/grant", R"({"TTL":30,"ID":77})").starts_with("200 "));
  grant = std::make_shared<const access::Grant>(*access::Grant::read("batch put"));
  EXPECT_TRUE(post("/lease/revoke", R"({"ID":77})").starts_with("403 "));
  EXPECT_TRUE(post("/lease/keepalive", R"({"ID":77})").starts_with("403 "));
  EXPECT_TRUE(post("/kv/put", R"({"key":"YQ==","lease":77})").starts_with("403 "));
  EXPECT_TRUE(
      post("/kv/txn", R"({"success":[{"request_put":{"key":"YQ==","lease":77}}]})").starts_with("403 "));
  use("put");
  EXPECT_TRUE(post("/kv/put", R"({"key":"YQ==","lease":77})").starts_with("200 "));
  EXPECT_TRUE(post("/lease/revoke", R"({"ID":77})").starts_with("200 "));
}

TEST_F(EtcdPermission, AWatchTellsOnlyWhatItsClientMayRead) {
  use("get=app/");
  EXPECT_EQ(post("/watch", R"({"create_request":{"key":"Yg=="}})"),
            "200 "
            "{\"result\":{\"header\":{\"revision\":\"1\"},\"watch_id\":\"-1\",\"created\":true,\"canceled\":"
            "true,\"cancel_"
            "reason\":\"etcdserver: permission denied\"}}\n");
}

}  // namespace
}  // namespace bellwether::etcd::permission_test
