// schema/json/sameness.hpp: tells whether two subschemas are equal apart from annotations, with their
// references followed. The texts would not do: a `not` changes its meaning when the definition that it refers
// to changes.
// Cost:    each pair of nodes is read once in a comparison, without recursion.
#pragma once

#include <map>
#include <utility>
#include <vector>

#include "schema/json/node.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::json {

// Once the budget is exhausted, the results mean nothing.
class Sameness {
 public:
  explicit Sameness(WalkBudget& budget) : budget_(budget) {}

  bool are_same(const Node& left, const Node& right);
  bool are_same(const Union& left, const Union& right);
  bool are_same(const Constraint& left, const Constraint& right);

  // Returns true if both nodes evaluate the same properties and items of a value that both accept.
  bool evaluate_the_same(const Node& left, const Node& right);

 private:
  using Nodes = std::pair<const Node*, const Node*>;
  struct Pair {
    bool differs = false;
    // These pairs contain this one, so they differ if it does.
    std::vector<Pair*> containers;
  };
  using Entry = std::pair<const Nodes, Pair>;

  // A pair that is seen for the first time is added to `unread`.
  Pair& pair_of(const Node& left, const Node& right, std::vector<Entry*>& unread);
  // Returns false if the pair differs in its own keywords, or in a pair of subschemas that is known to
  // differ.
  bool read(Entry& entry, std::vector<Entry*>& unread);
  bool are_same(const std::vector<const Node*>& left, const std::vector<const Node*>& right);

  WalkBudget& budget_;
  std::map<Nodes, Pair> pairs_;
  std::map<std::pair<const Union*, const Union*>, bool> unions_;
};

}  // namespace bellwether::schema::json
