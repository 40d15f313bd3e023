// These scenarios cover the floor, and the levels above it (docs/internals/levels.md).
#include <cstdint>
#include <memory>
#include <vector>

#include "scenarios/questions.hpp"
#include "scenarios/stage.hpp"
#include "state/floor.hpp"

namespace bellwether::simulation {
namespace {

Heard use_new_feature(Stage& stage, NodeId at) {
  const auto heard = std::make_shared<Heard>();
  stage.cluster.ask(
      at, level_question(level_above_floor, [heard](const replication::Answer& answer) { *heard = answer; }));
  stage.wait_until([&] { return heard->has_value(); }, 16, "the request is answered");
  return *heard;
}

void expect_new_feature(Stage& stage, NodeId at) {
  stage.expect(
      !refusal(use_new_feature(stage, at)) && stage.replica(at).decided_state().level() == level_above_floor,
      "the leader raises the level for the feature");
}

void restart_with_level(Stage& stage, NodeId id, std::uint32_t level) {
  stage.cluster.crash(id);
  stage.cluster.machine(id).level = level;
  stage.cluster.start(id);
}

void wait_for_level(Stage& stage, NodeId id, std::uint32_t level) {
  stage.wait_until([&] { return stage.replica(id).decided_state().level() == level; }, 20,
                   "the member commits the level");
}

Shape shape_led_by_node_1(const Life& life) {
  Shape shape = shape_of(life, 3);
  shape.priorities = {{NodeId{1}, 5}, {NodeId{2}, 1}, {NodeId{3}, 0}};
  return shape;
}

// The level follows the leader's release, and the cluster can go back to the floor's release afterwards (KV17).
void the_first_upgraded_leader_raises_the_level_to_the_floor(const Life& life) {
  Shape shape = shape_led_by_node_1(life);
  shape.begins_with_floor_release = true;
  Stage stage(shape);
  const NodeId former = stage.steady_leader(20);
  stage.expect_leader(NodeId{1});
  for (const NodeId id : stage.others(former)) {
    restart_with_level(stage, id, level_above_floor);
    stage.expect_progress(20);
    stage.cluster.run_for(rounds(6));
  }
  stage.expect(stage.replica(former).tail_state().level() == 1, "the older leader keeps its level");
  stage.cluster.crash(former);
  const NodeId next = stage.next_leader(20);
  stage.expect(stage.replica(next).tail_state().level() == state::floor_level,
               "the new leader raises the level at once");
  stage.cluster.start(former);
  wait_for_level(stage, former, state::floor_level);
  for (const NodeId id : stage.others(former)) {
    restart_with_level(stage, id, state::floor_level);
    stage.expect_progress(20);
  }
}

// All nodes were stopped for an upgrade from below the floor, and one member stays down (KV17).
void a_member_that_stays_down_holds_up_no_level_of_the_floor(const Life& life) {
  for (const bool is_remembered : {false, true}) {
    Shape shape = shape_of(life, 3);
    shape.begins_with_floor_release = true;
    Stage stage(shape);
    const NodeId absent{3};
    stage.steady_leader(20);
    for (const NodeId id : stage.cluster.ids()) stage.cluster.crash(id);
    for (const NodeId id : stage.others(absent)) {
      auto& remembered = stage.cluster.machine(id).remembered_levels;
      remembered.clear();
      if (is_remembered) remembered.push_back({absent, 1});
      restart_with_level(stage, id, level_above_floor);
    }
    wait_for_level(stage, stage.next_leader(20), state::floor_level);
    restart_with_level(stage, absent, level_above_floor);
    wait_for_level(stage, absent, state::floor_level);
  }
}

// KV11.
void a_feature_waits_until_all_members_know_it(const Life& life) {
  Stage stage(shape_led_by_node_1(life));
  const NodeId older{3};
  stage.cluster.machine(older).level = state::floor_level;
  const NodeId leader = stage.steady_leader(12);
  stage.expect_leader(NodeId{1});
  stage.expect(refusal(use_new_feature(stage, leader)) == ErrorCode::version,
               "the feature is refused while a member runs an older release");
  stage.cluster.crash(older);
  stage.expect(refusal(use_new_feature(stage, leader)) == ErrorCode::version,
               "the feature is refused while that member is down");
  restart_with_level(stage, older, level_above_floor);
  stage.cluster.run_for(rounds(2));
  expect_new_feature(stage, leader);
}

// Two of three members return from a power cut, and have to remember the third one's level.
void a_feature_is_first_used_while_a_member_is_down(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId absent{3};
  stage.expect(stage.replica(stage.steady_leader(20)).tail_state().level() == state::floor_level,
               "the level stays at the floor until a feature needs more");
  for (const NodeId id : stage.cluster.ids()) stage.cluster.crash(id);
  for (const NodeId id : stage.others(absent)) stage.cluster.start(id);
  expect_new_feature(stage, stage.next_leader(20));
}

void a_leader_learns_of_an_upgrade_that_it_has_missed(const Life& life) {
  const NodeId preferred{1};
  const NodeId upgraded{3};
  Stage stage(shape_led_by_node_1(life));
  stage.cluster.machine(upgraded).level = state::floor_level;
  stage.steady_leader(20);
  stage.cluster.crash(preferred);
  restart_with_level(stage, upgraded, level_above_floor);
  stage.next_leader(20);
  stage.cluster.crash(upgraded);
  stage.cluster.start(preferred);
  stage.wait_until([&] { return stage.cluster.machine(preferred).is_leading(); }, 40,
                   "the preferred member leads");
  expect_new_feature(stage, preferred);
}

void a_member_that_was_downgraded_while_down_gets_no_entries(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId leader = stage.steady_leader(20);
  const NodeId downgraded = stage.other_than(leader);
  stage.cluster.crash(downgraded);
  expect_new_feature(stage, leader);
  // A real link begins with the hello, and delivers nothing that was sent to the former process.
  for (const NodeId id : stage.others(downgraded))
    stage.cluster.machine(id).replica->on_level(downgraded, state::floor_level);
  stage.cluster.run_for(rounds(2));
  restart_with_level(stage, downgraded, state::floor_level);
  stage.cluster.run_for(rounds(10));
  stage.expect_progress(10);
  stage.expect(stage.replica(downgraded).tail_state().level() == state::floor_level,
               "the older release gets no entry of the higher level");
  restart_with_level(stage, downgraded, level_above_floor);
  wait_for_level(stage, downgraded, level_above_floor);
}

// Returns a member that runs an older release, and whose removal the leader has begun.
NodeId begin_to_remove_an_older_release(Stage& stage, NodeId leader) {
  const NodeId older = stage.other_than(leader);
  restart_with_level(stage, older, state::floor_level);
  stage.cluster.run_for(rounds(2));
  ask_to_remove(stage, leader, older);
  const auto is_removing = [&] { return !stage.replica(leader).tail_state().members().has(older); };
  stage.wait_until(is_removing, 10, "the leader begins to remove the member");
  return older;
}

// The member that is being removed still answers for what it was sent before.
void a_removed_member_with_an_older_release_gets_no_higher_level(const Life& life) {
  Stage stage(shape_of(life, 4));
  const NodeId leader = stage.steady_leader();
  const NodeId older = begin_to_remove_an_older_release(stage, leader);
  stage.cluster.ask(leader, level_question(level_above_floor));
  stage.wait_until([&] { return stage.replica(older).is_removed(); }, 20, "the removed node learns it");
  expect_new_feature(stage, leader);
}

// The member's removal cannot be decided, so it stands for election, and is promised a vote together with what it lacks.
void a_candidate_with_an_older_release_gets_no_higher_level(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId leader = stage.steady_leader();
  const NodeId older = begin_to_remove_an_older_release(stage, leader);
  for (const NodeId other : stage.others(leader)) {
    if (other != older) stage.cut_all_of(other, false);
  }
  stage.cluster.ask(leader, level_question(level_above_floor));
  stage.wait_until([&] { return !stage.replica(leader).is_established(); }, 30,
                   "the member stands for election");
  stage.cluster.run_for(rounds(6));
  stage.cluster.heal_all();
  stage.wait_until([&] { return stage.replica(older).is_removed(); }, 30, "the removed node learns it");
}

}  // namespace

std::vector<Scenario> level_scenarios() {
  return {
      {"upgrade", "", "the first upgraded leader raises the level to the floor",
       the_first_upgraded_leader_raises_the_level_to_the_floor},
      {"floor", "", "a member that stays down after an upgrade holds up no level of the floor",
       a_member_that_stays_down_holds_up_no_level_of_the_floor},
      {"older-release", "", "a feature above the floor is refused until every member knows it",
       a_feature_waits_until_all_members_know_it},
      {"first-use", "", "the first use of a feature succeeds while a member is down",
       a_feature_is_first_used_while_a_member_is_down},
      {"missed-upgrade", "", "a leader learns from the others that a member was upgraded before it went down",
       a_leader_learns_of_an_upgrade_that_it_has_missed},
      {"downgraded-member", "", "a member that was downgraded while the level rose gets no entries",
       a_member_that_was_downgraded_while_down_gets_no_entries},
      {"removed-older-release", "", "a removed member with an older release gets no higher level",
       a_removed_member_with_an_older_release_gets_no_higher_level},
      {"older-candidate", "", "a candidate with an older release gets no higher level",
       a_candidate_with_an_older_release_gets_no_higher_level},
  };
}

}  // namespace bellwether::simulation
