// How Consul's calls are judged beyond what tests/cluster/security/rights_test.py tries for each of them.
#include "fixture.hpp"

namespace bellwether::consul::permission_test {
namespace {

using http::Method;

struct Row {
  Method method;
  const char* target;
  const char* body;
  const char* enough;  // the least that a grant has to say
};

constexpr Row transactions[] = {
    {Method::put, "/v1/txn", R"([{"KV":{"Verb":"get","Key":"app/limit"}}])", "get=app/"},
    {Method::put, "/v1/txn", R"([{"KV":{"Verb":"get-tree","Key":"app/"}}])", "get=app/"},
    {Method::put, "/v1/txn", R"([{"KV":{"Verb":"check-not-exists","Key":"app/x"}}])", "get=app/"},
    {Method::put, "/v1/txn", R"([{"KV":{"Verb":"set","Key":"app/limit","Value":"NQ=="}}])", "put=app/"},
    {Method::put, "/v1/txn", R"([{"KV":{"Verb":"delete-tree","Key":"app/"}}])", "put=app/"},
};

class ConsulPermission : public FrontEndTest {
 protected:
  bool is_allowed(const Row& row, const std::string& rights, const std::string& name = "app") {
    grant = std::make_shared<const access::Grant>(
        *access::Grant::read(name + (rights.empty() ? "" : " " + rights)));
    const http::Response response = call(row.method, row.target, row.body);
    return response.status != 403;
  }
};

TEST_F(ConsulPermission, OfATransactionIsThatOfItsVerbs) {
  for (const Row& row : transactions) {
    const std::string enough = row.enough;
    for (const char* rights : {row.enough, "all"}) EXPECT_TRUE(is_allowed(row, rights)) << row.body;
    for (const char* rights : {"", "read append operate", "get=other/ put=ap/"})
      EXPECT_FALSE(is_allowed(row, rights)) << row.body;
    EXPECT_EQ(is_allowed(row, "get=app/"), enough == "get=app/") << row.body;
  }
}

TEST_F(ConsulPermission, ThatIsMissingIsNamedBesideWhatTheTokenHas) {
  grant = std::make_shared<const access::Grant>(*access::Grant::read("billing append put=billing/"));
  EXPECT_EQ(put("/v1/kv/app/limit", "5").body,
            "Permission denied: the token of billing lacks put=app/limit; it has append put=billing/\n");
  EXPECT_EQ(get("/v1/kv/?keys").body,
            "Permission denied: the token of billing lacks get for all keys; it has append put=billing/\n");
  EXPECT_EQ(put("/v1/txn", R"([{"KV":{"Verb":"set","Key":"app/limit"}}])").body,
            "Permission denied: the token of billing lacks a permission for one of the transaction's keys; "
            "it has append put=billing/\n");
  EXPECT_EQ(put("/v1/agent/service/register", "{bad").body,
            "Permission denied: the token of billing lacks services; it has append put=billing/\n");
}

// A list with silent gaps would look like a deletion.
TEST_F(ConsulPermission, OfAWiderRangeIsRefusedWhole) {
  EXPECT_FALSE(is_allowed({Method::get, "/v1/kv/?recurse", "", ""}, "get=app/"));
  EXPECT_FALSE(is_allowed({Method::get, "/v1/kv/ap?keys", "", ""}, "get=app/"));
  EXPECT_FALSE(
      is_allowed({Method::put, "/v1/txn", R"([{"KV":{"Verb":"get-tree","Key":""}}])", ""}, "get=app/"));
  EXPECT_TRUE(is_allowed({Method::get, "/v1/kv/?recurse", "", ""}, "get"));
}

// The front of all keys is the byte 1 in the store's own terms.
TEST_F(ConsulPermission, OfAllKeysIsNotThatOfTheirFirstByte) {
  const char* all_keys = R"([{"KV":{"Verb":"delete-tree","Key":""}}])";
  EXPECT_FALSE(is_allowed({Method::put, "/v1/txn", all_keys, ""}, "put=%01"));
  EXPECT_TRUE(is_allowed({Method::put, "/v1/txn", all_keys, ""}, "put"));
}

// It would write an entry all the same.
TEST_F(ConsulPermission, OfAnEmptyTransactionNeedsSomeKey) {
  EXPECT_FALSE(is_allowed({Method::put, "/v1/txn", "[]", ""}, "read append"));
  EXPECT_TRUE(is_allowed({Method::put, "/v1/txn", "[]", ""}, "get=app/"));
}

// One that was opened while the cluster was open has no owner.
TEST_F(ConsulPermission, ToEndASessionWithoutAnOwnerIsThatToWriteWhatItHolds) {
  const auto created = put("/v1/session/create", R"({"Behavior":"delete"})").body;
  const std::string id = created.substr(created.find(":\"") + 2, 36);
  ASSERT_EQ(put("/v1/kv/billing/leader?acquire=" + id, "x").body, "true");
  const std::string end = "/v1/session/destroy/" + id;
  EXPECT_FALSE(is_allowed({Method::put, end.c_str(), "", ""}, "put=batch/"));
  EXPECT_TRUE(is_allowed({Method::put, end.c_str(), "", ""}, "put=billing/"));
  EXPECT_EQ(get("/v1/kv/billing/leader").status, 404);
}

TEST_F(ConsulPermission, ToUseASessionIsThatOfWhoeverHasOpenedIt) {
  ASSERT_TRUE(is_allowed({Method::put, "/v1/session/create", "{}", ""}, "put"));
  const std::string id = answered->body.substr(answered->body.find(":\"") + 2, 36);
  const std::string lock = R"([{"KV":{"Verb":"lock","Key":"k","Value":"","Session":")" + id + R"("}}])";
  const std::string acquire = "/v1/kv/k?acquire=" + id;
  const std::string renew = "/v1/session/renew/" + id;
  const std::string end = "/v1/session/destroy/" + id;
  for (const Row& row :
       {Row{Method::put, renew.c_str(), "", ""}, Row{Method::put, acquire.c_str(), "", ""},
        Row{Method::put, "/v1/txn", lock.c_str(), ""}, Row{Method::put, end.c_str(), "", ""}}) {
    EXPECT_FALSE(is_allowed(row, "put", "other")) << row.target;
    EXPECT_EQ(answered->body, "Permission denied\n") << row.target;
    EXPECT_TRUE(is_allowed(row, "put")) << row.target;
  }
}

TEST_F(ConsulPermission, ToOperateEndsTheSessionsOfOthers) {
  ASSERT_TRUE(is_allowed({Method::put, "/v1/session/create", "{}", ""}, "put"));
  const std::string end = "/v1/session/destroy/" + answered->body.substr(answered->body.find(":\"") + 2, 36);
  EXPECT_TRUE(is_allowed({Method::put, end.c_str(), "", ""}, "operate", "other"));
}

// A check may have fetched a page that only the member can read.
TEST_F(ConsulPermission, ShowsWhatChecksHaveSaidToThoseAloneWhoMayChangeThem) {
  put("/v1/agent/service/register", R"({"Name":"web","Check":{"CheckID":"c","TTL":"10s"}})");
  put("/v1/agent/check/update/c", R"({"Status":"critical","Output":"the inner page"})");
  const Row health{Method::get, "/v1/health/service/web", "", ""};
  ASSERT_TRUE(is_allowed(health, "services"));
  EXPECT_NE(answered->body.find("the inner page"), std::string::npos);
  ASSERT_TRUE(is_allowed(health, ""));
  EXPECT_EQ(answered->body.find("the inner page"), std::string::npos);
  EXPECT_NE(answered->body.find("critical"), std::string::npos);
  ASSERT_TRUE(is_allowed({Method::get, "/v1/services", "", ""}, ""));
  EXPECT_EQ(answered->body.find("the inner page"), std::string::npos);
}

}  // namespace
}  // namespace bellwether::consul::permission_test
