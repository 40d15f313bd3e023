// The key-value store when leaders change, logs are cut and disks are full (docs/internals/store.md).
#include <algorithm>
#include <deque>
#include <string>
#include <utility>
#include <variant>

#include "protocol/command.hpp"
#include "replication/reserve_share.hpp"
#include "scenarios/questions.hpp"
#include "scenarios/stage.hpp"
#include "world/store_clients.hpp"

namespace bellwether::simulation {
namespace {

using replication::Room;

// The simulated clients take smaller ids.
constexpr CallerId own_caller{1'000'000};

GroupOfCommands group_of_one(Sequence sequence, const command::Command& command, CallerId from = own_caller) {
  GroupOfCommands group;
  command::write(group.commands, command);
  group.header = {.caller = from,
                  .sequence = sequence,
                  .count = 1,
                  .bytes = static_cast<std::uint32_t>(group.commands.size())};
  return group;
}

GroupOfCommands group_with(Sequence sequence, command::Operation operation, CallerId from = own_caller) {
  command::Transaction transaction;
  transaction.operations.push_back(std::move(operation));
  return group_of_one(sequence, transaction, from);
}

GroupOfCommands put(Sequence sequence, std::string_view key, std::string_view value,
                    std::optional<Revision> expected = {}) {
  return group_with(sequence, command::Put{.key = key, .value = value, .expected = expected});
}

void run(Stage& stage, NodeId at, const GroupOfCommands& group, Heard& heard) {
  stage.cluster.ask(at, run_question(stage.cluster, group,
                                     [&heard](const replication::Answer& answer) { heard = answer; }));
}

bool has_run(const Heard& heard) { return heard && std::holds_alternative<replication::RunDone>(*heard); }

Heard answer_to(Stage& stage, NodeId at, const GroupOfCommands& group) {
  Heard heard;
  run(stage, at, group, heard);
  stage.wait_until([&] { return heard.has_value(); }, 16, "the commands are answered");
  return heard;
}

// Returns the revision that the group's command got.
Revision revision_of(Stage& stage, NodeId at, const GroupOfCommands& group) {
  const Heard heard = answer_to(stage, at, group);
  stage.expect(has_run(heard), "the leader of a healthy cluster runs the commands");
  const auto& done = std::get<replication::RunDone>(*heard);
  const auto outcomes = read_outcomes(done.outcomes.span(), done.count);
  stage.expect(outcomes && outcomes->front().verdict == bellwether::Outcome::Verdict::done,
               "the command succeeds");
  return outcomes->front().revision;
}

const state::Store& store_of(Stage& stage, NodeId id) { return stage.replica(id).store(); }

// A leader refuses while the other one has not caught up, and is asked again then.
void let_lead(Stage& stage, NodeId id) {
  const auto leads = [&] { return stage.replica(id).is_established(); };
  for (int tries = 0; tries < 5 && !leads(); ++tries) {
    Question question;
    question.what = "hand over";
    question.ask = [id](replication::Replica& replica, replication::RequestId request) {
      replica.move_leader(request, id);
    };
    question.hear = [](const replication::Answer&) {};
    stage.cluster.ask(stage.cluster.settled_leader()->id, std::move(question));
    stage.cluster.run_until(leads, rounds(5));
  }
  stage.expect(leads(), "it takes over");
}

// The put names the revision that it expects, so that it would fail if it ran again.
void a_group_that_is_repeated_after_a_failover_runs_once(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId old = stage.steady_leader();
  const Revision first = revision_of(stage, old, put(1, "a", "1", 0));
  const GroupOfCommands second = put(2, "a", "2", first);
  Heard lost;
  run(stage, old, second, lost);
  const auto is_decided = [&] { return store_of(stage, old).revision() > first; };
  stage.wait_until(is_decided, 8, "the old leader decides the commands");
  stage.cluster.crash(old);
  const NodeId next = stage.next_leader(12);
  stage.expect(revision_of(stage, next, second) == first + 1, "the next leader knows what became of them");
  stage.expect(store_of(stage, next).revision() == first + 1, "they have not run again");
  stage.expect(revision_of(stage, next, put(3, "a", "3", first + 1)) == first + 2, "the caller goes on");
}

void truncated_commands_leave_no_effect(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId old = stage.steady_leader();
  const Revision first = revision_of(stage, old, put(1, "a", "1"));
  stage.cut_all_of(old, false);
  const GroupOfCommands lost = put(2, "b", "never decided");
  Heard heard;
  run(stage, old, lost, heard);
  stage.wait_until([&] { return stage.tail_store(old).revision() > first; }, 3,
                   "the old leader appends them");
  const NodeId next = stage.next_leader(20);
  const Revision other = revision_of(
      stage, next, group_with(1, command::Put{.key = "c", .value = "decided"}, CallerId{2'000'000}));
  stage.expect(other == first + 1, "the next leader knows nothing of them");
  stage.cluster.heal_all();
  const auto has_followed = [&] { return store_of(stage, old).keys().present("c") != nullptr; };
  stage.wait_until(has_followed, 20, "the old leader follows");
  stage.expect(store_of(stage, old).keys().present("b") == nullptr, "its own commands have left nothing");
  stage.wait_until([&] { return heard.has_value(); }, 120, "their sender is answered");
  stage.expect(!has_run(heard), "they have not run");
  stage.expect(revision_of(stage, stage.steady_leader(), lost) == other + 1, "sent again, they run");
}

void checkpoint_all(Stage& stage) {
  for (const NodeId id : stage.cluster.running()) {
    stage.cluster.checkpoint(id);
    stage.cluster.compact(id, stage.replica(id).decided());
  }
}

Shape with_short_history(Shape shape) {
  shape.history.events_max = 3;
  return shape;
}

void a_snapshot_brings_the_store_and_its_callers(const Life& life) {
  Stage stage(with_short_history(shape_of(life, 3)));
  const NodeId leader = stage.steady_leader();
  const NodeId follower = stage.other_than(leader);
  stage.cut_all_of(follower, false);
  Revision last = 0;
  for (Sequence sequence = 1; sequence <= 8; ++sequence)
    last = revision_of(stage, leader, put(sequence, sequence % 3 == 0 ? "a" : "b", std::to_string(sequence)));
  stage.expect(store_of(stage, leader).compacted() > 1, "the history has been compacted");
  stage.cluster.run_for(rounds(1));
  checkpoint_all(stage);
  const Index base = stage.replica(leader).base();
  stage.expect(base > stage.replica(follower).last(), "the leader has dropped what the follower lacks");
  stage.cluster.heal_all();
  stage.wait_until([&] { return stage.replica(follower).base() == base; }, 25, "the snapshot is installed");
  stage.cluster.run_for(rounds(4));
  let_lead(stage, follower);
  stage.expect(revision_of(stage, follower, put(8, "b", "8")) == last, "it knows the last group");
  stage.expect(revision_of(stage, follower, put(9, "b", "9")) == last + 1, "and takes the next one");
}

void a_restart_from_a_checkpoint_keeps_the_store(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId leader = stage.steady_leader();
  revision_of(stage, leader, put(1, "a", "1"));
  const bool drops = life.seed % 2 == 0;
  if (drops) checkpoint_all(stage);
  revision_of(stage, leader, group_with(2, command::Delete{.keys = one_key("a")}));
  const Revision last = revision_of(stage, leader, put(3, "b", "3"));
  stage.cluster.run_for(rounds(1));
  if (!drops) checkpoint_all(stage);
  for (const NodeId id : stage.cluster.ids()) stage.cluster.crash(id, true, Crash::lose_all);
  for (const NodeId id : stage.cluster.ids()) stage.cluster.start(id);
  const NodeId next = stage.steady_leader(12);
  stage.expect(revision_of(stage, next, put(3, "b", "3")) == last, "the last group has run already");
  stage.expect(store_of(stage, next).keys().present("a") == nullptr, "what was deleted stays so");
}

// KV11.
void the_store_waits_until_all_members_know_it(const Life& life) {
  Shape shape = shape_of(life, 3);
  shape.priorities = {{NodeId{1}, 5}, {NodeId{2}, 1}, {NodeId{3}, 0}};
  Stage stage(shape);
  const NodeId older{3};
  stage.cluster.machine(older).level = state::store_level - 1;
  const NodeId leader = stage.steady_leader(12);
  stage.expect_leader(NodeId{1});
  stage.expect(refusal(answer_to(stage, leader, put(1, "a", "1"))) == ErrorCode::version,
               "the store is refused while a member runs an older release");
  stage.cluster.crash(older);
  stage.expect(refusal(answer_to(stage, leader, put(1, "a", "1"))) == ErrorCode::version,
               "also while that member is away");
  stage.cluster.machine(older).level = state::store_level;
  stage.cluster.start(older);
  stage.cluster.run_for(rounds(2));
  revision_of(stage, leader, put(1, "a", "1"));
}

// The revocation of a login needs the highest level (LI10). Two of three members that returned from a power cut once
// refused every feature that the cluster had not used yet.
void a_login_is_revoked_while_a_member_is_down(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId absent{3};
  stage.expect(!stage.replica(stage.steady_leader(20)).tail_state().has_store(),
               "the level stays until it is needed");
  for (const NodeId id : stage.cluster.ids()) stage.cluster.crash(id);
  for (const NodeId id : stage.others(absent)) stage.cluster.start(id);
  revision_of(stage, stage.next_leader(20), group_of_one(1, command::Revoke{"sso:demo", {"0a"}}));
}

void a_leader_learns_of_an_upgrade_that_it_has_missed(const Life& life) {
  Shape shape = shape_of(life, 3);
  const NodeId preferred{1};
  const NodeId upgraded{3};
  shape.priorities = {{preferred, 5}, {NodeId{2}, 1}, {upgraded, 0}};
  Stage stage(shape);
  stage.cluster.machine(upgraded).level = state::store_level - 1;
  stage.steady_leader(20);
  for (const NodeId id : {preferred, upgraded}) stage.cluster.crash(id);
  stage.cluster.machine(upgraded).level = state::newest_level;
  stage.cluster.start(upgraded);
  stage.next_leader(20);
  stage.cluster.crash(upgraded);
  stage.cluster.start(preferred);
  stage.wait_until([&] { return stage.cluster.machine(preferred).is_leading(); }, 40,
                   "the preferred member leads");
  revision_of(stage, preferred, put(1, "a", "1"));
}

void a_member_that_was_downgraded_while_down_gets_no_entries(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId leader = stage.steady_leader(20);
  const NodeId downgraded = stage.other_than(leader);
  stage.cluster.crash(downgraded);
  revision_of(stage, leader, put(1, "a", "1"));
  // A real link begins with the hello, and delivers nothing that was sent to the former process.
  for (const NodeId id : stage.others(downgraded))
    stage.cluster.machine(id).replica->on_level(downgraded, state::store_level - 1);
  stage.cluster.run_for(rounds(2));
  stage.cluster.machine(downgraded).level = state::store_level - 1;
  stage.cluster.start(downgraded);
  stage.cluster.run_for(rounds(10));
  revision_of(stage, leader, put(2, "a", "2"));
  stage.expect(!stage.replica(downgraded).tail_state().has_store(), "the older release gets no commands");
  stage.cluster.crash(downgraded);
  stage.cluster.machine(downgraded).level = state::newest_level;
  stage.cluster.start(downgraded);
  stage.wait_until([&] { return stage.replica(downgraded).decided() == stage.replica(leader).decided(); }, 20,
                   "the member catches up after its upgrade");
}

// All nodes were stopped for an upgrade from below the floor, and one member stays down (KV17).
void a_member_that_stays_down_holds_up_no_level_of_the_floor(const Life& life) {
  for (const bool is_remembered : {false, true}) {
    Shape shape = shape_of(life, 3);
    shape.floor_level = state::floor_level;
    Stage stage(shape);
    const NodeId absent{3};
    stage.steady_leader(20);
    for (const NodeId id : stage.cluster.ids()) stage.cluster.crash(id);
    for (const NodeId id : stage.others(absent)) {
      auto& remembered = stage.cluster.machine(id).remembered_levels;
      remembered.clear();
      if (is_remembered) remembered.push_back({absent, state::store_level - 1});
      stage.cluster.start(id);
    }
    const NodeId leader = stage.next_leader(20);
    revision_of(stage, leader, group_of_one(1, command::Revoke{"billing", {"0a"}}));
    revision_of(stage, leader, group_of_one(2, command::Revoke{"sso:demo", {"0a"}}));
    stage.cluster.start(absent);
    stage.wait_until([&] { return stage.replica(absent).decided() == stage.replica(leader).decided(); }, 20,
                     "the member catches up after its upgrade");
  }
}

// Returns a member that runs an older release, and whose removal the leader has begun.
NodeId begin_to_remove_an_older_release(Stage& stage, NodeId leader) {
  const NodeId older = stage.other_than(leader);
  stage.cluster.machine(older).level = state::store_level - 1;
  stage.cluster.crash(older);
  stage.cluster.start(older);
  stage.cluster.run_for(rounds(2));
  ask_to_remove(stage, leader, older);
  const auto is_removing = [&] { return !stage.replica(leader).tail_state().members().has(older); };
  stage.wait_until(is_removing, 10, "the leader begins to remove it");
  return older;
}

// The member that is being removed still answers for what it was sent before.
void a_removed_member_with_an_older_release_gets_no_commands(const Life& life) {
  Stage stage(shape_of(life, 4));
  const NodeId leader = stage.steady_leader();
  const NodeId older = begin_to_remove_an_older_release(stage, leader);
  Heard heard;
  run(stage, leader, put(1, "a", "1"), heard);
  stage.wait_until([&] { return stage.replica(older).is_removed(); }, 20, "the removed node learns it");
  revision_of(stage, leader, put(1, "a", "1"));
}

// Its removal cannot be decided, so it stands for election, and is promised a vote together with what it lacks.
void a_candidate_with_an_older_release_gets_no_commands(const Life& life) {
  Stage stage(shape_of(life, 3));
  const NodeId leader = stage.steady_leader();
  const NodeId older = begin_to_remove_an_older_release(stage, leader);
  for (const NodeId other : stage.others(leader)) {
    if (other != older) stage.cut_all_of(other, false);
  }
  Heard heard;
  run(stage, leader, put(1, "a", "1"), heard);
  stage.wait_until([&] { return !stage.replica(leader).is_established(); }, 30, "it stands for election");
  stage.cluster.run_for(rounds(6));
  stage.cluster.heal_all();
  stage.wait_until([&] { return stage.replica(older).is_removed(); }, 30, "the removed node learns it");
}

void a_full_store_takes_what_makes_room(const Life& life) {
  Shape shape = shape_of(life, 3);
  shape.store_bytes_max = 1'000;
  Stage stage(shape);
  const NodeId leader = stage.steady_leader();
  Sequence sequence = 1;
  const auto fills = [&] { return put(sequence, "key " + std::to_string(sequence), std::string(100, '.')); };
  Heard heard = answer_to(stage, leader, fills());
  for (; has_run(heard) && sequence < 20; heard = answer_to(stage, leader, fills())) ++sequence;
  stage.expect(refusal(heard) == ErrorCode::store_full, "a full store refuses a put");
  stage.expect(sequence > 1, "there was room for some");
  --sequence;
  revision_of(stage, leader, fills());  // once more: it is answered as before
  ++sequence;
  revision_of(stage, leader, group_with(sequence, command::Delete{.keys = keys_with_prefix("key")}));
  ++sequence;
  revision_of(stage, leader, fills());
}

// The disks are slow, so all that is asked here is under way at once.
void the_limit_counts_what_is_under_way(const Life& life) {
  constexpr std::uint64_t records = 10;
  Shape shape = shape_of(life, 3);
  shape.store_bytes_max = records * key_record_overhead_bytes;
  Stage stage(shape, false);
  const NodeId leader = stage.steady_leader();
  revision_of(stage, leader, put(1, "a", std::string(key_record_overhead_bytes, '.')));
  stage.cluster.sync_time = {40, 50};
  std::deque<Heard> answers;
  const auto ask = [&](std::string_view key, std::string_view value) {
    const auto number = static_cast<std::uint64_t>(answers.size());
    const command::Put put{.key = key, .value = value, .always = true};
    run(stage, leader, group_with(1, put, CallerId{2'000'000 + number}), answers.emplace_back());
    stage.cluster.run_for(rounds(0.25));  // each stands in an entry of its own
  };
  const auto all_are_there = [&] {
    return std::ranges::all_of(answers, [](const Heard& heard) { return heard.has_value(); });
  };
  for (std::uint64_t i = 0; i < 2 * records; ++i) ask("a", std::string(key_record_overhead_bytes, '-'));
  stage.wait_until(all_are_there, 40, "the store tells what became of them");
  stage.expect(std::ranges::all_of(answers, has_run), "to write a key again takes no more room");
  for (std::uint64_t i = 0; i < 2 * records; ++i) ask("b" + std::to_string(i), "");
  stage.wait_until(all_are_there, 40, "the store tells what became of them");
  stage.expect(store_of(stage, leader).bytes() <= shape.store_bytes_max + key_record_overhead_bytes,
               "many small puts at once stay within the limit");
}

// S5. A client whose answer was lost must not wait until somebody makes room.
void a_repeated_group_needs_no_room(const Life& life) {
  Stage stage(shape_of(life, 3), false);
  const NodeId leader = stage.steady_leader();
  const Revision first = revision_of(stage, leader, put(1, "a", "1"));
  const Room room = life.seed % 2 == 0 ? Room::low : Room::none;
  for (const NodeId id : stage.cluster.ids()) stage.cluster.set_room(id, room);
  stage.cluster.run_for(rounds(2));
  const NodeId full = stage.steady_leader();
  const std::string value(room == Room::low ? replication::ReserveShare::group_bytes_max : 1, '2');
  stage.expect(refusal(answer_to(stage, full, put(2, "a", value))) == ErrorCode::disk_full,
               "a full disk takes no new commands");
  stage.expect(revision_of(stage, full, put(1, "a", "1")) == first, "what has run is answered");
  for (const NodeId id : stage.cluster.ids()) stage.cluster.set_room(id, Room::enough);
  stage.cluster.run_for(rounds(2));
  revision_of(stage, stage.steady_leader(), put(2, "a", "2"));
}

// LG10 and KA7. A member passes commands on to whoever leads, so those of a worker and of a deposed coordinator may come late.
void a_late_command_takes_no_place_back(const Life& life) {
  Stage stage(shape_of(life, 3));
  const auto work = [](Offset next) { return command::CommitOffsets{"worker", {{messages_part, next}}}; };
  const auto commit = [](Offset next, std::uint32_t epoch) {
    return command::CommitOffsets{"group", {{messages_part, next}}, true, {.generation = 1, .epoch = epoch}};
  };
  const NodeId old = stage.steady_leader();
  revision_of(stage, old, group_of_one(1, command::StoreAssignment{"group", {0, 1}, 1, 2}));
  revision_of(stage, old, group_of_one(2, work(20)));
  stage.cluster.run_for(rounds(1));
  checkpoint_all(stage);
  for (const NodeId id : stage.cluster.ids()) stage.cluster.crash(id);
  for (const NodeId id : stage.others(old)) stage.cluster.start(id);
  const NodeId next = stage.next_leader(20);
  revision_of(stage, next, group_of_one(3, commit(20, 2)));
  stage.expect(has_run(answer_to(stage, next, group_of_one(4, work(10)))), "the late request is answered");
  stage.expect(has_run(answer_to(stage, next, group_of_one(5, commit(10, 1)))),
               "the late commit is answered");
  for (const char* name : {"worker", "group"})
    stage.expect(store_of(stage, next).readers().find(name)->find(messages_part)->next == 20,
                 "the place stays");
}

}  // namespace

std::vector<Scenario> store_scenarios() {
  return {
      {"repeated-commands", "", "a group of commands that is repeated after a failover runs once",
       a_group_that_is_repeated_after_a_failover_runs_once},
      {"truncated-commands", "", "commands that are truncated leave no effect in the tail",
       truncated_commands_leave_no_effect},
      {"store-snapshot", "", "a snapshot brings the store and its callers",
       a_snapshot_brings_the_store_and_its_callers},
      {"store-restart", "", "a restart from a checkpoint keeps the store",
       a_restart_from_a_checkpoint_keeps_the_store},
      {"older-release", "", "the store is refused until every member knows it",
       the_store_waits_until_all_members_know_it},
      {"first-revocation", "", "the first revocation of a login succeeds while a member is down",
       a_login_is_revoked_while_a_member_is_down},
      {"missed-upgrade", "", "a leader learns from the others that a member was upgraded before it went down",
       a_leader_learns_of_an_upgrade_that_it_has_missed},
      {"downgraded-member", "", "a member that was downgraded while the level rose gets no entries",
       a_member_that_was_downgraded_while_down_gets_no_entries},
      {"floor", "", "a member that stays down after an upgrade holds up no level of the floor",
       a_member_that_stays_down_holds_up_no_level_of_the_floor},
      {"removed-older-release", "", "a removed member with an older release gets no commands",
       a_removed_member_with_an_older_release_gets_no_commands},
      {"older-candidate", "", "a candidate with an older release gets no commands",
       a_candidate_with_an_older_release_gets_no_commands},
      {"full-store", "", "a full store refuses puts and takes deletions", a_full_store_takes_what_makes_room},
      {"store-limit", "", "what is under way counts for the limit of the store as much as it will take",
       the_limit_counts_what_is_under_way},
      {"repeated-without-room", "", "a repeated group of commands is answered though no disk has room",
       a_repeated_group_needs_no_room},
      {"late-places", "", "a command that comes late takes no reader's place back",
       a_late_command_takes_no_place_back},
  };
}

}  // namespace bellwether::simulation
