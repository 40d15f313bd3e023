// The problems of a cluster that works, but is not set up to stay safe.
#include <algorithm>
#include <vector>

#include "api/problems/rules.hpp"
#include "base/join.hpp"
#include "base/size_text.hpp"

namespace bellwether::problems {
namespace {

// The map has the members' ids, separated by commas, for each value of a setting.
using MembersByValue = std::map<std::string, std::string>;

void note_value(MembersByValue& values, const std::string& value, NodeId member) {
  add_to_list(values[value], id_of(member));
}

std::string values_in_words(const MembersByValue& values) {
  std::string list;
  for (const auto& [value, ids] : values) add_to_list(list, (value + " on member ").append(ids), "; ");
  return list;
}

void check_versions(const StatusAnswer& status, Report& report) {
  MembersByValue versions;
  for (const MemberStatus& member : status.members) {
    if (member.reachable && !member.version.empty()) note_value(versions, member.version, member.id);
  }
  if (versions.size() < 2) return;
  report.add({.kind = Kind::mixed_versions,
              .summary = "the members run different versions, so new features may be refused: " +
                         values_in_words(versions),
              .advice = "Finish the upgrade: install the newest version, and restart one member at a time "
                        "with SIGTERM, or with:",
              .command = "systemctl restart bellwether@node",
              .inspect = "bellwetherctl members"});
}

const char* advice_on_differing(const std::string& flag) {
  if (flag == "secret")
    return "Copy the same secret file to every member, or some of them will refuse tokens.";
  if (flag == "logins")
    return "Give every member --logins with the same file, or a JWT's permissions depend on the member.";
  return "A failover would change what the cluster does. Give all members the same value, and restart those "
         "that change, one at a time.";
}

void check_flags(const MemberFacts& facts, Report& report) {
  std::map<std::string, MembersByValue> flags;
  for (const MemberStatus& member : facts.status.members) {
    if (!member.reachable) continue;
    for (const std::string& flag : facts.vitals.members.at(member.id).shared_flags)
      note_value(flags[flag.substr(0, flag.find('='))], flag.substr(flag.find('=') + 1), member.id);
  }
  for (const auto& [name, values] : flags) {
    if (values.size() < 2) continue;
    report.add({.kind = Kind::differing_flag,
                .summary = "the members differ in --" + name + ": " + values_in_words(values),
                .advice = advice_on_differing(name),
                .subject = name});
  }
}

// The median clock counts as right, so all members blame the same ones.
void check_clocks(const MemberFacts& facts, Report& report) {
  std::vector<std::pair<std::int64_t, NodeId>> clocks;
  for (const MemberStatus& member : facts.status.members) {
    const auto ahead_ms = facts.vitals.members.at(member.id).clock_ahead_ms;
    if (member.reachable && ahead_ms) clocks.emplace_back(*ahead_ms, member.id);
  }
  std::ranges::sort(clocks);
  for (const auto& [ahead_ms, id] : clocks) {
    const auto [median_ms, median] = clocks[(clocks.size() - 1) / 2];
    const std::uint64_t skew_ms = static_cast<std::uint64_t>(std::max(ahead_ms, median_ms)) -
                                  static_cast<std::uint64_t>(std::min(ahead_ms, median_ms));
    if (skew_ms <= clock_skew_ms_max) continue;
    report.add({.kind = Kind::clock_skew,
                .summary = "the clock of member " + id_of(id) + " is " + duration_in_words(skew_ms) +
                           (ahead_ms < median_ms ? " behind" : " ahead of") + " that of member " +
                           id_of(median),
                .advice = "Timestamps, retention and the expiry of tokens depend on it. Check the time "
                          "synchronization on both machines:",
                .command = "timedatectl status",
                .member = id});
  }
}

void check_voters(const MemberFacts& facts, Report& report) {
  const auto voters = std::ranges::count_if(facts.status.members, &MemberStatus::vote);
  if (voters != 2 && (voters != 1 || !facts.vitals.has_lost_members)) return;
  report.add({.kind = Kind::too_few_voters,
              .summary = voters == 2 ? "the cluster has two voters, so writes stop when either of them fails"
                                     : "only one voter is left, so the cluster does not survive its failure",
              .advice =
                  "Add members until three vote. A node that has left the cluster, as Ctrl-C makes it do "
                  "on loopback, joins again when it is started. These are the members now:",
              .command = "bellwetherctl members"});
}

void check_own_setup(NodeId self, const service::Vitals& vitals, Report& report) {
  if (!vitals.other_cluster_at.empty()) {
    report.add({.kind = Kind::split_cluster,
                .is_critical = true,
                .summary = "member " + id_of(self) + " has met a different cluster at " +
                           vitals.other_cluster_at + " within the last ten minutes",
                .advice = split_cluster_advice});
  }
  if (!vitals.unused_bucket.empty()) {
    report.add(
        {.kind = Kind::no_backup,
         .summary = "the cluster was restored from a bucket, but member " + id_of(self) +
                    " has no --bucket, so it makes no backup",
         .advice = "Start every member with --bucket " + vitals.unused_bucket + " and --bucket-key FILE."});
  }
  if (!vitals.open_access.empty()) {
    report.add({.kind = Kind::open_access,
                .summary = "member " + id_of(self) + " " + vitals.open_access,
                .advice = "Give the remaining clients tokens, and restart the member without --allow-open.",
                .member = self});
  }
}

void check_own_files(NodeId self, const service::Vitals& vitals, Report& report) {
  if (vitals.unusable_files.empty()) return;
  const std::string list = join(vitals.unusable_files, "; ");
  report.add({.kind = Kind::unusable_file,
              .summary = "member " + id_of(self) + " cannot use what its next start needs: " + list,
              .advice =
                  "The member still works with what it has loaded. Check each file on that machine before "
                  "the member restarts; a correction is noticed within ten seconds.",
              .member = self});
}

// Returns how the member's flags fall short of the topic's retention, or an empty text.
std::string shortfall_of(const service::Vitals::Topic& topic, const service::NodeRetention& flags) {
  if (topic.is_compacted) return {};
  if (flags.age_ms > 0 && topic.retain_ms > flags.age_ms)
    return duration_in_words(topic.retain_ms) + ", but --retain-age keeps only " +
           duration_in_words(flags.age_ms);
  if (flags.bytes > 0 && topic.retain_bytes > flags.bytes / topic.partitions)
    return size_in_words(topic.retain_bytes) + " per partition, but --retain-bytes keeps only " +
           size_in_words(flags.bytes) + " of all topics";
  return {};
}

void check_retention(const MemberFacts& facts, const service::Vitals::Topic& topic, Report& report) {
  const std::string shortfall = shortfall_of(topic, facts.retention);
  if (!topic.is_cut_short && shortfall.empty()) return;
  report.add(
      {.kind = topic.is_cut_short ? Kind::retention_cut : Kind::retention_at_risk,
       .summary =
           topic.is_cut_short
               ? "--retain-bytes or --retain-age has deleted messages within the retention of the topic " +
                     topic.name
               : "the topic " + topic.name + " has a retention of " + shortfall + " at member " +
                     id_of(facts.status.id),
       .advice = "Raise the flag on each member. Or shorten the topic's retention, which deletes the "
                 "messages beyond it for good:",
       .command = command_on("topic", topic.name,
                             topic.retain_bytes > 0 && facts.retention.bytes > 0 ? "--retention-bytes SIZE"
                                                                                 : "--retention DURATION"),
       .member = facts.status.id,
       .topic = topic.name,
       .inspect = command_on("topic", topic.name)});
}

}  // namespace

void check_setup(const MemberFacts& facts, Report& report) {
  check_voters(facts, report);
  check_versions(facts.status, report);
  check_flags(facts, report);
  check_clocks(facts, report);
  check_own_setup(facts.status.id, facts.vitals, report);
  check_own_files(facts.status.id, facts.vitals, report);
  for (const service::Vitals::Topic& topic : facts.vitals.topics) check_retention(facts, topic, report);
}

}  // namespace bellwether::problems
