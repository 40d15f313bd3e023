// The problems of transactions and groups.
#include <algorithm>
#include <limits>
#include <set>
#include <unordered_map>

#include "api/problems/failing_jobs.hpp"
#include "api/problems/queue_rules.hpp"
#include "api/problems/rules.hpp"
#include "base/printable.hpp"
#include "protocol/group_configs.hpp"
#include "service/waiting_clients.hpp"
#include "state/group_progress.hpp"

namespace bellwether::problems {
namespace {

using Partition = state::TopicsView::Partition;
using std::chrono::milliseconds;

// This offset marks the standstill of a partition that has got messages, and has no commit.
constexpr Offset never_committed = std::numeric_limits<Offset>::max();
constexpr std::size_t news_max = 20;
constexpr const char* dropped_topic_advice =
    "If the group no longer needs the topic, delete its offsets there, which loses the record of what it has "
    "read:";

// HTTP workers are no members, so a share group without any may be running jobs, too.
milliseconds allowed_standstill(const state::ConsumerGroup& group, bool is_dropped) {
  const milliseconds with_workers =
      stalled_after + (group.is_share() ? longest_quiet_of(group) : milliseconds(0));
  return group.members() == 0 || is_dropped ? std::max<milliseconds>(abandoned_after, with_workers)
                                            : with_workers;
}

struct TopicLosses {
  const Partition* partition = nullptr;
  std::uint64_t lost = 0;
  std::uint64_t skipped = 0;
  std::uint64_t dead_letters = 0;
};

// Tools leave thousands of groups behind, which would bury the other problems. So only the first few groups without
// members count singly for each topic, and one problem stands for the rest.
class IdleLosses {
 public:
  void add(Problem loss, Report& report) {
    if (report.is_silenced(loss.kind, loss.group, loss.age)) return report.add(std::move(loss));
    auto& [count, last] = by_topic_[loss.topic];
    if (++count < listed_max) return report.add(std::move(loss));
    if (count == listed_max) last = std::move(loss);
  }

  void finish(Report& report) {
    for (auto& [topic, losses] : by_topic_) {
      auto& [count, last] = losses;
      if (count > listed_max)
        last.summary +=
            "; the same goes for " + plural(count - listed_max, "more group") + " without members";
      if (count >= listed_max) report.add(std::move(last));
    }
  }

 private:
  static constexpr std::uint64_t listed_max = 5;
  std::map<std::string, std::pair<std::uint64_t, Problem>> by_topic_;
};

class TopicRules {
 public:
  TopicRules(const TopicFacts& facts, const History& history, Time now)
      : facts_(facts),
        history_(history),
        now_(now),
        lags_(facts.topics),
        lost_letters_(facts.groups, facts.topics) {
    facts.transactions.visit_open([this](const auto& open) { return note_holds(open), true; });
  }

  void follow(const state::ConsumerGroup& group, History& next) const;
  void check(const state::OpenTransaction& open, Report& report) const;
  void check(const state::ConsumerGroup& group, IdleLosses& idle, Report& report) const;

 private:
  // The oldest open transaction of a partition holds back everything from this offset on.
  struct Hold {
    const state::OpenTransaction* by = nullptr;
    Offset from = 0;
  };

  const Partition* find(PartitionId id) const { return lags_.find(id); }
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
  const state::OpenTransaction* holder_of(const state::ConsumerGroup& group,
                                          const state::CommittedOffset& offset) const;
  // Returns the group's offsets. In an assigned topic, a partition without a commit counts from its oldest message.
  std::vector<state::CommittedOffset> positions_of(const state::ConsumerGroup& group,
                                                   const std::set<std::size_t>& assigned) const;
  History::Standstill standstill_of(const state::ConsumerGroup& group, const Partition& partition) const;
  void follow_loss(const state::ConsumerGroup& group, const state::CommittedOffset& offset,
                   const Partition& partition, History& next) const;
  void advise(const state::ConsumerGroup& group, const state::CommittedOffset& offset,
              const Partition& partition, bool is_dropped, Problem& stall) const;
  Problem loss_of(const state::ConsumerGroup& group, const Partition& partition, std::uint64_t messages,
                  bool is_dropped) const;
  Problem about(const state::OpenTransaction& open, const Partition& partition, const Report& report) const;
  std::optional<Problem> stall_of(const state::ConsumerGroup& group, const state::CommittedOffset& offset,
                                  const Partition& partition, bool is_dropped, Time progress_at,
                                  const Report& report) const;
  std::optional<Problem> hung_job_of(const state::ConsumerGroup& group, const state::CommittedOffset& start,
                                     const Partition& partition, const History::Standstill& standstill,
                                     const Report& report) const;

