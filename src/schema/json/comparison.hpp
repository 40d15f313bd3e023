// schema/json/comparison.hpp: decides whether a reader accepts every value that a writer allows (SR11).
//
// The writer is a conjunction. The reader is taken apart into goals, each of which the writer must meet: the
// own keywords of a node, or a union. This file handles the unions of both sides, and keyword_rules.hpp the
// keywords. What cannot be proved counts as incompatible, so leaving out a constraint of the writer is always
// safe, and leaving out one of the reader never is.
#pragma once

#include <cstddef>
#include <map>
#include <span>
#include <utility>
#include <vector>

#include "schema/json/conjunction.hpp"
#include "schema/json/node.hpp"
#include "schema/json/patterns.hpp"
#include "schema/json/problem.hpp"
#include "schema/json/sameness.hpp"
#include "schema/json/verdicts.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::json {

// Once the budget is exhausted, the results mean nothing, and all loops end.
class Comparison {
 public:
  // Compares the values that satisfy all of `writers` and have one of these types.
  Problems check(std::span<const Node* const> writers, const Node& reader, Types types = type::any);

  WalkBudget& budget() { return budget_; }
  Conjunctions& conjunctions() { return conjunctions_; }
  Patterns& patterns() { return patterns_; }
  Sameness& sameness() { return sameness_; }

 private:
  Problems meet_all_goals(const Conjunction& writer, const Node& reader);
  // The goal is a Node or a Union.
  template <typename Goal>
  Problems meet(const Conjunction& writer, const Goal& goal);
  template <typename Goal>
  Problems meet_in_each_branch(const Conjunction& writer, const Goal& goal);
  Problems prove(const Conjunction& writer, const Node& goal);
  Problems prove(const Conjunction& writer, const Union& goal);

  Problems fit_some_branch(const Conjunction& writer, const Union& goal);
  Problems fit_each_value(Conjunction writer, const std::vector<const Value*>& values, const Union& goal);
  bool may_fit(const Conjunction& writer, const std::vector<Tag>& tags, const Node& branch);

  WalkBudget budget_;
  Conjunctions conjunctions_{budget_};
  Patterns patterns_{budget_};
  Sameness sameness_{budget_};
  Verdicts verdicts_;
  // Branches mostly keep their order, so a search begins after the branch that the same type fitted last.
  std::map<std::pair<const Union*, Types>, std::size_t> next_branches_;
};

}  // namespace bellwether::schema::json
