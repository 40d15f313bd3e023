// The problems of members, their disks and their limits.
#include <algorithm>
#include <cctype>

#include "api/problems/rules.hpp"
#include "base/size_text.hpp"

namespace bellwether::problems {
namespace {

// A node's log and status say "node 1", and the list of problems says "member 1".
std::string with_word_member(std::string text) {
  constexpr std::string_view node = " node ";
  for (std::size_t at = 0; (at = text.find(node, at)) != std::string::npos;)
    text.replace(at, node.size(), " member ");
  return text;
}

using MemberVitals = service::Vitals::Member;

constexpr const char* firewall_advice =
    "Open that port in the firewall, or correct the member's --advertise.";

constexpr const char* doubt_advice =
    "A member with a copied data directory waits for all other voters, so start them. If one is lost, and "
    "the node was stopped before the copy and has not run on the original or another copy since, stop the "
    "member and vouch for the copy. Otherwise vouching can lose acknowledged writes:";
constexpr const char* doubt_command = "bellwetherctl vouch DIR";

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
      "member " + id_of(status.id) + " has no leader, so writes fail: " + with_word_member(status.no_leader);
  if (vitals.is_blocked) return report.add({Kind::no_leader, true, summary, firewall_advice, "", status.id});
  if (std::ranges::any_of(vitals.members, [](const auto& member) { return member.second.is_in_doubt; }))
    return report.add({Kind::no_leader, true, summary, doubt_advice, doubt_command, status.id});
  const bool lacks_majority = status.no_leader.starts_with("no majority");
  report.add({.kind = Kind::no_leader,
              .is_critical = true,
              .summary = summary,
              .advice = lacks_majority
                            ? "Start the missing members, or repair the network. If a majority is lost for "
                              "good, stop the survivors, and recover one of them. Writes that only the "
                              "missing members had are then lost:"
                            : "See whether the election ends:",
              .command = lacks_majority ? "bellwetherctl recover --data-dir DIR" : "bellwetherctl watch",
              .member = status.id,
              .inspect = lacks_majority ? "bellwetherctl members" : ""});
}

void check_silence(const StatusAnswer& status, const MemberStatus& member, const MemberVitals& vitals,
                   Report& report) {
  const std::chrono::milliseconds silence(member.unreachable_ms);
  if (!report.has_lasted(silence, down_after)) return;
  Problem problem{.kind = Kind::member_down,
                  .summary = name_of(member) + " has not answered for " + age_in_words(silence),
                  .advice = "Check that its process runs, or start it again with the same flags.",
                  .member = member.id,
                  .inspect = "bellwetherctl members",
                  .age = silence};
  if (vitals.is_in_doubt) {
    problem.summary += ": it is running, but its files may be an old copy";
    problem.advice = doubt_advice;
    problem.command = doubt_command;
    return report.add(std::move(problem));
  }
  if (!vitals.refusal.empty()) {
    problem.summary += ", because it refuses the connection: " + vitals.refusal;
    problem.advice = "Correct its flags or its release, and restart it.";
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
  const auto answering = std::ranges::count_if(
      status.members, [](const MemberStatus& other) { return other.vote && other.reachable; });
  if (member.vote && answering == std::ranges::count_if(status.members, &MemberStatus::vote) / 2 + 1)
    problem.summary += "; the cluster would not survive another failure";
  // A leader that has lost its majority can still remove a member.
  if (status.leader || status.role == MemberRole::leader) {
    problem.advice +=
        " If it is gone for good, remove it, after which its copy of the data is lost to the cluster:";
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

// Returns the largest topic, or null if deleting from it would make little difference.
const service::Vitals::Topic* topic_to_blame(const MemberFacts& facts, const MemberReport& disk) {
  const auto largest = std::ranges::max_element(facts.vitals.topics, {}, &service::Vitals::Topic::live_bytes);
  const DiskStatus own = facts.status.disk.value_or(DiskStatus());
  const std::uint64_t taken = own.used_bytes + disk.foreign_bytes;
  return largest != facts.vitals.topics.end() && largest->live_bytes > taken / 10 ? &*largest : nullptr;
}

void check_disk(const MemberFacts& facts, const MemberStatus& member, Report& report) {
  const MemberReport& disk = facts.vitals.members.at(member.id).report;
  if (member.room && !disk.is_disk_nearly_full) return;
  const std::string left =
      member.room ? "only " + size_in_words(disk.free_for_messages_bytes.value_or(0)) + " of" : "no";
  Problem problem{.kind = member.room ? Kind::disk_filling : Kind::disk_full,
                  .is_critical = !member.room,
                  .summary = left + " disk space is left for messages at " + name_of(member),
                  .advice = "Enlarge the disk, or see whether the topics can be smaller:",
                  .command = "bellwetherctl topics",
                  .member = member.id};
  if (disk.foreign_bytes > 0) {
    problem.summary += "; other files take " + size_in_words(disk.foreign_bytes) + " of that disk";
    problem.advice = "Enlarge the disk, or find the other programs' files on that machine:";
    problem.command = "du -xh --max-depth 2 MOUNTPOINT";
  }
  if (const auto* topic = topic_to_blame(facts, disk);
      topic != nullptr && service::may_use_log(report.query().grant, topic->name)) {
    problem.topic = topic->name;
    problem.summary += "; the topic " + topic->name +
                       (topic->name == facts.vitals.fastest_topic ? " grows fastest, and" : "") +
                       " is the largest, with " + size_in_words(topic->live_bytes);
    // A compacted topic holds an application's state, of which the oldest messages are as valid as the newest.
    if (!topic->is_compacted) {
      problem.inspect = "bellwetherctl topics";
      problem.advice =
          "Enlarge the disk, or limit each partition of the topic, which deletes its oldest messages for "
          "good:";
      problem.command = command_on("topic", topic->name, "--retention-bytes SIZE");
    }
  }
  report.add(std::move(problem));
}

void check_lag(const MemberFacts& facts, const MemberStatus& member, std::chrono::milliseconds age,
               Report& report) {
  if (!report.has_lasted(age, behind_after)) return;
  // The leader cannot tell whether its own link or the member's is full, so the report blames neither.
  if (!is_behind(facts, member) && !holds_producers_back(facts, member.id)) {
    report.add({.kind = Kind::member_behind,
                .summary = "commits have waited for the network between the leader and " + name_of(member) +
                           " for " + age_in_words(age) + ", so the leader slows consumers down",
                .advice =
                    "Usually the leader's link is full. Use a faster link, or let Kafka consumers read from "
                    "followers by --spread-consumers auto. Compare the traffic on both machines with their "
                    "links' speed:",
                .command = "sar -n DEV 1 5",
                .member = member.id,
                .age = age});
    return;
  }
  std::string effects = holds_producers_back(facts, member.id) ? ", so the leader slows producers down" : "";
  if (facts.vitals.consumers_limited_for == member.id)
    effects += "; commits wait for the link to it, so the leader slows consumers down";
  if (is_behind(facts, member)) effects += lost_tolerance(facts, member);
  report.add({.kind = Kind::member_behind,
              .summary = name_of(member) + " has been behind the others for " + age_in_words(age) + effects,
              .advice = "A new or restarted member catches up by itself. If its lag does not shrink, check "
                        "its disk and its network. The leader shows the lag:",
              .command = "bellwetherctl watch",
              .member = member.id,
              .age = age});
}

void check_flapping(const MemberStatus& member, const MemberVitals& vitals, Report& report) {
  constexpr std::uint64_t flapping_failures_min = 3;
  if (vitals.recent_failures < flapping_failures_min) return;
  report.add(
      {.kind = Kind::member_flapping,
       .summary =
           name_of(member) + " has failed " + plural(vitals.recent_failures, "time") + " in short succession",
       .advice =
           "Check its network, and whether its process crashes or is paused. Read its log on that machine:",
       .command = "journalctl -u bellwether@node",
       .member = member.id});
}

void check_syncs(const MemberFacts& facts, const MemberStatus& member, Report& report) {
  if (member.id != facts.status.id || !member.vote || !facts.vitals.slow_sync) return;
  report.add(
      {.kind = Kind::disk_slow,
       .summary = "a sync takes about " + std::to_string(facts.vitals.slow_sync->count()) + " ms at " +
                  name_of(member) + "; every write waits that long while the majority needs this member",
       .advice =
           "Move its data to a faster disk, or find what else uses or throttles the device on that machine:",
       .command = "iostat -x 1 5",
       .member = member.id});
}

// `text` has the form "what is wrong; what to do".
void add_with_advice(Kind kind, NodeId self, const service::Vitals::Notice& notice, Report& report) {
  const std::string& text = notice.text;
  const std::size_t end = text.find("; ");
  std::string advice = end == std::string::npos ? "see that member's log." : text.substr(end + 2) + ".";
  advice.front() = static_cast<char>(std::toupper(static_cast<unsigned char>(advice.front())));
  report.add({.kind = kind,
              .summary = "at member " + id_of(self) + ", " + text.substr(0, end),
              .advice = advice,
              .member = self,
              .subject = notice.subject});
}

void check_damage(NodeId self, const service::Vitals& vitals, Report& report) {
  if (vitals.damaged_files + vitals.damaged_ranges == 0) return;
  std::string summary = "at member " + id_of(self);
  if (vitals.damaged_files > 0)
    summary += ", the archive has " + plural(vitals.damaged_files, "damaged file");
  if (vitals.damaged_ranges > 0) summary += ", the log has " + plural(vitals.damaged_ranges, "damaged range");
  if (vitals.members.size() == 1)
    return report.add(
        {.kind = Kind::damaged_files,
         .summary = summary,
         .advice = "No other member has that data. Check the device, and restore a backup. Or stop the "
                   "node and recover it, after which the damaged messages are lost:",
         .command = "bellwetherctl recover --data-dir DIR",
         .member = self,
         .inspect = "dmesg"});
  report.add(
      {Kind::damaged_files, false, summary,
       "Keep the other members running, so that it can copy the data from them. Check the device on that "
       "machine:",
       "dmesg", self});
}

// Only the member that is asked knows these problems.
void check_own(NodeId self, const service::Vitals& vitals, Report& report) {
  const std::string here = "at member " + id_of(self) + ", ";
  if (vitals.is_disk_stalled)
    report.add({Kind::disk_stalled, true, here + "the disk does not complete writes",
                "Check the device on that machine. The member goes on by itself when the disk does:", "dmesg",
                self});
  check_damage(self, vitals, report);
  for (const auto& limit : vitals.near_limits) add_with_advice(Kind::limit_near, self, limit, report);
  for (const auto& expiry : vitals.expiries) {
    report.add({.kind = Kind::expiry,
                .is_critical = expiry.is_critical,
                .summary = here + expiry.text,
                .advice = expiry.is_critical ? "Replace it now."
                                             : "Replace it in time, or its clients will be refused.",
                .member = self,
                .subject = expiry.subject});
  }
}

// A provider may be down for a moment, but a bad file does not repair itself, and would fail the next start.
void check_login(NodeId self, const service::Vitals::Notice& failure, std::chrono::milliseconds age,
                 Report& report) {
  const bool is_of_file = failure.subject.empty();
  if (!is_of_file && !failure.is_immediate && !report.has_lasted(age, login_failing_after)) return;
  report.add({.kind = Kind::login_failing,
              .summary = "at member " + id_of(self) + ", " +
                         (is_of_file ? "the file of --logins cannot be used: " : "") + failure.text,
              .advice = is_of_file
                            ? "Correct the file, which is reread within ten seconds. The member cannot "
                              "start with it."
                            : "Check the provider, the network path from that member, and the "
                              "provider's entry in the file of --logins. The member keeps retrying.",
              .member = self,
              // No label has a hyphen.
              .subject = is_of_file ? "logins-file" : failure.subject,
              .age = age});
}

}  // namespace

void follow_members(const MemberFacts& facts, const History& before, Time now, History& next) {
  for (const MemberStatus& member : facts.status.members) {
    if (is_behind(facts, member) || holds_producers_back(facts, member.id) ||
        facts.vitals.consumers_limited_for == member.id)
      next.behind_since[member.id] =
          before.behind_since.contains(member.id) ? before.behind_since.at(member.id) : now;
  }
  for (const auto& failure : facts.vitals.login_failures) {
    const auto known = before.login_failing_since.find(failure.subject);
    next.login_failing_since[failure.subject] =
        known == before.login_failing_since.end() ? now : known->second;
  }
}

void check_members(const MemberFacts& facts, const History& history, Time now, Report& report) {
  check_commits(facts.status.id, facts.vitals, report);
  check_leader(facts.status, facts.vitals, report);
  History current;
  follow_members(facts, history, now, current);
  for (const MemberStatus& member : facts.status.members) {
    const MemberVitals& vitals = facts.vitals.members.at(member.id);
    check_flapping(member, vitals, report);
    if (!member.reachable) {
      // A member in doubt sends no heartbeats, so it cannot tell who is silent.
      if (!facts.vitals.members.contains(facts.status.id) ||
          !facts.vitals.members.at(facts.status.id).is_in_doubt)
        check_silence(facts.status, member, vitals, report);
      continue;
    }
    check_disk(facts, member, report);
    check_syncs(facts, member, report);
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
  // A replay fills any link for a while, so this is no problem by itself.
  if (facts.vitals.could_spread_consumers) {
    report.set_note(
        "the leader's link has been full within the last ten minutes. If Kafka consumers usually fill it, "
        "start "
        "all members with --spread-consumers auto. A follower that freezes then stalls its consumers.");
  }
  check_setup(facts, report);
  check_shares(facts, report);
  check_own(facts.status.id, facts.vitals, report);
  for (const auto& failure : facts.vitals.login_failures)
    check_login(facts.status.id, failure, time_between(current.login_failing_since.at(failure.subject), now),
                report);
  for (const std::string& text : facts.status.bucket.value_or(BucketStatus()).problems)
    add_with_advice(Kind::backup_failing, facts.status.id, {whole_cluster, text}, report);
}

}  // namespace bellwether::problems
