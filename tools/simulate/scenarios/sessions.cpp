// Sessions, locks and appends that depend on a lock, around changes and sleeps of the leader (docs/internals/store.md, SE1 to LO5).
#include "scenarios/questions.hpp"
#include "scenarios/session_stage.hpp"

namespace bellwether::simulation {
namespace {

void a_session_that_nobody_renews_ends_in_time(const Life& life) {
  SessionStage stage(life);
  const NodeId leader = stage.steady_leader();
  for (const double ttl : {2.0, 4.0, 10.0}) {
    const SessionId session = stage.open(leader, ttl);
    const Ticks opened = stage.cluster.now();
    stage.wait_for_end(session, ttl * 1.25 + 3);
    stage.expect(*stage.checks().ended_at(session) >= opened + rounds(ttl * 1.25) - rounds(1),
                 "it lives for 1.25 times its TTL");
  }
}

// Its client's clock may be slower by 5% than the leader's, and no more: its keys are in the way of others.
void a_lease_that_nobody_renews_ends_in_time(const Life& life) {
  SessionStage stage(life);
  const NodeId leader = stage.steady_leader();
  for (const double ttl : {2.0, 10.0, 40.0}) {
    const Ticks asked = stage.cluster.now();
    const SessionId lease = stage.open_lease(leader, ttl);
    stage.checks().on_alive(lease, asked + rounds(ttl * 1.05));
    stage.attach(leader, "lease/a", lease);
    stage.wait_for_end(lease, ttl * 1.05 + 3);
    stage.wait_until([&] { return !stage.has_key(leader, "lease/a"); }, 2, "its key is deleted");
  }
}

// On long links the leader needs longer than the session's TTL to notice that nobody hears it.
void the_wait_for_a_majority_does_not_count_against_a_session(const Life& life) {
  SessionStage stage(life, 3, false);
  stage.cluster.network.distance = rounds(2);
  const NodeId leader = stage.steady_leader(30);
  const SessionId lease = stage.open_lease(leader, 8);
  stage.expect(stage.renew(leader, lease, 8).value_or(false), "the lease is renewed");
  for (const NodeId other : stage.others(leader)) stage.cluster.pause(other);
  stage.cluster.run_for(rounds(40));
  stage.expect(stage.is_in_tail_of(leader, lease), "the leader does not end a lease that nobody could renew");
}

// What a member has from a snapshot knows which keys belong to the lease.
void a_lease_takes_its_keys_along_after_a_restart(const Life& life) {
  SessionStage stage(life);
  const NodeId old = stage.steady_leader();
  const SessionId first = stage.open_lease(old, 6), second = stage.open_lease(old, 40);
  for (const char* key : {"lease/a", "lease/b", "lease/c"}) stage.attach(old, key, first);
  stage.attach(old, "lease/b", second);
  for (const NodeId id : stage.cluster.ids()) stage.cluster.checkpoint(id);
  for (const NodeId id : stage.cluster.ids()) stage.cluster.compact(id, stage.replica(id).decided());
  for (const NodeId id : stage.cluster.ids()) stage.cluster.crash(id);
  for (const NodeId id : stage.cluster.ids()) stage.cluster.start(id);
  const NodeId next = stage.steady_leader(2);
  stage.wait_for_end(first, 16);
  stage.wait_until([&] { return !stage.has_key(next, "lease/a") && !stage.has_key(next, "lease/c"); }, 2,
                   "its keys are deleted");
  stage.expect(stage.has_key(next, "lease/b"), "a key that got another lease stays");
}

// The leader looks at its deadlines at the end of each round only, but its clock must not be as old as that.
void a_renewal_late_in_a_round_counts_from_then(const Life& life) {
  SessionStage stage(life);
  const NodeId leader = stage.steady_leader();
  for (int i = 0; i < 4; ++i) {
    // With its grace this TTL is just under three rounds, so a stale clock ends the session too early.
    const double ttl_rounds = 2.35;
    const SessionId session = stage.open(leader, ttl_rounds);
    stage.wait_for_next_round_of(leader);
    stage.cluster.run_for(rounds(0.75));
    stage.renew(leader, session, ttl_rounds);
    stage.wait_for_end(session, 6);
  }
}

// It is alone when it wakes, and does not know it yet.
void a_deposed_leader_renews_nothing(const Life& life) {
  SessionStage stage(life);
  const NodeId old = stage.steady_leader();
  const SessionId session = stage.open(old, 3);
  stage.cut_all_of(old, true);
  stage.cluster.pause(old);
  stage.wait_for_end(session, 20);
  const Ticks sent = stage.cluster.now();
  Heard heard;
  stage.ask(old, stage.questions().renew(session, [&](const replication::Answer& answer) {
    heard = answer;
    if (is_alive(answer).value_or(false)) stage.checks().on_alive(session, sent + rounds(3));
  }));
  stage.cluster.run_for(units(1));
  stage.cluster.resume(old);
  stage.cluster.run_for(rounds(4));
  stage.expect(!heard || !is_alive(*heard).value_or(false), "it does not say that the session is alive");
}

// Nobody could renew meanwhile.
void the_sleep_of_a_leader_does_not_count(const Life& life) {
  SessionStage stage(life, 1);
  const NodeId leader = stage.steady_leader();
  const SessionId session = stage.open(leader, 4);
  stage.cluster.pause(leader);
  stage.cluster.run_for(rounds(30));
  stage.cluster.resume(leader);
  stage.cluster.run_for(rounds(2));
  stage.expect(stage.renew(leader, session, 4) == true, "the session is alive after a sleep of its leader");
}

void a_leader_without_a_majority_ends_no_session(const Life& life) {
  SessionStage stage(life);
  const NodeId leader = stage.steady_leader();
  const SessionId session = stage.open(leader, 8);
  const auto others = stage.others(leader);
  for (const NodeId other : others) stage.cluster.pause(other);
  stage.cluster.run_for(rounds(30));
  for (const NodeId other : others) stage.cluster.resume(other);
  const NodeId next = stage.steady_leader(2);
  stage.expect(stage.renew(next, session, 8) == true, "the session is alive once there is a majority again");
}

void a_new_leader_gives_the_full_time(const Life& life) {
  SessionStage stage(life);
  const NodeId old = stage.steady_leader();
  const SessionId session = stage.open(old, 6);
  stage.cluster.run_for(rounds(5));
  stage.cluster.crash(old);
  const NodeId next = stage.next_leader(8);
  stage.cluster.run_for(rounds(6));
  stage.expect(stage.renew(next, session, 6) == true, "the session is alive a TTL later");
}

// The end is in the leader's log, and the disks take their time to decide it.
void a_renewal_behind_the_end_revives_nothing(const Life& life) {
  SessionStage stage(life);
  const NodeId leader = stage.steady_leader();
  const SessionId session = stage.open(leader, 3);
  stage.cluster.sync_time = {15, 20};
  stage.wait_until([&] { return !stage.is_in_tail_of(leader, session); }, 8, "the end is appended");
  stage.expect(!stage.checks().ended_at(session), "the end is not decided yet");
  stage.expect(stage.renew(leader, session, 3) == false, "the client is told that the session is gone");
  stage.expect(stage.checks().ended_at(session).has_value(), "and not before that is decided");
}

// The leader has judged that the time is over, and the batch with the end is still open when the renewal comes. Once it told the
// client that the session is alive, and ended it at once.
void a_renewal_beside_the_end_is_true(const Life& life) {
  SessionStage stage(life, 1, false);
  const NodeId leader = stage.steady_leader();
  for (int i = 0; i < 8; ++i) {
    const SessionId session = stage.open(leader, 2);
    stage.wait_until(
        [&] { return stage.replica(leader).has_open_batch() || stage.checks().ended_at(session); }, 6,
        "the session ends");
    stage.renew(leader, session, 2);
    stage.wait_for_end(session, 8);
  }
}

void a_holder_that_wakes_too_late_stores_nothing(const Life& life) {
  SessionStage stage(life);
  const NodeId leader = stage.steady_leader();
  const SessionId sleeper = stage.open(leader, 3);
  stage.expect(stage.acquire(leader, sleeper), "a free key is acquired");
  const auto append = [&](const SessionId& session) {
    return stage.answer_to(leader, [&](auto hear) {
      return stage.questions().append({lock_key, session}, std::move(hear));
    });
  };
  stage.expect(is_stored(append(sleeper)), "the holder appends");
  stage.wait_for_end(sleeper, 8);
  stage.expect(refusal(append(sleeper)) == ErrorCode::lock_lost, "nobody holds the key");
  const SessionId next = stage.open(leader, 30);
  stage.expect(stage.acquire(leader, next), "the next one acquires the key");
  stage.expect(refusal(append(sleeper)) == ErrorCode::lock_lost, "another session holds the key");
  stage.expect(is_stored(append(next)), "the next holder appends");
}

// It cannot say `lock-lost`, since another leader may know better; but its client does not wait for ever.
void a_doubtful_lock_is_answered_without_a_majority(const Life& life) {
  SessionStage stage(life);
  const NodeId leader = stage.steady_leader();
  for (const NodeId other : stage.others(leader)) stage.cluster.pause(other);
  Heard heard;
  stage.ask(leader,
            stage.questions().append({lock_key, {1, 1}}, [&](const auto& answer) { heard = answer; }));
  stage.wait_until([&] { return heard.has_value(); }, 16, "the append is answered");
  stage.expect(refusal(heard) != ErrorCode::lock_lost, "nobody has confirmed that the lock is lost");
}

// The leader is cut off at the moment at which it appends the end.
void an_end_that_is_truncated_ends_nothing(const Life& life) {
  SessionStage stage(life);
  const NodeId old = stage.steady_leader();
  const SessionId session = stage.open(old, 5);
  stage.expect(stage.acquire(old, session), "a free key is acquired");
  stage.wait_until([&] { return !stage.is_in_tail_of(old, session); }, 10, "the end is appended");
  stage.cut_all_of(old, true);
  const NodeId next = stage.next_leader(8);
  stage.expect(stage.renew(next, session, 5) == true, "the next leader knows nothing of the end");
  stage.cluster.heal_all();
  stage.wait_until([&] { return stage.is_in_tail_of(old, session); }, 4, "the former leader takes it back");
  const auto answer = stage.answer_to(next, [&](auto hear) {
    return stage.questions().append({lock_key, session}, std::move(hear));
  });
  stage.expect(is_stored(answer), "the session still holds its key");
}

void a_lock_delay_outlives_its_leader(const Life& life) {
  SessionStage stage(life);
  const NodeId old = stage.steady_leader();
  const SessionId first = stage.open(old, 3, 6);
  stage.expect(stage.acquire(old, first), "a free key is acquired");
  stage.wait_for_end(first, 8);
  const Ticks ended = *stage.checks().ended_at(first);
  for (const NodeId id : stage.cluster.ids()) stage.cluster.checkpoint(id);
  for (const NodeId id : stage.cluster.ids()) stage.cluster.compact(id, stage.replica(id).decided());
  for (const NodeId id : stage.cluster.ids()) stage.cluster.crash(id);
  for (const NodeId id : stage.cluster.ids()) stage.cluster.start(id);
  const NodeId next = stage.steady_leader(2);
  const SessionId second = stage.open(next, 40);
  stage.wait_until([&] { return stage.acquire(next, second); }, 20, "the delay ends");
  stage.expect(stage.cluster.now() >= ended + rounds(6), "nobody acquires the key before");
}

// Only leaders make such commands; here it comes as late as no leader's does.
void a_lift_ends_its_own_delay_alone(const Life& life) {
  SessionStage stage(life);
  const NodeId leader = stage.steady_leader();
  const auto since = [&] {
    const auto* delay = stage.replica(leader).store().sessions().find_delay(lock_key);
    return delay == nullptr ? 0 : delay->since;
  };
  const SessionId first = stage.open(leader, 3, 1), second = stage.open(leader, 9, 8),
                  third = stage.open(leader, 60);
  stage.expect(stage.acquire(leader, first), "a free key is acquired");
  stage.wait_until([&] { return since() > 0; }, 8, "the delay of the first holder begins");
  const Revision earlier = since();
  stage.wait_until([&] { return since() == 0; }, 4, "the delay of the first holder ends");
  stage.expect(stage.acquire(leader, second), "the second one acquires the key");
  stage.wait_until([&] { return since() > 0; }, 16, "the delay of the second holder begins");
  stage.answer_to(leader, [&](auto hear) {
    return stage.questions().run(command::Lift{lock_key, earlier}, std::move(hear));
  });
  stage.expect(!stage.acquire(leader, third), "the delay of the second holder goes on");
}

}  // namespace

std::vector<Scenario> session_scenarios() {
  return {
      {"session-far-away", "T34", "the wait for a majority does not count against a session",
       the_wait_for_a_majority_does_not_count_against_a_session},
      {"unrenewed-session", "", "a session that nobody renews ends in time",
       a_session_that_nobody_renews_ends_in_time},
      {"unrenewed-lease", "", "a lease that nobody renews ends in time",
       a_lease_that_nobody_renews_ends_in_time},
      {"restarted-lease", "", "a lease takes its keys along after a restart",
       a_lease_takes_its_keys_along_after_a_restart},
      {"renewal-late-in-a-round", "", "a renewal late in a round counts from then",
       a_renewal_late_in_a_round_counts_from_then},
      {"deposed-renewal", "", "a deposed leader renews nothing", a_deposed_leader_renews_nothing},
      {"sleeping-leader", "", "the sleep of a leader does not count", the_sleep_of_a_leader_does_not_count},
      {"lonely-leader", "", "a leader without a majority ends no session",
       a_leader_without_a_majority_ends_no_session},
      {"full-time", "", "a new leader gives the full time", a_new_leader_gives_the_full_time},
      {"late-renewal", "", "a renewal behind the end revives nothing",
       a_renewal_behind_the_end_revives_nothing},
      {"renewal-beside-the-end", "", "a renewal beside the end is true", a_renewal_beside_the_end_is_true},
      {"late-holder", "", "a holder that wakes too late stores nothing",
       a_holder_that_wakes_too_late_stores_nothing},
      {"doubtful-lock", "", "a doubtful lock is answered without a majority",
       a_doubtful_lock_is_answered_without_a_majority},
      {"truncated-end", "", "an end that is truncated ends nothing", an_end_that_is_truncated_ends_nothing},
      {"lock-delay", "", "a lock delay outlives its leader", a_lock_delay_outlives_its_leader},
      {"late-lift", "", "a lift ends its own delay alone", a_lift_ends_its_own_delay_alone},
  };
}

}  // namespace bellwether::simulation
