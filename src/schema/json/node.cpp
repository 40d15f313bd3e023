#include "schema/json/node.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::schema::json {
namespace {

constexpr std::pair<std::string_view, Types> type_names[] = {
    {"null", type::null},     {"boolean", type::boolean}, {"integer", type::integer},
    {"number", type::number}, {"string", type::string},   {"array", type::array},
    {"object", type::object}};

}  // namespace

Types types_named(std::string_view name) {
  for (const auto& [known, types] : type_names) {
    if (name == known) return types;
  }
  return 0;
}

std::string_view name_of_type(Types types) {
  if ((types & type::fraction) != 0) return "number";
  for (const auto& [name, named] : type_names) {
    if ((types & named) != 0) return name;
  }
  return {};
}

Types type_of(const Value& value) {
  switch (value.kind) {
    case Value::Kind::null:
      return type::null;
    case Value::Kind::boolean:
      return type::boolean;
    case Value::Kind::number:
      return value.number().is_integer() ? type::integer : type::fraction;
    case Value::Kind::string:
      return type::string;
    case Value::Kind::array:
      return type::array;
    case Value::Kind::object:
      break;
  }
  return type::object;
}

bool Node::has_keywords_beyond_values() const {
  return !bounds.empty() || multiple_of || sizes != decltype(sizes){} || !required.empty() ||
         !properties.empty() || !pattern_properties.empty() || additional_properties || property_names ||
         !prefix_items.empty() || items || has_unique_items || !constraints.empty();
}

bool Node::lists(const Value& value) const {
  const auto is_less = [](const Value* left, const Value* right) {
    return std::is_lt(compare(*left, *right));
  };
  return !values || std::binary_search(values->begin(), values->end(), &value, is_less);
}

bool Node::is_required(std::string_view name) const {
  return std::binary_search(required.begin(), required.end(), name);
}

const Node& anything() {
  static const Node node;
  return node;
}

const Node& nothing() {
  static const Node node{.types = 0};
  return node;
}

const Property* find_property(const std::vector<Property>& properties, std::string_view name) {
  const auto found = std::partition_point(properties.begin(), properties.end(),
                                          [&](const Property& property) { return property.name() < name; });
  return found != properties.end() && found->name() == name ? &*found : nullptr;
}

}  // namespace bellwether::schema::json
