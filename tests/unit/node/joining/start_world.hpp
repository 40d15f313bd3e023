// A model of three nodes that start, stop and meet. Every decision comes from the product's own functions, and the model only
// carries them out. Writes are bits, and any connected majority has a leader. A cluster's id is that of its former cluster
// and one more letter.
// The model omits timing, learners, removals, damage, old copies, secrets, changing addresses and F5's day.
#pragma once

#include <algorithm>
#include <array>
#include <bit>
#include <string>
#include <vector>

#include "node/joining/contact.hpp"
#include "node/joining/observation.hpp"
#include "node/joining/start_table.hpp"
#include "state/tables.hpp"

namespace bellwether::node::start_world {

using start_table::Action;
using start_table::Advice;
using start_table::Directory;
// Bit i stands for node i.
using Nodes = unsigned;
using Order = std::array<unsigned, 3>;

constexpr Order all_nodes{0, 1, 2};
constexpr bool has(Nodes nodes, unsigned node) { return (nodes >> node & 1U) != 0; }

// A rule that is switched off gives the behaviour of release 133608f3.
struct Rules {
  bool stores_verdicts = true;
  bool former_cluster_is_foreign = true;
  bool reports_every_contact = true;
};

enum class Supervisor { none, systemd, compose };

struct Disk {
  std::string cluster = {};
  Nodes members = 0;
  unsigned writes = 0;
  bool is_freshly_restored = false;
  bool is_founder = false;
  Nodes claimant = 0;
  Verdicts verdicts = {};
  std::vector<std::string> rivals = {};
  // The product has neither of these two facts. A restore or recovery has knowingly given up the excused writes.
  unsigned excused = 0;
  bool was_stopped = false;
};

struct Process {
  enum class State { off, starting, exited, running };

  State state = State::off;
  Advice advice = Advice::none;
  std::vector<Successor> heard = {};
  Nodes reports = 0;
  // These nodes of other clusters have exchanged a packet with this one, whatever the product has made of it.
  Nodes met = 0;
};

struct Host {
  Nodes clusterip = 0;
  bool may_found = false;
  bool rejoins = false;
  Disk disk = {};
  Process process = {};
  unsigned clusters_made = 0;

  bool runs() const { return process.state == Process::State::running; }
};

class World {
 public:
  Rules rules;
  Supervisor supervisor = Supervisor::none;
  std::array<Host, 3> hosts;
  Nodes cut_off = 0;
  Disk backup;
  unsigned acknowledged = 0;
  // Nodes that a successor had stopped have made a majority again, without the operator.
  bool has_revived = false;
  // A successor has stopped these running nodes, which a supervisor may have restarted since.
  Nodes interrupted = 0;

  void start(unsigned node) {
    if (!hosts[node].runs()) hosts[node].process = {.state = Process::State::starting};
  }
  void stop(unsigned node) { hosts[node].process = {}; }
  void replace_disk(unsigned node, Disk disk) {
    stop(node);
    hosts[node].disk = std::move(disk);
    for (Host& other : hosts) {
      other.process.met &= ~(1U << node);
      other.process.reports &= ~(1U << node);
    }
  }
  // A restore and a recovery both make the node the only member of a successor.
  void succeed(unsigned node, const Disk& from, bool is_restore) {
    replace_disk(node, {.cluster = from.cluster + new_letter(node),
                        .members = 1U << node,
                        .writes = from.writes,
                        .is_freshly_restored = is_restore,
                        .excused = acknowledged});
  }
  void write(unsigned node) {
    if (!serves(node)) return;
    const unsigned bit = acknowledged + 1;
    acknowledged |= bit;
    for (const unsigned other : all_nodes) {
      if (has(group_of(node), other)) hosts[other].disk.writes |= bit;
    }
  }

