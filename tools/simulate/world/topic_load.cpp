#include "world/topic_load.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::simulation {

void TopicLoad::ask(Question question) {
  const auto leaders = cluster_.leaders();
  if (leaders.empty()) return;
  const NodeId leader = random_.pick(leaders);
  question.hear = [](const replication::Answer&) {};
  cluster_.ask(leader, std::move(question));
}

void TopicLoad::append(const std::string& topic, std::uint32_t messages) {
  ask(append_to_question(cluster_, {.log = topic}, {.count = messages}, cluster_.next_tag(), {}));
}

void TopicLoad::change(ChangeTopicRequest request) {
  request.id = cluster_.history().logs().id_of(request.log);
  if (request.id != no_log_id) ask(change_topic_question(cluster_, request, {}));
}

void TopicLoad::trim(const std::string& topic, Offset kept) {
  const auto partition = cluster_.history().logs().part_of(topic, 0);
  if (!partition || cluster_.history().batches_of(*partition).empty()) return;
  const Offset next = cluster_.history().batches_of(*partition).back().next();
  change({.action = ChangeTopicRequest::Action::trim, .log = topic, .firsts = {next - std::min(next, kept)}});
}

void TopicLoad::set_cleanup_policy(const std::string& topic, const std::string& policy) {
  change({.action = ChangeTopicRequest::Action::set,
          .log = topic,
          .config_edits = "cleanup.policy=" + policy + "\n"});
}

void TopicLoad::do_something(bool compacts) {
  const double kind = random_.real();
  if (kind < 0.3) {
    append("short", static_cast<std::uint32_t>(1 + random_.below(40)));
  } else if (kind < 0.65) {
    const char* topic = random_.one_of({"long", "deleted", "compacted"});
    append(topic, static_cast<std::uint32_t>(1 + random_.below(12)));
  } else if (kind < 0.72) {
    trim("short", random_.below(50));
  } else if (kind < 0.74) {
    const char* topic = random_.one_of({"long", "messages", "messages", "compacted"});
    trim(topic, random_.below(100));
  } else if (kind < 0.755) {
    change({.action = ChangeTopicRequest::Action::remove, .log = "deleted"});
  } else if (compacts && kind < 0.8) {
    set_cleanup_policy("compacted", random_.chance(0.8) ? "compact,delete" : "delete");
  } else if (compacts) {
    copy("compacted");
  }
}

// A step may be outdated when it arrives, and the leader then has to ignore it (RT15).
void TopicLoad::copy(const std::string& topic) {
  const Machine* leader = cluster_.settled_leader();
  if (leader == nullptr) return;
  const state::Topics& topics = leader->replica->decided_state().logs();
  const state::Topic* stored_topic = topics.find(topic);
  if (stored_topic == nullptr || !stored_topic->policy.compacts) return;
  Question question;
  question.what = "copy";
  question.ask = [step = next_step(*topics.find(stored_topic->partitions.front()))](
                     replication::Replica& replica, replication::RequestId request) {
    replica.copy(request, {step});
  };
  ask(std::move(question));
}

PassEntry TopicLoad::next_step(const state::Partition& partition) {
  PassEntry entry;
  PassStep& step = entry.batch.step.emplace(
      PassStep{partition.id, partition.new_copy.id, partition.old_copy.end, partition.last_stable_offset()});
  if (step.begins()) return entry;
  step.from = partition.new_copy.end;
  const state::StoredRange range = partition.range_at(step.from);
  step.to = std::min(range.end, partition.pass_end);
  for (const StoredBatch& batch : cluster_.history().batches_of(range.id)) {
    if (batch.next() <= std::max(range.first, partition.first) || batch.offset >= step.to ||
        random_.chance(0.4))
      continue;
    entry.batch.groups.push_back(copy_of(batch, step.generation));
    entry.messages.push_back(batch.bytes);
    if (entry.messages.size() == 3) step.to = batch.next();
  }
  return entry;
}

}  // namespace bellwether::simulation
