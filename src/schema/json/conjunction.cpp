#include "schema/json/conjunction.hpp"

#include <algorithm>
#include <set>

namespace bellwether::schema::json {
namespace {

constexpr std::size_t tags_max = 4;

// The order stays, so that the messages do not depend on addresses.
template <typename Item>
void remove_repetitions(std::vector<Item>& items) {
  if (items.size() < 2) return;
  std::set<Item> seen;
  std::erase_if(items, [&](const Item& item) { return !seen.insert(item).second; });
}

std::vector<const Value*> null_and_booleans() {
  static const Value null{.kind = Value::Kind::null, .text = "null"};
  static const Value no{.kind = Value::Kind::boolean, .text = "false"};
  static const Value yes{.kind = Value::Kind::boolean, .text = "true"};
  return {&null, &no, &yes};
}

std::string_view keyword_that_refuses_number(const Node& node, const Decimal& number) {
  for (const Bound& bound : node.bounds) {
    const auto order = number <=> bound.number->number();
    if (std::is_eq(order) ? bound.is_exclusive : std::is_gt(order) == bound.is_upper)
      return bound.number->name;
  }
  if (node.multiple_of && !number.is_multiple_of(node.multiple_of->number())) return "multipleOf";
  return {};
}

std::uint64_t size_of(const Value& value) {
  if (value.kind != Value::Kind::string) return value.children.size();
  const auto begins_character = [](char c) { return (static_cast<unsigned char>(c) & 0xC0) != 0x80; };
  return static_cast<std::uint64_t>(std::count_if(value.text.begin(), value.text.end(), begins_character));
}

}  // namespace

std::string_view keyword_that_refuses(const Node& node, const Value& value) {
  const Types types = type_of(value);
  if (!node.lists(value)) return node.source->find("const") ? "const" : "enum";
  if ((node.types & types) == 0) return "type";
  if (value.kind == Value::Kind::number) return keyword_that_refuses_number(node, value.number());
  for (std::size_t i = 0; i < size_keywords.size(); ++i) {
    if (size_keywords[i].type != types) continue;
    if (size_of(value) < node.sizes[i].min) return size_keywords[i].min;
    if (size_of(value) > node.sizes[i].max) return size_keywords[i].max;
  }
  return {};
}

const Conjunction& Conjunctions::of(const Node& node) {
  const auto [entry, is_new] = conjunctions_.try_emplace(&node);
  Conjunction& conjunction = entry->second;
  if (!is_new) return conjunction;
  std::vector<const Node*> nodes{&node};
  std::set<const Node*> seen{&node};
  for (std::size_t i = 0; i < nodes.size() && budget_.spend(1 + nodes[i]->all_of.size()); ++i) {
    const Node& part = *nodes[i];
    conjunction.types &= part.types;
    if (part.has_own_keywords()) conjunction.parts.push_back(&part);
    for (const Union& alternatives : part.unions) conjunction.unions.push_back(&alternatives);
    for (const Node* inner : part.all_of) {
      if (seen.insert(inner).second) nodes.push_back(inner);
    }
  }
  return conjunction;
}

Conjunction Conjunctions::extended(Conjunction conjunction, std::span<const Node* const> nodes) {
  budget_.spend(conjunction.size());
  for (const Node* node : nodes) {
    const Conjunction& more = of(*node);
    if (!budget_.spend(more.size())) break;
    conjunction.parts.insert(conjunction.parts.end(), more.parts.begin(), more.parts.end());
    conjunction.unions.insert(conjunction.unions.end(), more.unions.begin(), more.unions.end());
    conjunction.types &= more.types;
  }
  remove_repetitions(conjunction.parts);
  remove_repetitions(conjunction.unions);
  return conjunction;
}

std::optional<std::vector<const Value*>> Conjunctions::values_of(const Conjunction& conjunction) {
  const auto& parts = conjunction.parts;
  const auto listing =
      std::find_if(parts.begin(), parts.end(), [](const Node* part) { return part->values.has_value(); });
  std::vector<const Value*> values;
  if (conjunction.value)
    values = {conjunction.value};
  else if ((conjunction.types & ~(type::null | type::boolean)) == 0)
    values = null_and_booleans();
  else if (listing == parts.end())
    return std::nullopt;
  else if (!budget_.is_exhausted())
    values = *(*listing)->values;
  std::erase_if(values, [&](const Value* value) {
    // A value may be dropped only for certain, and the test for a multiple does not recognize all of them.
    const auto refuses_value = [&](const Node* part) {
      const std::string_view keyword = keyword_that_refuses(*part, *value);
      return !keyword.empty() && keyword != "multipleOf";
    };
    return !budget_.spend(parts.size() * steps_for(value->bytes)) ||
           (type_of(*value) & conjunction.types) == 0 ||
           std::any_of(parts.begin(), parts.end(), refuses_value);
  });
  return values;
}

bool Conjunctions::has_default(const Property& property) {
  const auto& parts = of(*property.schema).parts;
  const auto declares_default = [](const Node* part) {
    return part->source && part->source->find("default");
  };
  return property.source->find("default") ||
         (budget_.spend(parts.size()) && std::any_of(parts.begin(), parts.end(), declares_default));
}

const std::vector<Tag>& Conjunctions::own_tags_of(const Node& node) {
  const auto [entry, is_new] = tags_.try_emplace(&node);
  std::vector<Tag>& tags = entry->second;
  if (!is_new) return tags;
  for (const Property& property : node.properties) {
    const auto& parts = of(*property.schema).parts;
    if (tags.size() == tags_max || !budget_.spend(parts.size() + steps_for(property.name().size()))) break;
    const auto is_constant = [](const Node* part) { return part->values && part->values->size() == 1; };
    const auto constant = std::find_if(parts.begin(), parts.end(), is_constant);
    if (constant != parts.end() && (node.is_required(property.name()) || has_default(property)))
      tags.push_back({property.name(), (*constant)->values->front()});
  }
  return tags;
}

std::vector<Tag> Conjunctions::tags_of(const Conjunction& conjunction) {
  std::vector<Tag> tags;
  if (conjunction.types != type::object) return tags;
  for (const Node* part : conjunction.parts) {
    for (const Tag& tag : own_tags_of(*part)) {
      if (tags.size() < tags_max) tags.push_back(tag);
    }
  }
  return tags;
}

bool Conjunctions::refuses(const Conjunction& conjunction, const Tag& tag) {
  const std::size_t steps = steps_for(tag.name.size() + tag.value->bytes);
  for (const Node* part : conjunction.parts) {
    if (!budget_.spend(steps)) break;
    const Property* property = find_property(part->properties, tag.name);
    if (!property) continue;
    for (const Node* inner : of(*property->schema).parts) {
      if (!inner->lists(*tag.value)) return true;
      if (!budget_.spend(steps)) break;
    }
  }
  return false;
}

}  // namespace bellwether::schema::json
