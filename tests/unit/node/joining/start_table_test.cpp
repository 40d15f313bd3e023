// Every combination of the inputs, against the table of docs/internals/consensus.md and against its rules.
#include "node/joining/start_table.hpp"

#include <gtest/gtest.h>

#include <algorithm>
#include <functional>
#include <set>
#include <utility>
#include <vector>

namespace bellwether::node::start_table_test {
namespace {

using namespace start_table;

struct Input : Flags, Observation {
  Directory directory = Directory::empty;
  int number = 0;

  Decision decision() const { return decide(directory, *this, *this); }
  bool is(std::initializer_list<Directory> some) const { return std::ranges::count(some, directory) > 0; }
  bool is_empty() const { return directory == Directory::empty; }
  bool is_member() const { return is_lone(directory) || directory == Directory::with_fellows; }
  bool is_former() const { return !is_empty() && !is_member(); }
  bool may_give_up() const {
    return directory == Directory::lone_unused || (is_member() && is_claimed && rejoins);
  }
  bool names_foreign() const { return has_clusterip && foreign_at_clusterip != Count::none; }
  bool timed_out() const { return search == Search::timed_out; }
};

std::vector<Input> enumerate_inputs() {
  std::vector<Input> inputs;
  for (int number = 0;; ++number) {
    int rest = number;
    const auto digit = [&rest](int base) { return std::exchange(rest, rest / base) % base; };
    Input input;
    input.number = number;
    input.directory = static_cast<Directory>(digit(8));
    input.search = static_cast<Search>(digit(3));
    input.foreign_at_clusterip = static_cast<Count>(digit(3));
    input.successors = static_cast<Count>(digit(3));
    for (bool* flag : {&input.has_clusterip, &input.may_found, &input.rejoins, &input.has_join_timeout,
                       &input.is_other_deciding, &input.is_claimed, &input.own_cluster_has_leader,
                       &input.is_foreign_used, &input.was_stopped, &input.was_refused, &input.has_served})
      *flag = digit(2) == 1;
    if (rest > 0) return inputs;
    inputs.push_back(input);
  }
}

const std::vector<Input>& all_inputs() {
  static const std::vector<Input> inputs = enumerate_inputs();
  return inputs;
}

struct Row {
  std::function<bool(const Input&)> applies;
  Decision decision;
};

Decision exits(Advice advice) { return {Action::exit, advice}; }
Decision refuses(Advice advice, Verdict verdict = Verdict::none) {
  return {Action::exit, advice, verdict, true};
}
Decision serves(Action action, Verdict verdict) { return {action, Advice::none, verdict}; }

std::vector<Row> table() {
  using I = const Input&;
  using enum Directory;
  return {
      {[](I i) { return i.is({damaged}) && !i.rejoins; }, exits(Advice::rejoin_or_recover)},
      {[](I i) { return i.is({removed}) && !i.rejoins; }, exits(Advice::rejoin_after_removal)},
      {[](I i) { return i.is_member() && i.successors == Count::one && i.rejoins; },
       {Action::join_successor}},
      {[](I i) { return i.is_member() && i.successors != Count::none; },
       refuses(Advice::rejoin_successor, Verdict::stopped_by_successor)},
      {[](I i) { return i.search == Search::not_begun; }, {Action::ask}},
      {[](I i) { return !i.is_member() && i.foreign_at_clusterip == Count::several; },
       exits(Advice::name_one_cluster)},
      {[](I i) { return i.is({left}) && !i.has_join_timeout && !i.timed_out(); },
       {Action::join_without_timeout}},
      {[](I i) { return !i.is_member() && !i.timed_out(); }, {Action::join}},
      {[](I i) { return i.is_former() || (i.is_empty() && i.foreign_at_clusterip == Count::one); },
       exits(Advice::start_a_member)},
      {[](I i) { return i.may_give_up() && i.names_foreign() && i.foreign_at_clusterip == Count::several; },
       exits(Advice::name_one_cluster)},
      {[](I i) { return i.may_give_up() && i.names_foreign(); }, {Action::join_at_clusterip}},
      {[](I i) { return (i.is_empty() || i.may_give_up()) && i.is_claimed && i.has_clusterip; },
       exits(Advice::name_the_claimant)},
      {[](I i) { return (i.is_empty() || i.may_give_up()) && i.is_claimed; }, {Action::join_claimant}},
      {[](I i) { return i.is_empty() && i.may_found; }, serves(Action::found, Verdict::serves_alone)},
      {[](I i) { return i.is_empty(); }, exits(Advice::start_a_member)},
      {[](I i) { return i.is_claimed; }, refuses(Advice::settle_the_claim)},
      {[](I i) { return i.is({lone_unused}) && i.has_clusterip && i.is_other_deciding; }, {Action::ask}},
      {[](I i) { return is_lone(i.directory) && i.has_clusterip && i.was_refused; },
       refuses(Advice::choose_a_cluster)},
      {[](I i) { return is_lone(i.directory) && i.has_served; },
       serves(Action::resume, Verdict::serves_alone)},
      {[](I i) { return i.is({lone_used}) && i.names_foreign() && i.is_foreign_used; },
       refuses(Advice::choose_a_cluster, Verdict::refused_beside_foreign)},
      {[](I i) { return i.is({lone_used}) && i.names_foreign(); }, refuses(Advice::discard_unused_cluster)},
      {[](I i) { return is_lone(i.directory) && i.has_clusterip && i.is_other_deciding; }, {Action::ask}},
      {[](I i) { return is_lone(i.directory); }, serves(Action::resume, Verdict::serves_alone)},
      {[](I i) { return i.rejoins && !i.own_cluster_has_leader && !i.timed_out(); }, {Action::ask}},
      {[](I i) { return i.was_stopped && !i.own_cluster_has_leader; }, refuses(Advice::rejoin_successor)},
      {[](I) { return true; }, serves(Action::resume, Verdict::serves)},
  };
}

TEST(StartTable, TheFirstMatchingRowDecidesAndEachRowIsNeeded) {
  const std::vector<Row> rows = table();
  std::set<const Row*> used;
  const std::vector<Input>& inputs = all_inputs();
  ASSERT_EQ(inputs.size(), 442'368U);
  for (const Input& input : inputs) {
    const Row& row = *std::ranges::find_if(rows, [&](const Row& each) { return each.applies(input); });
    Decision expected = row.decision;
    expected.stores_claim = input.is_member() && input.is_claimed;
    ASSERT_EQ(input.decision(), expected) << "input " << input.number << ", row " << &row - rows.data();
    used.insert(&row);
  }
  EXPECT_EQ(used.size(), rows.size());
}

TEST(StartTable, WithClusteripAClaimCanStopANodeButNeverChoosesItsCluster) {
  for (Input input : all_inputs()) {
    if (!input.has_clusterip || !input.is_claimed) continue;
    Decision claimed = input.decision();
    claimed.stores_claim = false;
    input.is_claimed = false;
    const bool follows_flags = claimed.action == Action::join_at_clusterip && input.names_foreign();
    ASSERT_TRUE(claimed == input.decision() || claimed.action == Action::exit || follows_flags)
        << input.number;
  }
}

TEST(StartTable, WithoutClusteripAFounderWithoutWritesJoinsItsClaimant) {
  for (const Input& input : all_inputs()) {
    if (!input.is({Directory::empty, Directory::lone_unused}) || input.has_clusterip || !input.is_claimed ||
        !input.timed_out() || input.foreign_at_clusterip != Count::none || input.successors != Count::none)
      continue;
    ASSERT_EQ(input.decision().action, Action::join_claimant) << input.number;
  }
}

TEST(StartTable, ClusteripNeverKeepsANodeWithFellowMembersFromResuming) {
  for (Input input : all_inputs()) {
    if (input.directory != Directory::with_fellows) continue;
    const bool resumes = input.decision().action == Action::resume;
    input.has_clusterip = false;
    ASSERT_EQ(resumes, input.decision().action == Action::resume) << input.number;
  }
}

TEST(StartTable, ALoneNodeDoesNotBeginToServeIfItsClusteripLeadsToAForeignCluster) {
  for (const Input& input : all_inputs()) {
    const bool may_be_foreign = input.names_foreign() || input.search == Search::not_begun ||
                                (input.has_clusterip && input.is_other_deciding);
    const bool has_served =
        input.is({Directory::lone_used}) && input.has_served && input.search != Search::not_begun;
    if (!is_lone(input.directory) || !may_be_foreign || has_served) continue;
    ASSERT_NE(input.decision().action, Action::resume) << input.number;
  }
}

TEST(StartTable, OnlyRejoinSetsWritesAsideAndOnlyAnEmptyDirectoryFounds) {
  for (const Input& input : all_inputs()) {
    const Action action = input.decision().action;
    const bool has_writes =
        input.is({Directory::lone_used, Directory::with_fellows, Directory::damaged, Directory::removed});
    ASSERT_TRUE(!has_writes || input.rejoins || action == Action::ask || action == Action::resume ||
                action == Action::exit)
        << input.number;
    ASSERT_TRUE(action != Action::found || (input.is_empty() && input.may_found && !input.is_claimed))
        << input.number;
    ASSERT_EQ(action == Action::exit, input.decision().advice != Advice::none) << input.number;
  }
}

}  // namespace
}  // namespace bellwether::node::start_table_test
