// Commands that take long beside appends, renewals, snapshots and changes of the leader (docs/internals/calm.md, CA10 to CA14). The deletion
// of 700,000 keys held up every member for half a second, and cost the leadership three times.
#include <string>
#include <utility>
#include <variant>

#include "scenarios/questions.hpp"
#include "scenarios/session_stage.hpp"
#include "world/store_clients.hpp"

namespace bellwether::simulation {
namespace {

constexpr double large_run_rounds = 5;

// Three changes are large here, as some hundred are in a node.
Shape with_small_entries(const Life& life) {
  Shape shape = quick(shape_of(life, 3));
  shape.small_entry.records = 11;
  return shape;
}

class SlowStage : public SessionStage {
 public:
  explicit SlowStage(const Shape& shape) : SessionStage(shape), leader(steady_leader()) {
    const double units_of_run = static_cast<double>(rounds(large_run_rounds)) / static_cast<double>(units(1));
    cluster.large_run_time = {units_of_run, units_of_run};
    answer_to(leader, [&](auto hear) { return questions().run(puts({"first"}), std::move(hear)); });
  }

  static command::Transaction puts(std::initializer_list<std::string_view> keys) {
    command::Transaction transaction;
    for (const std::string_view key : keys)
      transaction.operations.emplace_back(command::Put{.key = key, .always = true});
    return transaction;
  }
  void send(const command::Command& command, Heard& heard) {
    ask(leader, questions().run(command, [&heard](const replication::Answer& answer) { heard = answer; }));
  }
  void begin_large(Heard& heard) {
    send(puts({"a", "b", "c"}), heard);
    wait_until([&] { return is_behind(leader); }, 2, "a large command is decided");
  }
  // From now on one more client sends a large command as soon as its last one is answered.
  void keep_sending() {
    ask(leader,
        questions().run(puts({"a", "b", "c"}), [this](const replication::Answer&) { keep_sending(); }));
  }
  bool is_behind(NodeId id) { return replica(id).ran() < replica(id).decided(); }

