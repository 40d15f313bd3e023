// schema/json/node.hpp: what one schema or subschema demands of a value, in the same form for all drafts and
// without annotations. Nodes point to each other, in cycles too, and into the documents that they were built
// from.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "schema/json/value.hpp"

namespace bellwether::schema::json {

// A set of types. No value has two of them, so JSON Schema's `number` is the union of `integer` and
// `fraction`.
using Types = unsigned;
namespace type {
constexpr Types null = 1;
constexpr Types boolean = 2;
constexpr Types integer = 4;
constexpr Types fraction = 8;
constexpr Types string = 16;
constexpr Types array = 32;
constexpr Types object = 64;
constexpr Types number = integer | fraction;
constexpr Types any = 127;
}  // namespace type

// Returns 0 for an unknown name.
Types types_named(std::string_view name);
// Returns the name of one type of a set that is not empty.
std::string_view name_of_type(Types types);
Types type_of(const Value& value);

struct Node;

struct Bound {
  // The name of this value is the keyword.
  const Value* number = nullptr;
  bool is_upper = false;
  bool is_exclusive = false;
};

struct SizeRange {
  std::uint64_t min = 0;
  std::uint64_t max = std::numeric_limits<std::uint64_t>::max();
  bool operator==(const SizeRange&) const = default;
};

struct SizeKeywords {
  Types type;
  std::string_view min;
  std::string_view max;
};
// Node::sizes has the same order.
constexpr std::array<SizeKeywords, 3> size_keywords = {{{type::string, "minLength", "maxLength"},
                                                        {type::array, "minItems", "maxItems"},
                                                        {type::object, "minProperties", "maxProperties"}}};
constexpr std::size_t array_size = 1;

struct Property {
  const Value* source = nullptr;
  const Node* schema = nullptr;
  // In `patternProperties` the name is the pattern.
  std::string_view name() const { return source->name; }
};

// This is an `anyOf`, or if it is exclusive a `oneOf`.
struct Union {
  const Value* source = nullptr;
  bool is_exclusive = false;
  std::vector<const Node*> branches = {};
};

// A writer satisfies such a constraint only by having an equal one.
struct Constraint {
  const Value* source = nullptr;
  // The constraint passes all values of other types.
  Types types = type::any;
  // This is the keyword with all of its value that is not a schema.
  std::string key = {};
  std::vector<const Node*> schemas = {};
};

struct Node {
  // This is null in anything() and nothing(), which all documents share.
  const Value* source = nullptr;
  Types types = type::any;
  // These are the values that `enum`, `const` and `type` allow, sorted by compare().
  std::optional<std::vector<const Value*>> values = {};
  std::vector<Bound> bounds = {};
  const Value* multiple_of = nullptr;
  std::array<SizeRange, size_keywords.size()> sizes = {};

  // These three lists are sorted by name.
  std::vector<std::string_view> required = {};
  std::vector<Property> properties = {};
  std::vector<Property> pattern_properties = {};
  // An absent keyword is null and not anything(), because `unevaluatedProperties` and `unevaluatedItems` tell
  // the two apart.
  const Node* additional_properties = nullptr;
  const Node* property_names = nullptr;
  std::vector<const Node*> prefix_items = {};
  const Node* items = nullptr;
  bool has_unique_items = false;

  // This list is sorted by key.
  std::vector<Constraint> constraints = {};
  // This list includes the target of `$ref`.
  std::vector<const Node*> all_of = {};
  std::vector<Union> unions = {};
  // Reading all keywords of the node once costs this many steps.
  std::size_t steps = 1;

  // Both functions disregard `all_of` and `unions`.
  bool has_own_keywords() const { return types != type::any || values || has_keywords_beyond_values(); }
  bool has_keywords_beyond_values() const;

  // Returns false if `values` excludes the value.
  bool lists(const Value& value) const;
  bool is_required(std::string_view name) const;
};

// These are the schemas `true` and `false`.
const Node& anything();
const Node& nothing();

// Returns nullptr if the sorted list has no such name.
const Property* find_property(const std::vector<Property>& properties, std::string_view name);

// Returns the steps that it costs to compare or look up this many bytes, so that long names cannot evade the
// budget.
constexpr std::size_t steps_for(std::size_t bytes) { return 1 + bytes / 64; }

}  // namespace bellwether::schema::json
