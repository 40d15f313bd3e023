// protocol/problem_kinds.hpp: the kinds of problems of GET /v1/problems, for the node and for bellwetherctl (docs/doctor.md).
#pragma once

#include <array>
#include <cstddef>
#include <optional>
#include <string_view>
#include <tuple>

namespace bellwether::problems {

// An outage comes first, and otherwise causes precede their effects.
enum class Kind {
  cannot_commit,
  no_leader,
  split_cluster,
  member_down,
  member_flapping,
  member_unchecked,
  too_few_voters,
  disk_stalled,
  disk_full,
  share_used_up,
  disk_filling,
  disk_slow,
  damaged_files,
  member_behind,
  backup_failing,
  no_backup,
  open_access,
  unusable_file,
  login_failing,
  differing_flag,
  clock_skew,
  limit_near,
  mixed_versions,
  expiry,
  retention_cut,
  retention_at_risk,
  compaction_overdue,
  old_transaction,
  overdue_timers,
  waiting_consumers,
  dead_letter_topic,
  expiring_locks,
  delay_too_long,
  failing_jobs,
  stalled_group,
  failed_jobs,
  held_topic,
  lost_messages,
  critical_host,
  critical_service,
};

// A problem's subject tells it from the others of its kind. A `name` is that of a flag, a limit, a share, a token, an
// identity provider, a host or an address.
enum class Subject { cluster, member, name, topic, group, service };

struct KindTraits {
  const char* name;
  Subject subject;
};

constexpr auto kinds = std::to_array<KindTraits>({
    {"cannot-commit", Subject::member},
    {"no-leader", Subject::member},
    {"split-cluster", Subject::cluster},
    {"member-down", Subject::member},
    {"member-flapping", Subject::member},
    {"member-unchecked", Subject::name},
    {"too-few-voters", Subject::cluster},
    {"disk-stalled", Subject::member},
    {"disk-full", Subject::member},
    // The subject says what is used up, such as `disk` or `keys`.
    {"share-used-up", Subject::name},
    {"disk-filling", Subject::member},
    {"disk-slow", Subject::member},
    {"damaged-files", Subject::member},
    {"member-behind", Subject::member},
    {"backup-failing", Subject::cluster},
    {"no-backup", Subject::cluster},
    {"open-access", Subject::member},
    {"unusable-file", Subject::member},
    {"login-failing", Subject::name},
    {"differing-flag", Subject::name},
    {"clock-skew", Subject::member},
    {"limit-near", Subject::name},
    {"mixed-versions", Subject::cluster},
    {"expiry", Subject::name},
    {"retention-cut", Subject::topic},
    {"retention-at-risk", Subject::topic},
    {"compaction-overdue", Subject::cluster},
    {"old-transaction", Subject::topic},
    {"overdue-timers", Subject::topic},
    {"waiting-consumers", Subject::group},
    {"dead-letter-topic", Subject::group},
    {"expiring-locks", Subject::group},
    {"delay-too-long", Subject::group},
    {"failing-jobs", Subject::group},
    {"stalled-group", Subject::group},
    {"failed-jobs", Subject::group},
    {"held-topic", Subject::topic},
    {"lost-messages", Subject::group},
    {"critical-host", Subject::name},
    {"critical-service", Subject::service},
});
static_assert(kinds.size() == static_cast<std::size_t>(Kind::critical_service) + 1);

// This is the subject of a problem that concerns the whole cluster.
constexpr const char* whole_cluster = "cluster";
// A member finds a second cluster among its own addresses, and bellwetherctl among those that it was given.
constexpr const char* split_cluster_advice =
    "Clusters never merge, so clients see different data at each. Choose the one that stays, and export what "
    "you need from the others. Then start their nodes with a new --data-dir and the --clusterip of a member "
    "that stays, and without --makeMasterOnError.";

constexpr const KindTraits& traits_of(Kind kind) { return kinds.at(static_cast<std::size_t>(kind)); }
constexpr bool is_of_application(Kind kind) { return kind >= Kind::old_transaction; }
constexpr const char* scope_of(Kind kind) { return is_of_application(kind) ? "applications" : "cluster"; }
constexpr bool is_outage(Kind kind) { return kind <= Kind::no_leader; }

// Problems are listed in the order of their ranks.
constexpr auto rank_of(Kind kind, bool is_critical) {
  return std::tuple(is_of_application(kind), !is_critical, kind);
}

constexpr std::optional<Kind> kind_named(std::string_view name) {
  for (std::size_t at = 0; at < kinds.size(); ++at) {
    if (name == kinds.at(at).name) return static_cast<Kind>(at);
  }
  return std::nullopt;
}

}  // namespace bellwether::problems
