// schema/json/conjunction.hpp: schemas that all apply to one value, with `allOf` and `$ref` flattened.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <unordered_map>
#include <vector>

#include "schema/json/node.hpp"
#include "schema/walk_budget.hpp"

namespace bellwether::schema::json {

struct Conjunction {
  // The value satisfies the own keywords of each of these nodes.
  std::vector<const Node*> parts = {};
  // The value fits some branch of each of these unions.
  std::vector<const Union*> unions = {};
  Types types = type::any;
  // This is set while the values of an enum are compared one by one.
  const Value* value = nullptr;

  std::size_t size() const { return parts.size() + unions.size(); }
};

// A tag is a property with one possible value, by which the branches of a union are commonly told apart. It
// is required or has a default, which stands in for a missing value as it does for a newly required property
// (SR11).
struct Tag {
  std::string_view name;
  const Value* value = nullptr;
};

// Builds conjunctions during one comparison. Once the budget is exhausted, the results mean nothing.
class Conjunctions {
 public:
  explicit Conjunctions(WalkBudget& budget) : budget_(budget) {}

  // The result lives as long as this object.
  const Conjunction& of(const Node& node);
  Conjunction extended(Conjunction conjunction, std::span<const Node* const> nodes);

  // Returns nullopt unless the conjunction allows only a list of values. It may still refuse some that are
  // returned.
  std::optional<std::vector<const Value*>> values_of(const Conjunction& conjunction);

  bool has_default(const Property& property);
  // Returns the first few tags, or none if the conjunction allows more than objects.
  std::vector<Tag> tags_of(const Conjunction& conjunction);
  bool refuses(const Conjunction& conjunction, const Tag& tag);

 private:
  const std::vector<Tag>& own_tags_of(const Node& node);

  WalkBudget& budget_;
  std::unordered_map<const Node*, Conjunction> conjunctions_;
  std::unordered_map<const Node*, std::vector<Tag>> tags_;
};

// Returns the keyword of the node that refuses the value, or an empty view. Patterns and the contents of
// arrays and objects are not checked.
std::string_view keyword_that_refuses(const Node& node, const Value& value);

}  // namespace bellwether::schema::json
