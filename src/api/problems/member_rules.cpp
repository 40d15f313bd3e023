// The problems of members, their disks and their limits.
#include <algorithm>
#include <cctype>

#include "api/problems/rules.hpp"
#include "base/size_text.hpp"

namespace bellwether::problems {
namespace {

using MemberVitals = service::Vitals::Member;

constexpr const char* firewall_advice =
    "Open that port in the firewall, or correct the member's --advertise.";

std::string id_of(NodeId member) { return std::to_string(number(member)); }
std::string name_of(const MemberStatus& member) {
  return "member " + id_of(member.id) + " (" + member.address + ")";
}

bool is_behind(const MemberFacts& facts, const MemberStatus& member) {
  return facts.status.leader && member.reachable && !member.leads &&
         !facts.vitals.members.at(member.id).is_in_sync;
}

void check_commits(NodeId self, const service::Vitals& vitals, Report& report) {
  if (vitals.commit_stall.empty()) return;
  report.add({.kind = Kind::cannot_commit,
              .is_critical = true,
              .summary = "member " + id_of(self) +
                         " leads, but writes to topics, keys and locks fail: " + vitals.commit_stall,
              .advice = "A majority of the voters has to store each write, even a deletion. Start the voters "
                        "that are down, "
                        "enlarge full disks, and check the disks and links of those that lag:",
              .command = "bellwetherctl watch",
              .member = self});
}

void check_leader(const StatusAnswer& status, const service::Vitals& vitals, Report& report) {
  if (status.leader) return;
  const std::string summary =
      "member " + id_of(status.id) + " has no leader, so writes fail: " + status.no_leader;
  if (vitals.is_blocked) return report.add({Kind::no_leader, true, summary, firewall_advice, "", status.id});
  const bool lacks_majority = status.no_leader.starts_with("no majority");
  report.add({.kind = Kind::no_leader,
              .is_critical = true,
              .summary = summary,
              .advice = lacks_majority
                            ? "Start the missing members, or repair the network. If a majority is lost for "
                              "good, stop the survivors, and see what one of them can recover:"
                            : "See whether the election ends:",
              .command = lacks_majority ? "bellwetherctl recover --data-dir DIR" : "bellwetherctl watch",
              .member = status.id});
}

void check_silence(const StatusAnswer& status, const MemberStatus& member, const MemberVitals& vitals,
                   Report& report) {
  const std::chrono::milliseconds silence(member.unreachable_ms);
  if (!report.has_lasted(silence, down_after)) return;
  Problem problem{.kind = Kind::member_down,
                  .summary = name_of(member) + " has not answered for " + age_in_words(silence),
                  .advice = "Check that its process runs, or start it again with the same flags.",
                  .member = member.id};
  if (!vitals.refusal.empty()) {
    problem.summary += ", because it refuses the connection: " + vitals.refusal;
    problem.advice = "Correct its flags, and restart it.";
  } else if (vitals.is_blocked) {
    problem.summary += ": it is running, but member " + id_of(status.id) + " cannot connect to its address";
    problem.advice = firewall_advice;
  } else if (vitals.does_not_connect) {
    problem.summary += ": it is running, but cannot connect to the address of member " + id_of(status.id);
    problem.advice = "Check the firewall and the --advertise of member " + id_of(status.id) + ".";
  } else if (vitals.loses_packets) {
    problem.summary += ", and packets to it are lost";
    problem.advice = "Check its machine, the network and the firewall.";
  }
  // A leader that has lost its majority can still remove a member.
  if (status.leader || status.role == MemberRole::leader) {
    problem.advice += " If it is gone for good:";
    problem.command = "bellwetherctl remove " + id_of(member.id);
  }
  report.add(std::move(problem));
}

bool holds_producers_back(const MemberFacts& facts, NodeId id) {
  return std::ranges::any_of(facts.status.members, [&](const MemberStatus& leader) {
    return leader.leads && facts.vitals.members.at(leader.id).report.paced_by == id;
  });
}

// Returns a warning if this voter lags, and those that keep up are only just a majority.
std::string lost_tolerance(const MemberFacts& facts, const MemberStatus& member) {
  const auto& members = facts.status.members;
  const auto keeping_up = std::ranges::count_if(members, [&](const MemberStatus& other) {
    return other.vote && other.reachable && !is_behind(facts, other);
  });
  if (!member.vote || keeping_up > std::ranges::count_if(members, &MemberStatus::vote) / 2 + 1) return {};
  return "; the next failure would stop all writes until it has caught up";
}

void check_disk(const MemberStatus& member, const service::Vitals& vitals, Report& report) {
  const MemberReport& disk = vitals.members.at(member.id).report;
  if (member.room && !disk.is_disk_nearly_full) return;
  const std::string left =
      member.room ? "only " + size_in_words(disk.free_for_messages_bytes.value_or(0)) + " of" : "no";
  const std::string& topic = vitals.fastest_topic;
  const bool names_topic = !topic.empty() && service::may_use_log(report.query().grant, topic);
  report.add(
      {.kind = member.room ? Kind::disk_filling : Kind::disk_full,
       .is_critical = !member.room,
       .summary = left + " disk space is left for messages at " + name_of(member) +
                  (names_topic ? "; the topic " + topic + " grows fastest" : ""),
       .advice =
           names_topic
               ? "Enlarge the disk, or limit each partition of the topic, which deletes its oldest messages:"
               : "Enlarge the disk, or find a large topic to delete or to give a retention:",
       .command = names_topic ? command_on("topic", topic, "--retention-bytes SIZE") : "bellwetherctl topics",
       .member = member.id,
       .topic = names_topic ? topic : ""});
}

void check_lag(const MemberFacts& facts, const MemberStatus& member, std::chrono::milliseconds age,
               Report& report) {
  if (!report.has_lasted(age, behind_after)) return;
  std::string effects = holds_producers_back(facts, member.id) ? ", so the leader slows producers down" : "";
  if (is_behind(facts, member)) effects += lost_tolerance(facts, member);
  report.add({.kind = Kind::member_behind,
              .summary = name_of(member) + " has been behind the others for " + age_in_words(age) + effects,
              .advice = "A new or restarted member catches up by itself. If its lag does not shrink, check "
                        "its disk and its network. The leader shows the lag:",
              .command = "bellwetherctl watch",
              .member = member.id});
}

void check_versions(const StatusAnswer& status, Report& report) {
  std::map<std::string, std::string> ids_by_version;
  for (const MemberStatus& member : status.members) {
    if (!member.reachable) continue;
    std::string& ids = ids_by_version[member.version.empty() ? "an older release" : member.version];
    ids += (ids.empty() ? "" : ", ") + id_of(member.id);
  }
  if (ids_by_version.size() < 2) return;
  std::string list;
  for (const auto& [version, ids] : ids_by_version)
    list.append(list.empty() ? "" : "; ").append(version).append(" on member ").append(ids);
  report.add({.kind = Kind::mixed_versions,
              .summary = "the members run different versions, so new features may be refused: " + list,
              .advice = "Finish the upgrade: install the newest version, and restart one member at a time "
                        "with SIGTERM, or with:",
              .command = "systemctl restart bellwether@node"});
}

// `text` has the form "what is wrong; what to do".
void add_with_advice(Kind kind, NodeId self, const std::string& text, Report& report) {
  const std::size_t end = text.find("; ");
  std::string advice = end == std::string::npos ? "see that member's log." : text.substr(end + 2) + ".";
  advice.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(advice.front())));
  report.add({kind, false, "at member " + id_of(self) + ", " + text.substr(0, end), advice, "", self});
}

