#include "schema/json/sameness.hpp"

#include <algorithm>

namespace bellwether::schema::json {
namespace {

// A bare reference is the same as its target. The hops are bounded because references may form a cycle.
const Node* behind_references(const Node* node) {
  constexpr int hops_max = 16;
  for (int hops = 0; hops < hops_max; ++hops) {
    if (node->all_of.size() != 1 || !node->unions.empty() || node->has_own_keywords()) break;
    node = node->all_of.front();
  }
  return node;
}

template <typename Item, typename Equal>
bool are_pairwise(const std::vector<Item>& left, const std::vector<Item>& right, const Equal& equal) {
  return std::equal(left.begin(), left.end(), right.begin(), right.end(), equal);
}

bool is_same_value(const Value* left, const Value* right) {
  return left && right ? std::is_eq(compare(*left, *right)) : left == right;
}

bool is_same_bound(const Bound& left, const Bound& right) {
  return left.is_upper == right.is_upper && left.is_exclusive == right.is_exclusive &&
         is_same_value(left.number, right.number);
}

// Returns true if the two nodes have subschemas in the same places.
bool have_same_outline(const Node& left, const Node& right) {
  const auto same_name = [](const Property& a, const Property& b) { return a.name() == b.name(); };
  const auto same_union = [](const Union& a, const Union& b) {
    return a.is_exclusive == b.is_exclusive && a.branches.size() == b.branches.size();
  };
  const auto same_key = [](const Constraint& a, const Constraint& b) { return a.key == b.key; };
  return are_pairwise(left.properties, right.properties, same_name) &&
         are_pairwise(left.pattern_properties, right.pattern_properties, same_name) &&
         !left.additional_properties == !right.additional_properties && !left.items == !right.items &&
         left.prefix_items.size() == right.prefix_items.size() && left.all_of.size() == right.all_of.size() &&
         are_pairwise(left.unions, right.unions, same_union) &&
         are_pairwise(left.constraints, right.constraints, same_key);
}

bool have_same_keywords(const Node& left, const Node& right) {
  return left.sizes == right.sizes && left.has_unique_items == right.has_unique_items &&
         left.required == right.required && is_same_value(left.multiple_of, right.multiple_of) &&
         are_pairwise(left.bounds, right.bounds, is_same_bound) && !left.values == !right.values &&
         (!left.values || are_pairwise(*left.values, *right.values, is_same_value)) &&
         !left.property_names == !right.property_names && have_same_outline(left, right);
}

std::vector<const Node*> subschemas_of(const Node& node) {
  std::vector<const Node*> all = node.all_of;
  const auto add = [&](const std::vector<const Node*>& more) {
    all.insert(all.end(), more.begin(), more.end());
  };
  for (const Node* single : {node.additional_properties, node.property_names, node.items}) {
    if (single) all.push_back(single);
  }
  for (const Property& property : node.properties) all.push_back(property.schema);
  for (const Property& property : node.pattern_properties) all.push_back(property.schema);
  add(node.prefix_items);
  for (const Union& alternatives : node.unions) add(alternatives.branches);
  for (const Constraint& constraint : node.constraints) add(constraint.schemas);
  return all;
}

}  // namespace

Sameness::Pair& Sameness::pair_of(const Node& left, const Node& right, std::vector<Entry*>& unread) {
  const auto [entry, is_new] = pairs_.try_emplace({behind_references(&left), behind_references(&right)});
  if (is_new) unread.push_back(&*entry);
  return entry->second;
}

bool Sameness::read(Entry& entry, std::vector<Entry*>& unread) {
  const Node& left = *entry.first.first;
  const Node& right = *entry.first.second;
  if (left.types != right.types || left.steps != right.steps) return false;
  if (!budget_.spend(left.steps) || !have_same_keywords(left, right)) return false;
  const std::vector<const Node*> lefts = subschemas_of(left);
  const std::vector<const Node*> rights = subschemas_of(right);
  for (std::size_t i = 0; i < lefts.size(); ++i) {
    Pair& inner = pair_of(*lefts[i], *rights[i], unread);
    if (inner.differs) return false;
    inner.containers.push_back(&entry.second);
  }
  return true;
}

// Two nodes are the same unless a pair that can be reached from them differs in its own keywords.
bool Sameness::are_same(const Node& left, const Node& right) {
  if (!budget_.spend()) return false;
  std::vector<Entry*> unread;
  const Pair& wanted = pair_of(left, right, unread);
  std::vector<Pair*> differing;
  while (!unread.empty()) {
    Entry* entry = unread.back();
    unread.pop_back();
    if (!read(*entry, unread)) differing.push_back(&entry->second);
  }
  while (!differing.empty()) {
    Pair* pair = differing.back();
    differing.pop_back();
    if (!std::exchange(pair->differs, true))
      differing.insert(differing.end(), pair->containers.begin(), pair->containers.end());
  }
  return !wanted.differs;
}

bool Sameness::are_same(const std::vector<const Node*>& left, const std::vector<const Node*>& right) {
  return are_pairwise(left, right, [&](const Node* a, const Node* b) { return are_same(*a, *b); });
}

bool Sameness::are_same(const Union& left, const Union& right) {
  const auto [entry, is_new] = unions_.try_emplace({&left, &right});
  if (is_new)
    entry->second = left.is_exclusive == right.is_exclusive && are_same(left.branches, right.branches);
  return entry->second;
}

bool Sameness::are_same(const Constraint& left, const Constraint& right) {
  return budget_.spend(steps_for(left.key.size())) && left.key == right.key &&
         are_same(left.schemas, right.schemas);
}

bool Sameness::evaluate_the_same(const Node& left, const Node& right) {
  if (are_same(left, right)) return true;
  const WalkBudget::Level level(budget_);
  const auto same = [&](const auto& a, const auto& b) { return are_same(a, b); };
  return budget_.spend(left.steps) && have_same_outline(left, right) &&
         are_pairwise(left.unions, right.unions, same) &&
         are_pairwise(left.constraints, right.constraints, same) &&
         are_pairwise(left.all_of, right.all_of,
                      [&](const Node* a, const Node* b) { return evaluate_the_same(*a, *b); });
}

}  // namespace bellwether::schema::json
