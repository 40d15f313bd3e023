// These scenarios are seeded histories of timers (docs/internals/timers.md). checks/timer_checks.hpp has their invariants.
#include <optional>
#include <string>

#include "checks/timer_checks.hpp"
#include "scenarios/stage.hpp"
#include "world/timer_clients.hpp"
#include "world/timer_runtime.hpp"
#include "world/topic_clients.hpp"

namespace bellwether::simulation {
namespace {

constexpr const char* job_topic = "jobs";
constexpr const char* timer_topic = "jobs.timers";
// A timer is at most 20 rounds ahead, so this error would make it fire at once.
constexpr double clock_error_rounds = 30;

// The life of one cluster with timers, until the end of the run or until it is replaced by a restored one.
class TimerLife {
 public:
  TimerLife(Stage& stage, std::uint64_t seed)
      : stage_(stage), random_(seed), runtime_(stage.cluster, timer_topic, seed + 1) {}

  // Each pass after the first one removes tombstones, so it can overtake an index.
  void create_topics() {
    set_topic({.log = timer_topic,
               .parts = 1,
               .config_edits = "cleanup.policy=compact\ndelete.retention.ms=1\ntimers.enable=true\n"});
    set_topic({.log = job_topic, .parts = 3});
  }

  void suffer(int faults) {
    clients_.emplace(cluster(), timer_topic, random_.next());
    cluster().network.faults = {.loss = random_.one_of({0.0, 0.03}), .duplicates = 0.02, .reordering = 0.02};
    for (; faults > 0; --faults) {
      run_and_compact(random_.between(2, 8));
      cause_fault();
    }
    clients_->stop();
    cluster().network.faults = {};
  }

  void stop() { runtime_.stop(); }

  void expect_all_to_fire() {
    stage_.steady_leader(20);
    set_topic({.log = job_topic, .parts = 3});
    const PartitionId partition = *cluster().history().logs().part_of(timer_topic, 0);
    const auto replay = [&] { return TimerReplay(cluster().history(), partition); };
    for (int waited = 0; waited < 30 && !replay().pending().empty(); ++waited) run_and_compact(5);
    stage_.expect(replay().pending().empty(), "TM7: every timer fires once the faults have ended");
    stage_.expect(replay().fired() > 0, "some timers have fired");
  }

 private:
  Cluster& cluster() { return stage_.cluster; }

  void set_topic(ChangeTopicRequest change) {
    change.action = ChangeTopicRequest::Action::set;
    cluster().ask(stage_.steady_leader(12), change_topic_question(cluster(), change, [](const auto&) {}));
    stage_.wait_until([&] { return cluster().history().logs().id_of(change.log) != no_log_id; }, 10,
                      "the topic is created");
  }

  void run_and_compact(double length_rounds) {
    for (const Ticks end = cluster().now() + rounds(length_rounds); cluster().now() < end;) {
      cluster().run_for(units(random_.between(5, 40)));
      if (random_.chance(0.4)) runtime_.compact();
    }
  }

  void change_job_topic(ChangeTopicRequest::Action action) {
    const Machine* leader = cluster().settled_leader();
    const ChangeTopicRequest change{action, job_topic, cluster().history().logs().id_of(job_topic)};
    if (leader != nullptr)
      cluster().ask(leader->id, change_topic_question(cluster(), change, [](const auto&) {}));
  }

  void cause_fault() {
    const Machine* leader = cluster().settled_leader();
    const NodeId victim = leader != nullptr ? leader->id : random_.pick(cluster().ids());
    const double length_rounds = random_.between(2, 10);
    switch (random_.weighted({4, 3, 2, 1})) {
      case 0:
        cluster().crash(victim, random_.chance(0.7));
        run_and_compact(length_rounds);
        return cluster().start(victim);
      case 1:
        stage_.cut_all_of(victim, random_.chance(0.5));
        run_and_compact(length_rounds);
        return cluster().heal_all();
      case 2:
        for (const NodeId id : cluster().ids()) cluster().set_room(id, replication::Room::kept);
        run_and_compact(length_rounds);
        for (const NodeId id : cluster().ids()) cluster().set_room(id, replication::Room::enough);
        return;
      default:
        change_job_topic(ChangeTopicRequest::Action::remove);
        run_and_compact(length_rounds);
        return change_job_topic(ChangeTopicRequest::Action::ensure);
    }
  }

  Stage& stage_;
  Random random_;
  TimerRuntime runtime_;
  std::optional<TimerClients> clients_;
};

// One clock is ahead, or it is behind because the two others are ahead, or all are right. A member follows a
// jump of its clock after a minute.
void set_one_clock_wrong(Stage& stage) {
  Cluster& cluster = stage.cluster;
  for (const NodeId id : cluster.random.sample(cluster.ids(), cluster.random.below(3)))
    cluster.machine(id).wall_ahead_ms = rounds(clock_error_rounds);
  cluster.run_for(rounds(65));
}

void timers_fire_once_and_never_early(const Life& life) {
  Stage stage(shape_of(life, 3), false);
  TimerLife timers(stage, life.seed);
  set_one_clock_wrong(stage);
  timers.create_topics();
  timers.suffer(10);
  timers.expect_all_to_fire();
}

// A restore, like a forced recovery, begins a cluster with a prefix of the log. A member that was down has an old one.
void timers_fire_after_a_restore(const Life& life) {
  Stage former(shape_of(life, 3), false);
  TimerLife before(former, life.seed);
  set_one_clock_wrong(former);
  before.create_topics();
  before.suffer(4);
  const NodeId survivor = former.cluster.random.pick(former.cluster.ids());
  before.stop();
  Stage restored(former, survivor);
  TimerLife after(restored, life.seed + 100);
  restored.cluster.start(survivor);
  after.suffer(2);
  after.expect_all_to_fire();
}

}  // namespace

std::vector<Scenario> timer_scenarios() {
  return {
      {"timers", "TM6", "timers fire once and never early, whatever fails", timers_fire_once_and_never_early},
      {"restored-timers", "TM5", "the pending timers of a restored log fire once",
       timers_fire_after_a_restore},
  };
}

}  // namespace bellwether::simulation
