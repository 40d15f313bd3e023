// These scenarios cover the shares of the disk (docs/internals/shares.md). The simulator's messages are tiny, so each survey
// adds a size that the scenario has chosen to what a topic has really got.
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "compaction/schedule.hpp"
#include "replication/disk_shares.hpp"
#include "scenarios/questions.hpp"
#include "world/topic_clients.hpp"

namespace bellwether::simulation {
namespace {

using limits::mib;

// The largest topic may take 2,000 MiB of this, since it has to leave 100 MiB.
constexpr std::uint64_t disk_for_messages = 2'100 * mib;
constexpr std::uint64_t largest_share = 2'000 * mib;
// Each message of the simulator has this size.
constexpr std::uint64_t bytes_of_one_message = 12;

Shape shape_with_limits(const Life& life, std::uint64_t voters, std::vector<PrefixLimit> limits) {
  Shape shape = quick(shape_of(life, voters));
  shape.prefix_limits = std::move(limits);
  return shape;
}

// All disks have the same size and little space left, unless a scenario changes that.
struct ShareStage : Stage {
  explicit ShareStage(const Life& life, std::uint64_t voters = 3, std::vector<PrefixLimit> limits = {})
      : Stage(shape_with_limits(life, voters, std::move(limits)), false) {
    steady_leader();
    survey();
  }

  const state::Topics& topics() { return replica(leader).decided_state().logs(); }

  // Does what the cleaner and the heartbeats do for a real member. A cleaner may have read undecided entries.
  void survey(NodeId id, bool reads_undecided = false) {
    cluster.step(id, [this, id, reads_undecided](replication::Replica& member) {
      const state::Topics& known = (reads_undecided ? member.tail_state() : member.decided_state()).logs();
      replication::DiskSurvey found;
      found.newest_to = reads_undecided ? member.last() : member.decided();
      for (const auto& [topic, bytes] : replication::appended_bytes_of(known))
        found.topics[topic].live_bytes = bytes + chosen_bytes[known.find(topic)->name];
      member.on_survey(std::move(found));
      member.on_capacity(with_large_disk.contains(id) ? 100 * disk_for_messages : disk_for_messages);
      for (const NodeId other : cluster.ids())
        member.on_scarce_space(other, !with_large_disk.contains(other));
    });
  }
  void survey() {
    for (const NodeId id : cluster.running()) survey(id);
  }
  void let_hold(const std::string& topic, std::uint64_t bytes) {
    chosen_bytes[topic] = bytes;
    cluster.run_for(rounds(2));
    survey();
  }

  Heard answer_to(Question question) {
    const auto heard = std::make_shared<Heard>();
    question.hear = [heard](const replication::Answer& answer) { *heard = answer; };
    cluster.ask(leader, std::move(question));
    wait_until([&] { return heard->has_value(); }, 14, "the leader responds");
    return *heard;
  }
  Heard append(const std::string& topic, const Group& group = {.count = 1}, Tag tag = 0) {
    return answer_to(append_to_question(cluster, {.log = topic, .part = 0}, group,
                                        tag == 0 ? cluster.next_tag() : tag, {}));
  }
  Heard append_dead_letter(const std::string& topic) {
    const Tag tag = cluster.next_tag();
    Question question = append_to_question(cluster, {.log = topic}, {.count = 1}, tag, {});
    question.ask = [to = Destination{.log = topic}, tag](replication::Replica& member,
                                                         replication::RequestId request) {
      member.append(request, {.count = 1, .bytes = bytes_of_one_message}, messages_with(tag, 1),
                    {.to = &to, .is_dead_letter = true});
    };
    return answer_to(std::move(question));
  }
  void change(const ChangeTopicRequest& request) {
    expect(!refusal(answer_to(change_topic_question(cluster, request, {}))), "the topic is changed");
  }
  void create(const std::string& topic, const std::string& configs = {}) {
    change({.action = ChangeTopicRequest::Action::make, .log = topic, .config_edits = configs});
  }
  bool is_refused(const std::string& topic) { return refusal(append(topic)) == ErrorCode::disk_full; }
  void fail_over() {
    cluster.crash(leader);
    leader = steady_leader(12);
  }

