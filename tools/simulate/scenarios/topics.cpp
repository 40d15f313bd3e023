// These scenarios cover topics and the batches of Kafka's producers (docs/internals/logs.md and kafka.md).
#include <memory>
#include <variant>

#include "scenarios/questions.hpp"
#include "world/topic_clients.hpp"

namespace bellwether::simulation {
namespace {

// Asks until an answer comes that is not `retry`. `question` makes the question for a function that hears its answer.
template <typename MakeQuestion>
Heard answer_of_topics(Stage& stage, NodeId at, const MakeQuestion& question) {
  const auto heard = std::make_shared<Heard>();
  for (int attempt = 0; attempt < 20 && (!*heard || refusal(*heard) == ErrorCode::retry); ++attempt) {
    heard->reset();
    stage.cluster.ask(at, question([heard](const replication::Answer& answer) { *heard = answer; }));
    stage.cluster.run_until([&] { return heard->has_value(); }, rounds(2));
  }
  return *heard;
}

Heard make_topic(Stage& stage, NodeId at, const std::string& name) {
  const ChangeTopicRequest change{.action = ChangeTopicRequest::Action::ensure, .log = name};
  return answer_of_topics(
      stage, at, [&](Hear hear) { return change_topic_question(stage.cluster, change, std::move(hear)); });
}

Question batch_question(Stage& stage, const std::string& topic, std::uint32_t first, Tag tag, Hear hear) {
  const Group group{.count = 1, .is_record_batch = true, .number = {.producer = 7, .first = first}};
  return append_to_question(stage.cluster, {.log = topic, .part = 0}, group, tag, std::move(hear));
}

Heard send_batch(Stage& stage, NodeId at, std::uint32_t first, Tag tag) {
  return answer_of_topics(stage, at,
                          [&](Hear hear) { return batch_question(stage, "a", first, tag, std::move(hear)); });
}

// KA6.
void a_batch_that_is_repeated_after_a_failover_is_stored_once(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId leader = stage.steady_leader();
  make_topic(stage, leader, "a");
  std::vector<Tag> tags;
  for (std::uint32_t first = 10; first < 17; ++first)
    stage.expect(is_stored(send_batch(stage, leader, first, tags.emplace_back(stage.cluster.next_tag()))),
                 "a batch is stored");
  stage.cluster.crash(leader);
  const NodeId next = stage.steady_leader();
  const Heard last = send_batch(stage, next, 16, tags.back());
  stage.expect(is_stored(last) && std::get<replication::AppendDone>(*last).offset == 6,
               "the last batch has its first offset");
  const Heard oldest = send_batch(stage, next, 10, tags.front());
  stage.expect(is_stored(oldest) && !std::get<replication::AppendDone>(*oldest).offset,
               "an older one is known to be stored");
  stage.expect(refusal(send_batch(stage, next, 9, stage.cluster.next_tag())) == ErrorCode::sequence_gap,
               "a batch before the first known one is not called stored");
  stage.expect(refusal(send_batch(stage, next, 18, stage.cluster.next_tag())) == ErrorCode::sequence_gap,
               "a batch behind a gap is refused");
}

// KA11. The questions themselves fail at a wrong answer.
void a_deposed_leader_denies_no_log_and_finds_no_gap(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId leader = stage.steady_leader();
  make_topic(stage, leader, "a");
  send_batch(stage, leader, 0, stage.cluster.next_tag());
  const Ticks since = stage.cluster.now();
  stage.cluster.pause(leader);
  stage.cut_all_of(leader, false);
  stage.expect(stage.wait_for_new_leader(since, 20), "another member takes over");
  const NodeId next = stage.cluster.established().back().ballot.id;
  make_topic(stage, next, "b");
  stage.expect(is_stored(send_batch(stage, next, 1, stage.cluster.next_tag())), "the producer goes on");
  const auto answers = std::make_shared<int>(0);
  const auto count = [answers](const replication::Answer&) { ++*answers; };
  stage.cluster.ask(leader, batch_question(stage, "a", 2, stage.cluster.next_tag(), count));
  stage.cluster.ask(leader, batch_question(stage, "b", 0, stage.cluster.next_tag(), count));
  stage.cluster.run_for(rounds(1));
  stage.cluster.resume(leader);
  stage.wait_until([&] { return *answers == 2; }, 20, "the former leader answers");
}

}  // namespace

std::vector<Scenario> named_log_scenarios() {
  return {
      {"repeated-batch", "", "a numbered batch that is repeated after a failover is stored once",
       a_batch_that_is_repeated_after_a_failover_is_stored_once},
      {"deposed-leader-of-logs", "", "a deposed leader denies no log and finds no gap",
       a_deposed_leader_denies_no_log_and_finds_no_gap},
  };
}

}  // namespace bellwether::simulation
