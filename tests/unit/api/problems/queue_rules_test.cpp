#include "api/problems/queue_rules.hpp"

#include "rules_fixture.hpp"
#include "state/share_window.hpp"

namespace bellwether::problems::rules_test {
namespace {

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

TEST_F(QueueRules, AStallNamesItsPauseOrItsOrder) {
  configure("share.delivery.paused", "true");
  EXPECT_EQ(found(), "");
  EXPECT_EQ(found(200s), "stalled-group mailers");
  EXPECT_THAT(first().summary, HasSubstr("because it is paused"));
  EXPECT_EQ(first().command, "bellwetherctl queue mailers --resume");
  configure("share.delivery.paused", "false");
  configure("share.order", "key");
  EXPECT_EQ(found(), "stalled-group mailers");
  EXPECT_THAT(first().summary, HasSubstr("later jobs with the same key wait"));
  EXPECT_EQ(first().command, "bellwetherctl group mailers --jobs");
}

TEST_F(QueueRules, WaitingForCreditIsNoStall) {
  configure("share.delivery.rate", "1/h");
  EXPECT_EQ(found(), "");
  EXPECT_EQ(found(3'700s), "");
  EXPECT_EQ(found(100s), "stalled-group mailers");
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

TEST_F(QueueRules, WhatHoldsATopicIsNamedAtTwiceItsRetentionAfterTheDelay) {
  facts.vitals.topics = {{.name = "orders", .retain_ms = 1'000, .hold = {{"mailers", false, 1'999}}}};
  EXPECT_EQ(found(), "");
  facts.vitals.topics[0].hold->age_ms = 2'000;
  EXPECT_EQ(found(), "held-topic orders");
  EXPECT_EQ(first().command, "bellwetherctl group mailers --jobs");
  configure("share.delivery.delay.ms", "1");
  EXPECT_EQ(found(), "");
  facts.vitals.topics[0].hold->is_for_letters = true;
  EXPECT_EQ(found(), "held-topic orders");
  EXPECT_EQ(first().command, "bellwetherctl redrive mailers");
}

TEST_F(QueueRules, ADelayMustBeShorterThanWhateverDeletesJobsByAge) {
  facts.vitals.topics = {{.name = "orders", .retain_ms = 1'000, .expires_jobs = true}};
  configure("share.delivery.delay.ms", "999");
  EXPECT_EQ(found(), "");
  configure("share.delivery.delay.ms", "1000");
  EXPECT_EQ(found(), "delay-too-long mailers");
  facts.vitals.topics[0].expires_jobs = false;
  EXPECT_EQ(found(), "");
  facts.retention.age_ms = 1'000;
  EXPECT_EQ(found(), "delay-too-long mailers");
  EXPECT_THAT(first().summary, HasSubstr("--retain-age"));
}

TEST_F(QueueRules, ACompactedDeadLetterTopicNeedsCopiesOfEveryTopicOfTheGroup) {
  ASSERT_TRUE(topics.set(
      {"letters", 1, 0, "cleanup.policy=compact\nerrors.deadletterqueue.group.enable=true\n"}, TopicId{200}));
  configure("errors.deadletterqueue.topic.name", "letters");
  configure("errors.deadletterqueue.copy.topic", "orders");
  EXPECT_EQ(found(), "");
  configure("errors.deadletterqueue.copy.topic", "invoices");
  EXPECT_EQ(found(), "dead-letter-topic mailers");
  EXPECT_THAT(first().summary, HasSubstr("the letters have no keys"));
}

TEST_F(QueueRules, AJobMayTakeAsLongAsItsLock) {
  configure("share.record.lock.duration.ms", "600000");
  EXPECT_EQ(found(689s), "");
  EXPECT_EQ(found(1s), "stalled-group mailers");
}

TEST_F(QueueRules, AJobMayWaitForItsDelayAndItsLongestBackOff) {
  configure("share.retry.backoff.ms", "10000");
  configure("share.delivery.delay.ms", "300000");
  EXPECT_EQ(found(24h), "");
  queue_ages->by_group["mailers"] = {{.partition = partition("orders"), .due_end = 4}};
  EXPECT_EQ(found(90s + 30s + 79s), "");
  EXPECT_EQ(found(1s), "stalled-group mailers");
  EXPECT_THAT(first().summary, HasSubstr("with a lag of 4"));
}

TEST_F(QueueRules, DelayedJobsAreNeitherWaitingNorLagWithOrWithoutAStart) {
  configure("share.delivery.delay.ms", "300000");
  ASSERT_TRUE(topics.set({"orders", 3}, TopicId{200}));
  const auto& ids = topics.find("orders")->partitions;
  for (const PartitionId id : {ids[1], ids[2]})
    ASSERT_NE(topics.place({.count = 10, .part = id, .offset = 0}, true), nullptr);
  store(0, done_after_first(2));
  queue_ages->by_group["mailers"] = {{ids[0], 5, {7'000, 2}}, {ids[1], 1, {9'000, 0}}};
  const TopicFacts known = topic_facts();
  const state::TopicsView::Lags lags(known.topics);
  EXPECT_EQ(lags.of(*groups.find("mailers")).begin()->second, 3U + 1U);
  EXPECT_EQ(state::jobs_by_topic(*groups.find("mailers"), lags, {}).begin()->second,
            (state::ShareJobs{.waiting = 3 + 1, .delayed = 5 + 9 + 10, .oldest = {9'000, 0}}));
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

class JobsAtTheLastAttempt : public QueueRules {
 protected:
  // The first job has had four of its five attempts, and the other nine are done.
  JobsAtTheLastAttempt() {
    configure("share.failed.records", "retry");
    configure("share.retry.backoff.ms", "5000");
    configure("share.window.mode", "unfinished");
    window.append({.attempts = 4});
    window.append({.state = state::ShareRecord::State::done}, 9);
    store(0, window);
  }

  state::ShareWindow window;
};

TEST_F(JobsAtTheLastAttempt, AreReportedOnceTheirLastAttemptShouldHaveEndedAndAreNoStall) {
  EXPECT_EQ(found(40s + 29s), "");
  EXPECT_EQ(found(1s), "failing-jobs mailers");
  EXPECT_THAT(first().summary, HasSubstr("1 job of orders"));
  EXPECT_THAT(first().advice, HasSubstr("reject"));
  EXPECT_EQ(found(24h), "failing-jobs mailers");
  store(10, {});
  EXPECT_EQ(found(), "");
}

TEST_F(JobsAtTheLastAttempt, LetALaterJobWaitAsLongAsAnyOther) {
  EXPECT_EQ(found(24h), "failing-jobs mailers");
  append("orders", 1);
  EXPECT_EQ(found(90s + 30s + 39s), "failing-jobs mailers");
  EXPECT_EQ(found(1s), "failing-jobs mailers, stalled-group mailers");
  EXPECT_THAT(report().problems().at(1).advice, Not(HasSubstr("restart")));
}

TEST_F(JobsAtTheLastAttempt, DoNotExistInAGroupThatSkipsThem) {
  configure("share.failed.records", "skip");
  EXPECT_EQ(found(1h), "stalled-group mailers");
}

class Outages : public QueueRules {
 protected:
  // The jobs fail at once, and again after 5 and 15 s. Returns the problems after their third attempt.
  std::string fail_three_times(std::uint64_t accepted_before, std::uint64_t jobs) {
    job_outcomes["mailers"] = {accepted_before, jobs, jobs};
    EXPECT_EQ(found(5s), "");
    job_outcomes["mailers"].failed_attempts += jobs;
    EXPECT_EQ(found(10s), "");
    job_outcomes["mailers"].failed_attempts += jobs;
    return found();
  }
};

TEST_F(Outages, AreReportedUntilAJobSucceeds) {
  EXPECT_EQ(fail_three_times(0, 1), "failing-jobs mailers");
  job_outcomes["mailers"].note_accept();
  EXPECT_EQ(found(), "");
}

TEST_F(Outages, AreReportedAfterManyJobsHaveSucceeded) {
  EXPECT_EQ(fail_three_times(100'000, 11), "failing-jobs mailers");
  EXPECT_THAT(first().summary, HasSubstr("33 attempts in a row"));
}

TEST_F(Outages, AreNotTheRetriesOfAFewFlakyJobs) {
  EXPECT_EQ(fail_three_times(95, 5), "");
  EXPECT_EQ(found(40s), "");
}

TEST_F(Outages, AreNotOneBurstOfFailures) {
  job_outcomes["mailers"] = {0, 500, 500};
  EXPECT_EQ(found(60s), "");
  EXPECT_EQ(found(), "");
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

class DeletedLetters : public QueueRules {
 protected:
  // The topic `legacy` has ten letters.
  DeletedLetters() { configure("errors.deadletterqueue.topic.name", "legacy"); }

  std::uint64_t lost(std::uint64_t written, Offset deleted) {
    store(10, {.totals = {.dead_letters = written}, .runs = {}});
    first_kept = deleted;
    const TopicFacts known = topic_facts();
    return state::LostLetters(groups, known.topics).of(*groups.find("mailers")).first;
  }
};

TEST_F(DeletedLetters, AreLostJobsUntilARedriveHasPassedThem) {
  EXPECT_EQ(lost(10, 6), 6U);
  commit("legacy", 2, "mailers.redrive");
  EXPECT_EQ(lost(10, 6), 4U);
  EXPECT_THAT(found(24h), HasSubstr("lost-messages mailers"));
  EXPECT_THAT(found(), HasSubstr("lost-messages mailers"));
  EXPECT_EQ(history.lost_messages, 4U);
  commit("legacy", 6, "mailers.redrive");
  EXPECT_THAT(found(), Not(HasSubstr("lost-messages")));
}

TEST_F(DeletedLetters, OfAnOlderTopicAreNotTheGroups) {
  EXPECT_EQ(lost(0, 10), 0U);
  EXPECT_EQ(lost(3, 7), 0U);
  EXPECT_EQ(lost(3, 9), 2U);
}

TEST_F(DeletedLetters, OfASharedTopicCountOnlyForGroupsThatHadAny) {
  const std::string metadata = state::ShareWindow{.totals = {.dead_letters = 8}, .runs = {}}.encode();
  EXPECT_FALSE(
      groups.run(command::CommitOffsets{"others", {{partition("orders"), 10, metadata}}, false, fence}));
  EXPECT_FALSE(groups.run(
      command::ConfigureGroup{"others", config_edit("errors.deadletterqueue.topic.name", "legacy")}));
  EXPECT_EQ(lost(0, 5), 0U);
  EXPECT_EQ(lost(2, 5), 2U);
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
