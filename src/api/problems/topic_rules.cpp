// The problems of transactions and consumer groups.
#include <algorithm>
#include <unordered_map>

#include "api/problems/rules.hpp"
#include "service/waiting_clients.hpp"

namespace bellwether::problems {
namespace {

using Partition = state::TopicsView::Partition;
using std::chrono::milliseconds;

class TopicRules {
 public:
  TopicRules(const TopicFacts& facts, const History& history, Time now)
      : facts_(facts), history_(history), now_(now) {
    for (const state::TopicsView::Topic& topic : facts.topics.topics()) {
      for (const auto& partition : facts.topics.partitions_of(topic)) partitions_[partition.id] = &partition;
    }
    facts.transactions.visit_open([this](const auto& open) { return note_holds(open), true; });
  }

  void follow(const state::ConsumerGroup& group, History& next) const;
  void check(const state::OpenTransaction& open, Report& report) const;
  void check(const state::ConsumerGroup& group, Report& report) const;

 private:
  // The oldest open transaction of a partition holds back everything from this offset on.
  struct Hold {
    const state::OpenTransaction* by = nullptr;
    Offset from = 0;
  };

  const Partition* find(PartitionId id) const {
    return partitions_.contains(id) ? partitions_.at(id) : nullptr;
  }
  const std::string& topic_of(const Partition& partition) const {
    return facts_.topics.topics()[partition.topic].name;
  }
  std::string number_of(const Partition& partition) const {
    return std::to_string(&partition -
                          facts_.topics.partitions_of(facts_.topics.topics()[partition.topic]).data());
  }
  milliseconds age_of(const state::OpenTransaction& open) const {
    return milliseconds(facts_.wall_clock_ms - std::min(facts_.wall_clock_ms, open.opened_wall_ms));
  }
  void note_holds(const state::OpenTransaction& open);
  void check_waiting(const state::ConsumerGroup& group, Report& report) const;
  // Returns the transaction for which a consumer at this offset waits, or null.
  const state::OpenTransaction* holder_of(const state::CommittedOffset& offset) const;
  Time unchanged_since(const state::ConsumerGroup& group, const state::CommittedOffset& offset) const;
  Problem about(const state::OpenTransaction& open, const Partition& partition, const Report& report) const;
  std::optional<Problem> stall_of(const state::ConsumerGroup& group, const state::CommittedOffset& offset,
                                  const Partition& partition, const Report& report) const;

