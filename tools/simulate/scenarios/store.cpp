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
