// Searches the histories of three nodes breadth first for violations of the invariants of docs/internals/consensus.md, "Which
// cluster a node serves". The table was right for each single start, but decided anew at every restart and outage.
#include <gmock/gmock.h>

#include <cstdlib>
#include <deque>
#include <functional>
#include <iostream>
#include <map>
#include <set>
#include <unordered_set>

#include "start_world.hpp"

namespace bellwether::node::start_histories_test {
namespace {

using namespace start_world;
using start_table::Step;
using testing::IsSupersetOf;

constexpr const char* hides_writes = "1: a cluster does not report a node with writes that it lacks";
constexpr const char* hides_cluster = "2: a cluster does not report another one";
constexpr const char* stops_for_rival = "3: a serving node stops for a successor";
constexpr const char* stops_for_ghost = "3: a serving node stops for a successor that no longer exists";
constexpr const char* stops_serving = "3: a serving node stops";
constexpr const char* takes_over = "3: a refused node takes over";
constexpr const char* revives = "3: stopped nodes revive their cluster";
constexpr const char* other_serves = "3: another cluster begins to serve";
constexpr const char* step_fails = "4: a step of the advice does not work";
constexpr const char* heals_no_more = "5: a history no longer ends with one healthy cluster";

// These are the known exceptions.
constexpr const char* founds_when_cut_off =
    "exception to 3: an empty node with --makeMasterOnError founds a cluster";
constexpr const char* replaces_unused =
    "exception to 3: a node that was refused beside an unused cluster serves";
constexpr const char* needs_operator = "exception to 5: a stored refusal needs the operator";

constexpr Rules old_rules{false, false, false};

struct Deployment {
  const char* name;
  Supervisor supervisor;
  std::array<Nodes, 3> clusterip;
};

// The first node has --makeMasterOnError. The manifest for Kubernetes has the flags of Compose.
constexpr Deployment compose{"Compose", Supervisor::compose, {0b110, 0b101, 0b011}};
constexpr std::array deployments{compose, Deployment{"systemd", Supervisor::systemd, {0, 0b001, 0b001}},
                                 Deployment{"deploy.md", Supervisor::none, {0, 0b001, 0b001}},
                                 Deployment{"README", Supervisor::none, {0b001, 0b001, 0b010}}};

struct Event {
  std::string name;
  std::function<void(World&)> happen;
};

void start_all(World& world, Nodes nodes) {
  for (const unsigned node : all_nodes) {
    if (has(nodes, node)) world.start(node);
  }
}

std::vector<Event> all_events() {
  std::vector<Event> events;
  for (const unsigned node : all_nodes) {
    const auto add = [&](const std::string& name, const std::function<void(World&, Host&)>& happen) {
      events.push_back(
          {name + " " + std::to_string(node + 1), [=](World& world) { happen(world, world.hosts[node]); }});
    };
    add("start", [=](World& world, Host&) { world.start(node); });
    add("start all but", [=](World& world, Host&) { start_all(world, ~(1U << node)); });
    add("stop", [=](World& world, Host&) { world.stop(node); });
    add("write at", [=](World& world, Host&) { world.write(node); });
    add("lose the volume of", [=](World& world, Host&) { world.replace_disk(node, {}); });
    add("restore", [=](World& world, Host&) { world.succeed(node, world.backup, true); });
    add("back up", [=](World& world, Host& host) {
      if (world.serves(node)) world.backup = host.disk;
    });
    add("recover", [=](World& world, Host& host) {
      if (std::popcount(host.disk.members) > 1) world.succeed(node, host.disk, false);
    });
    add("cut off or reconnect",
        [=](World& world, Host&) { world.cut_off = has(world.cut_off, node) ? 0 : 1U << node; });
  }
  events.push_back({"start all", [](World& world) { start_all(world, 0b111); }});
  return events;
}

// The order matters only if several nodes start.
std::vector<Order> orders_for(const World& world) {
  std::vector<Order> orders{all_nodes};
  if (std::ranges::count_if(all_nodes, [&](unsigned node) { return world.is_starting(node); }) < 2)
    return orders;
  for (Order order = all_nodes; std::ranges::next_permutation(order).found;) orders.push_back(order);
  return orders;
}

std::set<std::string> serving_clusters(const World& world) {
  std::set<std::string> clusters;
  for (const unsigned node : all_nodes) {
    if (world.serves(node)) clusters.insert(world.hosts[node].disk.cluster);
  }
  return clusters;
}

bool is_healthy(const World& world) { return world.serves(0) && world.group_of(0) == 0b111; }

class Search {
 public:
  // Each finding comes with the shortest history that shows it.
  std::map<std::string, std::string> findings;
  std::size_t states = 0;
  // The search ends early once it has these findings, unless the list is empty.
  std::vector<std::string> wanted;

