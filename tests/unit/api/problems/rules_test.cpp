#include "api/catalog/hosts.hpp"
#include "rules_fixture.hpp"
#include "service/waiting_clients.hpp"

namespace bellwether::problems::rules_test {
namespace {

TEST_F(Rules, OutagesComeFirst) {
  facts.vitals.is_disk_stalled = true;
  facts.vitals.commit_stall = "nothing has been committed";
  facts.status.leader.reset();
  facts.status.no_leader = "no majority";
  EXPECT_EQ(found(), "cannot-commit 1, no-leader 1, disk-stalled 1");
}

TEST_F(Rules, AMemberWithACopiedDirectoryIsNeitherRestartedNorRemoved) {
  vitals_of(2).is_in_doubt = true;
  member(2).reachable = false;
  member(2).unreachable_ms = 60'000;
  facts.status.leader.reset();
  facts.status.no_leader = "no majority";
  EXPECT_EQ(found(), "no-leader 1, member-down 2");
  const Report result = report();
  for (const Problem& problem : result.problems()) EXPECT_EQ(problem.command, "bellwetherctl vouch DIR");
}

TEST_F(Rules, DamageInTheLogOfTheOnlyMemberNeedsARecovery) {
  facts.vitals.damaged_ranges = 2;
  EXPECT_EQ(found(), "damaged-files 1");
  EXPECT_EQ(first().command, "dmesg");
  facts.status.members.resize(1);
  std::erase_if(facts.vitals.members, [](const auto& known) { return known.first != NodeId{1}; });
  EXPECT_THAT(found(), testing::HasSubstr("damaged-files 1"));
  EXPECT_EQ(first().command, "bellwetherctl recover --data-dir DIR");
}

TEST_F(Rules, WhatOnlyTheMemberItselfKnowsIsListedByKind) {
  facts.vitals.other_cluster_at = "n4";
  facts.vitals.damaged_files = 1;
  facts.status.bucket = BucketStatus{.problems = {"the bucket hangs; check it"}};
  facts.vitals.unused_bucket = "s3://acme";
  facts.vitals.open_access = "serves clients without TLS";
  facts.vitals.unusable_files = {"--secret: it is gone", "--config: it is gone"};
  facts.vitals.near_limits = {{"topics", "900 of 1000; delete some"}};
  facts.vitals.expiries = {{"soon", "expires"}, {"past", "has expired", true}};
  EXPECT_EQ(found(),
            "split-cluster cluster, expiry past, damaged-files 1, backup-failing cluster, no-backup cluster, "
            "open-access 1, unusable-file 1, limit-near topics, expiry soon");
}

TEST_F(Rules, LI6AProviderMayFailForAMinuteAndTheFileNotAtAll) {
  facts.vitals.login_failures = {{"", "line 3 is no JSON"}, {"sso", "the provider fails"}};
  EXPECT_EQ(found(59s), "login-failing logins-file");
  EXPECT_EQ(found(1s), "login-failing logins-file, login-failing sso");
  facts.vitals.login_failures.clear();
  EXPECT_EQ(found(), "");
  facts.vitals.login_failures = {{"sso", "the provider fails again"}};
  EXPECT_EQ(found(10s), "");
  query.after = 10s;
  EXPECT_EQ(found(), "login-failing sso");
}

TEST_F(Rules, AMemberIsDownAfterASecond) {
  member(3).reachable = false;
  member(3).unreachable_ms = 999;
  EXPECT_EQ(found(), "");
  ++member(3).unreachable_ms;
  EXPECT_EQ(found(), "member-down 3");
  EXPECT_THAT(first().summary, HasSubstr("not survive another failure"));
}

TEST_F(Rules, AMemberMayLagForAMoment) {
  vitals_of(2).is_in_sync = false;
  EXPECT_EQ(found(14s), "");
  EXPECT_EQ(found(1s), "member-behind 2");
}

TEST_F(Rules, TheMemberForWhichConsumersAreLimitedIsNamed) {
  facts.vitals.consumers_limited_for = NodeId{3};
  EXPECT_EQ(found(15s), "member-behind 3");
  EXPECT_THAT(first().summary, HasSubstr("slows consumers down"));
  EXPECT_THAT(first().advice, HasSubstr("the leader's link"));
}

TEST_F(Rules, AFullUplinkIsANoteAndNoProblem) {
  EXPECT_THAT(report().json(0), Not(HasSubstr("note")));
  facts.vitals.could_spread_consumers = true;
  EXPECT_EQ(found(1h), "");
  EXPECT_THAT(report().json(0), HasSubstr("--spread-consumers auto"));
}

TEST_F(Rules, AMemberFlapsFromItsThirdFailureOn) {
  vitals_of(2).recent_failures = 2;
  EXPECT_EQ(found(), "");
  vitals_of(2).recent_failures = 3;
  EXPECT_EQ(found(), "member-flapping 2");
}

TEST_F(Rules, SlowSyncsMatterOnlyAtAVoter) {
  facts.vitals.slow_sync = 300ms;
  EXPECT_EQ(found(), "disk-slow 1");
  member(1).vote = false;
  EXPECT_THAT(found(), Not(HasSubstr("disk-slow")));
}

TEST_F(Rules, FewerThanThreeVotersAreTooFewUnlessTheNodeWasAlwaysAlone) {
  member(3).vote = false;
  EXPECT_EQ(found(), "too-few-voters cluster");
  facts.status.members.resize(1);
  EXPECT_EQ(found(), "");
  facts.vitals.has_lost_members = true;
  EXPECT_EQ(found(), "too-few-voters cluster");
}

TEST_F(Rules, FlagsAreComparedAmongTheMembersThatTellThem) {
  vitals_of(2) = {};
  member(1).version = "0.4.0";
  member(2).version = "0.3.0";
  EXPECT_EQ(found(), "mixed-versions cluster");
  vitals_of(3).shared_flags = {"store-bytes=1G", "of-a-later-release=1"};
  EXPECT_EQ(found(), "differing-flag store-bytes, mixed-versions cluster");
  EXPECT_THAT(first().summary, HasSubstr("1G on member 3; 64M on member 1"));
}

TEST_F(Rules, TheClockThatDiffersFromTheOthersIsWrong) {
  vitals_of(2).clock_ahead_ms = -60'000;
  EXPECT_EQ(found(), "");
  vitals_of(2).clock_ahead_ms = -61'000;
  EXPECT_EQ(found(), "clock-skew 2");
  vitals_of(3).clock_ahead_ms = -61'000;
  EXPECT_EQ(found(), "clock-skew 1");
}

TEST_F(Rules, OnlyTheLeaderCompacts) {
  vitals_of(2).report.overdue_compactions = 1;
  EXPECT_EQ(found(), "");
  vitals_of(1).report.overdue_compactions = 1;
  EXPECT_EQ(found(), "compaction-overdue cluster");
}

TEST_F(Rules, AUsedUpShareNamesOnlyTheHoldersThatTheTokenMayKnow) {
  using Of = UsedUpShare::Of;
  facts.vitals.used_up_shares = {{Of::disk, "clicks", "clicks is large"},
                                 {Of::disk, "orders", "orders is large"},
                                 {Of::keys, "cache/", "cache/ is large"}};
  EXPECT_EQ(found(), "share-used-up disk, share-used-up keys");
  EXPECT_TRUE(first().is_critical);
  EXPECT_EQ(first().summary, "member 1 refuses appends: clicks is large; orders is large");
  log_in("billing append=orders");
  EXPECT_EQ(found(), "share-used-up disk");
  EXPECT_EQ(first().summary, "member 1 refuses appends: orders is large; the same goes for 1 more");
  query.topic = "orders-archive";
  EXPECT_EQ(found(), "");
}

TEST_F(Rules, AFillingDiskBlamesWhatTakesTheSpace) {
  facts.vitals.topics = {{.name = "debug", .live_bytes = 900}, {.name = "payments", .live_bytes = 1}};
  facts.vitals.fastest_topic = "payments";
  vitals_of(2).report.is_disk_nearly_full = true;
  EXPECT_EQ(found(), "disk-filling 2");
  EXPECT_THAT(first().command, HasSubstr("topic debug"));
  member(2).room = false;
  vitals_of(2).report.foreign_bytes = 100'000;
  EXPECT_EQ(found(), "disk-full 2");
  EXPECT_THAT(first().summary, HasSubstr("other files"));
  EXPECT_EQ(first().topic, "");
}

TEST_F(Rules, ATopicMayNotPromiseMoreThanTheNodeKeeps) {
  facts.vitals.topics = {{.name = "long", .retain_ms = 101},
                         {.name = "wide", .partitions = 2, .retain_bytes = 51},
                         {.name = "fits", .retain_ms = 100, .retain_bytes = 100},
                         {.name = "table", .retain_ms = 101, .is_compacted = true}};
  EXPECT_EQ(found(), "");
  facts.retention = {.age_ms = 100, .bytes = 100};
  EXPECT_EQ(found(), "retention-at-risk long, retention-at-risk wide");
  facts.vitals.topics[1].is_cut_short = true;
  EXPECT_EQ(found(), "retention-cut wide, retention-at-risk long");
}

TEST_F(Rules, AGroupStallsUntilItsOffsetMoves) {
  commit("orders", 1);
  EXPECT_EQ(found(90s), "");
  join();
  commit("orders", 1);
  EXPECT_EQ(found(), "stalled-group billing");
  commit("orders", 2);
  EXPECT_EQ(found(89s), "");
  commit("orders", 10);
  EXPECT_EQ(found(48h), "");
}

TEST_F(Rules, AGroupThatHasDroppedATopicIsNotToldToSkip) {
  commit("orders", 10);
  commit("legacy", 1);
  join();
  EXPECT_EQ(found(14min), "");
  EXPECT_EQ(found(1min), "stalled-group billing");
  EXPECT_EQ(first().command, "bellwetherctl group billing --topic legacy --remove");
  first_kept = 5;
  EXPECT_EQ(first().command, "bellwetherctl group billing --topic legacy --remove");
}

TEST_F(Rules, AGroupWithoutACommitStallsOnceAMessageArrives) {
  join();
  const TopicFacts seen = topic_facts();
  EXPECT_THAT(state::TopicsView::Lags(seen.topics).of(*groups.find("billing")),
              testing::ElementsAre(testing::Pair(testing::_, 10U)));
  EXPECT_EQ(found(1h), "");
  append("orders", 1);
  EXPECT_EQ(found(89s), "");
  append("orders", 1);
  EXPECT_EQ(found(1s), "stalled-group billing");
}

TEST_F(Rules, ConsumersOfTheOtherProtocolWait) {
  std::string metadata;
  service::append_waiting_clients(metadata, {"web"});
  join(metadata);
  EXPECT_EQ(found(), "waiting-consumers billing");
}

TEST_F(Rules, AbandonedGroupsHideNeitherAGroupWithMembersNorANewStall) {
  for (int number = 0; number < 120; ++number) commit("orders", 1, "abandoned-" + std::to_string(number));
  commit("orders", 1, "recent");
  found(720h);
  commit("orders", 1, "zulu");
  commit("orders", 1);
  join();
  EXPECT_THAT(found(48h),
              testing::StartsWith("stalled-group billing, stalled-group zulu, stalled-group recent"));
  EXPECT_EQ(report().problems().size(), listed_of_a_kind_max);
}

TEST_F(Rules, ManyAbandonedGroupsAreFewProblems) {
  for (int i = 0; i < 100; ++i) commit("orders", 2, "console-" + std::to_string(i));
  first_kept = 5;
  found();
  EXPECT_EQ(report().counts().at(static_cast<std::size_t>(Kind::lost_messages)), 5U);
  EXPECT_THAT(report().json(0), HasSubstr("95 more groups without members"));
}

TEST_F(Rules, ALossIsCountedOnceAndLoggedWhenTheGroupGoesOn) {
  commit("orders", 2);
  first_kept = 2;
  EXPECT_EQ(found(), "");
  for (const Offset kept : {5U, 5U, 9U}) {
    first_kept = kept;
    EXPECT_EQ(found(), "lost-messages billing");
  }
  commit("orders", 10);
  EXPECT_EQ(found(), "");
  EXPECT_EQ(history.lost_messages, 7U);
  EXPECT_THAT(history.news, testing::ElementsAre(HasSubstr("after losing 7 messages")));
}

TEST_F(Rules, AnOldTransactionHoldsBackAGroup) {
  state::BatchNumbers numbers{16};
  const state::Transactions::Scope scope{1, topics, numbers};
  ASSERT_TRUE(transactions.apply(txn::SetEpoch{"sink", {1, 0}, {}, false, 1'000}, scope));
  ASSERT_TRUE(transactions.apply(txn::Add{"sink", {partition("orders")}}, scope));
  ASSERT_TRUE(transactions.place({.count = 1,
                                  .part = partition("orders"),
                                  .is_record_batch = true,
                                  .offset = 10,
                                  .number = {1, 0, 0, true}},
                                 scope));
  append("orders", 1);
  commit("orders", 10);
  EXPECT_EQ(found(89s), "");
  EXPECT_EQ(found(1s), "old-transaction orders, stalled-group billing");
  ASSERT_TRUE(silence({"old-transaction", "orders"}));
  EXPECT_EQ(found(), "");
}

TEST_F(Rules, ANewTtlCheckHasOneTtlForItsFirstReport) {
  catalog::Instance instance;
  instance.member = NodeId{1};
  instance.service.name = instance.service.id = "web";
  catalog::Check check;
  check.id = "alive";
  check.every_ms = 30'000;
  instance.put_check(check, {});
  const auto records = catalog::records_of(instance);
  command::Transaction puts;
  for (const auto& [key, record] : records) puts.operations.emplace_back(command::Put{key, record.value});
  node.keys.run(puts, [](const auto&) {});
  EXPECT_EQ(found(29s), "");
  EXPECT_EQ(found(1s), "critical-service web");

  facts.vitals.damaged_files = 1;
  EXPECT_EQ(found(), "damaged-files 1, critical-service web");
  query.scope = "cluster";
  EXPECT_EQ(found(), "damaged-files 1");
}

TEST_F(Rules, CriticalHostsAreNamedOneByOneUntilTheyAreMany) {
  // A host is critical as long as no session holds the finding of its check.
  const auto add_critical_host = [this](const std::string& name) {
    catalog::HostState host{name, "192.0.2.1", std::vector<catalog::Instance>(1)};
    host.instances[0].service.name = host.instances[0].service.id = "web";
    const catalog::Edit edit({{}, catalog::instances_of(host)}, node.keys.store);
    node.keys.run(edit.transaction(), [](const auto&) {});
  };
  add_critical_host("a");
  EXPECT_EQ(found(11s), "");
  EXPECT_EQ(found(1s), "critical-host a, critical-service web");
  for (const char* name : {"b", "c", "d", "e", "f"}) add_critical_host(name);
  EXPECT_EQ(found(12s), "critical-host (many), critical-service web");
  EXPECT_THAT(report().json(now_ms()), HasSubstr("6 of 6 hosts are critical"));
  ASSERT_TRUE(silence({"critical-host", "a"}));
  EXPECT_THAT(found(), HasSubstr("critical-host b, critical-host c"));
}

TEST_F(Rules, ARefusedAgentIsReportedAndARenamedHostIsNotToBeStarted) {
  const Session alive = catalog::session_of_check(catalog::host_ttl_ms, NodeId{1});
  node.keys.run(command::Open{alive}, [](const auto&) {});
  for (const std::string name : {"former", "present"}) {
    std::vector<catalog::Instance> host = catalog::instances_of({name, "192.0.2.1", {}});
    if (name == "present") host[0].states[0] = {{catalog::Health::passing, ""}, alive.id};
    const catalog::Edit edit({{}, host}, node.keys.store);
    node.keys.run(edit.transaction(), [](const auto&) {});
  }
  const std::string rival = catalog::key_of_rival(catalog::external_id_of("present"));
  node.keys.run(command::Transaction{{command::Put{rival, "192.0.2.2"}}}, [](const auto&) {});
  EXPECT_THAT(found(12s), HasSubstr("critical-host present"));
  EXPECT_THAT(report().json(now_ms()), HasSubstr("the agent at 192.0.2.2 is refused"));
  EXPECT_THAT(report().json(now_ms()), HasSubstr("The living host present has the same address"));
}

TEST_F(Rules, ASilenceHoldsForOneSubjectUntilItEnds) {
  commit("orders", 1);
  commit("orders", 1, "nightly");
  ASSERT_TRUE(silence({.kind = "stalled-group", .subject = "nightly", .for_ms = 3'600'000}));
  EXPECT_EQ(found(59min), "stalled-group billing");
  EXPECT_THAT(report().json(now_ms()), HasSubstr("the group nightly has stayed"));
  EXPECT_THAT(report().metrics_text({}),
              HasSubstr(R"(bellwether_silence{kind="stalled-group",subject="nightly"} 1)"));
  EXPECT_EQ(found(1min), "stalled-group nightly, stalled-group billing");
  ASSERT_TRUE(silence({"no-backup"}));
  ASSERT_TRUE(silence({.kind = "no-backup", .removes = true}));
  EXPECT_EQ(node.keys.store.bytes(), 0U) << "the silence that has ended is deleted, too";
}

TEST_F(Rules, AnAllowedPauseStillReportsAMissedRun) {
  commit("orders", 1);
  ASSERT_TRUE(silence({.kind = "stalled-group", .subject = "billing", .pause_ms = 90'000'000}));
  EXPECT_EQ(found(24h), "");
  EXPECT_EQ(found(1h), "stalled-group billing");
}

TEST_F(Rules, SilencesThatCannotWorkAreRefused) {
  EXPECT_FALSE(silence({"no-leader", "1"}));
  EXPECT_FALSE(silence({"nonsense", "1"}));
  EXPECT_FALSE(silence({"stalled-group"}));
  EXPECT_FALSE(silence({"member-down", "web3"}));
  EXPECT_FALSE(silence({.kind = "no-backup", .pause_ms = 1}));
  EXPECT_FALSE(silence({.kind = "no-backup", .removes = true}));
  log_in("app read put");
  EXPECT_FALSE(silence({"no-backup"}));
}

TEST_F(Rules, ATokenLearnsOnlyHowManyProblemsAreHidden) {
  commit("orders", 1);
  ASSERT_TRUE(silence({"lost-messages", "billing"}));
  EXPECT_EQ(found(1h), "stalled-group billing");
  const Report whole = report();
  log_in("app read=legacy");
  EXPECT_THAT(report().json(0), HasSubstr(R"("hidden":1)"));
  EXPECT_THAT(report().json(0) + whole.metrics_text(query.grant), Not(HasSubstr("billing")));
  query.topic = "orders";
  EXPECT_THAT(report().json(0), HasSubstr(R"("hidden":0)"));
}

// The share group `mailers` has one worker, and begins at the first of the ten jobs in `orders`.
}  // namespace
}  // namespace bellwether::problems::rules_test
