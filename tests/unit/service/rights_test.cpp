// The rules of service/rights.hpp, and that no way to the store or the log goes round them. tests/cluster/security/rights_test.py tries each call
// and packet.
#include "service/rights.hpp"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "fake_node.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/program_write.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::service::rights_test {
namespace {

using transport::Standing;

Standing program_with(const std::string& rights) {
  Standing standing;
  standing.kind = Standing::Kind::program;
  standing.grant = access::Grant::read("billing" + (rights.empty() ? "" : " " + rights)).value();
  return standing;
}

Standing member_on(const access::LinkName& link) {
  Standing standing;
  standing.kind = Standing::Kind::member;
  standing.link = link;
  return standing;
}

AppendRequest fenced_append() {
  AppendRequest append;
  append.lock = HeldLock{"jobs/leader", SessionId{1, 2}};
  return append;
}

TEST(Refusals, OfAMissingPermissionCarryThatCause) {
  const auto grant = std::make_shared<const access::Grant>(access::Grant::read("billing read").value());
  EXPECT_EQ(refuse(grant, access::Right::append).value().cause, ErrorAnswer::Cause::missing_permission);
}

TEST(PacketRights, OfAFencedAppendIncludeItsLock) {
  EXPECT_FALSE(refuse_packet(program_with("append get=jobs/"), fenced_append()));
  EXPECT_TRUE(refuse_packet(program_with("append get=other/"), fenced_append()));
}

TEST(PacketRights, OfAMemberAreBoundToTheLinkThatItHasProved) {
  Hello hello;
  hello.cluster = "5f0c";
  hello.from = NodeId{3};
  hello.to = NodeId{1};
  EXPECT_FALSE(refuse_packet(member_on({"5f0c", 3, 1}), hello));
  EXPECT_TRUE(refuse_packet(member_on({"5f0c", 2, 1}), hello));
  EXPECT_TRUE(refuse_packet(member_on({"5f0c", 3, 2}), hello));
  EXPECT_TRUE(refuse_packet(member_on({}), hello));
  EXPECT_FALSE(refuse_packet(member_on({}), Join{}));
  EXPECT_FALSE(refuse_packet(member_on({}), RunRequest{}));
}

TEST(PacketRights, AtAnOpenNodeAreEverybodys) {
  for (const Packet& packet : std::vector<Packet>{Hello{}, RemoveRequest{}, TailRequest{}, fenced_append()})
    EXPECT_FALSE(refuse_packet(Standing(), packet)) << packet.index();
}

ClientName named(const Standing& standing, const ClientName& said) {
  AppendRequest append;
  append.client = said;
  Packet packet = std::move(append);
  name_client(standing, packet);
  return std::get<AppendRequest>(packet).client;
}

TEST(PacketRights, OnlyAMemberSpeaksInTheNameOfAnother) {
  EXPECT_EQ(named(program_with("append"), "thief"), "billing");
  EXPECT_EQ(named(program_with("append"), std::nullopt), "billing");
  EXPECT_EQ(named(member_on({}), "billing"), "billing");
  EXPECT_EQ(named(Standing(), "billing"), std::nullopt);  // an open node checks nothing
}

RunRequest run_of(const command::Command& command) {
  std::string bytes;
  command::write(bytes, command);
  return {.caller = CallerId{7}, .sequence = 1, .commands = Bytes::of(std::move(bytes))};
}

RunRequest run_with(std::vector<command::Operation> operations) {
  return run_of(command::Transaction{std::move(operations)});
}

TEST(PacketRights, OfAProgramsWriteAreThoseOfItsKeys) {
  const command::CheckHolder fence{"jobs/leader", SessionId{1, 2}};
  for (const command::Operation& write :
       std::vector<command::Operation>{command::Put{"app/a"}, command::Delete{one_key("app/a")}}) {
    EXPECT_FALSE(refuse_packet(program_with("put=app/"), run_with({write})));
    EXPECT_TRUE(refuse_packet(program_with("get=app/ put=other/"), run_with({write})));
    EXPECT_FALSE(refuse_packet(program_with("put=app/ get=jobs/"), run_with({fence, write})));
    EXPECT_TRUE(refuse_packet(program_with("put=app/"), run_with({fence, write})));
  }
  EXPECT_FALSE(refuse_packet(program_with("put=app/"), run_with({})));
  EXPECT_TRUE(refuse_packet(program_with("append"), run_with({})));
  EXPECT_FALSE(is_for_every_token(run_with({})));
}

TEST(PacketRights, LetNoTokenRunWhatAFrontEndWouldHaveToCheck) {
  using namespace command;
  const std::string own_key("\0a", 2), long_key(program_key_bytes_max + 1, 'k'),
      long_value(program_value_bytes_max + 1, 'v');
  const SessionId session{1, 2};
  RunRequest two = run_with({});
  two.count = 2;
  two.commands = Bytes::of(std::string(two.commands.text()) + std::string(two.commands.text()));
  const std::vector<RunRequest> refused = {
      two,
      run_of(command::End{session}),
      run_of(Compact{1}),
      run_of(Transaction{.operations = {Put{"a"}}, .with_records = true}),
      run_of(Transaction{.operations = {}, .otherwise = {Put{"a"}}}),
      run_with({Put{own_key}}),
      run_with({Delete{one_key(own_key)}}),
      run_with({CheckHolder{own_key, session}, Put{"a"}}),
      run_with({Put{long_key}}),
      run_with({Put{"a", long_value}}),
      run_with({Put{.key = "a", .lease = 7}}),
      run_with({Put{.key = "a", .with_previous = true}}),
      run_with({Put{"a"}, Put{"b"}}),
      run_with({Delete{keys_with_prefix("a")}}),
      run_with({Read{one_key("a")}}),
      run_with({Acquire{"a", "", 0, session}}),
      run_with({Release{"a", "", 0, session}})};
  for (std::size_t i = 0; i < refused.size(); ++i)
    EXPECT_TRUE(refuse_packet(program_with("all"), refused[i])) << i;
}

TEST(PacketRights, KeepTheCallersOfEachNameApart) {
  const auto caller_for = [](const Standing& standing) {
    Packet packet = run_with({});
    name_client(standing, packet);
    return std::get<RunRequest>(packet).caller;
  };
  Standing other = program_with("put");
  other.grant = access::Grant::read("mailer put").value();
  EXPECT_EQ(caller_for(member_on({})), CallerId{7});
  EXPECT_NE(caller_for(program_with("put")), CallerId{7});
  EXPECT_NE(caller_for(program_with("put")), caller_for(other));
  EXPECT_EQ(caller_for(program_with("put")), caller_for(program_with("put=app/")));
}

GrantPtr grant_of(const std::string& text) {
  return std::make_shared<const access::Grant>(access::Grant::read(text).value());
}

TEST(LogRights, OfAPrefixReachTheFirstLogOnlyIfItCoversThatName) {
  for (const Packet& packet : std::vector<Packet>{TailRequest{}, AppendRequest{}}) {
    EXPECT_TRUE(refuse_packet(program_with("read=orders append=orders"), packet)) << packet.index();
    EXPECT_FALSE(refuse_packet(program_with("read=mess append=messages"), packet)) << packet.index();
  }
  EXPECT_TRUE(IdleLogs().open_stream(TailRequest{}, grant_of("billing read=orders"), {})->take());
  EXPECT_TRUE(refuse_append(grant_of("billing append=orders"), {}));
  EXPECT_FALSE(refuse_packet(program_with("append=orders"), RegisterRequest{}));
}

TEST(LogRights, ThatAreMissingAreNamedAsATokenTakesThem) {
  const auto refusal = refuse(grant_of("billing append=orders"), OfTopic{access::Right::view, "orders"});
  ASSERT_TRUE(refusal);
  EXPECT_EQ(refusal->message, "the token of billing lacks view=orders");
}

TEST(GroupRights, OfARedriveAreThoseOfItsQueue) {
  const GrantPtr grant = grant_of("shop view group=shop. group=mails group=other.redrive");
  for (const char* name : {"shop.jobs", "shop.jobs.redrive", "mails", "mails.redrive", "other.redrive"})
    EXPECT_FALSE(refuse(grant, OfGroup{name})) << name;
  for (const char* name :
       {"shop", "shop.redrive", "mails.redrive.redrive", "mails2", "other", ".redrive", ""})
    EXPECT_TRUE(refuse(grant, OfGroup{name})) << name;
  EXPECT_EQ(refuse(grant, OfGroup{"a b"}).value().message, "the token of shop lacks group=a%20b");
}

// Another token has changed the copied topic between the check and the change.
TEST(GroupRights, ConcurrentChangesOfDeadLettersDoNotMix) {
  const std::string edits = with_checked_configs(*grant_of("shop view=shop. append=shop. group"), {},
                                                 config_edit(dead_letter_topic_config, "shop.dead"));
  const ShareSettings settings(edit_configs(config_edit(dead_letter_source_config, "payroll"), edits));
  EXPECT_EQ(settings.dead_letter_topic, "shop.dead");
  EXPECT_FALSE(settings.copies_records_of("payroll"));
}

TEST(LogRights, ShowANameToWhoMayReadAppendOrOperate) {
  for (const char* text : {"billing read=ord", "billing append=orders", "billing operate"})
    EXPECT_TRUE(may_use_log(grant_of(text), "orders")) << text;
  EXPECT_FALSE(may_use_log(grant_of("billing read=audit append=orders-eu put services"), "orders"));
  EXPECT_TRUE(may_use_log(own_work, "orders"));
}

TEST(RangeFront, IsWhatAllKeysBeginWith) {
  EXPECT_EQ(front_of(one_key("app/limit")), "app/limit");
  EXPECT_EQ(front_of({"app/", "app0"}), "app/");
  EXPECT_EQ(front_of({"app/a", "app/c"}), "app/");
  EXPECT_EQ(front_of({"app/b", "app0"}), "app/");
  EXPECT_EQ(front_of({"app", "app/c"}), "app");
  EXPECT_EQ(front_of({"app/", "b"}), "a");
  EXPECT_EQ(front_of({"app/", "c"}), "");
  EXPECT_EQ(front_of({"a", ""}), "");
  for (const char* prefix : {"", "\1", "a\xff", "\xff", "\xff\xff", "\xffz"})
    EXPECT_EQ(front_of(keys_with_prefix(prefix)), prefix);
}

TEST(RangeFront, CoversEachKeyOfAnyRange) {
  const std::string letters = "ab\xff";
  std::vector<std::string> keys{""};
  for (std::size_t i = 0; keys[i].size() < 3; ++i) {
    for (const char letter : letters) keys.push_back(keys[i] + letter);
  }
  for (const std::string& first : keys) {
    for (const std::string& end : keys) {
      const KeyRange range{first, end};
      for (const std::string& key : keys)
        EXPECT_TRUE(!range.has(key) || key.starts_with(front_of(range))) << first << " " << end << " " << key;
    }
  }
}

class StoreRights : public testing::Test {
 protected:
  using Freshness = StoreService::Freshness;

