#include "node/member_service.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <string>
#include <utility>

#include "compaction/schedule.hpp"
#include "node/options/host_names.hpp"
#include "node/report/log.hpp"
#include "node/report/story.hpp"
#include "node/report/timer_metrics.hpp"
#include "node/report/topic_metrics.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/limits.hpp"
#include "service/group_members.hpp"
#include "service/lock_counts.hpp"

namespace bellwether::node {

void MemberService::move_leader(NodeId member, OnAnswered done) {
  Asker asker;
  asker.callback = [this, done = std::move(done)](const replication::Answer& answer) {
    done(packet_for(answer, engine_.replica()));
  };
  const auto step = engine_.step();
  const auto request = engine_.requests().add(std::move(asker));
  step->move_leader(request, member);
}

service::Service::LogMetrics MemberService::log_metrics(const service::GrantPtr& grant) {
  LogCensus::View view;
  view.may_name = [&grant](std::string_view log) { return service::may_use_log(grant, log); };
  view.first_kept = [this](PartId part) {
    return logs()->span(part, service::own_work).value_or(service::PartSpan()).first;
  };
  view.assigned_topics = service::assigned_topics_at(*this);
  view.queue_ages = service::queue_ages_at(*this);
  std::vector<LogCensus::Stored> stored;
  for (const auto& [name, topic] : logs_.logs().all())
    stored.push_back({retention_watch_.is_cut_short(topic.id), disk_watch_.growth_if_fastest(topic.id)});
  LogCensus census(logs()->logs(), engine_.replica().store().readers(), view, std::move(stored),
                   engine_.shared_disk_report());
  census.set_locks(service::lock_counts_at(*this, engine_.replica().store().readers()));
  const Cost cost = census.cost();
  std::vector<service::TimerStatus> timers = logs_.timers();
  std::erase_if(timers, [&view](const auto& status) { return !view.may_name(status.topic); });
  return {cost + Cost{.records = timers.size()}, [census = std::move(census), timers = std::move(timers)] {
            return census.text() + timer_metrics(timers);
          }};
}

Packet MemberService::purge_topics(Index index) {
  const replication::Replica& replica = engine_.replica();
  if (logs_.leadership().is_here() && index <= replica.decided()) return compaction_.purge(index);
  return refer_to_leader();
}

Packet MemberService::verify_bucket(const VerifyBucketRequest& request) {
  if (!logs_.leadership().is_here()) return refer_to_leader();
  if (backup_) return backup_->verify(request);
  return refusal(ErrorCode::refused, "the leader has no --bucket",
                 "start every member with --bucket and --bucket-key");
}

Packet MemberService::refer_to_leader() const {
  const replication::Replica& replica = engine_.replica();
  const NodeId leader = replica.leader().value_or(status_.self);
  return explain({leader == status_.self ? ErrorCode::retry : ErrorCode::not_leader, leader, {}, {}},
                 replica);
}

void MemberService::tell_capacity(metrics::Exposition& exposition) const {
  disk_watch_.tell_metrics(exposition);
  limit_watch_.tell_metrics(exposition);
  if (backup_) backup_->tell_metrics(exposition);
  const storage::DiskReport& disk = engine_.disk_report();
  exposition.gauge("bellwether_disk_dead_bytes", "Bytes on the disk that are no longer needed.",
                   static_cast<double>(disk.dead_bytes));
  exposition.counter("bellwether_disk_rewritten_bytes_total", "Bytes that the cleaner has written.",
                     static_cast<double>(disk.rewritten_bytes));
  exposition.gauge("bellwether_archive_damaged_files", "Files of the archive that await repair.",
                   static_cast<double>(disk.damaged_files));
  exposition.gauge("bellwether_log_damaged_ranges", "Ranges of the log that await repair.",
                   static_cast<double>(engine_.replica().damaged_ranges()));
  exposition.gauge("bellwether_compaction_overdue_passes",
                   "Partitions that this leader has failed to compact.",
                   static_cast<double>(compaction_.overdue_passes()));
}

MemberReport MemberService::own_report() const {
  MemberReport report = disk_watch_.report();
  report.overdue_compactions = compaction_.overdue_passes();
  if (engine_.paced_by() != nobody) report.paced_by = engine_.paced_by();
  if (backup_) backup_->add_to(report);
  return report;
}

void MemberService::add_reports(std::vector<MemberStatus>& members) const {
  for (MemberStatus& member : members) {
    member.version = members_.release_of(member.id);
    if (member.reachable) member.free_for_messages_bytes = report_of(member.id).free_for_messages_bytes;
  }
}

bool MemberService::is_a_disk_filling() {
  const Packet listed = members();
  const auto* all = std::get_if<MembersAnswer>(&listed);
  return all != nullptr && std::ranges::any_of(all->members, [this](const MemberStatus& member) {
           const MemberReport report = report_of(member.id);
           return member.reachable && report.is_disk_nearly_full &&
                  report.free_for_messages_bytes.value_or(0) < compaction::last_space_bytes;
         });
}

service::Vitals MemberService::vitals() {
  service::Vitals vitals;
  for (const auto& [id, member] : engine_.replica().tail_state().members().all()) {
    const bool refuses = status_.refusals != nullptr && status_.refusals->contains(id);
    vitals.members[id] = {report_of(id),
                          members_.of(id).is_in_sync,
                          refuses ? status_.refusals->at(id) : "",
                          status_.is_cut_off(id),
                          status_.links != nullptr && status_.links->cannot_connect_to(id),
                          status_.links != nullptr && status_.links->is_not_dialled_by(id)};
    vitals.members[id].recent_failures = engine_.replica().recent_failures_of(id);
    vitals.members[id].is_in_doubt =
        id == status_.self ? engine_.replica().is_in_doubt() : members_.is_in_doubt(id);
  }
  // Adding up a topic's size visits all its partitions, and only the advice about a filling disk needs the sizes.
  const bool needs_sizes = std::ranges::any_of(vitals.members, [this](const auto& member) {
    return member.second.report.is_disk_nearly_full || !engine_.replica().peer(member.first).has_room;
  });
  for (const auto& [name, topic] : logs_.logs().all()) {
    vitals.topics.push_back(
        {.name = name,
         .partitions = topic.partitions.size(),
         .live_bytes = needs_sizes ? logs_.usage_of(topic).live_bytes : 0,
         .retain_ms = topic.retain_ms,
         .retain_bytes = topic.policy.retain_bytes.value_or(0),
         .is_compacted = topic.policy.compacts,
         .is_cut_short = retention_watch_.is_cut_short(topic.id),
         .expires_jobs = topic.retain_ms > 0 && topic.policy.deletes && !keeps_unfinished(topic.configs),
         .hold = retention_.hold_of(topic)});
    if (disk_watch_.growth_if_fastest(topic.id) > 0) vitals.fastest_topic = name;
  }
  vitals.near_limits = limit_watch_.near_limits();
  vitals.used_up_shares = engine_.replica().used_up_shares();
  vitals.used_up_shares.append_range(logs_.shares()->used_up());
  vitals.used_up_shares.append_range(store_.shares()->used_up());
  if (status_.door != nullptr) {
    vitals.expiries = status_.door->expiries();
    vitals.open_access = status_.door->open_access();
  }
  vitals.damaged_files = engine_.disk_report().damaged_files;
  vitals.damaged_ranges = engine_.replica().damaged_ranges();
  vitals.is_disk_stalled = engine_.replica().disk_stalled();
  vitals.is_blocked = status_.links != nullptr && !status_.links->blocked_inbound().empty();
  vitals.commit_stall = commit_stall();
  // Ids are never reused. A restore takes a new one, although it adds no member.
  const state::Tables& tail = engine_.replica().tail_state();
  const std::uint64_t last_id = number(tail.members().next_id()) - 1;
  vitals.has_lost_members =
      last_id > vitals.members.size() + tail.former().size() || !tail.members().has(NodeId{last_id});
  if (complete_vitals_) complete_vitals_(vitals);
  return vitals;
}

bool MemberService::is_known_as(std::string_view host) {
  const auto& members = engine_.replica().tail_state().members().all();
  return std::ranges::any_of(members,
                             [&](const auto& known) { return has_host(known.second.address, host); });
}

std::vector<service::Service::Check> MemberService::readiness() {
  return {check_staying(), check_leader(), check_catch_up(), check_disk(), check_commits()};
}

service::Service::Check MemberService::check_staying() const {
  const bool goes = is_leaving_ || engine_.replica().is_removed();
  return {"staying", !goes, "leaving", "this node is leaving the cluster or stopping"};
}

service::Service::Check MemberService::check_leader() const {
  const auto why = why_nobody_leads(engine_.replica(), status_.self);
  return {"leader", why.empty(), "no-leader", why};
}

service::Service::Check MemberService::check_catch_up() const {
  const auto& replica = engine_.replica();
  const auto& members = replica.tail_state().members();
  const auto* member = members.find(status_.self);
  // A new member is ready once it votes, unless the leader is not going to promote it (consensus.md, G5).
  const bool has_its_role = member != nullptr && (member->votes || member->stays_learner ||
                                                  members.voters().size() >= limits::voters_max);
  // Without a leader the member cannot know what it lacks, and check_leader() fails.
  const bool has_the_log = !replica.leader() || sync_state() == service::SyncState::in_sync;
  const Index behind = members_.committed() - std::min(replica.decided(), members_.committed());
  return {"caught-up", has_its_role && has_the_log, "catching-up",
          "this member is catching up, " + std::to_string(behind) + " entries behind"};
}

service::Service::Check MemberService::check_disk() const {
  const auto& replica = engine_.replica();
  if (replica.disk_stalled()) return {"disk", false, "disk-refusing", "the disk does not complete writes"};
  return {"disk", replica.room() != replication::Room::none, "disk-refusing",
          "there is no disk space for messages"};
}

service::Service::Check MemberService::check_commits() const {
  const std::string why = commit_stall();
  return {"commits", why.empty(), "cannot-commit", why};
}

void MemberService::notify_waits() {
  asio::post(io_, lifetime_.guard([this] {
    if (waits().notify_some()) notify_waits();
  }));
}

void MemberService::watch_commits() {
  const auto& replica = engine_.replica();
  const bool leads = replica.role() == replication::Role::leader;
  const bool was_stalled = stall_.holds();
  stall_.observe({.committed = replica.decided(),
                  .is_waiting = leads && replica.undecided_entries() > 0,
                  .hears_majority = replica.leader() == status_.self,
                  .lacks_space = replica.lacks_kept_space()},
                 engine_.step_began());
  if (stall_.holds() && !was_stalled) log::error("this node leads, but writes fail: " + commit_stall());
  if (!stall_.holds() && was_stalled && leads) log::info("writes are committed again");
}

std::string MemberService::commit_stall() const {
  if (!stall_.holds() || engine_.replica().leader() != status_.self) return {};
  return "nothing has been committed for " + std::to_string(stall_.waited().count()) + " s" +
         obstacles_to_commit(engine_.replica(), status_.self);
}

}  // namespace bellwether::node
