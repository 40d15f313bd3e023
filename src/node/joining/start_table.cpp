#include "node/joining/start_table.hpp"

#include "node/report/exit_status.hpp"

namespace bellwether::node::start_table {
namespace {

Decision exit_with(Advice advice) { return {Action::exit, advice}; }

// The node may have the only copy of some writes, which the users of the other cluster have to know.
Decision refuse(Advice advice, Verdict verdict = Verdict::none) {
  return {Action::exit, advice, verdict, true};
}

Decision follow_claim(const Flags& flags) {
  return flags.has_clusterip ? exit_with(Advice::name_the_claimant) : Decision{Action::join_claimant};
}

Decision decide_when_empty(const Flags& flags, const Observation& seen) {
  if (seen.search == Search::not_begun) return {Action::ask};
  if (seen.foreign_at_clusterip == Count::several) return exit_with(Advice::name_one_cluster);
  if (seen.search == Search::asked) return {Action::join};
  if (seen.foreign_at_clusterip == Count::one) return exit_with(Advice::start_a_member);
  if (seen.is_claimed) return follow_claim(flags);
  return flags.may_found ? Decision{Action::found, Advice::none, Verdict::serves_alone}
                         : exit_with(Advice::start_a_member);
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

Decision decide_when_lone(const Flags& flags, const Observation& seen) {
  const Decision resume{Action::resume, Advice::none, Verdict::serves_alone};
  if (!flags.has_clusterip) return resume;
  if (seen.was_refused) return refuse(Advice::choose_a_cluster);
  if (seen.has_served) return resume;
  if (seen.foreign_at_clusterip == Count::none)
    return seen.is_other_deciding ? Decision{Action::ask} : resume;
  // A refusal that was stored against an unused cluster would block the only copy after that cluster is gone.
  return seen.is_foreign_used ? refuse(Advice::choose_a_cluster, Verdict::refused_beside_foreign)
                              : refuse(Advice::discard_unused_cluster);
}

Decision decide_with_fellows(const Flags& flags, const Observation& seen) {
  const Decision resume{Action::resume, Advice::none, Verdict::serves};
  if (seen.own_cluster_has_leader) return resume;
  // The survivor of a recovery may be starting, too, and nodes with --rejoin would revive the old cluster meanwhile (F3).
  if (flags.rejoins && seen.search == Search::asked) return {Action::ask};
  return seen.was_stopped ? refuse(Advice::rejoin_successor) : resume;
}

Decision decide_for_member(Directory directory, const Flags& flags, const Observation& seen) {
  if (seen.successors == Count::one && flags.rejoins) return {Action::join_successor};
  if (seen.successors != Count::none) return refuse(Advice::rejoin_successor, Verdict::stopped_by_successor);
  if (seen.search == Search::not_begun) return {Action::ask};
  const Count foreign = flags.has_clusterip ? seen.foreign_at_clusterip : Count::none;
  if (directory == Directory::lone_unused || (seen.is_claimed && flags.rejoins)) {
    if (foreign == Count::several) return exit_with(Advice::name_one_cluster);
    if (foreign == Count::one) return {Action::join_at_clusterip};
    if (seen.is_claimed) return follow_claim(flags);
  }
  if (seen.is_claimed) return refuse(Advice::settle_the_claim);
  if (directory == Directory::with_fellows) return decide_with_fellows(flags, seen);
  // An unused node has nothing to protect, so it lets another lone node decide first, and may then join that one.
  if (directory == Directory::lone_unused && flags.has_clusterip && seen.is_other_deciding)
    return {Action::ask};
  return decide_when_lone(flags, seen);
}

}  // namespace

Decision decide(Directory directory, const Flags& flags, const Observation& seen) {
  if (directory == Directory::empty) return decide_when_empty(flags, seen);
  if (directory != Directory::with_fellows && !is_lone(directory))
    return decide_for_former_member(directory, flags, seen);
  Decision decision = decide_for_member(directory, flags, seen);
  decision.stores_claim = seen.is_claimed;
  return decision;
}

std::vector<Step> steps_of(Advice advice) {
  switch (advice) {
    case Advice::choose_a_cluster:
      return {Step::join_empty, Step::keep_own, Step::run_apart};
    case Advice::discard_unused_cluster:
      return {Step::keep_own, Step::run_apart, Step::join_empty};
    case Advice::rejoin_successor:
      return {Step::resume_old, Step::rejoin};
    default:
      return {};
  }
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
    case Advice::discard_unused_cluster:
      return exit_status::other_history;
    default:
      return exit_status::failed;
  }
}

}  // namespace bellwether::node::start_table