  // Returns the running nodes of this node's cluster that it reaches, including itself.
  Nodes group_of(unsigned node) const {
    Nodes group = 0;
    for (const unsigned other : all_nodes) {
      if (reaches(node, other) && hosts[other].disk.cluster == hosts[node].disk.cluster) group |= 1U << other;
    }
    return group;
  }
  bool serves(unsigned node) const { return hosts[node].runs() && is_majority(group_of(node), node); }
  bool is_majority(Nodes nodes, unsigned of_node) const {
    const Nodes members = hosts[of_node].disk.members;
    return 2 * std::popcount(nodes & members) > std::popcount(members);
  }
  bool is_starting(unsigned node) const {
    const Process& process = hosts[node].process;
    if (process.state != Process::State::exited) return process.state == Process::State::starting;
    const int status = exit_status_after(process.advice);
    return supervisor == Supervisor::compose ||
           (supervisor == Supervisor::systemd && (status == 1 || status == 3));
  }

  // Runs the supervisor and the nodes until nothing changes. A supervisor may restart a node for ever, so the rounds are limited.
  void settle(const Order& order) {
    for (int round = 0; round < 3; ++round) {
      for (const unsigned node : order) {
        if (is_starting(node)) start_up(node);
      }
      replicate();
      for (const unsigned node : order) look_around(node);
      for (const unsigned node : order) wait_for_leader(node);
      if (std::ranges::none_of(order, [this](unsigned node) { return is_starting(node); })) return;
    }
  }

  std::string key() const {
    std::string text;
    const auto add = [&text](std::initializer_list<unsigned> numbers) {
      for (const unsigned number : numbers) text += static_cast<char>(number);
    };
    add({cut_off, backup.writes, acknowledged, has_revived});
    text += backup.cluster;
    for (const auto& [clusterip, may_found, rejoins, disk, process, clusters_made] : hosts) {
      add({'|', rejoins, disk.members, disk.writes, disk.is_freshly_restored, disk.is_founder, disk.claimant,
           disk.excused, disk.was_stopped, disk.verdicts.served_with.empty(),
           static_cast<unsigned>(process.state), static_cast<unsigned>(process.advice), process.reports,
           process.met});
      text += disk.cluster + ";";
      if (const auto& refusal = disk.verdicts.refusal)
        text += refusal->cause.cluster + refusal->cause.member.address;
      for (const std::string& rival : disk.rivals) text += "," + rival;
      for (const Successor& successor : process.heard)
        text += "+" + successor.cluster + successor.member.address;
    }
    return text;
  }

 private:
  static std::string address_of(unsigned node) { return std::to_string(node); }
  static unsigned node_at(const std::string& address) { return static_cast<unsigned>(address.at(0) - '0'); }
  static std::vector<std::string> former_of(const std::string& cluster) {
    std::vector<std::string> former;
    for (std::size_t size = 1; size < cluster.size(); ++size) former.push_back(cluster.substr(0, size));
    return former;
  }
  char new_letter(unsigned node) { return static_cast<char>('b' + node + 3 * hosts[node].clusters_made++); }
  bool reaches(unsigned from, unsigned to) const {
    return hosts[to].runs() && (from == to || (!has(cut_off, from) && !has(cut_off, to)));
  }
  std::vector<std::string> clusterip_of(unsigned node) const {
    std::vector<std::string> addresses;
    for (const unsigned other : all_nodes) {
      if (has(hosts[node].clusterip, other)) addresses.push_back(address_of(other));
    }
    return addresses;
  }
  start_table::Flags flags_of(unsigned node) const {
    return {hosts[node].clusterip != 0, hosts[node].may_found, hosts[node].rejoins};
  }
  Relation relation(unsigned own, unsigned other) const {
    const std::string& cluster = hosts[own].disk.cluster;
    const std::string& others = hosts[other].disk.cluster;
    return relation_of(cluster, former_of(cluster), others, former_of(others));
  }

  std::vector<Inquiry::Finding> ask(unsigned node, Nodes addresses) const {
    std::vector<Inquiry::Finding> findings;
    for (const unsigned other : all_nodes) {
      if (other == node || !has(addresses, other) || !reaches(node, other)) continue;
      Inquiry::Finding& finding = findings.emplace_back();
      finding.address = address_of(other);
      finding.status.cluster = hosts[other].disk.cluster;
      finding.status.former = former_of(finding.status.cluster);
      finding.status.id = NodeId{other + 1};
      // The first node runs 0.4.0, and the writes of the others are no messages.
      const bool is_unused = hosts[other].disk.writes == 0;
      finding.status.level = other == 0 && is_unused ? 1 : state::floor_level;
      finding.status.is_unused = other != 0 && is_unused;
      if (serves(other)) finding.status.leader.emplace();
    }
    return findings;
  }

