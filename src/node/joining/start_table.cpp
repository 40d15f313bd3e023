#include "node/joining/start_table.hpp"

#include "node/report/exit_status.hpp"

namespace bellwether::node::start_table {
namespace {

Decision exit_with(Advice advice) { return {Action::exit, advice}; }

Decision follow_claim(const Flags& flags) {
  return flags.has_clusterip ? exit_with(Advice::name_the_claimant) : Decision{Action::join_claimant};
}

Decision decide_when_empty(const Flags& flags, const Observation& seen) {
  if (seen.search == Search::not_begun) return {Action::ask};
  if (seen.foreign_at_clusterip == Count::several) return exit_with(Advice::name_one_cluster);
  if (seen.search == Search::asked) return {Action::join};
  if (seen.foreign_at_clusterip == Count::one) return exit_with(Advice::start_a_member);
  if (seen.is_claimed) return follow_claim(flags);
  return flags.may_found ? Decision{Action::found} : exit_with(Advice::start_a_member);
}

// Only the node's own cluster or a successor admits such a node, so other clusters matter only if its identity is lost.
Decision decide_for_former_member(Directory directory, const Flags& flags, const Observation& seen) {
  if (directory == Directory::damaged && !flags.rejoins) return exit_with(Advice::rejoin_or_recover);
  if (directory == Directory::removed && !flags.rejoins) return exit_with(Advice::rejoin_after_removal);
  if (seen.search == Search::not_begun) return {Action::ask};
  if (seen.foreign_at_clusterip == Count::several) return exit_with(Advice::name_one_cluster);
  if (seen.search == Search::timed_out) return exit_with(Advice::start_a_member);
  const bool waits = directory == Directory::left && !flags.has_join_timeout;
  return {waits ? Action::join_without_timeout : Action::join};
}

Decision decide_for_member(Directory directory, const Flags& flags, const Observation& seen) {
  if (seen.successors == Count::one && flags.rejoins) return {Action::join_successor};
  if (seen.successors != Count::none) return exit_with(Advice::rejoin_successor);
  if (seen.search == Search::not_begun) return {Action::ask};
  const Count foreign = flags.has_clusterip ? seen.foreign_at_clusterip : Count::none;
  if (directory == Directory::lone_unused || (seen.is_claimed && flags.rejoins)) {
    if (foreign == Count::several) return exit_with(Advice::name_one_cluster);
    if (foreign == Count::one) return {Action::join_at_clusterip};
    if (seen.is_claimed) return follow_claim(flags);
  }
  if (seen.is_claimed) return exit_with(Advice::settle_the_claim);
  if (is_lone(directory)) {
    if (foreign != Count::none) return exit_with(Advice::choose_a_cluster);
    return {flags.has_clusterip && seen.is_other_deciding ? Action::ask : Action::resume};
  }
  // The survivor of a recovery may be starting, too, and nodes with --rejoin would revive the old cluster meanwhile (F3).
  const bool awaits_successor = flags.rejoins && !seen.own_cluster_has_leader && seen.search == Search::asked;
  return {awaits_successor ? Action::ask : Action::resume};
}

}  // namespace

Decision decide(Directory directory, const Flags& flags, const Observation& seen) {
  if (directory == Directory::empty) return decide_when_empty(flags, seen);
  if (directory == Directory::with_fellows || is_lone(directory))
    return decide_for_member(directory, flags, seen);
  return decide_for_former_member(directory, flags, seen);
}

int exit_status_after(Advice advice) {
  switch (advice) {
    case Advice::name_the_claimant:
    case Advice::start_a_member:
      return exit_status::nobody_to_join;
    case Advice::rejoin_after_removal:
      return exit_status::removed;
    case Advice::settle_the_claim:
    case Advice::choose_a_cluster:
      return exit_status::other_history;
    default:
      return exit_status::failed;
  }
}

}  // namespace bellwether::node::start_table
