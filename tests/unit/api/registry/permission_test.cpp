// Permissions and audit lines (SR14).
#include "fixture.hpp"

namespace bellwether::registry::permission_test {
namespace {

using Permissions = RegistryTest;

TEST_F(Permissions, APermissionForAnyTopicReadsEverySchema) {
  const std::string by_id = "/schemas/ids/" + std::to_string(add("payroll-value", avro_record("1")).id());
  for (const std::string permissions :
       {"read=orders", "append=orders", "manage=orders", "put services backup"}) {
    use_token(permissions);
    const int expected = permissions.ends_with("orders") ? 200 : 40301;
    EXPECT_EQ(get(by_id).code(), expected) << permissions;
    EXPECT_EQ(get("/subjects/payroll-value/versions/1").code(), expected) << permissions;
    EXPECT_EQ(post("/subjects/payroll-value", avro_record("1")).code(), expected) << permissions;
    EXPECT_EQ(post("/compatibility/subjects/payroll-value/versions", avro_record("2")).code(), expected);
  }
}

TEST_F(Permissions, ASearchDecodesOnlyWithThePermissionToDecode) {
  for (const std::string permissions : {"view=orders", "put services backup"}) {
    use_token(permissions);
    bool has_run = false;
    std::optional<ErrorAnswer> refused;
    const Subscription search = front_end->with_decoder(
        "orders", grant, [&](const MessageSearch::Decode&) { has_run = true; },
        [&](std::optional<ErrorAnswer> error) { refused = std::move(error); });
    settle();
    EXPECT_EQ(has_run, permissions == "view=orders");
    EXPECT_EQ(refused.has_value(), !has_run);
  }
}

TEST_F(Permissions, ListsOmitTheSubjectsOfOtherTopics) {
  std::string by_id;
  for (const char* subject : {"payroll-value", "orders-eu-key", "shop.Order", "pay-roll.proto"})
    by_id = "/schemas/ids/" + std::to_string(add(subject, avro_record("1")).id());
  use_token("read-topic=orders-eu");
  EXPECT_EQ(text("/subjects"), R"(["orders-eu-key","pay-roll.proto","shop.Order"])");
  EXPECT_EQ(text(by_id + "/subjects"), text("/subjects"));
  for (const std::string& target : {std::string("/schemas"), by_id + "/versions"}) {
    EXPECT_EQ(get(target).body().size(), 3U);
    EXPECT_THAT(text(target), testing::Not(HasSubstr("payroll")));
  }
}

TEST_F(Permissions, ChangesNeedThePermissionForTheSubjectsTopic) {
  struct Case {
    std::string permissions, subject;
    bool may_register, may_manage;
  };
  const std::vector<Case> cases = {{"read", "orders-value", false, false},
                                   {"read", "Shared", false, false},
                                   {"append=orders", "orders-value", true, false},
                                   {"append=orders", "payroll-value", false, false},
                                   {"append-topic=orders", "orders-eu-value", false, false},
                                   {"append=orders", "-value", false, false},
                                   {"append=orders", "Shared", true, false},
                                   {"append=orders", "a-b.proto", true, false},
                                   {"manage=orders", "orders-key", true, true},
                                   {"manage=orders", "payroll-value", false, false},
                                   {"manage=orders", "Shared", true, false},
                                   {"manage", "Shared", true, true},
                                   {"operate", "payroll-value", true, true}};
  for (const Case& one : cases) {
    SCOPED_TRACE(one.permissions + " for " + one.subject);
    node.keys.store = {};
    use_token(one.permissions);
    EXPECT_EQ(add(one.subject, avro_record("1")).code(), one.may_register ? 200 : 40301);
    const int expected = one.may_manage ? 200 : 40301;
    EXPECT_EQ(level(one.subject, "NONE"), expected);
    EXPECT_EQ(remove("/config/" + one.subject).code(), expected);
    EXPECT_EQ(remove("/subjects/" + one.subject + "/versions/1").code(), expected);
    EXPECT_EQ(remove("/subjects/" + one.subject + "?permanent=true").code(), expected);
  }
}

TEST_F(Permissions, AProducerMayAskForTheLevelThatAppliesAndStoresNothing) {
  use_token("append=orders");
  EXPECT_EQ(level("orders-value", "BACKWARD"), 200);
  EXPECT_EQ(put("/config/orders-value", {{"compatibility", "BACKWARD"}, {"normalize", true}}).code(), 40301);
  EXPECT_THAT(put("/config/orders-value", {{"compatibility", "FULL"}}).body()["message"].get<std::string>(),
              testing::EndsWith(R"(the present config, {"compatibility":"BACKWARD"})"));
  EXPECT_EQ(revision(), 1U);
  use_token("manage=orders");
  EXPECT_EQ(level("orders-value", "BACKWARD"), 200);
  EXPECT_EQ(get("/config/orders-value").code(), 200);
}

TEST_F(Permissions, ModesChosenIdsAndTheGlobalConfigNeedOperate) {
  mode("a", "IMPORT");
  for (const std::string permissions : {"manage append", "operate"}) {
    use_token(permissions);
    const int expected = permissions == "operate" ? 200 : 40301;
    EXPECT_EQ(add("a", with(avro_record("1"), {{"id", 7}})).code(), expected);
    EXPECT_EQ(level("", "BACKWARD"), expected);
    EXPECT_EQ(mode("", "READWRITE"), expected);
    EXPECT_EQ(mode("b", "READONLY"), expected);
    for (const char* path : {"/config", "/mode", "/mode/a", "/schemas?unused=true"})
      EXPECT_EQ(remove(path).code(), expected) << path;
  }
}

TEST_F(Permissions, AMissingTokenGetsTheRegistrysError) {
  http::Request request;
  request.target = "/subjects";
  http::Refusal refused = http::refuse(401, ErrorCode::refused, "this needs a token", "make one");
  front_end->reword(request, refused);
  EXPECT_EQ(http::response_of(refused).body,
            R"({"error_code":40101,"message":"this needs a token; make one"})");
}

TEST_F(Permissions, EachChangeHasOneAuditLine) {
  use_token("all");
  const SchemaId id = add("a", avro_record("1")).id();
  add("a", avro_record("1"));
  add("a", {{"schema", "{"}});
  level("a", "NONE");
  mode("", "READWRITE");
  remove_for_good("/subjects/a");
  const std::string front = "audit: app at 192.0.2.1 (registry) ";
  EXPECT_THAT(
      node.lines,
      testing::ElementsAre(
          front + "registered version 1 of the subject 'a' with the id " + std::to_string(id),
          front + R"(changed the schema config of the subject 'a': {"compatibility":"NONE"})",
          front + "set the schema mode of the registry to READWRITE", front + "deleted the subject 'a'",
          front + "permanently deleted version 1 of the subject 'a'"));
}

}  // namespace
}  // namespace bellwether::registry::permission_test