  const TopicFacts& facts_;
  const History& history_;
  const Time now_;
  std::unordered_map<PartitionId, const Partition*> partitions_;
  std::unordered_map<PartitionId, Hold> holds_;
};

void TopicRules::note_holds(const state::OpenTransaction& open) {
  for (const state::AddedPartition& added : facts_.transactions.partitions_of(open.producer.id)) {
    if (!added.has_records()) continue;
    if (Hold& hold = holds_[added.partition]; hold.by == nullptr || added.first < hold.from)
      hold = {&open, added.first};
  }
}

// A consumer may have committed the offset of the previous transaction's marker. A group beyond the transaction's
// first offset reads uncommitted messages, and is not held back.
const state::OpenTransaction* TopicRules::holder_of(const state::CommittedOffset& offset) const {
  const auto hold = holds_.find(offset.part);
  if (hold == holds_.end()) return nullptr;
  return offset.next == hold->second.from || offset.next + 1 == hold->second.from ? hold->second.by : nullptr;
}

// The time of the last commit would not do, because a stuck consumer may commit the same offset again and again.
Time TopicRules::unchanged_since(const state::ConsumerGroup& group,
                                 const state::CommittedOffset& offset) const {
  const auto known = history_.standstills.find(group.name());
  if (known == history_.standstills.end()) return now_;
  const auto standstill = known->second.find(offset.part);
  if (standstill == known->second.end() || standstill->second.offset != offset.next) return now_;
  return standstill->second.since;
}

void TopicRules::follow(const state::ConsumerGroup& group, History& next) const {
  group.visit_places([&](const state::CommittedOffset& offset) {
    const Partition* partition = find(offset.part);
    // Waiting for a transaction does not count, or the group would look stuck as soon as that has ended.
    if (partition != nullptr && partition->kept_from(offset.next) > 0 && holder_of(offset) == nullptr)
      next.standstills[group.name()][offset.part] = {offset.next, unchanged_since(group, offset)};
  });
}

Problem TopicRules::about(const state::OpenTransaction& open, const Partition& partition,
                          const Report& report) const {
  const bool may_name = !service::refuse_transactional_id(report.query().grant, open.id);
  return {.kind = Kind::old_transaction,
          .summary = (may_name ? "the transaction " + open.id : "a transaction") + " has been open for " +
                     age_in_words(age_of(open)) + ", and holds back partition " + number_of(partition) +
                     " of " + topic_of(partition),
          .advice = may_name ? "Restart its producer. If that is gone, abort the transaction, which discards "
                               "only its own messages:"
                             : "Ask an operator to find its producer, or to abort it.",
          .command = may_name ? command_on("transactions abort", open.id) : "",
          .topic = topic_of(partition)};
}

void TopicRules::check(const state::OpenTransaction& open, Report& report) const {
  std::map<std::size_t, const Partition*> first_of_topic;
  for (const state::AddedPartition& added : facts_.transactions.partitions_of(open.producer.id)) {
    const Partition* partition = find(added.partition);
    if (partition == nullptr || !added.has_records()) continue;
    const bool holds_others = partition->kept_from(added.first) > 0;
    if (report.has_lasted(age_of(open), holds_others ? stalled_after : abandoned_after))
      first_of_topic.try_emplace(partition->topic, partition);
  }
  for (const auto& [topic, partition] : first_of_topic) report.add(about(open, *partition, report));
}

std::optional<Problem> TopicRules::stall_of(const state::ConsumerGroup& group,
                                            const state::CommittedOffset& offset, const Partition& partition,
                                            const Report& report) const {
  const std::uint64_t lag = partition.kept_from(offset.next);
  if (lag == 0) return std::nullopt;
  if (const state::OpenTransaction* holder = holder_of(offset)) {
    if (!report.has_lasted(age_of(*holder), stalled_after)) return std::nullopt;
    Problem problem = about(*holder, partition, report);
    problem.kind = Kind::stalled_group;
    problem.summary.insert(0, "the group " + group.name() + " cannot advance: ");
    return problem;
  }
  const milliseconds age = time_between(unchanged_since(group, offset), now_);
  const bool has_consumers = group.members() > 0;
  if (!report.has_lasted(age, has_consumers ? stalled_after : abandoned_after)) return std::nullopt;
  return Problem{.kind = Kind::stalled_group,
                 .summary = "the group " + group.name() + " has stayed at offset " +
                            std::to_string(offset.next) + " in partition " + number_of(partition) + " of " +
                            topic_of(partition) + " for " + age_in_words(age) + ", with a lag of " +
                            std::to_string(lag) + (has_consumers ? "" : " and no Kafka consumer"),
                 .advice = has_consumers ? "Check the consumer's log. If it fails on that message, stop the "
                                           "consumers and skip the message:"
                                         : "Start or repair its consumers. If the whole group is unused, "
                                           "delete its offsets in all topics:",
                 .command = command_on("group", group.name(),
                                       has_consumers ? "--topic " + topic_of(partition) + " --partition " +
                                                           number_of(partition) + " --shift +1"
                                                     : "--remove"),
                 .topic = topic_of(partition)};
}

// A token sees these clients on the same terms as the group's members.
void TopicRules::check_waiting(const state::ConsumerGroup& group, Report& report) const {
  std::string clients;
  for (const std::string& client : service::waiting_clients_of(group))
    clients += (clients.empty() ? "" : ", ") + client;
  if (clients.empty()) return;
  const service::GrantPtr& grant = report.query().grant;
  const auto name_topic = [this](PartitionId id) {
    return find(id) == nullptr ? std::nullopt : std::optional<std::string_view>(topic_of(*find(id)));
  };
  if (service::refuse(grant, access::Right::operate) &&
      (service::refuse(grant, access::Right::read) ||
       service::refuse_partitions(grant, service::partitions_read_by(&group), name_topic)))
    return;
  report.add({.kind = Kind::waiting_consumers,
              .summary = "these consumers wait to join the group " + group.name() +
                         ", because its members use the other group.protocol: " + clients,
              .advice = "Give all its consumers the same group.protocol. The waiting ones take over when the "
                        "last of these members has left:",
              .command = command_on("group", group.name()),
              .group = group.name()});
}

// A group has at most one problem of each kind for each topic.
void TopicRules::check(const state::ConsumerGroup& group, Report& report) const {
  check_waiting(group, report);
  std::map<std::size_t, bool> is_stalled;
  std::map<std::size_t, std::pair<const Partition*, std::uint64_t>> losses;
  group.visit_places([&](const state::CommittedOffset& offset) {
    const Partition* partition = find(offset.part);
    if (partition == nullptr) return;
    if (const std::uint64_t lost = partition->gaps.count(offset.next, partition->deleted_end)) {
      losses.try_emplace(partition->topic, partition, 0).first->second.second += lost;
    } else if (auto stall = is_stalled[partition->topic] ? std::nullopt
                                                         : stall_of(group, offset, *partition, report)) {
      is_stalled[partition->topic] = true;
      stall->group = group.name();
      report.add(*std::move(stall));
    }
  });
  for (const auto& [index, loss] : losses) {
    const std::string& topic = topic_of(*loss.first);
    report.add({.kind = Kind::lost_messages,
                .summary = "the group " + group.name() + " has lost " + plural(loss.second, "message") +
                           " of " + topic + ", deleted before the group read them",
                .advice = "Lengthen the topic's retention, or add consumers. To go on with the oldest "
                          "message that is left:",
                .command = command_on(
                    "group", group.name(),
                    "--topic " + topic + " --partition " + number_of(*loss.first) + " --to earliest"),
                .topic = topic,
                .group = group.name()});
  }
}

}  // namespace

void follow_groups(const TopicFacts& facts, const History& before, Time now, History& next) {
  const TopicRules rules(facts, before, now);
  facts.groups.visit([&](const state::ConsumerGroup& group) { rules.follow(group, next); });
}

void check_topics(const TopicFacts& facts, const History& history, Time now, Report& report) {
  const TopicRules rules(facts, history, now);
  facts.transactions.visit_open([&](const auto& open) { return rules.check(open, report), true; });
  const std::string& wanted = report.query().group;
  facts.groups.visit([&](const state::ConsumerGroup& group) {
    if (wanted.empty() || wanted == group.name()) rules.check(group, report);
  });
}

}  // namespace bellwether::problems
