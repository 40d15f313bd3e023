// A healthy cluster whose facts a test changes before it asks for the problems.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "../../service/fake_node.hpp"
#include "api/problems/queue_rules.hpp"
#include "api/problems/rules.hpp"

namespace bellwether::problems::rules_test {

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
        [](const auto&) { return state::TopicsView::Assignment{.topics = {"orders"}}; }, queue_ages};
    return {state::TopicsView(topics, viewer),
            groups,
            transactions,
            now_ms(),
            dead_letter_topics_in(topics),
            expiring_locks,
            service::HttpWorkersByGroup::value_type(),
            job_outcomes};
  }
  Report report() {
    Report result(query, read_silences(node.keys.store, now_ms()));
    check_members(facts, history, now, result);
    check_topics(topic_facts(), history, now, result);
    check_job_retention(facts, topic_facts(), result);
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
  std::shared_ptr<state::QueueAges> queue_ages = std::make_shared<state::QueueAges>();
  std::map<std::string, std::uint64_t> expiring_locks;
  std::map<std::string, state::JobOutcomes> job_outcomes;
  service::FakeNode node;
  service::ProblemQuery query;
  History history;
  Time now;
};

}  // namespace bellwether::problems::rules_test
