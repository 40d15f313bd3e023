// api/problems/rules.hpp: what counts as a problem. Each rule is a function of copies, so a worker can run it.
// Threads: any.
#pragma once

#include <chrono>
#include <map>
#include <string>

#include "api/consul/nodes.hpp"
#include "api/problems/report.hpp"
#include "service/topic_service.hpp"
#include "state/topics_view.hpp"

namespace bellwether::problems {

// A condition is a problem after it has lasted this long.
constexpr std::chrono::milliseconds down_after{1'000};
constexpr std::chrono::seconds behind_after{15};
// Kafka Connect commits once a minute, and a transaction's usual timeout is a minute, too.
constexpr std::chrono::seconds stalled_after{90};
// This time applies to a group without consumers, and to a transaction that holds back only its own messages.
constexpr std::chrono::minutes abandoned_after{15};

using Time = std::chrono::steady_clock::time_point;

// The history says since when members have been behind, and since when groups have not moved despite their lag.
struct History {
  struct Standstill {
    Offset offset = 0;
    Time since;
  };
  std::map<NodeId, Time> behind_since;
  std::map<std::string, std::map<PartitionId, Standstill>> standstills;
};

struct MemberFacts {
  StatusAnswer status;
  service::Vitals vitals;
};

struct TopicFacts {
  state::TopicsView topics;
  state::ConsumerGroups groups;
  state::Transactions transactions;
  std::uint64_t wall_clock_ms = 0;
};

// These two fill in `next`, from the facts and the history before them.
void follow_members(const MemberFacts& facts, const History& before, Time now, History& next);
void follow_groups(const TopicFacts& facts, const History& before, Time now, History& next);

void check_members(const MemberFacts& facts, const History& history, Time now, Report& report);
void check_topics(const TopicFacts& facts, const History& history, Time now, Report& report);
void check_services(const state::Store& store, const consul::Nodes& nodes, Report& report);

inline std::chrono::milliseconds time_between(Time since, Time now) {
  return std::chrono::duration_cast<std::chrono::milliseconds>(now - since);
}

}  // namespace bellwether::problems