  void exit(unsigned node, Advice advice) {
    hosts[node].process = {.state = Process::State::exited, .advice = advice};
  }
  void run(unsigned node) {
    hosts[node].process = {.state = Process::State::running};
    hosts[node].disk.is_freshly_restored = false;
  }
  void store(unsigned node, start_table::Verdict verdict, const Successor& cause) {
    Disk& disk = hosts[node].disk;
    disk.was_stopped = disk.was_stopped || verdict == start_table::Verdict::stopped_by_successor;
    if (rules.stores_verdicts)
      disk.verdicts = verdicts_after(disk.verdicts, verdict, cause, clusterip_of(node));
  }
  void join(unsigned node, unsigned through) {
    if (!reaches(node, through) || !serves(through)) return exit(node, Advice::start_a_member);
    const Disk& other = hosts[through].disk;
    replace_disk(node, {.cluster = other.cluster,
                        .members = other.members | 1U << node,
                        .writes = other.writes,
                        .excused = other.excused});
    hosts[node].rejoins = false;
    run(node);
    replicate();
  }

  void start_empty(unsigned node) {
    const auto findings = ask(node, hosts[node].clusterip);
    start_table::Observation seen{.search = start_table::Search::asked,
                                  .foreign_at_clusterip = count_clusters(findings)};
    if (decide(Directory::empty, flags_of(node), seen).action == Action::join && !findings.empty())
      return join(node, node_at(findings.front().address));
    const auto* caller = std::ranges::find_if(all_nodes, [&](unsigned other) {
      return reaches(node, other) && has(hosts[other].disk.members, node);
    });
    seen.search = start_table::Search::timed_out;
    seen.is_claimed = caller != all_nodes.end();
    const auto decision = decide(Directory::empty, flags_of(node), seen);
    if (decision.action == Action::join_claimant) return join(node, *caller);
    if (decision.action != Action::found) return exit(node, decision.advice);
    hosts[node].disk = {
        .cluster = std::string(1, new_letter(node)), .members = 1U << node, .is_founder = true};
    store(node, decision.verdict, {});
    run(node);
  }

  void start_up(unsigned node) {
    Host& host = hosts[node];
    const Disk& disk = host.disk;
    if (disk.cluster.empty()) return start_empty(node);
    const auto& refusal = disk.verdicts.refusal;
    Nodes asked = host.clusterip | disk.claimant | (host.rejoins ? disk.members : 0);
    if (refusal && refusal->is_by_successor)
      asked |= disk.members | 1U << node_at(refusal->cause.member.address);
    const auto findings = ask(node, asked);
    auto [seen, foreign, successors] = observe(
        {disk.cluster, former_of(disk.cluster), disk.is_freshly_restored && rules.former_cluster_is_foreign,
         disk.verdicts, clusterip_of(node), host.rejoins},
        findings);
    seen.search = start_table::Search::timed_out;
    seen.is_claimed = disk.claimant != 0;
    const Directory directory = disk.members != 1U << node ? Directory::with_fellows
                                : disk.writes == 0         ? Directory::lone_unused
                                                           : Directory::lone_used;
    const auto decision = decide(directory, flags_of(node), seen);
    const Successor cause = cause_of_refusal(successors, foreign);
    store(node, decision.verdict, cause);
    if (decision.action == Action::resume) return run(node);
    if (decision.action == Action::join_claimant)
      return join(node, static_cast<unsigned>(std::countr_zero(disk.claimant)));
    if (decision.action != Action::exit) return join(node, node_at(cause.member.address));
    for (const auto& finding : findings) {
      const unsigned other = node_at(finding.address);
      if (finding.status.cluster == disk.cluster) continue;
      hosts[other].process.met |= 1U << node;
      if (decision.greets) meet(other, node, Encounter::greeting);
    }
    exit(node, decision.advice);
  }