  NodeId leader = steady_leader(12);
  std::map<std::string, std::uint64_t> chosen_bytes;
  std::set<NodeId> with_large_disk;
};

void the_largest_topic_is_refused_first(const Life& life) {
  ShareStage stage(life);
  stage.create("clicks");
  const Group numbered{.count = 1, .is_record_batch = true, .number = {.producer = 7}};
  const Tag tag = stage.cluster.next_tag();
  stage.expect(is_stored(stage.append("clicks", numbered, tag)), "the topic takes a batch");
  stage.let_hold("clicks", largest_share);
  for (const bool changes_leader : {false, true}) {
    if (changes_leader) stage.fail_over();
    const Index last = stage.replica(stage.leader).last();
    stage.expect(stage.is_refused("clicks"), "the largest topic is refused");
    stage.expect(stage.replica(stage.leader).last() == last, "the refusal has appended nothing");
    stage.expect(!stage.replica(stage.leader).lacks_room_for_messages(), "the disk does not count as full");
    stage.expect(is_stored(stage.append("clicks", numbered, tag)), "a retry is acknowledged");
    stage.expect(is_stored(stage.append(changes_leader ? "invoices" : "orders")), "a new topic is stored");
  }
  stage.let_hold("clicks", largest_share - mib);
  stage.expect(is_stored(stage.append("clicks")), "the topic goes on by itself once space is free");
  stage.expect(stage.replica(stage.leader).used_up_shares().empty(), "no share is reported any more");
}

// No survey comes meanwhile, as while the cleaner rewrites a large file.
void a_single_topic_takes_its_share_to_the_byte(const Life& life) {
  ShareStage stage(life, life.seed % 2 == 0 ? 1 : 3);
  stage.let_hold("messages", largest_share - 10 * bytes_of_one_message);
  for (int count = 0; count < 10; ++count) {
    if (count == 5 && life.seed % 2 == 1) stage.fail_over();
    stage.expect(is_stored(stage.append("messages")), "the topic takes twenty of 21 parts of the disk");
  }
  stage.expect(stage.is_refused("messages"), "the appends since the survey count");
}

void an_undecided_append_counts_once(const Life& life) {
  ShareStage stage(life);
  const std::string topic = life.seed % 2 == 0 ? "messages" : "clicks";
  if (topic != "messages") stage.create(topic);
  stage.let_hold(topic, largest_share - 10 * bytes_of_one_message);
  const replication::Replica& leader = stage.replica(stage.leader);
  const std::uint64_t total = leader.tail_state().logs().total();
  stage.cluster.ask(stage.leader, append_to_question(stage.cluster, {.log = topic}, {.count = 5},
                                                     stage.cluster.next_tag(), [](const auto&) {}));
  stage.wait_until(
      [&] { return leader.tail_state().logs().total() > total && leader.last() > leader.decided(); }, 14,
      "the leader has appended the group");
  stage.survey(stage.leader, life.seed % 4 < 2);
  for (int count = 0; count < 5; ++count)
    stage.expect(is_stored(stage.append(topic)), "the group counts at most once");
  stage.expect(stage.is_refused(topic), "the group counts at least once");
}

void a_refused_topic_is_compacted(const Life& life) {
  ShareStage stage(life);
  stage.create("users", "cleanup.policy=compact\n");
  stage.expect(is_stored(stage.append("users")), "the topic takes a value");
  stage.let_hold("users", largest_share);
  stage.expect(stage.is_refused("users"), "the topic is refused");
  stage.survey();
  const state::Topic& topic = *stage.topics().find("users");
  stage.expect(stage.replica(stage.leader).refuses_share_of(topic.id),
               "the runtime learns that a pass is urgent");
  const PartitionId id = topic.partitions.front();
  Question question;
  question.what = "copy";
  question.ask = [begin = compaction::begin_pass(*stage.topics().find(id), 1, 0)](
                     replication::Replica& member, replication::RequestId request) {
    member.copy(request, {begin});
  };
  stage.answer_to(std::move(question));
  stage.expect(stage.topics().find(id)->new_copy.exists(), "the pass begins");
}

// The letter's job holds back the retention that would free the prefix.
void dead_letters_pass_a_used_up_share(const Life& life) {
  ShareStage stage(life, 3, {{"shop.", 100 * mib}});
  for (const char* topic : {"shop.jobs", "shop.dead", "dead"}) stage.create(topic);
  stage.let_hold("shop.jobs", 100 * mib);
  stage.expect(stage.is_refused("shop.dead") && stage.is_refused("shop.new"), "the whole prefix is refused");
  stage.expect(stage.topics().find("shop.new") == nullptr, "a refused append creates no topic");
  stage.expect(is_stored(stage.append_dead_letter("shop.dead")), "a letter passes the limit of its prefix");
  stage.let_hold("dead", largest_share);
  stage.expect(stage.is_refused("dead"), "the largest topic is refused");
  stage.expect(is_stored(stage.append_dead_letter("dead")), "a letter passes the share of its topic");
}

void a_leader_with_a_small_disk_fills_it_and_hands_over(const Life& life) {
  ShareStage stage(life);
  const NodeId small = stage.leader;
  for (const NodeId id : stage.others(small)) stage.with_large_disk.insert(id);
  stage.create("clicks");
  stage.let_hold("clicks", disk_for_messages - mib);
  stage.expect(is_stored(stage.append("clicks")), "the rule rests while a majority has plenty of space");
  const NodeId away = stage.other_than(small);
  stage.cluster.crash(away);
  stage.cluster.run_for(rounds(4));
  stage.expect(stage.is_refused("clicks") && is_stored(stage.append("orders")),
               "the rule holds while the majority needs the small disk");
  stage.cluster.start(away);
  stage.let_hold("clicks", disk_for_messages - mib);
  stage.cluster.run_for(rounds(10));
  stage.survey();
  stage.expect(is_stored(stage.append("clicks")), "the rule rests again");
  const Ticks filled = stage.cluster.now();
  stage.cluster.set_room(small, replication::Room::kept);
  stage.expect(stage.wait_for_new_leader(filled, 40), "the full leader hands over");
  stage.leader = stage.steady_leader();
  stage.expect(is_stored(stage.append("clicks")), "the next leader takes the topic's messages");
}

// Retention by size deletes only when the topic grows, so the topic would be refused for good.
void a_topic_reaches_the_size_of_its_retention(const Life& life) {
  ShareStage stage(life);
  stage.create("metrics");
  const auto is_refused_at = [&stage](std::uint64_t retain_bytes, std::uint64_t live_bytes) {
    stage.change({.action = ChangeTopicRequest::Action::set,
                  .log = "metrics",
                  .config_edits = "retention.bytes=" + std::to_string(retain_bytes) + "\n"});
    stage.let_hold("metrics", live_bytes);
    return stage.is_refused("metrics");
  };
  stage.expect(!is_refused_at(largest_share, largest_share + 60 * mib),
               "a topic whose retention fits the disk goes on");
  stage.expect(!is_refused_at(largest_share - 100 * mib, largest_share + 30 * mib),
               "its retention may keep two files more than it is set to");
  stage.expect(is_refused_at(largest_share - 200 * mib, largest_share), "it waits if its trims are late");
  stage.expect(!is_refused_at(disk_for_messages - mib, largest_share),
               "a retention fits without a whole file to spare, since topics share files");
  stage.expect(is_refused_at(disk_for_messages + mib, largest_share),
               "a retention that does not fit spares no topic");
}

// The checkers verify that nothing refused is stored, and that nothing acknowledged is lost.
void a_flood_with_failovers_stops_no_small_topic(const Life& life) {
  ShareStage stage(life, 3, {{"limited.", mib}});
  Random& random = stage.cluster.random;
  const bool is_limited = random.chance(0.5);
  const std::string flood = is_limited ? "limited.clicks" : "clicks";
  constexpr std::uint64_t bytes_left = 100 * bytes_of_one_message;
  stage.create(flood);
  stage.let_hold(flood, (is_limited ? mib : largest_share) - bytes_left);
  for (int step = 0; step < 30; ++step) {
    for (int count = 0; count < 4; ++count) {
      const Group group{.count = static_cast<std::uint32_t>(1 + random.below(5))};
      stage.cluster.ask(stage.leader, append_to_question(stage.cluster, {.log = flood}, group,
                                                         stage.cluster.next_tag(), [](const auto&) {}));
    }
    if (random.chance(0.15)) {
      const NodeId former = stage.leader;
      stage.cluster.run_for(units(random.between(0, 10)));
      stage.fail_over();
      stage.cluster.start(former);
      stage.leader = stage.steady_leader(12);
      // Right after its start the member may not know the topic, to which the survey adds the chosen size.
      stage.survey(former);
    }
    if (random.chance(0.3)) stage.survey(stage.cluster.pick_serving());
    stage.expect(is_stored(stage.append(random.chance(0.5) ? "orders" : "team-" + std::to_string(step))),
                 "another team's append and new topic succeed");
  }
  stage.cluster.run_for(rounds(2));
  const std::uint64_t stored = stage.topics().find(stage.topics().find(flood)->partitions.front())->bytes;
  stage.expect(stored < bytes_left + 5 * bytes_of_one_message, "the flood has stopped at its share");
  stage.expect(stored > bytes_left / 2, "the flood has got its share");
}

}  // namespace

std::vector<Scenario> share_scenarios() {
  return {
      {"largest-first", "SH2", "the largest topic is refused first", the_largest_topic_is_refused_first},
      {"one-topic", "SH2", "a single topic takes its share to the byte",
       a_single_topic_takes_its_share_to_the_byte},
      {"undecided-share", "SH2", "an undecided append counts once", an_undecided_append_counts_once},
      {"small-leader", "SH2", "a leader with a small disk fills it and hands over",
       a_leader_with_a_small_disk_fills_it_and_hands_over},
      {"flooded-share", "SH2", "a flood with failovers stops no small topic",
       a_flood_with_failovers_stops_no_small_topic},
      {"refused-compacted", "SH4", "a refused topic is compacted", a_refused_topic_is_compacted},
      {"refused-letters", "SH4", "dead letters pass a used-up share", dead_letters_pass_a_used_up_share},
      {"at-retention", "SH4", "a topic reaches the size of its retention",
       a_topic_reaches_the_size_of_its_retention},
  };
}

}  // namespace bellwether::simulation
