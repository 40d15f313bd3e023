// node/joining/start_table.hpp: decides which cluster a node serves (docs/internals/consensus.md, "Which cluster a node serves").
// Four rules produce the table:
// 1. With --clusterip, another cluster that dials a node can stop it, but never chooses its cluster.
// 2. --clusterip never keeps a node with fellow members from resuming.
// 3. A lone node does not resume if its --clusterip leads to a foreign cluster, unless it has served with that --clusterip.
// 4. A node stores each verdict about another cluster, so that a restart does not decide again.
// Threads: any; no state.
#pragma once

#include <vector>

namespace bellwether::node::start_table {

enum class Directory {
  empty,
  // The node cannot tell what it has promised, so its id must never vote again (S4).
  damaged,
  removed,
  // An earlier start has begun to join as a new member.
  rejoining,
  left,
  // The node is its cluster's only member, and no client has written to it.
  lone_unused,
  lone_used,
  with_fellows,
};

struct Flags {
  // The default of --clusterip does not count.
  bool has_clusterip = false;
  bool may_found = false;
  bool rejoins = false;
  bool has_join_timeout = false;
};

enum class Search { not_begun, asked, timed_out };
enum class Count { none, one, several };

struct Observation {
  Search search = Search::not_begun;
  // A cluster is foreign unless it is the node's own, is temporary, or one of the two was recovered from the other. For a node that
  // does not know its cluster, each one is foreign. So is a former cluster with a leader for a restored node that has never
  // served.
  Count foreign_at_clusterip = Count::none;
  // Another lone node at --clusterip is going through this table at the same moment.
  bool is_other_deciding = false;
  // Another cluster has a member at this node's address. For an empty directory, a hello says so. For a member, F5 does.
  bool is_claimed = false;
  bool own_cluster_has_leader = false;
  // These are the clusters that were recovered from this node's, once F3 lets them count.
  Count successors = Count::none;
  // A client has written to one of the foreign clusters at --clusterip.
  bool is_foreign_used = false;
  // The directory says that a successor has stopped this node.
  bool was_stopped = false;
  // The directory says that the node has refused to start beside a cluster at an address that --clusterip still names.
  bool was_refused = false;
  // The directory says that the node has served alone with every address of --clusterip.
  bool has_served = false;
};

enum class Action {
  // The node asks who is there, and comes back to the table.
  ask,
  resume,
  found,
  // The node asks to be admitted until --join-timeout, and then comes back to the table.
  join,
  join_without_timeout,
  // These three actions make the node a new member of another cluster. Any data is kept aside.
  join_at_clusterip,
  join_claimant,
  join_successor,
  exit,
};

enum class Advice {
  none,
  name_one_cluster,
  name_the_claimant,
  start_a_member,
  rejoin_or_recover,
  rejoin_after_removal,
  rejoin_successor,
  settle_the_claim,
  choose_a_cluster,
  discard_unused_cluster,
};

// The node writes this to its directory before it acts.
enum class Verdict {
  none,
  stopped_by_successor,
  refused_beside_foreign,
  // Both values clear a refusal, and the second one also stores --clusterip.
  serves,
  serves_alone,
};

struct Decision {
  Action action = Action::exit;
  Advice advice = Advice::none;
  Verdict verdict = Verdict::none;
  // Before it exits, the node greets the other clusters that have responded, so that they report it.
  bool greets = false;
  // Before it acts, the node stores the claim to its address, so that later starts know of it while the claimant is silent.
  bool stores_claim = false;

  friend bool operator==(const Decision&, const Decision&) = default;
};

Decision decide(Directory directory, const Flags& flags, const Observation& seen);

// The operator can take one of these steps after a refusal beside another cluster.
enum class Step {
  // The node starts with an empty directory, and joins the other cluster.
  join_empty,
  // The other cluster's nodes are stopped and emptied, and the refusal is deleted.
  keep_own,
  // The other cluster is taken out of --clusterip.
  run_apart,
  // The successor is stopped, and the old members start together without their refusals.
  resume_old,
  rejoin,
};

// Returns the steps that the advice offers, the safest first. Advice that is not about such a choice has none.
std::vector<Step> steps_of(Advice advice);

// Returns the status with which a node exits after this advice. A service manager restarts it only where that can help.
int exit_status_after(Advice advice);

inline bool is_lone(Directory directory) {
  return directory == Directory::lone_unused || directory == Directory::lone_used;
}

}  // namespace bellwether::node::start_table