  void replicate() {
    for (const unsigned node : all_nodes) {
      if (!serves(node)) continue;
      const Nodes group = group_of(node);
      Nodes never_stopped = 0;
      for (const unsigned other : all_nodes) {
        if (has(group, other) && !hosts[other].disk.was_stopped) never_stopped |= 1U << other;
      }
      has_revived = has_revived || !is_majority(never_stopped, node);
      for (const unsigned other : all_nodes) {
        if (!has(group, other)) continue;
        hosts[other].disk.writes |= hosts[node].disk.writes;
        hosts[other].disk.members |= hosts[node].disk.members;
        hosts[other].disk.was_stopped = false;
      }
    }
  }

  void meet(unsigned own, unsigned other, Encounter encounter) {
    Host& host = hosts[own];
    const Relation related = relation(own, other);
    const int voters = std::popcount(host.disk.members);
    const bool all_are_claimed = (host.disk.members & ~hosts[other].disk.members) == 0;
    const bool is_young =
        host.disk.is_founder && (voters == 1 || (voters == 2 && all_are_claimed && serves(other)));
    const Reaction reaction = on_contact(related, encounter, is_young);
    if (reaction.gives_way) {
      host.disk.claimant = 1U << other;
      host.process = {.state = Process::State::starting};
      return;
    }
    if (reaction.notes_successor && serves(own) && rules.stores_verdicts) {
      RecoveredElsewhere recoveries({}, false, host.disk.rivals);
      recoveries.note_possible_rival(hosts[other].disk.cluster);
      recoveries.on_step(true, {});
      host.disk.rivals = recoveries.rivals();
    }
    const bool was_always_reported =
        related == Relation::unrelated && encounter == Encounter::at_known_address;
    if (reaction.reports && (rules.reports_every_contact || was_always_reported))
      host.process.reports |= 1U << other;
    if (reaction.greets) meet(other, own, Encounter::greeting);
  }

  // A running node dials the members of its cluster, and asks at the other addresses of --clusterip.
  void look_around(unsigned node) {
    Host& host = hosts[node];
    for (const unsigned other : all_nodes) {
      const bool dials = has(host.disk.members, other);
      if (!host.runs() || !reaches(node, other) || !(dials || has(host.clusterip, other))) continue;
      if (hosts[other].disk.cluster == host.disk.cluster) continue;
      host.process.met |= 1U << other;
      hosts[other].process.met |= 1U << node;
      const bool is_successor = relation(node, other) == Relation::successor;
      const Successor successor{hosts[other].disk.cluster, {NodeId{other + 1}, address_of(other)}};
      if (is_successor && (dials || host.rejoins || !serves(node)) &&
          std::ranges::count(host.process.heard, successor) == 0)
        host.process.heard.push_back(successor);
      if (!dials || is_successor) meet(node, other, Encounter::at_known_address);
      if (dials) meet(other, node, Encounter::claim);
    }
  }

  void wait_for_leader(unsigned node) {
    Host& host = hosts[node];
    if (!host.runs() || host.process.heard.empty()) return;
    RecoveredElsewhere recoveries(clusterip_of(node), host.rejoins, host.disk.rivals);
    for (const Successor& successor : host.process.heard) recoveries.hear(successor);
    recoveries.on_step(serves(node), {});
    const auto successors =
        recoveries.on_step(serves(node), RecoveredElsewhere::Clock::time_point(RecoveredElsewhere::patience));
    if (rules.stores_verdicts) host.disk.rivals = recoveries.rivals();
    if (successors.empty()) return;
    interrupted |= 1U << node;
    const auto decision =
        decide(Directory::with_fellows, flags_of(node), {.successors = counted(successors.size())});
    store(node, decision.verdict, successors.front());
    if (decision.action == Action::exit) return exit(node, decision.advice);
    join(node, node_at(successors.front().member.address));
  }
};

}  // namespace bellwether::node::start_world