  void run(const Rules& rules, const Deployment& deployment, int depth) {
    seen_.clear();
    const auto begin = [&](const char* name, Nodes members, bool runs) {
      World world;
      world.rules = rules;
      world.supervisor = deployment.supervisor;
      world.backup = {.cluster = "a", .writes = 0b01};
      world.acknowledged = 0b11;
      for (const unsigned node : all_nodes) {
        Host& host = world.hosts[node] = {.clusterip = deployment.clusterip[node], .may_found = node == 0};
        if (!has(members, node)) continue;
        host.disk = {.cluster = "a", .members = members, .writes = world.acknowledged};
        if (runs) host.process.state = Process::State::running;
      }
      World old = world;
      old.rules = old_rules;
      queue_.push_back({world, old, std::string(deployment.name) + ", " + name, depth});
    };
    begin("running", 0b111, true);
    begin("stopped", 0b111, false);
    begin("lost", 0, false);
    begin("two members", 0b011, true);
    for (; !queue_.empty() && !has_all_wanted(); queue_.pop_front()) expand(queue_.front());
  }

  std::vector<std::string> names() const {
    std::vector<std::string> all;
    for (const auto& [name, history] : findings) all.push_back(name);
    return all;
  }
  std::string report() const {
    std::string text = std::to_string(states) + " states\n";
    for (const auto& [name, history] : findings)
      text.append(name).append("\n    ").append(history).append("\n");
    return text;
  }

 private:
  struct State {
    World world;
    // The same history has led to this world under the old rules.
    World old;
    std::string history;
    int events_left = 0;
  };

  bool has_all_wanted() const {
    return !wanted.empty() &&
           std::ranges::all_of(wanted, [this](const std::string& name) { return findings.contains(name); });
  }

  void expand(const State& from) {
    for (const Event& event : events_) {
      World happened = from.world;
      event.happen(happened);
      for (const Order& order : orders_for(happened)) {
        World world = happened;
        world.settle(order);
        if (!seen_.insert(world.key()).second) continue;
        ++states;
        State state{std::move(world), from.old, from.history + "; " + event.name, from.events_left - 1};
        event.happen(state.old);
        state.old.settle(order);
        history_ = state.history;
        check(state);
        if (state.events_left > 0) queue_.push_back(std::move(state));
      }
    }
  }

  void find(const char* name, const std::string& then = "") { findings.try_emplace(name, history_ + then); }

  void check(const State& state) {
    const World& world = state.world;
    if (world.has_revived) find(revives);
    if (is_healthy(state.old) && !is_healthy(world)) {
      const auto is_refused = [](const Host& host) { return host.disk.verdicts.refusal.has_value(); };
      find(std::ranges::any_of(world.hosts, is_refused) ? needs_operator : heals_no_more);
    }
    for (const unsigned node : all_nodes) {
      if (world.serves(node)) check_reports(world, node);
      if (world.cut_off != 0) continue;
      check_disturbances(world, node);
      for (const Step step : steps_of(world.hosts[node].process.advice)) {
        if (!works(step, world, node))
          find(step_fails,
               "; step " + std::to_string(static_cast<int>(step)) + " at " + std::to_string(node + 1));
      }
    }
  }

  // A report needs contact, so a node that this one has never met is no violation.
  void check_reports(const World& world, unsigned node) {
    const Host& host = world.hosts[node];
    for (const unsigned other : all_nodes) {
      if (!has(host.process.met & ~host.process.reports, other)) continue;
      const Host& others = world.hosts[other];
      if (others.process.state == Process::State::off) continue;
      if ((others.disk.writes & ~host.disk.writes & ~host.disk.excused) != 0) find(hides_writes);
      if (world.serves(other)) find(hides_cluster);
    }
  }

  void check_disturbances(const World& before, unsigned node) {
    if (before.hosts[node].process.state == Process::State::off || serving_clusters(before).empty()) return;
    for (const bool is_restart : {true, false}) {
      if (is_restart && !before.hosts[node].runs()) continue;
      World disturbed = before;
      disturbed.interrupted = 0;
      is_restart ? disturbed.stop(node) : void(disturbed.cut_off = 1U << node);
      for (const Order& order : orders_for(disturbed)) {
        const std::string then = (is_restart ? "; restart " : "; outage of ") + std::to_string(node + 1);
        World after = disturbed;
        after.settle(order);
        compare(before, after, then);
        is_restart ? after.start(node) : void(after.cut_off = 0);
        after.settle(order);
        compare(before, after, then);
      }
    }
  }

