#include "api/problems/rules.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "../../service/fake_node.hpp"
#include "api/catalog/hosts.hpp"
#include "api/problems/queue_rules.hpp"
#include "service/waiting_clients.hpp"
#include "state/share_window.hpp"

namespace bellwether::problems::rules_test {
namespace {

using namespace std::chrono_literals;
using testing::HasSubstr;
using testing::Not;

// Each test begins with three healthy members, and with ten messages in each of the topics `orders` and `legacy`.
class Rules : public testing::Test {
 protected:
  Rules() {
    facts.status.id = NodeId{1};
    facts.status.leader = LeaderInfo{NodeId{1}, "n1"};
    for (const unsigned id : {1U, 2U, 3U}) {
      MemberStatus& added = facts.status.members.emplace_back();
      added.id = NodeId{id};
      added.vote = added.reachable = true;
      added.leads = id == 1;
      vitals_of(id) = {.shared_flags = {"store-bytes=64M"}, .clock_ahead_ms = 0};
    }
    for (const char* name : {"orders", "legacy"}) {
      EXPECT_TRUE(topics.set({name, 1}, TopicId{topics.all().size() + 100}));
      append(name, 10);
    }
    EXPECT_EQ(found(), "");
  }

  MemberStatus& member(unsigned id) { return facts.status.members.at(id - 1); }
  service::Vitals::Member& vitals_of(unsigned id) { return facts.vitals.members[NodeId{id}]; }
  PartitionId partition(const char* topic) const { return topics.find(topic)->partitions[0]; }
  void append(const char* topic, std::uint32_t count) {
    const PartitionId id = partition(topic);
    EXPECT_NE(topics.place({.count = count, .part = id, .offset = topics.find(id)->next}, true), nullptr);
  }
  void commit(const char* topic, Offset offset, const std::string& group = "billing") {
    const command::GroupFence fence{.generation = 0};
    EXPECT_FALSE(groups.run(command::CommitOffsets{group, {{partition(topic), offset}}, false, fence}));
  }
  // The member is assigned the topic `orders`.
  void join(const std::string& metadata = "") {
    EXPECT_FALSE(groups.run(command::StoreAssignment{.reader = "billing", .members = 1, .bytes = metadata}));
  }
  bool silence(const service::SilenceChange& change) {
    bool is_done = false;
    change_silence(node.keys, change, query.grant, now_ms(),
                   [&](const auto& reply) { is_done = reply.has_value(); });
    return is_done;
  }
  void log_in(const char* grant) {
    query.grant = std::make_shared<access::Grant>(access::Grant::read(grant).value());
  }

  std::uint64_t now_ms() const { return static_cast<std::uint64_t>(time_between({}, now).count()); }
  TopicFacts topic_facts() const {
    const state::TopicsView::Viewer viewer{
        [](std::string_view) { return true; }, [this](PartitionId) { return first_kept; },
        [](const auto&) { return state::TopicsView::Assignment{.topics = {"orders"}}; }};
    return {state::TopicsView(topics, viewer), groups,        transactions, now_ms(),
            dead_letter_topics_in(topics),     expiring_locks};
  }
  Report report() {
    Report result(query, read_silences(node.keys.store, now_ms()));
    check_members(facts, history, now, result);
    check_topics(topic_facts(), history, now, result);
    check_services(node.keys.store, consul::Nodes(node), history, now, result);
    return result;
  }
  Problem first() { return report().problems().at(0); }
  // Lets the time pass after one regular look, and returns the problems' kinds and subjects.
  std::string found(std::chrono::seconds later = 0s) {
    History next;
    follow_members(facts, history, now, next);
    follow_groups(topic_facts(), history, now, next);
    follow_services(node.keys.store, history, now, next);
    history = next;
    now += later;
    std::string text;
    const Report result = report();
    for (const Problem& problem : result.problems()) {
      expect_safe_advice(problem);
      text.append(text.empty() ? "" : ", ")
          .append(traits_of(problem.kind).name)
          .append(" " + problem.subject);
    }
    return text;
  }
  static void expect_safe_advice(const Problem& problem) {
    const auto destroys =
        testing::ContainsRegex("remove|recover|--shift|--to [0-9]|--retention|abort|deregister");
    EXPECT_THAT(problem.inspect, Not(destroys));
    if (!testing::Value(problem.command, destroys)) return;
    EXPECT_NE(problem.inspect, "");
    EXPECT_THAT(problem.advice, testing::ContainsRegex("lost|delete|discards"));
  }

