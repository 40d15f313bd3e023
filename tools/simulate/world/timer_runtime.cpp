#include "world/timer_runtime.hpp"

#include <array>
#include <utility>
#include <variant>

#include "checks/timer_checks.hpp"
#include "compaction/job.hpp"
#include "compaction/schedule.hpp"

namespace bellwether::simulation {

TimerRuntime::TimerRuntime(Cluster& cluster, std::string topic, std::uint64_t seed)
    : cluster_(cluster), topic_(std::move(topic)), random_(seed) {
  cluster_.on_output = [this](const Machine& machine, const replication::Output& output) {
    on_output(machine, output);
  };
}

bool TimerRuntime::is_current(const RunPtr& run) {
  const Machine& machine = cluster_.machine(run->node);
  return !is_stopped_ && machine.is_leading() && machine.replica->promised() == run->ballot;
}

void TimerRuntime::on_output(const Machine& machine, const replication::Output& output) {
  const RunPtr run = runs_[machine.id];
  if (!run || !is_current(run)) return begin_run(machine);
  for (const auto& numbered : output.records) {
    const auto* append = std::get_if<replication::AppendRecord>(&numbered.record);
    for (const EntryPtr& entry : append == nullptr ? std::vector<EntryPtr>() : append->entries) {
      const auto* batch = std::get_if<Batch>(&entry->content);
      if (batch == nullptr) continue;
      const Bytes messages = messages_of(*entry);
      std::size_t position = 0;
      for (const Group& group : batch->groups) {
        StoredBatch stored = stored_group_of(group, group.offset, 0, *entry);
        stored.bytes = messages.slice(std::exchange(position, position + group.bytes), group.bytes);
        if (group.part == run->partition) run->scheduler.on_appended(std::move(stored));
      }
    }
  }
}

void TimerRuntime::begin_run(const Machine& machine) {
  const replication::Replica& replica = *machine.replica;
  const state::Topic* topic = replica.decided_state().logs().find(topic_);
  if (is_stopped_ || !machine.is_leading() || topic == nullptr ||
      replica.ballot_at(replica.decided()) != replica.promised())
    return;
  timers::SchedulerOptions options{.seed = random_.next()};
  if (random_.chance(0.5)) options.entry_timers_max = 3;
  if (random_.chance(0.5)) options.reads_at_once_max = 2;
  if (random_.chance(0.3)) options.checked_at_once.records = 5;
  if (random_.chance(0.2)) options.appended_bytes_max = 600;
  if (random_.chance(0.2)) options.unread_ids_max = 6;
  const PartitionId partition = topic->partitions.front();
  const timers::Scheduler scheduler(partition, replica.tail_state().logs().find(partition)->next, options);
  const auto run = std::make_shared<Run>(machine.id, replica.promised(), partition, options, scheduler);
  runs_[machine.id] = run;
  later(run, 0, &TimerRuntime::look);
}

void TimerRuntime::later(const RunPtr& run, double units_min, void (TimerRuntime::*action)(const RunPtr&)) {
  cluster_.after(units(units_min + random_.waiting(0.5)), [this, run, action] {
    ++run->step;
    if (is_current(run)) (this->*action)(run);
  });
}

void TimerRuntime::look(const RunPtr& run) {
  using Action = timers::Scheduler::Plan::Action;
  const replication::Replica& replica = *cluster_.machine(run->node).replica;
  const state::Partition& partition = *replica.decided_state().logs().find(run->partition);
  const bool may_fire = replica.is_established() && !replica.lacks_room_for_messages() &&
                        replica.tail_state().logs().find(target_of_timers(topic_)) != nullptr;
  const auto plan = run->scheduler.plan(
      {partition.first, partition.last_stable_offset(), partition.next, replica.reached_ms(), may_fire});
  if (plan.action == Action::wait) return later(run, 1, &TimerRuntime::look);
  if (plan.action == Action::fire) return ask_to_fire(run);
  std::vector<timers::ReadResult> results;
  for (const timers::Read& read : plan.reads) {
    if (!random_.chance(0.05))
      results.push_back(read_committed(cluster_.history(), partition, read.offset,
                                       random_.one_of<std::size_t>({1, 3, 20})));
  }
  run->scheduler.prepare(std::move(results));
  later(run, 0, &TimerRuntime::work);
}

void TimerRuntime::work(const RunPtr& run) {
  run->scheduler.work();
  const replication::Replica& replica = *cluster_.machine(run->node).replica;
  const bool has_read_all =
      replica.decided() == cluster_.history().last() &&
      run->scheduler.position() == replica.tail_state().logs().find(run->partition)->next;
  if (has_read_all && random_.chance(0.2)) {
    TimerReplay(cluster_.history(), run->partition)
        .check_index(run->scheduler, run->options.seed, *replica.decided_state().logs().find(run->partition));
  }
  later(run, 0, &TimerRuntime::look);
}

// The request travels like a client's, so other appends get between the last work and the firing.
void TimerRuntime::ask_to_fire(const RunPtr& run) {
  const auto has_fired = std::make_shared<bool>(false);
  Question question;
  question.what = "fire timers";
  question.ask = [this, run, has_fired, step = run->step](replication::Replica& replica,
                                                          replication::RequestId request) {
    const bool may_fire = is_current(run) && run->step == step && replica.is_established();
    auto firing =
        may_fire ? run->scheduler.fire(replica.tail_state().logs(), replica.stamp_ms()) : std::nullopt;
    *has_fired = firing.has_value();
    if (firing) check_not_early(cluster_, cluster_.machine(run->node), *firing);
    // The core refuses an empty firing, which gives this request its answer.
    replica.fire(request, std::move(firing).value_or(Firing()));
  };
  question.check = [run, has_fired](const Machine&, const replication::Answer& answer) {
    if (*has_fired) run->scheduler.on_fired(std::holds_alternative<replication::AdminDone>(answer));
  };
  question.hear = [](const replication::Answer&) {};
  cluster_.ask(run->node, std::move(question));
  later(run, cluster_.shape.delay_max, &TimerRuntime::look);
}

void TimerRuntime::ask_to_copy(NodeId leader, std::vector<PassEntry> entries) {
  Question question;
  question.what = "copy";
  question.ask = [entries = std::move(entries)](replication::Replica& replica,
                                                replication::RequestId request) {
    replica.copy(request, entries);
  };
  question.hear = [](const replication::Answer&) {};
  cluster_.ask(leader, std::move(question));
}

void TimerRuntime::compact() {
  const Machine* leader = cluster_.settled_leader();
  if (leader == nullptr) return;
  const state::Tables& decided = leader->replica->decided_state();
  const state::Topic* topic = decided.logs().find(topic_);
  const std::uint64_t now_ms = leader->replica->agreed_ms();
  if (topic == nullptr || now_ms == 0) return;
  const state::Partition& partition = *decided.logs().find(topic->partitions.front());
  if (!partition.new_copy.exists()) {
    if (partition.last_stable_offset() > partition.copied_end())
      ask_to_copy(leader->id, {compaction::begin_pass(partition, partition.last_stable_offset(), now_ms)});
    return;
  }
  compaction::Job job(decided, topic->partitions, {.seed = random_.next(), .keys_max = 1'000});
  std::vector<PassEntry> entries;
  while (entries.empty()) {
    const auto wanted = job.wants(decided.logs());
    if (wanted.empty()) return;
    const auto read = read_committed(cluster_.history(), partition, wanted.front().offset, SIZE_MAX);
    entries = job.take(read.batches, std::array{compaction::Job::Position{partition.id, read.next}}, now_ms);
  }
  ask_to_copy(leader->id, std::move(entries));
}

}  // namespace bellwether::simulation
