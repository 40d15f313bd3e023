// These scenarios cover where a compaction pass ends (docs/internals/compaction.md). The simulator's messages have no keys, so
// each batch stands for one value, and its number of messages names the key.
#include <algorithm>
#include <map>
#include <set>

#include "compaction/schedule.hpp"
#include "scenarios/questions.hpp"
#include "world/topic_load.hpp"

namespace bellwether::simulation {
namespace {

constexpr std::uint32_t user_keys = 8;
// One value of each key is enough for a pass to be due.
constexpr std::uint32_t messages_of_first_key = compaction::new_bytes_min / user_keys / sizeof(Tag);

// Three members have a compacted topic with default settings.
struct CompactionStage : Stage {
  explicit CompactionStage(const Life& life) : Stage(quick(shape_of(life, 3)), false) {
    load.append("users", messages_of_first_key);
    wait_until([this] { return topics().find("users") != nullptr; }, 10, "the topic is created");
    load.set_cleanup_policy("users", "compact");
    wait_until([this] { return topic().policy.compacts; }, 10, "the topic is compacted");
  }

  const state::Topics& topics() { return replica(leader).decided_state().logs(); }
  const state::Topic& topic() { return *topics().find("users"); }
  const state::Partition& partition() { return *topics().find(topic().partitions.front()); }

  void write_keys_from(std::uint32_t first) {
    for (std::uint32_t key = first; key < user_keys; ++key) {
      const Offset next = partition().next;
      load.append("users", messages_of_first_key + key);
      wait_until([&] { return partition().next > next; }, 10, "the value is stored");
    }
  }

  std::vector<StoredBatch> batches_before(Offset end) {
    std::vector<StoredBatch> batches;
    for (const PartitionId id : {partition().old_copy.id, partition().id}) {
      for (const StoredBatch& batch : cluster.history().batches_of(id)) {
        if (batch.offset < end && partition().range_at(batch.offset).id == id) batches.push_back(batch);
      }
    }
    return batches;
  }

  std::size_t keys_before(Offset end) {
    std::set<std::uint32_t> keys;
    for (const StoredBatch& batch : batches_before(end)) keys.insert(batch.count);
    return keys.size();
  }

  void ask_to_copy(const PassEntry& entry) {
    Question question;
    question.what = "copy";
    question.ask = [entry](replication::Replica& member, replication::RequestId request) {
      member.copy(request, {entry});
    };
    question.hear = [](const replication::Answer&) {};
    cluster.ask(leader, std::move(question));
  }

  // Runs the pass that the schedule asks for, if any.
  void compact() {
    const std::uint64_t now_ms = replica(leader).agreed_ms();
    Offset end = partition().next;
    for (const auto& [from, since_ms] : compaction::end_searches(partition(), topic(), now_ms)) {
      for (const StoredBatch& batch : batches_before(end)) {
        if (batch.next() > from && batch.time_ms >= since_ms) end = std::min(end, batch.offset);
      }
    }
    if (!compaction::is_due(partition(), topic().policy, end, now_ms)) return;
    ask_to_copy(compaction::begin_pass(partition(), end, now_ms));
    wait_until([this] { return partition().new_copy.exists(); }, 10, "the pass begins");
    const std::vector<StoredBatch> batches = batches_before(end);
    std::map<std::uint32_t, Offset> latest;
    for (const StoredBatch& batch : batches) latest[batch.count] = batch.offset;
    const PartitionId copy = partition().new_copy.id;
    PassEntry entry{{.groups = {}, .step = PassStep{partition().id, copy, 0, end, now_ms}}};
    for (const StoredBatch& batch : batches) {
      if (latest[batch.count] != batch.offset) continue;
      entry.batch.groups.push_back(copy_of(batch, copy));
      entry.messages.push_back(batch.bytes);
    }
    ask_to_copy(entry);
    wait_until([&] { return partition().old_copy.id == copy; }, 10, "the pass ends");
  }

  TopicLoad load{cluster, cluster.shape.life.seed};
  NodeId leader = steady_leader(12);
};

// A pass over the newest messages removed values whose replacements lay beyond the end offset of a consumer.
void a_consumer_finds_every_key_before_its_end_offset(const Life& life) {
  CompactionStage stage(life);
  for (const bool changes_leader : {false, true}) {
    stage.write_keys_from(0);
    stage.write_keys_from(0);
    for (const NodeId id : stage.cluster.ids())
      stage.cluster.machine(id).wall_ahead_ms += 2 * compaction::spared_ms_max;
    stage.cluster.run_for(rounds(70));
    const Offset end = stage.partition().next;
    stage.write_keys_from(user_keys / 2);
    if (changes_leader) {
      stage.cluster.crash(stage.leader);
      stage.leader = stage.steady_leader(12);
    }
    stage.compact();
    stage.expect(stage.keys_before(end) == user_keys, "RT14: the consumer gets every key");
    stage.expect(stage.batches_before(end).size() == user_keys, "RT14: the older messages are compacted");
  }
}

}  // namespace

std::vector<Scenario> compaction_scenarios() {
  return {
      {"read-to-end-offset", "RT14", "a consumer finds every key before its end offset",
       a_consumer_finds_every_key_before_its_end_offset},
  };
}

}  // namespace bellwether::simulation