// Only the member that is asked knows these problems.
void check_own(NodeId self, const service::Vitals& vitals, Report& report) {
  const std::string here = "at member " + id_of(self) + ", ";
  if (vitals.is_disk_stalled)
    report.add({Kind::disk_stalled, true, here + "the disk does not complete writes",
                "Check the device on that machine. The member goes on by itself when the disk does:", "dmesg",
                self});
  if (vitals.damaged_files > 0)
    report.add({Kind::damaged_files, false,
                here + "the archive has " + plural(vitals.damaged_files, "damaged file"),
                "Keep the other members running, so that it can copy the data from them. Check the device on "
                "that machine:",
                "dmesg", self});
  for (const std::string& text : vitals.near_limits) add_with_advice(Kind::limit_near, self, text, report);
  for (const std::string& text : vitals.expiries) {
    if (!text.empty())
      report.add({Kind::expiry, false, here + text, "Replace it in time, or its clients will be refused.", "",
                  self});
  }
  for (const std::string& topic : vitals.topics_cut_short) {
    report.add(
        {Kind::retention_cut, false,
         "--retain-bytes or --retain-age has deleted messages within the retention of the topic " + topic,
         "Raise the flag on each member, or shorten the topic's retention:",
         command_on("topic", topic, "--retention DURATION"), self, topic});
  }
}

}  // namespace

void follow_members(const MemberFacts& facts, const History& before, Time now, History& next) {
  for (const MemberStatus& member : facts.status.members) {
    if (is_behind(facts, member) || holds_producers_back(facts, member.id))
      next.behind_since[member.id] =
          before.behind_since.contains(member.id) ? before.behind_since.at(member.id) : now;
  }
}

void check_members(const MemberFacts& facts, const History& history, Time now, Report& report) {
  check_commits(facts.status.id, facts.vitals, report);
  check_leader(facts.status, facts.vitals, report);
  History current;
  follow_members(facts, history, now, current);
  for (const MemberStatus& member : facts.status.members) {
    const MemberVitals& vitals = facts.vitals.members.at(member.id);
    if (!member.reachable) {
      check_silence(facts.status, member, vitals, report);
      continue;
    }
    check_disk(member, facts.vitals, report);
    if (current.behind_since.contains(member.id))
      check_lag(facts, member, time_between(current.behind_since.at(member.id), now), report);
    if (member.leads && vitals.report.overdue_compactions > 0) {
      report.add({Kind::compaction_overdue, false,
                  "the leader fails to compact " + plural(vitals.report.overdue_compactions, "partition") +
                      ", so replaced messages stay",
                  "The log of " + name_of(member) + " names each partition, its cause and its remedy:",
                  "journalctl -u bellwether@node --grep 'cannot be compacted'", member.id});
    }
  }
  check_versions(facts.status, report);
  check_own(facts.status.id, facts.vitals, report);
  for (const std::string& text : facts.status.bucket.value_or(BucketStatus()).problems)
    add_with_advice(Kind::backup_failing, facts.status.id, text, report);
}

}  // namespace bellwether::problems