  // Also checks that a refused command has changed nothing.
  bool runs(const command::Command& command, const GrantPtr& grant) {
    const auto figures = [this] { return std::pair(fake.store.revision(), fake.store.sessions().size()); };
    const auto before = figures();
    std::optional<bool> has_run;
    store.run(command, grant, [&](const auto& outcome) { has_run = is_allowed(outcome); });
    EXPECT_TRUE(has_run.value() || figures() == before);
    return has_run.value();
  }
  bool renews(const SessionId& id, const GrantPtr& grant) {
    std::optional<bool> has_run;
    store.renew(id, grant, [&](const auto& is_alive) { has_run = is_allowed(is_alive); });
    return has_run.value();
  }
  bool shows(const Need& need, const GrantPtr& grant) {
    bool has_looked = false;
    store.ask(
        Freshness::latest, grant, need, StoreService::glance,
        [&](const state::Store&) { return has_looked = true; },
        [&](const auto& seen) { EXPECT_EQ(is_allowed(seen), has_looked); });
    return has_looked;
  }
  static bool is_allowed(const auto& result) { return result || result.error().code != ErrorCode::refused; }

  static command::Open opening(const SessionId& id) {
    Session session;
    session.id = id;
    session.ttl_ms = 60'000;
    return {session};
  }
  // Returns a transaction that binds the key to the session or the lease.
  static command::Transaction binding(std::string_view key, const SessionId& id) {
    if (is_lease(id)) return {{command::Put{.key = key, .lease = id.low}}};
    return {{command::Acquire{key, "", 0, id}}};
  }