  const NodeId leader;
};

void appends_wait_for_no_large_command(const Life& life) {
  SlowStage stage(with_small_entries(life));
  const Ticks start = stage.cluster.now();
  Heard large, small;
  stage.begin_large(large);
  stage.send(SlowStage::puts({"d"}), small);
  stage.expect_progress(2);
  stage.expect(stage.is_behind(stage.leader) && !large && !small,
               "the commands are not answered before they have run");
  stage.expect(!stage.has_key(stage.leader, "a") && !stage.has_key(stage.leader, "d"),
               "the store is seen as it was");
  stage.wait_until([&] { return large && small; }, large_run_rounds + 2, "both commands are answered");
  stage.expect(is_done(*large) && is_done(*small) && stage.changes_since(start) == 0, "the leader stays");
}

// Two clients send one large command after the other, so that the end of the log always has one.
void renewals_get_past_large_commands(const Life& life) {
  SlowStage stage(with_small_entries(life));
  const SessionId lease = stage.open_lease(stage.leader, 4);
  stage.keep_sending();
  stage.cluster.run_for(rounds(1));
  stage.keep_sending();
  for (int i = 0; i < 5; ++i) {
    stage.expect(stage.renew(stage.leader, lease, 4).value_or(false), "the lease is renewed");
    stage.cluster.run_for(rounds(1));
  }
  stage.wait_for_end(lease, 4 + 4 * large_run_rounds);
}

// The client's second renewal waits at its member until the first one is answered, which takes longer than the TTL.
void the_wait_for_a_large_command_does_not_count(const Life& life) {
  SlowStage stage(with_small_entries(life));
  const SessionId first = stage.open_lease(stage.leader, 40), second = stage.open_lease(stage.leader, 3);
  Heard large;
  stage.begin_large(large);
  stage.expect(stage.renew(stage.leader, first, 40).value_or(false), "the first lease is renewed");
  stage.expect(stage.renew(stage.leader, second, 3).value_or(false), "the second lease is renewed behind it");
}

void a_lock_is_lost_behind_a_large_command(const Life& life) {
  SlowStage stage(with_small_entries(life));
  const SessionId session = stage.open(stage.leader, 100);
  stage.expect(stage.acquire(stage.leader, session), "a free key is acquired");
  const auto fenced_append = [&] {
    return Heard(stage.answer_to(stage.leader, [&](auto hear) {
      return stage.questions().append({lock_key, session}, std::move(hear));
    }));
  };
  Heard large, ended;
  stage.begin_large(large);
  stage.expect(refusal(fenced_append()) == ErrorCode::retry, "the holder is told to come again");
  stage.expect(is_stored(fenced_append()), "its next append is stored");
  stage.cluster.run_for(rounds(2));
  stage.begin_large(large);
  stage.ask(stage.leader, stage.questions().destroy(session, [&](const auto& answer) { ended = answer; }));
  stage.cluster.run_for(rounds(1));
  stage.expect(refusal(fenced_append()) == ErrorCode::lock_lost,
               "an end that has not run yet takes the lock");
}

void a_snapshot_overtakes_a_large_command(const Life& life) {
  SlowStage stage(with_small_entries(life));
  const NodeId follower = stage.other_than(stage.leader);
  Heard large;
  stage.cluster.pause(follower);
  stage.begin_large(large);
  stage.cluster.run_for(rounds(1));
  stage.cluster.large_run_time = {20 * stage.cluster.large_run_time.min,
                                  20 * stage.cluster.large_run_time.max};
  stage.cluster.resume(follower);
  stage.wait_until([&] { return stage.is_behind(follower); }, 3, "the follower begins the large command");
  stage.cut_all_of(follower, false);
  stage.answer_to(stage.leader,
                  [&](auto hear) { return stage.questions().run(SlowStage::puts({"d"}), std::move(hear)); });
  stage.cluster.run_for(rounds(1));
  for (const NodeId id : stage.others(follower)) {
    stage.wait_until([&] { return stage.replica(id).durable() >= stage.replica(id).decided(); }, 5,
                     "the entries are durable");
    stage.cluster.checkpoint(id);
    stage.cluster.compact(id, stage.replica(id).decided());
  }
  stage.cluster.heal_all();
  stage.wait_until([&] { return stage.has_key(follower, "d"); }, 40, "a snapshot brings the store");
  stage.cluster.run_for(rounds(20 * large_run_rounds));
  stage.expect(stage.has_key(follower, "d"), "the result of the large command is dropped");
}

void a_follower_bounds_the_commands_that_wait(const Life& life) {
  Shape shape = with_small_entries(life);
  shape.waiting_commands_bytes_max = 1;
  SlowStage stage(shape);
  const NodeId follower = stage.other_than(stage.leader);
  Heard large;
  stage.begin_large(large);
  stage.wait_until([&] { return stage.is_behind(follower); }, 2, "the follower begins the large command");
  const Index last = stage.replica(follower).last();
  stage.cluster.run_for(rounds(large_run_rounds - 1));
  stage.expect(stage.replica(follower).last() == last, "the follower takes no more entries");
  stage.wait_until([&] { return stage.replica(follower).last() > last; }, 8,
                   "the follower goes on afterwards");
}

// Near the store's limit a command waits for the large one, whose result decides whether there is room.
void a_stopping_leader_takes_no_postponed_command(const Life& life) {
  Shape shape = with_small_entries(life);
  shape.store_bytes_max = 4'000;
  SlowStage stage(shape);
  Heard large, postponed;
  stage.begin_large(large);
  const std::string value(2'000, '.');
  command::Transaction put;
  put.operations.emplace_back(command::Put{.key = "d", .value = value});
  stage.send(put, postponed);
  stage.cluster.run_for(rounds(0.5));
  stage.expect(!postponed, "the command waits");
  stage.cluster.step(stage.leader, [](replication::Replica& replica) { replica.stop_serving(); });
  stage.cluster.set_room(stage.leader, replication::Room::low);
  stage.wait_until([&] { return large && postponed; }, large_run_rounds + 2, "both commands are answered");
  stage.expect(is_done(*large), "the command that was in the log is done");
  stage.expect(refusal(postponed) == ErrorCode::retry, "the client is told to retry the other one");
}

// With large values one compaction had dropped the whole history, and ended every watch.
void the_history_keeps_its_last_moments(const Life& life) {
  Shape shape = quick(shape_of(life, 3));
  shape.history = {.events_max = 4, .recent_ms = rounds(20)};
  SlowStage stage(shape);
  const auto put = [&] {
    stage.answer_to(stage.leader, [&](auto hear) {
      return stage.questions().run(SlowStage::puts({"a"}), std::move(hear));
    });
  };
  const state::History& history = stage.replica(stage.leader).store().history();
  for (int i = 0; i < 9; ++i) put();
  stage.expect(history.events() == 10, "recent events stay, although the history is over its limit");
  stage.cluster.run_for(rounds(21));
  put();
  stage.expect(history.events() == 5, "no more is dropped than the limit asks for");
}

}  // namespace

std::vector<Scenario> large_command_scenarios() {
  return {
      {"large-command", "", "appends wait for no large command", appends_wait_for_no_large_command},
      {"renewal-behind-large", "", "renewals and ends get past large commands",
       renewals_get_past_large_commands},
      {"clock-behind-large", "", "the wait for a large command does not count against a lease",
       the_wait_for_a_large_command_does_not_count},
      {"lock-behind-large", "", "a lock is lost by an end that waits behind a large command",
       a_lock_is_lost_behind_a_large_command},
      {"snapshot-before-large", "", "a snapshot overtakes a large command",
       a_snapshot_overtakes_a_large_command},
      {"commands-that-wait", "", "a follower bounds the commands that wait",
       a_follower_bounds_the_commands_that_wait},
      {"stop-behind-large", "", "a stopping leader takes no postponed command",
       a_stopping_leader_takes_no_postponed_command},
      {"recent-history", "", "the history keeps its last moments", the_history_keeps_its_last_moments},
  };
}

}  // namespace bellwether::simulation