  // Assignments may name far more partitions than there can be committed offsets, so only so many are followed.
  mutable std::uint64_t uncommitted_left_ = state::GroupLimits().places_max;
  const TopicFacts& facts_;
  const History& history_;
  const Time now_;
  const state::TopicsView::Lags lags_;
  const state::LostLetters lost_letters_;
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
const state::OpenTransaction* TopicRules::holder_of(const state::ConsumerGroup& group,
                                                    const state::CommittedOffset& offset) const {
  const auto hold = holds_.find(offset.part);
  if (hold == holds_.end()) return nullptr;
  if (group.is_share() && !ShareSettings(group.configs()).reads_committed) return nullptr;
  return offset.next == hold->second.from || offset.next + 1 == hold->second.from ? hold->second.by : nullptr;
}

std::vector<state::CommittedOffset> TopicRules::positions_of(const state::ConsumerGroup& group,
                                                             const std::set<std::size_t>& assigned) const {
  std::vector<state::CommittedOffset> positions;
  group.visit_places([&](const state::CommittedOffset& offset) {
    if (find(offset.part) != nullptr) positions.push_back(offset);
  });
  for (const std::size_t topic : assigned) {
    for (const Partition& partition : facts_.topics.partitions_of(facts_.topics.topics()[topic])) {
      if (uncommitted_left_ == 0) return positions;
      if (group.find(partition.id) != nullptr) continue;
      --uncommitted_left_;
      positions.push_back({partition.id, partition.first, nullptr});
    }
  }
  return positions;
}

// The time of the last commit would not do, because a stuck consumer may commit the same offset again and again.
History::Standstill TopicRules::standstill_of(const state::ConsumerGroup& group,
                                              const Partition& partition) const {
  const state::CommittedOffset* committed = group.find(partition.id);
  History::Standstill fresh{committed != nullptr ? committed->next : partition.committed_end, now_,
                            committed == nullptr};
  if (committed != nullptr && group.is_share())
    fresh.window_hash = std::hash<std::string_view>()(committed->text());
  if (committed != nullptr && group.is_share() && is_overtaken(group, *committed))
    fresh.overtaken_since = now_;
  const auto known = history_.standstills.find(group.name());
  if (known == history_.standstills.end() || !known->second.contains(partition.id)) return fresh;
  const History::Standstill& before = known->second.at(partition.id);
  if (before.offset == fresh.offset && fresh.overtaken_since && before.overtaken_since)
    fresh.overtaken_since = before.overtaken_since;
  if (before.offset == fresh.offset && before.is_quiet == fresh.is_quiet &&
      before.window_hash == fresh.window_hash) {
    fresh.since = before.since;
    return fresh;
  }
  if (committed != nullptr) return fresh;
  return {never_committed, before.offset == never_committed ? before.since : now_};
}

// A loss is logged when it begins, and with its total when the group goes on.
void TopicRules::follow_loss(const state::ConsumerGroup& group, const state::CommittedOffset& offset,
                             const Partition& partition, History& next) const {
  const std::pair key(group.name(), offset.part);
  const bool was_losing = history_.losses.contains(key);
  const bool is_losing = partition.gaps.count(offset.next, partition.deleted_end) > 0;
  History::Loss loss = was_losing ? history_.losses.at(key) : History::Loss();
  if (is_losing) {
    const std::uint64_t more =
        partition.gaps.count(std::max(offset.next, loss.counted_end), partition.deleted_end);
    next.losses[key] = loss = {std::max(loss.counted_end, partition.deleted_end), loss.messages + more};
    next.lost_messages += more;
  }
  if (is_losing == was_losing || next.news.size() >= news_max) return;
  next.news.push_back("the group " + printable(group.name()) +
                      (is_losing ? " has lost " : " goes on after losing ") +
                      plural(loss.messages, "message") + " in partition " + number_of(partition) + " of " +
                      topic_of(partition) + ", deleted before the group read them");
}

void TopicRules::follow(const state::ConsumerGroup& group, History& next) const {
  if (is_redrive_group(group, facts_.groups)) return;
  follow_failing_jobs(group, facts_, lags_, history_, now_, next);
  follow_lost_letters(group, lost_letters_, history_, next);
  std::set<std::size_t> topics;
  for (const state::CommittedOffset& offset : positions_of(group, lags_.assigned_to(group))) {
    const Partition& partition = *find(offset.part);
    if (group.is_share() && topics.insert(partition.topic).second)
      next.queue_progress.insert(progress_of(group, facts_.topics, partition.topic, history_, now_));
    if (!group.is_share()) {
      follow_loss(group, offset, partition, next);
    } else if (const auto lost = lost_jobs_of(group, offset, partition, history_, now_, &next.lost_messages);
               lost.lost.total + lost.skipped.total + lost.dead_letters.total > 0) {
      next.lost_jobs[{group.name(), offset.part}] = lost;
    }
    // Waiting for a transaction does not count, or the group would look stuck as soon as that has ended.
    if (awaits_progress(group, offset, partition) && holder_of(group, offset) == nullptr) {
      next.standstills[group.name()][offset.part] = standstill_of(group, partition);
    } else if (group.find(offset.part) == nullptr) {
      next.standstills[group.name()][offset.part] = {partition.committed_end, now_, true};
    }
  }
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
          .topic = topic_of(partition),
          .inspect = "bellwetherctl transactions",
          .age = age_of(open)};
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

void TopicRules::advise(const state::ConsumerGroup& group, const state::CommittedOffset& offset,
                        const Partition& partition, bool is_dropped, Problem& stall) const {
  if ((group.is_share() && group.members() > 0) || may_have_http_workers(group, facts_))
    return advise_workers(group, offset, partition, is_dropped, stall);
  if (advise_resuming(group, stall)) return;
  std::string flags = "--topic " + topic_of(partition);
  if (group.members() == 0) {
    stall.summary += " and no Kafka consumer";
    stall.advice = std::string("Start or repair its ") + (group.is_share() ? "workers" : "consumers") +
                   ". If the whole group is unused, delete its offsets in all topics, which loses the record "
                   "of what it has read:";
    flags = "--remove";
  } else if (is_dropped) {
    stall.summary += ", and none of its consumers is assigned that topic";
    stall.advice = dropped_topic_advice;
    flags += " --remove";
  } else {
    const bool has_commit = group.find(offset.part) != nullptr;
    if (!has_commit) stall.summary += " and no commit yet";
    stall.advice =
        "Check the consumer's log. If it fails on that message, stop the consumers and skip the message, "
        "which is then lost to this group:";
    flags += " --partition " + number_of(partition) +
             (has_commit ? " --shift +1" : " --create --to " + std::to_string(offset.next + 1));
  }
  stall.command = command_on("group", group.name(), flags);
}

// A window that counts unfinished jobs goes on past a job that hangs, so its start is the only sign of that job (QU17).
std::optional<Problem> TopicRules::hung_job_of(const state::ConsumerGroup& group,
                                               const state::CommittedOffset& start,
                                               const Partition& partition,
                                               const History::Standstill& standstill,
                                               const Report& report) const {
  if (!standstill.overtaken_since || repeating_jobs_of(group, start, partition).first == start.next)
    return std::nullopt;
  const milliseconds age = time_between(*standstill.overtaken_since, now_);
  if (!report.has_lasted(age, longest_job_of(group) + stalled_after)) return std::nullopt;
  Problem stall{.kind = Kind::stalled_group,
                .summary = "the group " + group.name() + " has not finished the job at offset " +
                           std::to_string(start.next) + " in partition " + number_of(partition) + " of " +
                           topic_of(partition) + " for " + age_in_words(age) +
                           ", although later jobs are done",
                .advice = "",
                .topic = topic_of(partition),
                .age = age};
  advise_workers(group, start, partition, false, stall);
  return stall;
}

// `progress_at` is when a share group has last made progress in any partition of the topic.
std::optional<Problem> TopicRules::stall_of(const state::ConsumerGroup& group,
                                            const state::CommittedOffset& offset, const Partition& partition,
                                            bool is_dropped, Time progress_at, const Report& report) const {
  const std::uint64_t lag = state::lag_of(group, offset, partition);
  if (!awaits_progress(group, offset, partition)) return std::nullopt;
  if (const state::OpenTransaction* holder = holder_of(group, offset)) {
    if (!report.has_lasted(age_of(*holder), stalled_after)) return std::nullopt;
    if (report.is_silenced(Kind::old_transaction, topic_of(partition), age_of(*holder))) return std::nullopt;
    Problem problem = about(*holder, partition, report);
    problem.kind = Kind::stalled_group;
    problem.summary.insert(0, "the group " + group.name() + " cannot advance: ");
    return problem;
  }
  const History::Standstill standstill = standstill_of(group, partition);
  // The partitions of a share group take turns, so a busy group leaves each of them alone for a while.
  const bool awaits_turn =
      group.is_share() && !is_dropped && progress_at > standstill.since && !has_full_window(group, offset);
  const milliseconds age = time_between(awaits_turn ? progress_at : standstill.since, now_);
  const milliseconds allowed = allowed_standstill(group, is_dropped);
  if (!report.has_lasted(age, standstill.is_quiet ? uncommitted_after : allowed))
    return hung_job_of(group, offset, partition, standstill, report);
  Problem stall{.kind = Kind::stalled_group,
                .summary = "the group " + group.name() + " has stayed at offset " +
                           std::to_string(offset.next) + " in partition " + number_of(partition) + " of " +
                           topic_of(partition) + " for " + age_in_words(age) + ", with a lag of " +
                           std::to_string(lag),
                .advice = "",
                .topic = topic_of(partition),
                .inspect = command_on("group", group.name()),
                .age = age};
  advise(group, offset, partition, is_dropped, stall);
  return stall;
}

Problem TopicRules::loss_of(const state::ConsumerGroup& group, const Partition& partition,
                            std::uint64_t messages, bool is_dropped) const {
  const std::string& topic = topic_of(partition);
  if (group.is_share()) return problem_of_lost_jobs(group, topic, messages);
  const std::string flags =
      is_dropped ? " --remove" : " --partition " + number_of(partition) + " --to earliest";
  return {.kind = Kind::lost_messages,
          .summary = "the group " + group.name() + " has lost " + plural(messages, "message") + " of " +
                     topic + ", deleted before the group read them",
          .advice = is_dropped ? dropped_topic_advice
                               : "Lengthen the topic's retention, or add consumers. To go on with the oldest "
                                 "message that is left:",
          .command = command_on("group", group.name(), "--topic " + topic + flags),
          .topic = topic,
          .group = group.name(),
          .inspect = command_on("group", group.name())};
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
  const bool is_hidden = service::refuse(grant, access::Right::operate) &&
                         (service::refuse(grant, access::Right::monitor) ||
                          service::refuse_partitions(grant, access::Right::monitor,
                                                     service::partitions_read_by(&group), name_topic));
  report.add({.kind = Kind::waiting_consumers,
              .summary = "these consumers wait to join the group " + group.name() +
                         ", because its members use the other group.protocol: " + clients,
              .advice = "Give all its consumers the same group.protocol. The waiting ones take over when the "
                        "last of these members has left:",
              .command = command_on("group", group.name()),
              .group = group.name(),
              .is_hidden = is_hidden});
}

// A group has at most one problem of each kind for each topic. The longest stall counts, because a silence may allow the shorter ones.
void TopicRules::check(const state::ConsumerGroup& group, IdleLosses& idle, Report& report) const {
  group.is_share() ? check_dead_letters(group, facts_, report) : check_waiting(group, report);
  check_expiring_locks(group, facts_, report);
  check_failing_jobs(group, facts_, lags_, history_, now_, report);
  const std::set<std::size_t> assigned = lags_.assigned_to(group);
  check_lost_letters(group, lost_letters_, report);
  // The letters that a redrive has missed are reported for their share group.
  if (is_redrive_group(group, facts_.groups)) return;
  std::map<std::size_t, Time> progress;
  std::map<std::size_t, Problem> stalls;
  std::map<std::size_t, TopicLosses> losses;
  for (const state::CommittedOffset& offset : positions_of(group, assigned)) {
    const Partition& partition = *find(offset.part);
    const bool is_dropped = !assigned.empty() && !assigned.contains(partition.topic);
    const std::uint64_t deleted = state::deleted_unfinished(group, offset, partition);
    const auto jobs =
        group.is_share() ? lost_jobs_of(group, offset, partition, history_, now_) : History::LostJobs();
    const std::uint64_t lost = group.is_share() ? jobs.lost.recent : deleted;
    if (lost + jobs.skipped.recent + jobs.dead_letters.recent > 0) {
      TopicLosses& sum = losses.try_emplace(partition.topic, TopicLosses{&partition}).first->second;
      sum.lost += lost;
      sum.skipped += jobs.skipped.recent;
      sum.dead_letters += jobs.dead_letters.recent;
    }
    if (deleted > 0 && lost > 0) continue;
    if (group.is_share() && !progress.contains(partition.topic))
      progress[partition.topic] =
          progress_of(group, facts_.topics, partition.topic, history_, now_).second.at;
    if (auto stall = stall_of(group, offset, partition, is_dropped, progress[partition.topic], report)) {
      if (!stalls.contains(partition.topic) || stall->age > stalls.at(partition.topic).age)
        stalls[partition.topic] = *std::move(stall);
    }
  }
  for (auto& [index, stall] : stalls) {
    stall.group = group.name();
    stall.is_idle = group.members() == 0;
    stall.group_change_number = group.change_number();
    report.add(std::move(stall));
  }
  for (const auto& [index, loss] : losses) {
    check_failed_jobs(group, topic_of(*loss.partition), loss.skipped, loss.dead_letters, facts_, report);
    if (loss.lost == 0) continue;
    Problem problem =
        loss_of(group, *loss.partition, loss.lost, !assigned.empty() && !assigned.contains(index));
    problem.is_idle = group.members() == 0;
    problem.group_change_number = group.change_number();
    problem.is_idle ? idle.add(std::move(problem), report) : report.add(std::move(problem));
  }
}

}  // namespace

void follow_groups(const TopicFacts& facts, const History& before, Time now, History& next) {
  const TopicRules rules(facts, before, now);
  next.has_seen_groups = true;
  next.lost_messages = before.lost_messages;
  facts.groups.visit([&](const state::ConsumerGroup& group) { rules.follow(group, next); });
}

void check_topics(const TopicFacts& facts, const History& history, Time now, Report& report) {
  const TopicRules rules(facts, history, now);
  facts.transactions.visit_open([&](const auto& open) { return rules.check(open, report), true; });
  const std::string& wanted = report.query().group;
  IdleLosses idle;
  facts.groups.visit([&](const state::ConsumerGroup& group) {
    if (wanted.empty() || wanted == group.name()) rules.check(group, idle, report);
  });
  idle.finish(report);
}

}  // namespace bellwether::problems
