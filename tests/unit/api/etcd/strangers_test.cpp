// What clients without a right can cost a closed node, and what they learn from it.
#include <etcd.pb.h>

#include <cstring>

#include "access/secret.hpp"
#include "access/token.hpp"
#include "api/http/request_parser.hpp"
#include "api/native/calls.hpp"
#include "fixture.hpp"

namespace bellwether::etcd::strangers_test {
namespace {

class EtcdStrangers : public EtcdTest {
 protected:
  EtcdStrangers() : EtcdStrangers(new_keyring()) {}
  explicit EtcdStrangers(const std::shared_ptr<const access::Keyring>& keys)
      : EtcdTest(keys), keyring(keys) {}
  static std::shared_ptr<const access::Keyring> new_keyring() {
    return std::make_shared<const access::Keyring>(*access::Keyring::read(line_of(access::new_secret())));
  }

  void use(const std::string& rights) {
    grant = std::make_shared<const access::Grant>(*access::Grant::read("billing " + rights));
  }
  // The status with which a request is refused whose head is there, and nothing of its body; 0: it is not.
  int status_of_head(const std::string& path, std::size_t body_bytes) const {
    http::RequestParser parser(http::native_routes());
    const std::string head =
        "POST " + path + " HTTP/1.1\r\nHost: a\r\nContent-Length: " + std::to_string(body_bytes) + "\r\n\r\n";
    std::memcpy(parser.space().data(), head.data(), head.size());
    parser.grew(head.size());
    parser.next();
    parser.limit_body(gateway.body_bytes_max(path));
    const auto next = parser.next();
    const auto* refusal = std::get_if<http::Refusal>(&next);
    return refusal == nullptr ? 0 : refusal->status;
  }

  std::shared_ptr<const access::Keyring> keyring;
};

TEST_F(EtcdStrangers, ALongBodyIsRefusedByItsHead) {
  EXPECT_EQ(status_of_head("/v3/auth/authenticate", 16 * 1024), 0);
  EXPECT_EQ(status_of_head("/v3/auth/authenticate", 16 * 1024 + 1), 413);
  EXPECT_EQ(status_of_head("/v3/kv/put", 3 * 1024 * 1024), 0);
  EXPECT_EQ(status_of_head("/v3/kv/put", 3 * 1024 * 1024 + 1), 413);
  EXPECT_EQ(post("/auth/status", std::string(17'000, ' ')).substr(0, 3), "400");
}

TEST_F(EtcdStrangers, TheRightIsJudgedBeforeTheBodyIsRead) {
  use("append");
  EXPECT_EQ(post("/kv/range", "{bad").substr(0, 3), "403");
  use("get");
  EXPECT_EQ(post("/kv/range", "{bad").substr(0, 3), "400");
}

// The parser took seconds for eight mebibytes of such names, and the leader lost its role meanwhile.
TEST_F(EtcdStrangers, AMillionTinyValuesAreNotParsed) {
  use("get");
  const auto many = [](const std::string& value) {
    std::string all = R"({"key":"YQ==")";
    while (all.size() < 1'000'000) all += value;
    return all + "}";
  };
  for (const char* value : {R"(,"name":"")", R"(,'"':[1,1,1,1,1],'"':1)", ",\"a\":[[],{}]"}) {
    EXPECT_NE(post("/kv/range", many(value)).find("request is too large"), std::string::npos) << value;
  }
  EXPECT_EQ(post("/kv/range", many(" ").substr(0, 200'000) + "}").substr(0, 3), "200");
}

TEST_F(EtcdStrangers, ALongValueIsNoTrouble) {
  use("put");
  const std::string value = to_base64(std::string(1'500'000, 'x'));
  EXPECT_EQ(post("/kv/put", R"({"key":"YQ==","value":")" + value + "\"}").substr(0, 3), "200");
}

TEST_F(EtcdStrangers, TheRightsForATransactionAreJudgedBeforeItsOperations) {
  use("get=x/");
  const char* twice = R"({"success":[{"request_put":{"key":"YQ=="}},{"request_put":{"key":"YQ=="}}]})";
  EXPECT_EQ(post("/kv/txn", twice).substr(0, 3), "403");
}

TEST_F(EtcdStrangers, TheHashOfAllKeysIsForThoseWhoMayReadThem) {
  for (const auto& [rights, status] : std::vector<std::pair<const char*, const char*>>{
           {"get=x/", "403"}, {"append", "403"}, {"get", "200"}, {"operate", "200"}}) {
    use(rights);
    EXPECT_EQ(post("/maintenance/hash", "{}").substr(0, 3), status) << rights;
  }
}

TEST_F(EtcdStrangers, LearnNeitherTheRevisionNorTheTerm) {
  command::Transaction transaction;
  transaction.operations.push_back(command::Put{.key = "a", .value = "1", .always = true});
  node.keys.run(transaction, [](const auto&) {});
  const std::string known = access::make_token(keyring->newest(), "billing get").value();
  const std::string login = R"({"name":"any","password":")" + known + "\"}";
  for (const auto& [path, body] : std::vector<std::pair<std::string, std::string>>{
           {"/cluster/member/list", "{}"}, {"/auth/status", "{}"}, {"/auth/authenticate", login}}) {
    const std::string answer = call(http::Method::post, "/v3" + path, body).body;
    EXPECT_NE(answer.find(R"("revision":"1","raft_term":"1"})"), std::string::npos) << answer;
  }
  use("get");
  EXPECT_NE(post("/kv/range", R"({"key":"YQ=="})").find(R"("revision":"2")"), std::string::npos);
}

}  // namespace
}  // namespace bellwether::etcd::strangers_test
