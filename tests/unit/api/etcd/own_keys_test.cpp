// Keys that begin with a zero byte are the cluster's own, such as the registry of services. For etcd's clients there are none.
#include "fixture.hpp"

namespace bellwether::etcd::own_keys_test {
namespace {

class EtcdOwnKeys : public EtcdTest {
 protected:
  void SetUp() override {
    command::Transaction transaction;
    transaction.operations.push_back(command::Put{.key = own, .value = "secret", .always = true});
    node.keys.run(transaction, [](const auto&) {});
  }
  const std::string own = std::string("\0own", 4);
};

TEST_F(EtcdOwnKeys, CannotBeRead) {
  EXPECT_EQ(post("/kv/range", R"({"key":"AG93bg=="})"), R"(200 {"header":{"revision":"2"}})");
  EXPECT_EQ(
      post("/kv/txn", R"({"success":[{"request_range":{"key":"AG93bg=="}}]})"),
      R"(200 {"header":{"revision":"2"},"succeeded":true,"responses":[{"response_range":{"header":{"revision":"2"}}}]})");
}

TEST_F(EtcdOwnKeys, CannotBeDeleted) {
  EXPECT_EQ(post("/kv/deleterange", R"({"key":"AG93bg==","prev_kv":true})"),
            R"(200 {"header":{"revision":"2"}})");
  post("/kv/txn", R"({"success":[{"request_delete_range":{"key":"AG93bg=="}}]})");
  EXPECT_NE(node.keys.store.keys().present(own), nullptr);
}

TEST_F(EtcdOwnKeys, CannotBeGuessed) {
  const std::string answer =
      post("/kv/txn", R"({"compare":[{"key":"AG93bg==","target":"VALUE","value":"c2VjcmV0"}]})");
  EXPECT_EQ(answer, R"(200 {"header":{"revision":"2"}})");
}

TEST_F(EtcdOwnKeys, CannotBeWatched) {
  const std::string answer = post("/watch", R"({"create_request":{"key":"AG93bg==","start_revision":1}})");
  EXPECT_NE(answer.find(R"("canceled":true)"), std::string::npos) << answer;
}

}  // namespace
}  // namespace bellwether::etcd::own_keys_test
