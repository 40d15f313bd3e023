// The cleaner and the archive, under the storage code of a real node (docs/internals/retention.md).
#include <algorithm>

#include "checks/archive_checks.hpp"
#include "scenarios/questions.hpp"
#include "world/byte_disk.hpp"
#include "world/topic_clients.hpp"
#include "world/topic_load.hpp"

namespace bellwether::simulation {
namespace {

constexpr std::uint64_t an_hour_ms = 3'600'000;

// Three members have a topic that keeps everything, and one that is trimmed.
struct ArchiveStage : Stage {
  explicit ArchiveStage(const Life& life, std::uint64_t age_ms = 0)
      : Stage(shape_with_files(life, age_ms), false) {
    write(1);
  }

  static Shape shape_with_files(const Life& life, std::uint64_t age_ms) {
    Shape shape = quick(shape_of(life, 3));
    shape.priorities = {{NodeId{1}, 9}, {NodeId{2}, 5}};
    shape.segment_bytes = 8192;
    shape.retentions = {{.age_ms = age_ms, .replay_bytes = 0}};
    return shape;
  }

  ByteDisk& disk(NodeId id) { return *cluster.machine(id).bytes; }
  Index archived(NodeId id) { return disk(id).manifest() ? disk(id).manifest()->end : 0; }

  void write(int times) {
    for (; times > 0; --times) {
      load.append("long", 10);
      load.append("short", 60);
      load.trim("short", 0);
      cluster.run_for(units(5));
    }
  }

  // Writes until the running members have the next entries only in their archives.
  void write_into_archives() {
    write(20);
    const auto has_passed = [this, last = cluster.history().last()](NodeId id) {
      return replica(id).base() > last;
    };
    for (int left = 200; !std::ranges::all_of(cluster.running(), has_passed); --left) {
      expect(left > 0, "the bases move on");
      write(1);
    }
    cluster.run_for(rounds(2));
  }

  // Runs passes until all that the topic has now is replaced by a copy.
  void compact(const std::string& topic) {
    const auto partition = [&] {
      return *replica(leader).decided_state().logs().find(*cluster.history().logs().part_of(topic, 0));
    };
    load.set_cleanup_policy(topic, "compact");
    const Offset end = partition().next;
    for (int left = 200; partition().old_copy.end < end; --left) {
      expect(left > 0, "the pass ends");
      load.copy(topic);
      cluster.run_for(units(5));
    }
  }

  void leave_follower_behind() {
    cluster.crash(follower);
    write_into_archives();
  }

  // The stage has to have an age of an hour, which then passes for all members but this one.
  void keep_history_only_at(NodeId keeper) {
    cluster.crash(keeper);
    disk(keeper).retain({.replay_bytes = 0});
    cluster.start(keeper);
    cluster.run_for(rounds(12));
    write_into_archives();
    for (const NodeId id : cluster.ids()) cluster.machine(id).wall_ahead_ms += 2 * an_hour_ms;
    for (const NodeId id : others(keeper))
      wait_until([&] { return disk(id).manifest()->cut.index > 0; }, 70, "the flags cut");
    write_into_archives();
  }

  void destroy_archive_of(NodeId id) {
    // Some of the damage removes a file, so this loop ends when none is left.
    while (disk(id).damage_file(".packed")) {
    }
  }

  void wait_until_caught_up(NodeId id) {
    wait_until([&] { return replica(id).decided() >= cluster.history().last(); }, 60,
               "the member catches up");
    cluster.run_for(rounds(1));
  }

  void expect_everything_at(NodeId id) {
    wait_until_caught_up(id);
    check_becomes_readable(cluster, cluster.machine(id));
    expect(check_read(cluster, cluster.machine(id)).empty() && disk(id).manifest()->cut.index == 0,
           "the member has every live batch");
  }