  void compare(const World& before, const World& after, const std::string& then) {
    const auto clusters = serving_clusters(before);
    if (after.has_revived) find(revives, then);
    for (const unsigned node : all_nodes) {
      const Host& was = before.hosts[node];
      const Host& is = after.hosts[node];
      if (is.process.state == Process::State::off) continue;
      if (before.serves(node) && was.disk.writes != 0 &&
          (has(after.interrupted, node) || !is.runs() || is.disk.cluster != was.disk.cluster)) {
        const bool has_successor = std::ranges::any_of(after.hosts, [&](const Host& other) {
          return other.disk.cluster != was.disk.cluster && other.disk.cluster.starts_with(was.disk.cluster);
        });
        find(!has(after.interrupted, node) ? stops_serving
             : has_successor               ? stops_for_rival
                                           : stops_for_ghost,
             then);
      }
      if (!after.serves(node) || clusters.contains(is.disk.cluster)) continue;
      const auto has_origin = [&](const std::function<bool(const Host&)>& was_so) {
        return std::ranges::any_of(before.hosts, [&](const Host& host) {
          return host.disk.cluster == is.disk.cluster && was_so(host);
        });
      };
      const auto was_told = [&](Advice advice) {
        return has_origin([=](const Host& host) { return host.process.advice == advice; });
      };
      find(!has_origin([](const Host&) { return true; }) ? founds_when_cut_off
           : was_told(Advice::discard_unused_cluster)    ? replaces_unused
           : was_told(Advice::choose_a_cluster)          ? takes_over
                                                         : other_serves,
           then);
    }
  }

  // Stops and empties the nodes of the other clusters, starts this node's cluster without its refusals, and adds the others.
  static bool keeps_cluster(World& world, unsigned node) {
    const Disk own = world.hosts[node].disk;
    Nodes kept = 0;
    for (const unsigned other : all_nodes) {
      Disk& disk = world.hosts[other].disk;
      if (disk.cluster != own.cluster) {
        world.replace_disk(other, {});
        continue;
      }
      kept |= 1U << other;
      disk.verdicts.refusal.reset();
    }
    // The advice offers this step only if a majority is left.
    if (!world.is_majority(kept, node)) return true;
    start_all(world, kept);
    world.settle(all_nodes);
    for (const unsigned other : all_nodes) {
      if (!has(kept, other)) world.hosts[other].clusterip = 1U << node;
    }
    start_all(world, ~kept);
    world.settle(all_nodes);
    return is_healthy(world) && (own.writes & ~world.hosts[0].disk.writes) == 0;
  }

  // Returns true if the step does what the advice promises. A step that joins needs exactly one other cluster, which serves.
  static bool works(Step step, World world, unsigned node) {
    if (step == Step::keep_own || step == Step::resume_old) return keeps_cluster(world, node);
    Host& host = world.hosts[node];
    const std::string own = host.disk.cluster;
    const auto others = serving_clusters(world);
    if (step == Step::run_apart) {
      host.clusterip = 0;
    } else {
      const auto& refusal = host.disk.verdicts.refusal;
      const bool is_only_other = others.size() == 1 &&
                                 (!refusal || others.contains(refusal->cause.cluster)) &&
                                 !others.contains(own) && std::ranges::all_of(all_nodes, [&](unsigned other) {
                                   return other == node || world.serves(other) || !world.hosts[other].runs();
                                 });
      const bool is_named = std::ranges::any_of(
          all_nodes, [&](unsigned other) { return world.serves(other) && has(host.clusterip, other); });
      if (!is_only_other || (step == Step::join_empty && !is_named)) return true;
      if (step == Step::join_empty) world.replace_disk(node, {});
      host.rejoins = step == Step::rejoin;
    }
    world.start(node);
    world.settle({node, (node + 1) % 3, (node + 2) % 3});
    return world.serves(node) && host.disk.cluster == (step == Step::run_apart ? own : *others.begin());
  }

  const std::vector<Event> events_ = all_events();
  std::deque<State> queue_;
  std::unordered_set<std::string> seen_;
  std::string history_;
};

TEST(StartHistories, TheOldRulesHaveTheFiveKnownFaults) {
  Search search;
  search.wanted = {stops_for_rival, hides_writes, takes_over, revives, stops_for_ghost};
  search.run(old_rules, compose, 4);
  EXPECT_THAT(search.names(), IsSupersetOf(search.wanted)) << search.report();
}

TEST(StartHistories, OnlyTheKnownExceptionsViolateTheInvariants) {
  const char* depth = std::getenv("BELLWETHER_START_EVENTS");
  Search search;
  for (const Deployment& deployment : deployments) {
    // Compose restarts every node and names every address, so most happens there. The others get one event less.
    const int usual = deployment.supervisor == Supervisor::compose ? 4 : 3;
    search.run({}, deployment, depth == nullptr ? usual : std::stoi(depth));
  }
  EXPECT_THAT(search.names(), testing::IsSubsetOf({founds_when_cut_off, replaces_unused, needs_operator}))
      << search.report();
  std::cout << search.report();
}

}  // namespace
}  // namespace bellwether::node::start_histories_test
