#include "world/archives.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "checks/archive_checks.hpp"
#include "checks/failing.hpp"
#include "world/archive_threads.hpp"
#include "world/byte_disk.hpp"
#include "world/cluster.hpp"

namespace bellwether::simulation {

using replication::Replica;

void Archives::on_start(Machine& machine) {
  processes_[machine.id] = {};
  if (!machine.bytes) return;
  processes_[machine.id].counted = machine.bytes->manifest();
  if (machine.bytes->may_cut()) cut_max_ = std::numeric_limits<Index>::max();
  // A start moves the base past a damaged checkpoint.
  if (machine.bytes->is_harmed() && !machine.bytes->manifest())
    cut_max_ = std::max(cut_max_, machine.replica->base());
  later(machine, 0, [this, &machine] {
    look(machine);
    maybe_read(machine, 1);
  });
}

void Archives::on_output(Machine& machine, const replication::Output& output) {
  const Replica& replica = *machine.replica;
  if (!machine.bytes) return pretend_to_fetch(machine);
  if (!replica.keeps_archive()) cut_max_ = std::max(cut_max_, replica.base());
  if (output.installed && replica.keeps_archive()) {
    const auto manifest = machine.bytes->manifest();
    if (manifest && manifest->end < output.installed->index)
      fail(machine, "RT8: installs a snapshot beyond its archive" + at(output.installed->index));
  }
  for (const auto& received : output.for_cleaner) {
    if (std::holds_alternative<Archived>(received.second) && replica.awaited_archive().first > 0) {
      const bool is_candidate = replica.role() == replication::Role::candidate;
      ++(is_candidate ? cluster_.totals.chunks_of_candidates : cluster_.totals.chunks_of_followers);
    }
    later(machine, 0.1, [this, &machine, received] {
      if (machine.bytes->threads() == nullptr) tell_cleaner(machine);
      machine.bytes->threads()->on_message(received.first, received.second);
      work_soon(machine);
    });
  }
}

Index Archives::base_max(const Machine& machine) {
  const Replica& replica = *machine.replica;
  const Index settled = std::min(replica.decided(), replica.durable());
  if (!machine.bytes || !replica.keeps_archive()) return settled;
  const auto manifest = machine.bytes->manifest();
  return manifest ? std::min(settled, std::max(manifest->end, machine.bytes->base_due())) : 0;
}

void Archives::purge(const Machine& machine) {
  if (machine.is_running() && machine.replica->keeps_archive())
    processes_[machine.id].purge = std::min(machine.replica->decided(), machine.replica->durable());
}

void Archives::later(Machine& machine, double units_max, const std::function<void()>& action) {
  cluster_.after(units(random_.between(0, units_max)),
                 [this, &machine, incarnation = machine.incarnation, action] {
                   if (machine.incarnation != incarnation) return;
                   if (!machine.paused) return action();
                   machine.held_up.emplace_back([this, &machine, action] { later(machine, 0, action); });
                 });
}

void Archives::pretend_to_fetch(Machine& machine) {
  if (machine.replica->awaited_archive().first == 0 || std::exchange(processes_[machine.id].is_working, true))
    return;
  later(machine, 5 + cluster_.decode_time.max, [this, &machine] {
    processes_[machine.id].is_working = false;
    const auto [awaited, sender] = machine.replica->awaited_archive();
    if (awaited == 0 || !cluster_.machine(sender).is_running() || cluster_.network.is_cut(sender, machine.id))
      return;
    cluster_.step(machine.id, [end = awaited](Replica& replica) { replica.on_archived(end); });
  });
}

storage::CleanerEvents Archives::events_of(Machine& machine) {
  storage::CleanerEvents events;
  events.send = [this, &machine](NodeId to, const Message& message) {
    later(machine, 0.1, [this, &machine, to, message] { cluster_.post(machine.id, to, message); });
  };
  events.on_progress = [this, &machine](Index end) {
    later(machine, 0, [this, &machine, end] { on_progress(machine, end); });
  };
  events.on_base_due = [this, &machine](Index base) {
    later(machine, 3, [this, &machine, base] {
      if (base <= machine.replica->base()) return;
      cluster_.compact(machine.id, base);
      maybe_read(machine, 0.5);
    });
  };
  events.on_report = [](const auto& /*report*/) {};
  events.on_purge = [this, &machine](const storage::PurgeProgress& progress) {
    if (progress.is_done) processes_[machine.id].purged = progress.index;
    if (progress.needs_checkpoint) later(machine, 3, [this, &machine] { cluster_.checkpoint(machine.id); });
  };
  events.on_segment_end_due = [this, &machine] {
    later(machine, 1, [this, &machine] { cluster_.wake_writer(machine); });
  };
  events.on_warning = [this, &machine](const std::string& line) {
    cluster_.tell([&] { return "node " + text(machine.id) + " says: " + line; });
  };
  events.on_notice = [this, say = events.on_warning](const std::string& line) {
    if (line.ends_with(" is repaired")) ++cluster_.totals.repaired_files;
    say(line);
  };
  return events;
}

void Archives::tell_cleaner(Machine& machine) {
  if (machine.bytes->threads() == nullptr) machine.bytes->start_threads(events_of(machine));
  auto view = storage::view_for_cleaner(*machine.replica, machine.id, cluster_.now());
  view.purge = processes_[machine.id].purge;
  machine.bytes->threads()->on_view(std::move(view));
}

// Below the floor, only a shape with retentions starts the cleaner.
void Archives::look(Machine& machine) {
  later(machine, 20, [this, &machine] { look(machine); });
  const Replica& replica = *machine.replica;
  if (!replica.keeps_archive() && cluster_.shape.retentions.empty() && machine.bytes->threads() == nullptr)
    return;
  machine.bytes->do_all_jobs();
  cluster_.follow_room(machine);
  tell_cleaner(machine);
  maybe_read(machine, 0.1);
  work_soon(machine);
  if (const Index due = machine.bytes->base_due(); due > 0) cluster_.compact(machine.id, due);
}

void Archives::work_soon(Machine& machine) {
  if (std::exchange(processes_[machine.id].is_working, true)) return;
  later(machine, 0.4, [this, &machine] {
    processes_[machine.id].is_working = false;
    const bool has_more = machine.bytes->clean();
    if (machine.bytes->has_lost_power()) {
      ++cluster_.totals.crashed_cleaners;
      cluster_.crash(machine.id);
      cluster_.after(units(random_.between(0.5, 20)), [this, &machine] { cluster_.start(machine.id); });
    } else if (has_more) {
      work_soon(machine);
    }
  });
}

void Archives::on_progress(Machine& machine, Index end) {
  cluster_.step(machine.id, [end](Replica& replica) { replica.on_archived(end); });
  const auto now = machine.bytes->manifest();
  const auto before = std::exchange(processes_[machine.id].counted, now);
  if (now == before) return;
  cluster_.tell([&] { return "node " + text(machine.id) + " has " + text(*now); });
  if (now->cut.index > cut_max_)
    fail(machine, "RT11: has a cut that no flag has asked for" + at(now->cut.index));
  maybe_read(machine, 0.3);
  if (!before) return;
  if (now->cut.index > before->cut.index) ++cluster_.totals.cuts;
  for (const storage::PackedFile& file : now->files) {
    if (std::ranges::count(before->files, file.id, &storage::PackedFile::id) == 0)
      ++(file.to > before->end ? cluster_.totals.packed : cluster_.totals.rewritten);
  }
}

void Archives::maybe_read(Machine& machine, double chance) {
  if (machine.bytes->threads() != nullptr && random_.chance(chance)) check_read(cluster_, machine, &random_);
}

}  // namespace bellwether::simulation