  TopicLoad load{cluster, cluster.shape.life.seed};
  const NodeId leader = steady_leader(12);
  const NodeId follower{2};
  const NodeId third{3};
};

void a_candidate_fetches_the_archive_before_it_leads(const Life& life) {
  ArchiveStage stage(life);
  stage.leave_follower_behind();
  stage.cluster.crash(stage.leader, false);
  stage.cluster.crash(stage.third, false);
  stage.cluster.run_for(rounds(1));
  stage.cluster.start(stage.follower);
  // With longer rounds, the member that has everything stands for election too late.
  stage.cluster.machine(stage.third).rate = 4;
  stage.cluster.start(stage.third);
  stage.expect(stage.next_leader(60) == stage.follower, "the preferred member leads");
  stage.expect(stage.cluster.totals.chunks_of_candidates > 1, "it has fetched the archive as a candidate");
  stage.expect_everything_at(stage.follower);
}

// A candidate once waited for ever for an archive that nobody could send, and kept the other two from leading.
void a_candidate_gives_way_if_the_archive_does_not_come(const Life& life) {
  ArchiveStage stage(life);
  stage.leave_follower_behind();
  for (const NodeId id : stage.others(stage.follower)) {
    stage.destroy_archive_of(id);
    stage.cluster.crash(id, false);
  }
  stage.cluster.run_for(rounds(1));
  for (const NodeId id : stage.others(stage.follower)) stage.cluster.machine(id).rate = 4;
  for (const NodeId id : stage.cluster.ids()) stage.cluster.start(id);
  const replication::Replica& behind = stage.replica(stage.follower);
  stage.wait_until(
      [&] { return behind.role() == replication::Role::candidate && behind.awaited_archive().first > 0; }, 20,
      "the candidate waits for the archive");
  for (const NodeId id : stage.others(stage.follower)) stage.cluster.machine(id).rate = 1;
  stage.expect(stage.next_leader(25) != stage.follower, "a member with the whole log leads");
}

void a_catch_up_outlives_its_sender(const Life& life) {
  ArchiveStage stage(life);
  stage.leave_follower_behind();
  stage.cluster.start(stage.follower);
  stage.wait_until([&] { return stage.cluster.totals.chunks_of_followers > life.seed % 8; }, 20,
                   "the catch-up begins");
  stage.cluster.crash(stage.leader, life.seed % 3 != 0);
  stage.expect_everything_at(stage.follower);
}

// The leader's base once passed each snapshot before the member had installed it, for as long as the load lasted.
void a_slow_catch_up_ends_under_load(const Life& life) {
  ArchiveStage stage(life);
  stage.leave_follower_behind();
  stage.cluster.decode_time = {100, 120};
  stage.cluster.start(stage.follower);
  for (int left = 120; stage.replica(stage.follower).decided() + 5 < stage.cluster.history().last(); --left) {
    stage.expect(left > 0, "the member catches up while the load lasts");
    for (int i = 0; i < 3; ++i) stage.load.append("short", 60);
    stage.write(1);
  }
  stage.write_into_archives();
  stage.expect_everything_at(stage.follower);
}

void a_catch_up_keeps_what_only_the_senders_flags_have_cut(const Life& life) {
  ArchiveStage stage(life, an_hour_ms);
  stage.keep_history_only_at(stage.follower);
  stage.leave_follower_behind();
  stage.cluster.start(stage.follower);
  stage.expect_everything_at(stage.follower);
}

// A new member once waited for ever for a leader whose damaged archive no other member could repair.
void a_catch_up_passes_its_senders_lasting_damage(const Life& life) {
  ArchiveStage stage(life, an_hour_ms);
  stage.keep_history_only_at(stage.leader);
  stage.wait_until([&] { return stage.replica(stage.leader).is_established(); }, 20, "the keeper leads");
  stage.destroy_archive_of(stage.leader);
  stage.clients.join();
  stage.wait_until([&] { return stage.cluster.running().size() == 4; }, 10, "a member joins");
  const NodeId joiner = stage.cluster.running().back();
  stage.cluster.run_for(rounds(20));
  stage.expect(stage.replica(joiner).decided() == 0, "the member gives the leader time for a repair");
  stage.wait_until_caught_up(joiner);
  stage.expect(check_read(stage.cluster, stage.cluster.machine(joiner)).empty(),
               "the member reads what the others have kept");
}

void one_whole_manifest_is_needed_and_enough(const Life& life) {
  ArchiveStage stage(life);
  stage.write_into_archives();
  const auto restart_without = [&](std::initializer_list<const char*> copies) {
    stage.cluster.crash(stage.follower);
    for (const char* copy : copies)
      stage.expect(stage.disk(stage.follower).damage_file(copy), "the copy exists");
    stage.cluster.start(stage.follower);
    return stage.cluster.machine(stage.follower).is_running();
  };
  for (const char* copy : {"a.manifest", "b.manifest", "a.manifest"}) {
    stage.expect(restart_without({copy}), "the member starts with the other copy");
    stage.expect_everything_at(stage.follower);
  }
  stage.expect(!restart_without({"a.manifest", "b.manifest"}), "the member refuses to start without a copy");
}

void a_damaged_packed_file_is_repaired(const Life& life) {
  ArchiveStage stage(life);
  stage.leave_follower_behind();
  stage.expect(stage.disk(stage.leader).damage_file(".packed"), "there is a packed file");
  stage.cluster.start(stage.follower);
  stage.expect_everything_at(stage.follower);
  stage.expect_everything_at(stage.leader);
}

// The core's repair needs a member that has the whole entry, so such damage once stayed for ever.
void a_damaged_entry_is_replaced_from_other_archives(const Life& life) {
  ArchiveStage stage(life);
  stage.cluster.crash(stage.follower);
  stage.disk(stage.follower).retain({});
  stage.cluster.start(stage.follower);
  stage.write(60);
  stage.expect(stage.replica(stage.follower).base() == 0 && stage.replica(stage.leader).base() > 0,
               "only one member keeps its whole log");
  const Machine& machine = stage.cluster.machine(stage.follower);
  for (int left = 10; left > 0 && machine.rotten.empty(); --left) {
    stage.cluster.flip_bytes(stage.follower);
    stage.cluster.start(stage.follower);
  }
  if (machine.is_running()) stage.expect_everything_at(stage.follower);
}

void segments_stay_until_the_archive_has_reached_the_base(const Life& life) {
  ArchiveStage stage(life);
  stage.write_into_archives();
  // These segments are all live, so the cleaner leaves them alone.
  for (int i = 0; i < 60; ++i) {
    stage.load.append("long", 60);
    stage.cluster.run_for(units(5));
  }
  stage.cut_all_of(stage.follower, true);
  const Index base = stage.replica(stage.follower).base();
  ByteDisk& disk = stage.disk(stage.follower);
  stage.expect(disk.break_base() &&
                   !disk.read_state(base, 0, stage.replica(stage.follower).base_snapshot()->state_bytes()),
               "the base cannot be read");
  stage.cluster.run_for(rounds(6));
  stage.expect(stage.replica(stage.follower).base() > base, "the base moves on");
  stage.expect(check_read(stage.cluster, stage.cluster.machine(stage.follower)).empty(),
               "the member reads everything without help");
}

void a_full_member_borrows_the_table(const Life& life) {
  ArchiveStage stage(life);
  for (int i = 0; i < 50; ++i) {
    stage.load.append("long", 60);
    stage.write(1);
  }
  stage.write_into_archives();
  const replication::Replica& full = stage.replica(stage.follower);
  // The disk's space is fixed, and nothing dies until the member takes no more entries.
  stage.cluster.fill_up(stage.follower, true);
  const auto lags = [&] { return full.last() + 5 <= stage.cluster.history().last(); };
  for (int left = 400; !lags(); --left) {
    stage.expect(left > 0, "the member's disk fills up");
    stage.load.append("long", 40);
    stage.cluster.run_for(units(5));
    // The member may be about to free some space by itself, and would then learn of the trim from the log.
    if (lags()) stage.cluster.run_for(rounds(3));
    stage.expect(stage.cluster.machine(stage.follower).is_running(), "the full member keeps running");
  }
  stage.load.trim("long", 0);
  const auto has_cleaned = [&] { return stage.disk(stage.follower).manifest()->cleaned_at > full.decided(); };
  stage.wait_until(has_cleaned, 20, "the member deletes its dead files");
  stage.expect(!check_read(stage.cluster, stage.cluster.machine(stage.follower)).empty(),
               "it does not read by its old state");
  stage.expect_everything_at(stage.follower);
}

// The cleaner once insisted on packing up to the next checkpoint, although the live data before it did not fit.
void a_full_member_packs_only_up_to_the_end_of_a_dead_segment(const Life& life) {
  ArchiveStage stage(life);
  for (const NodeId id : stage.cluster.ids()) {
    stage.cluster.crash(id);
    stage.disk(id).retain({});
  }
  for (const NodeId id : stage.others(stage.follower)) stage.cluster.start(id);
  stage.cluster.run_for(rounds(10));
  stage.write(5);
  // The member learns of the decisions at once, so its first checkpoint comes after this large batch.
  stage.load.append("long", 500);
  stage.cluster.run_for(rounds(1));
  stage.cluster.start(stage.follower);
  stage.expect_everything_at(stage.follower);
  stage.disk(stage.follower).leave_free(stage.cluster.shape.segment_bytes / 2);
  stage.wait_until([&] { return stage.replica(stage.follower).base() > 0; }, 60,
                   "the dead segment is deleted");
  stage.expect_everything_at(stage.follower);
}

// A single node has a full disk and only its newest checkpoint. Its oldest segment is then trimmed.
void trim_before_the_only_checkpoint(const Life& life, bool is_damaged) {
  Shape shape = quick(shape_of(life, 1));
  shape.segment_bytes = 32'768;
  shape.retentions = {{}};
  Stage stage(shape, false);
  Cluster& cluster = stage.cluster;
  const NodeId id = stage.steady_leader();
  TopicLoad load(cluster, life.seed);
  ByteDisk& disk = *cluster.machine(id).bytes;
  const std::uint64_t capacity_bytes = shape.segment_bytes * 37 / 10;
  disk.leave_free(capacity_bytes - disk.used_bytes());
  for (int left = 400; disk.room() < replication::Room::low; --left) {
    stage.expect(left > 0, "the disk fills up");
    load.append(disk.has_file(".index") ? "long" : "short", 100);
    cluster.run_for(units(5));
    disk.do_all_jobs();
  }
  cluster.checkpoint(id);
  cluster.run_for(rounds(2));
  disk.do_all_jobs();
  // A power cut could lose the segment's usage file, without which a damaged segment counts as live.
  cluster.machine(id).stops_in_order = is_damaged;
  cluster.crash(id, false);
  storage::memory::Image files = disk.copied();
  const auto is_checkpoint = [](const auto& file) { return file.first.ends_with(".checkpoint"); };
  while (std::ranges::count_if(files, is_checkpoint) > 1)
    files.erase(std::ranges::find_if(files, is_checkpoint));
  disk.go_back_to(files, false);
  if (is_damaged) stage.expect(disk.damage_entry_before(shape.segment_bytes / 2), "an old entry is damaged");
  disk.leave_free(capacity_bytes - disk.used_bytes());
  cluster.start(id);
  cluster.run_for(rounds(10));
  load.trim("short", 0);
  stage.wait_until([&] { return stage.replica(id).base() > 0 && disk.room() == replication::Room::enough; },
                   200, "the trim makes room");
}

// The cleaner packed the newest segment to reach the only checkpoint. It then kept space for packing that segment
// again, so the next segment never fitted.
void a_full_member_does_not_keep_its_newest_segment_twice(const Life& life) {
  trim_before_the_only_checkpoint(life, false);
}

// The cleaner waited for ever for a checkpoint that no replay could reach. A start also discarded the usage of the
// damaged segment, which could not be counted again.
void a_single_node_cleans_past_damage_in_dead_data(const Life& life) {
  trim_before_the_only_checkpoint(life, true);
}

// A start once made the next segment from the space that was left for the cleaner, so a full disk stayed full.
void a_restart_leaves_the_cleaner_its_space(const Life& life) {
  ArchiveStage stage(life);
  stage.write_into_archives();
  ByteDisk& disk = stage.disk(stage.follower);
  for (int left = 400; disk.room() == replication::Room::enough; --left) {
    stage.expect(left > 0, "the member's disk fills up");
    disk.leave_free(0);
    stage.load.append("long", 40);
    stage.cluster.run_for(units(5));
  }
  stage.cluster.crash(stage.follower, false);
  // This is enough for a segment and a checkpoint, but not for the cleaner besides.
  disk.leave_free(2 * stage.cluster.shape.segment_bytes + 1'000);
  const std::uint64_t used_bytes = disk.used_bytes();
  stage.cluster.start(stage.follower);
  disk.do_all_jobs();
  stage.expect(disk.used_bytes() < used_bytes + stage.cluster.shape.segment_bytes / 2, "no segment is made");
}

void a_purge_erases_trimmed_messages_and_nothing_else(const Life& life) {
  ArchiveStage stage(life);
  Cluster& cluster = stage.cluster;
  const Tag tag = cluster.next_tag();
  cluster.ask(stage.leader,
              append_to_question(cluster, {.log = "secret"}, {.count = 4}, tag, [](const auto&) {}));
  life.seed % 2 == 0 ? stage.write_into_archives() : stage.write(2);
  const Bytes secret = messages_with(tag, 4);
  const auto has_secret = [&](NodeId id) {
    return std::ranges::any_of(stage.disk(id).copied(), [&](const auto& file) {
      return !std::ranges::search(file.second, secret.span()).empty();
    });
  };
  stage.expect(has_secret(stage.follower), "the files have the messages");
  stage.load.trim("secret", 0);
  cluster.run_for(rounds(3));
  for (const NodeId id : cluster.ids()) {
    cluster.archives().purge(cluster.machine(id));
    stage.wait_until([&] { return cluster.archives().is_purged(id); }, 40, "the purge ends");
    stage.expect(!has_secret(id), "no file has the messages");
  }
  cluster.crash(stage.follower);
  cluster.start(stage.follower);
  for (const NodeId id : cluster.ids()) stage.expect_everything_at(id);
}

void one_wrong_clock_deletes_nothing(const Life& life) {
  ArchiveStage stage(life, an_hour_ms);
  Cluster& cluster = stage.cluster;
  const NodeId odd = life.seed % 2 == 0 ? stage.leader : stage.follower;
  const bool is_ahead = life.seed % 4 < 2;
  // A clock that is behind does its harm when entries are stamped, and one that is ahead does it later.
  if (is_ahead) stage.write_into_archives();
  cluster.machine(odd).wall_ahead_ms += is_ahead ? 2 * an_hour_ms : 0 - 2 * an_hour_ms;
  cluster.run_for(rounds(70));
  const Index first = cluster.history().last() + 1;
  if (!is_ahead) {
    stage.write_into_archives();
    stage.expect(cluster.history().entry(first).time_ms > cluster.history().entry(first - 1).time_ms,
                 "entries have the majority's time");
  }
  for (const NodeId id : cluster.ids()) stage.expect_everything_at(id);
  for (const NodeId id : stage.others(odd)) cluster.machine(id).wall_ahead_ms += 2 * an_hour_ms;
  stage.wait_until([&] { return stage.disk(odd).manifest()->cut.index > 0; }, 70,
                   "data expires by the majority's time");
}

// One message of a leader that was a year ahead stopped the retention of its partition for that year.
void a_fast_clock_dates_no_entry(const Life& life) {
  ArchiveStage stage(life, an_hour_ms);
  Cluster& cluster = stage.cluster;
  const auto last_ms = [&cluster] { return cluster.history().entry(cluster.history().last()).time_ms; };
  const std::uint64_t before_ms = last_ms();
  cluster.machine(stage.leader).wall_ahead_ms += 9 * an_hour_ms;
  cluster.run_for(rounds(130));
  stage.write_into_archives();
  stage.expect(last_ms() < before_ms + an_hour_ms, "entries have the majority's time");
}

// Entries are misdated in the first minutes after a jump, and always were in earlier releases.
void misdated_entries_expire(const Life& life) {
  ArchiveStage stage(life, an_hour_ms);
  Cluster& cluster = stage.cluster;
  cluster.machine(stage.leader).wall_ahead_ms += 9 * an_hour_ms;
  stage.write_into_archives();
  const Index misdated = cluster.history().last();
  cluster.machine(stage.leader).wall_ahead_ms -= 9 * an_hour_ms;
  stage.write_into_archives();
  for (const NodeId id : cluster.ids()) stage.expect_everything_at(id);
  for (const NodeId id : cluster.ids()) cluster.machine(id).wall_ahead_ms += 2 * an_hour_ms;
  stage.wait_until([&] { return stage.disk(stage.follower).manifest()->cut.index >= misdated; }, 140,
                   "the entries expire with those after them");
}

void a_survivor_forgets_the_archive_beyond_its_log(const Life& life) {
  ArchiveStage stage(life);
  stage.write_into_archives();
  stage.leave_follower_behind();
  const Index last = stage.cluster.machine(stage.follower).disk.stable().last();
  stage.cluster.start(stage.follower);
  stage.wait_until([&] { return stage.archived(stage.follower) > last; }, 40, "the archive passes the log");
  Stage recovered(stage, stage.follower);
  TopicLoad load(recovered.cluster, life.seed);
  for (int i = 0; i < 40; ++i) {
    load.append("long", 10);
    recovered.cluster.run_for(units(5));
  }
  recovered.expect(check_read(recovered.cluster, recovered.cluster.machine(stage.follower)).empty(),
                   "the survivor reads its own history");
}

// A member that caught up once deleted its keys, because the sender had a newer copy of them beyond the member's log.
void a_survivor_keeps_its_own_copy_of_a_compacted_topic(const Life& life) {
  ArchiveStage stage(life);
  stage.write(10);
  if (life.seed % 2 == 0) stage.compact("long");
  stage.write_into_archives();
  stage.cluster.crash(stage.follower);
  stage.compact("long");
  stage.write_into_archives();
  const Index last = stage.cluster.machine(stage.follower).disk.stable().last();
  stage.cluster.start(stage.follower);
  stage.wait_until([&] { return stage.archived(stage.follower) > last; }, 40, "the archive passes the log");
  const PartitionId trimmed = *stage.cluster.history().logs().part_of("short", 0);
  Stage recovered(stage, stage.follower);
  std::erase_if(recovered.cluster.freed_before_recovery,
                [&](const auto& freed) { return freed.first != trimmed; });
  recovered.cluster.run_for(rounds(10));
  recovered.expect(check_read(recovered.cluster, recovered.cluster.machine(stage.follower)).empty(),
                   "the survivor reads all keys that it had");
}

}  // namespace

std::vector<Scenario> retention_scenarios() {
  return {
      {"candidate-without-archive", "RT8", "a candidate fetches the archive before it leads",
       a_candidate_fetches_the_archive_before_it_leads},
      {"archive-does-not-come", "RT8", "a candidate gives way if the archive does not come",
       a_candidate_gives_way_if_the_archive_does_not_come},
      {"archive-sender-dies", "RT8", "a catch-up outlives its sender", a_catch_up_outlives_its_sender},
      {"slow-catch-up", "RT3", "a slow catch-up ends under load", a_slow_catch_up_ends_under_load},
      {"sender-with-flags", "RT8", "a catch-up keeps what only the sender's flags have cut",
       a_catch_up_keeps_what_only_the_senders_flags_have_cut},
      {"damaged-sender", "RT8", "a catch-up passes its sender's lasting damage",
       a_catch_up_passes_its_senders_lasting_damage},
      {"damaged-manifest", "RT6", "one whole manifest is needed and enough",
       one_whole_manifest_is_needed_and_enough},
      {"damaged-packed-file", "RT7", "a damaged packed file is repaired, and not passed on",
       a_damaged_packed_file_is_repaired},
      {"entry-only-in-archives", "RT7", "a damaged entry is replaced from other members' archives",
       a_damaged_entry_is_replaced_from_other_archives},
      {"base-beyond-archive", "RT4", "segments stay until the archive has reached the base",
       segments_stay_until_the_archive_has_reached_the_base},
      {"borrowed-table", "RT12", "a full member cleans by the leader's table",
       a_full_member_borrows_the_table},
      {"late-checkpoint", "RT12", "a full member packs only up to the end of a dead segment",
       a_full_member_packs_only_up_to_the_end_of_a_dead_segment},
      {"packed-newest-segment", "RT25", "a full member does not keep its newest segment twice",
       a_full_member_does_not_keep_its_newest_segment_twice},
      {"damage-before-checkpoint", "RT7", "a single node cleans past damage in dead data",
       a_single_node_cleans_past_damage_in_dead_data},
      {"restart-when-full", "RT12", "a restart leaves the cleaner its space",
       a_restart_leaves_the_cleaner_its_space},
      {"purge", "RT26", "a purge erases trimmed messages and nothing else",
       a_purge_erases_trimmed_messages_and_nothing_else},
      {"wrong-clock", "RT22", "one wrong clock deletes nothing", one_wrong_clock_deletes_nothing},
      {"fast-clock", "RT22", "one fast clock dates no entry", a_fast_clock_dates_no_entry},
      {"misdated-entries", "RT24", "entries from the future expire", misdated_entries_expire},
      {"recovery-in-catch-up", "RT9", "a survivor forgets the archive beyond its log",
       a_survivor_forgets_the_archive_beyond_its_log},
      {"compacted-survivor", "RT9", "a survivor keeps its own copy of a compacted topic",
       a_survivor_keeps_its_own_copy_of_a_compacted_topic},
  };
}

}  // namespace bellwether::simulation