  MemberFacts facts;
  state::Topics topics;
  state::ConsumerGroups groups;
  state::Transactions transactions = state::Transactions();
  Offset first_kept = 0;
  std::map<std::string, std::uint64_t> expiring_locks;
  service::FakeNode node;
  service::ProblemQuery query;
  History history;
  Time now;
};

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
  member(2).version = "other";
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
class QueueRules : public Rules {
 protected:
  QueueRules() {
    store(0, {});
    EXPECT_FALSE(groups.run(command::StoreAssignment{.reader = "mailers", .terms = fence, .members = 1}));
  }

  void store(Offset start, const state::ShareWindow& window) {
    const std::string metadata = window.encode();
    EXPECT_FALSE(groups.run(
        command::CommitOffsets{"mailers", {{partition("orders"), start, metadata}}, false, fence}));
  }
  void configure(std::string_view name, std::string_view value) {
    EXPECT_FALSE(groups.run(command::ConfigureGroup{"mailers", config_edit(name, value)}));
  }
  static state::ShareWindow done_after_first(std::uint32_t count) {
    state::ShareWindow window;
    window.append({});
    window.append({.state = state::ShareRecord::State::done}, count);
    return window;
  }

  const command::GroupFence fence{.generation = 0, .is_share = true};
};

TEST_F(QueueRules, AChangedWindowIsProgressAndNoResetIsAdvised) {
  for (std::uint32_t done = 1; done <= 3; ++done) {
    store(0, done_after_first(done));
    EXPECT_EQ(found(100s), "");
  }
  EXPECT_EQ(found(100s), "stalled-group mailers");
  EXPECT_THAT(first().summary, HasSubstr("with a lag of 7"));
  EXPECT_EQ(first().command, "bellwetherctl group mailers");
}

TEST_F(QueueRules, AJobThatLaterOnesKeepPassingIsReportedAfterAllItsAttempts) {
  configure("share.window.mode", "unfinished");
  for (std::uint32_t done = 1; done <= 3; ++done) {
    store(0, done_after_first(done));
    EXPECT_EQ(found(done < 3 ? 80s : 79s), "");
  }
  EXPECT_EQ(found(1s), "stalled-group mailers");
  EXPECT_EQ(first().command, "bellwetherctl group mailers --jobs");
}

TEST_F(QueueRules, AJobMayTakeAsLongAsItsLock) {
  configure("share.record.lock.duration.ms", "600000");
  EXPECT_EQ(found(689s), "");
  EXPECT_EQ(found(1s), "stalled-group mailers");
}

TEST_F(QueueRules, AJobMayWaitForItsDelayAndItsLongestBackOff) {
  configure("share.retry.backoff.ms", "10000");
  configure("share.delivery.delay.ms", "300000");
  EXPECT_EQ(found(90s + 30s + 80s + 299s), "");
  EXPECT_EQ(found(1s), "stalled-group mailers");
}

TEST_F(QueueRules, APartitionMayWaitForItsTurnUnlessItsWindowIsFull) {
  configure("share.partition.max.record.locks", "100");
  ASSERT_TRUE(topics.set({"orders", 2}, TopicId{200}));
  const PartitionId second = topics.find("orders")->partitions.at(1);
  ASSERT_NE(topics.place({.count = 10, .part = second, .offset = 0}, true), nullptr);
  Offset next = 0;
  const auto finish_a_job_elsewhere = [&] {
    EXPECT_FALSE(groups.run(command::CommitOffsets{"mailers", {{second, ++next}}, false, fence}));
    return found(100s);
  };
  for (int round = 0; round < 3; ++round) EXPECT_EQ(finish_a_job_elsewhere(), "");
  append("orders", 100);
  store(0, done_after_first(99));
  EXPECT_EQ(finish_a_job_elsewhere(), "");
  EXPECT_EQ(finish_a_job_elsewhere(), "stalled-group mailers");
}

TEST_F(QueueRules, ProgressInAnotherTopicHidesNoStall) {
  const PartitionId other = topics.find("legacy")->partitions.at(0);
  for (Offset next = 1; next < 3; ++next) {
    EXPECT_FALSE(groups.run(command::CommitOffsets{"mailers", {{other, next}}, false, fence}));
    EXPECT_EQ(found(70s), next == 1 ? "" : "stalled-group mailers");
  }
}

TEST_F(QueueRules, FailedJobsAreListedForAnHour) {
  store(10, {.totals = {.dead_letters = 7}, .runs = {}});
  EXPECT_EQ(found(), "failed-jobs mailers");
  EXPECT_EQ(first().command, "bellwetherctl redrive mailers");
  store(10, {.totals = {.dead_letters = 7, .skipped = 3}, .runs = {}});
  EXPECT_EQ(found(59min), "failed-jobs mailers");
  EXPECT_THAT(first().summary, HasSubstr("failed 10 jobs of orders, and has skipped 3"));
  EXPECT_EQ(found(1min), "");
}

TEST_F(QueueRules, ExpiringLocksNeedAWorkerLimitAndThenALongerLock) {
  expiring_locks["mailers"] = 40;
  EXPECT_EQ(found(), "expiring-locks mailers");
  EXPECT_THAT(first().command, HasSubstr("share.worker.max.record.locks=1"));
  configure("share.worker.max.record.locks", "1");
  EXPECT_THAT(first().command, HasSubstr("share.record.lock.duration.ms=60000"));
}

TEST_F(QueueRules, TheGroupOfARedriveNeverStalls) {
  store(10, {});
  commit("legacy", 0, "mailers.redrive");
  commit("legacy", 0, "billing.redrive");
  EXPECT_EQ(found(24h), "stalled-group billing.redrive");
}

TEST_F(QueueRules, LostJobsCountOnceAndStayListedAfterTheStartHasMoved) {
  store(0, done_after_first(3));
  first_kept = 10;
  EXPECT_EQ(found(), "lost-messages mailers");
  store(10, {.totals = {.lost = 7}, .runs = {}});
  EXPECT_EQ(found(59min), "lost-messages mailers");
  EXPECT_THAT(first().summary, HasSubstr("has lost 7 jobs of orders"));
  EXPECT_EQ(found(1min), "");
  EXPECT_EQ(history.lost_messages, 7U);
}

TEST_F(QueueRules, ALossBetweenTwoLooksIsListedButNotAgainAfterARestart) {
  store(10, {.totals = {.lost = 10}, .runs = {}});
  EXPECT_EQ(found(), "lost-messages mailers");
  history = {};
  EXPECT_EQ(found(), "");
}

TEST_F(QueueRules, ADeadLetterTopicThatTakesNoLettersIsNamed) {
  for (const auto& [topic, reason] : {std::pair<std::string, std::string>{"absent", " does not exist"},
                                      {"legacy", " does not allow"},
                                      {"orders", " is one that it takes jobs from"}}) {
    configure("errors.deadletterqueue.topic.name", topic);
    EXPECT_EQ(found(), "dead-letter-topic mailers");
    EXPECT_THAT(first().summary, HasSubstr(topic + reason));
  }
}

}  // namespace
}  // namespace bellwether::problems::rules_test