  static constexpr SessionId session{1, 2};
  static constexpr SessionId lease = session_of(7);
  FakeNode node;
  FakeStore& fake = node.keys;
  StoreService& store = fake;
  const GrantPtr writer = grant_of("billing put=app/");
  const GrantPtr reader = grant_of("billing get=app/");
  const GrantPtr other = grant_of("batch put");
};

TEST_F(StoreRights, EachOperationNeedsItsKeyInEitherBranchAndAtAnyDepth) {
  const std::vector<std::pair<command::Operation, bool>> with_writes = {
      {command::Put{"app/a"}, true},
      {command::Delete{{"app/a", "app/c"}}, true},
      {command::Acquire{"app/a", "", 0, session}, true},
      {command::Release{"app/a", "", 0, session}, true},
      {command::Read{{"app/a", "app/c"}}, false},
      {command::Check{"app/a"}, false},
      {command::CheckHolder{"app/a", session}, false}};
  for (const auto& [operation, writes] : with_writes) {
    const command::Transaction plain{{operation}};
    const command::Transaction other_branch{.operations = {}, .otherwise = {operation}};
    const command::Transaction nested{{command::Nested{std::make_shared<command::Transaction>(plain)}}};
    for (const command::Transaction& transaction : {plain, other_branch, nested}) {
      EXPECT_TRUE(runs(transaction, writer)) << operation.index();
      EXPECT_EQ(runs(transaction, reader), !writes) << operation.index();
      EXPECT_FALSE(runs(transaction, grant_of("billing put=app/b operate"))) << operation.index();
    }
  }
  EXPECT_FALSE(runs(command::Transaction{.operations = {}, .compares = {{one_key("b")}}}, writer));
}

// The first key of [a, c) begins with a, and the key b does not.
TEST_F(StoreRights, ARangeIsNotJudgedByItsFirstKey) {
  const KeyRange range{"a", "c"};
  const GrantPtr grant = grant_of("billing put=a");
  EXPECT_FALSE(runs(command::Transaction{{command::Delete{range}}}, grant));
  EXPECT_FALSE(shows(&range, grant));
  EXPECT_FALSE(store.watch(range, grant, [] {}));
  EXPECT_TRUE(shows(&range, other));
  EXPECT_TRUE(store.watch(range, other, [] {}));
}

TEST_F(StoreRights, OnlyTheClustersOwnKeysAreWatchedWithoutARight) {
  const GrantPtr bare = grant_of("billing");
  const std::string own(1, '\0');
  EXPECT_TRUE(store.watch(one_key(""), bare, [] {}));
  EXPECT_TRUE(store.watch(keys_with_prefix(own), bare, [] {}));
  EXPECT_FALSE(store.watch({own, "b"}, bare, [] {}));
  EXPECT_FALSE(store.watch({own, ""}, bare, [] {}));
}

TEST_F(StoreRights, CommandsWithoutKeysHaveRightsOfTheirOwn) {
  const GrantPtr operating = grant_of("anna operate");
  for (const command::Command& command :
       std::vector<command::Command>{command::Compact{1}, command::Revoke{"x", {"m"}}}) {
    EXPECT_FALSE(runs(command, other));
    EXPECT_TRUE(runs(command, operating));
  }
  EXPECT_FALSE(runs(command::Lift{"a", 1}, grant_of("anna all")));
  EXPECT_FALSE(runs(command::Transaction{}, operating));
  EXPECT_FALSE(runs(opening(session), reader));
  store.ask_time_left(lease, operating, [](const auto& left) { EXPECT_FALSE(is_allowed(left)); });
}

TEST_F(StoreRights, ASessionOrALeaseBelongsToTheNameThatHasOpenedIt) {
  for (const SessionId& id : {session, lease}) {
    command::Open forged = opening(id);
    forged.session.owner = "batch";
    ASSERT_TRUE(runs(forged, writer));
    EXPECT_FALSE(runs(binding("app/a", id), other));
    EXPECT_FALSE(renews(id, other));
    EXPECT_FALSE(runs(command::End{id}, other));
    EXPECT_TRUE(runs(binding("app/a", id), writer));
    EXPECT_TRUE(renews(id, writer));
    EXPECT_TRUE(runs(command::End{id}, grant_of("anna operate")));
    EXPECT_TRUE(renews(id, other)) << "it is gone";
  }
}

TEST_F(StoreRights, OneWithoutANameIsForWhoeverMayWriteAllItsKeys) {
  for (const SessionId& id : {session, lease}) {
    ASSERT_TRUE(runs(opening(id), own_work));
    EXPECT_FALSE(renews(id, reader));
    ASSERT_TRUE(runs(binding("app/a", id), own_work));
    EXPECT_TRUE(renews(id, writer));
    EXPECT_EQ(cost_of_use(*writer, fake.store.sessions(), {id}).records, 2);
    ASSERT_TRUE(runs(binding("b", id), own_work));
    EXPECT_FALSE(renews(id, writer));
    EXPECT_TRUE(runs(command::End{id}, other));
  }
}

// A keep-alive for a lease that its member did not know yet used to be judged only when it had renewed the lease.
TEST_F(StoreRights, OneThatThisMemberLacksIsJudgedByTheLatestStore) {
  fake.own_copy = fake.store;
  for (const SessionId& id : {session, lease}) {
    ASSERT_TRUE(runs(opening(id), writer));
    EXPECT_FALSE(renews(id, other));
    EXPECT_FALSE(runs(command::End{id}, other));
  }
}

TEST_F(StoreRights, ALeaseWhoseIdWasTakenAgainIsJudgedByItsNewOwner) {
  ASSERT_TRUE(runs(opening(lease), other));
  fake.own_copy = fake.store;
  ASSERT_TRUE(runs(command::End{lease}, other));
  ASSERT_TRUE(runs(opening(lease), writer));
  EXPECT_FALSE(runs(command::End{lease}, other));
}

TEST_F(StoreRights, NeitherAKnownSessionNorAnOpenClusterCostsARoundToTheLeader) {
  ASSERT_TRUE(runs(opening(session), writer));
  ASSERT_TRUE(runs(opening(lease), writer));
  EXPECT_TRUE(runs(binding("app/a", session), writer));
  EXPECT_TRUE(renews(lease, writer));
  EXPECT_TRUE(runs(binding("app/b", lease), nullptr));
  EXPECT_FALSE(fake.asked_for_client);
}

TEST(LogRights, AreJudgedByTheService) {
  struct Topics : IdleLogs {
    void append(AppendRequest request, OnAppended) override { appended.push_back(std::move(request)); }
    using IdleLogs::append;
    std::vector<AppendRequest> appended;
  } node;
  TopicService& service = node;
  int refusals = 0;
  const auto count = [&](const Packet& answer) {
    if (std::get<ErrorAnswer>(answer).code == ErrorCode::refused) ++refusals;
  };
  const GrantPtr appender = grant_of("billing append");
  service.append(AppendRequest{}, grant_of("billing read"), to_packet(count));
  service.append(fenced_append(), appender, to_packet(count));
  service.new_producer(grant_of("billing read"), to_packet(count));
  FakeNode().move_leader(NodeId{2}, appender, count);
  count(service.open_stream(TailRequest{}, appender, [] {})->take().value());
  EXPECT_EQ(refusals, 5);
  AppendRequest forged;
  forged.client = "batch";
  service.append(forged, appender, to_packet(count));
  ASSERT_EQ(node.appended.size(), 1);
  EXPECT_EQ(node.appended.front().client, "billing");
}

}  // namespace
}  // namespace bellwether::service::rights_test
