#include "schema/json/keywords.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "schema/json/node.hpp"

namespace bellwether::schema::json {
namespace {

using Kind = Value::Kind;

template <Kind kind>
bool is_kind(const Value& value) {
  return value.kind == kind;
}

template <Kind kind, bool (*is_child_valid)(const Value&)>
bool is_container(const Value& value) {
  return value.kind == kind && std::all_of(value.children.begin(), value.children.end(), is_child_valid);
}

bool is_anything(const Value&) { return true; }
bool is_subschema(const Value& value) { return value.kind == Kind::object || value.kind == Kind::boolean; }
bool is_name_list(const Value& value) { return is_container<Kind::array, is_kind<Kind::string>>(value); }
bool is_dependency(const Value& value) { return is_subschema(value) || is_name_list(value); }
bool is_items(const Value& value) { return is_subschema(value) || value.kind == Kind::array; }
bool is_branch_list(const Value& value) { return value.kind == Kind::array && !value.children.empty(); }
bool is_count(const Value& value) { return type_of(value) == type::integer && value.number().sign() >= 0; }
bool is_positive(const Value& value) { return value.kind == Kind::number && value.number().sign() > 0; }
bool is_type_name(const Value& value) { return value.kind == Kind::string && types_named(value.text) != 0; }
bool is_types(const Value& value) {
  return is_type_name(value) || (is_container<Kind::array, is_type_name>(value) && !value.children.empty());
}

struct Shape {
  bool (*is_valid)(const Value&);
  std::string_view description;
};

namespace shape {
constexpr Shape any{is_anything, "any value"};
constexpr Shape string{is_kind<Kind::string>, "a string"};
constexpr Shape boolean{is_kind<Kind::boolean>, "true or false"};
constexpr Shape number{is_kind<Kind::number>, "a number"};
constexpr Shape array{is_kind<Kind::array>, "an array"};
constexpr Shape count{is_count, "an integer that is not negative"};
constexpr Shape positive{is_positive, "a number above 0"};
constexpr Shape names{is_name_list, "an array of strings"};
constexpr Shape name_lists{is_container<Kind::object, is_name_list>, "an object of arrays of strings"};
constexpr Shape schema{is_subschema, "a schema, which is an object, true or false"};
constexpr Shape schemas{is_kind<Kind::array>, "an array of schemas"};
constexpr Shape branches{is_branch_list, "an array of at least one schema"};
constexpr Shape named_schemas{is_kind<Kind::object>, "an object of schemas"};
constexpr Shape items{is_items, "a schema or an array of schemas"};
constexpr Shape dependencies{is_container<Kind::object, is_dependency>,
                             "an object of schemas or arrays of strings"};
constexpr Shape types{is_types,
                      "one of null, boolean, integer, number, string, array and object, or an array of them"};
}  // namespace shape

struct KeywordRule {
  std::string_view name;
  Shape shape;
  Draft first = Draft::v4;
  Draft last = Draft::v2020;

  bool applies_to(Draft draft) const {
    return draft == Draft::undeclared || (first <= draft && draft <= last);
  }
};

// A keyword whose value has changed between drafts has a row for each form.
constexpr KeywordRule keyword_table[] = {
    {"$anchor", shape::string, Draft::v2019},
    {"$defs", shape::named_schemas},
    {"$dynamicAnchor", shape::string, Draft::v2020},
    {"$dynamicRef", shape::string, Draft::v2020},
    {"$id", shape::string, Draft::v6},
    {"$recursiveAnchor", shape::boolean, Draft::v2019, Draft::v2019},
    {"$recursiveRef", shape::string, Draft::v2019, Draft::v2019},
    {"$ref", shape::string},
    {"$schema", shape::string},
    {"additionalItems", shape::schema, Draft::v4, Draft::v2019},
    {"additionalProperties", shape::schema},
    {"allOf", shape::branches},
    {"anyOf", shape::branches},
    {"const", shape::any, Draft::v6},
    {"contains", shape::schema, Draft::v6},
    {"definitions", shape::named_schemas},
    {"dependencies", shape::dependencies, Draft::v4, Draft::v7},
    {"dependentRequired", shape::name_lists, Draft::v2019},
    {"dependentSchemas", shape::named_schemas, Draft::v2019},
    {"description", shape::string},
    {"else", shape::schema, Draft::v7},
    {"enum", shape::array},
    {"exclusiveMaximum", shape::boolean, Draft::v4, Draft::v4},
    {"exclusiveMaximum", shape::number, Draft::v6},
    {"exclusiveMinimum", shape::boolean, Draft::v4, Draft::v4},
    {"exclusiveMinimum", shape::number, Draft::v6},
    {"format", shape::string},
    {"if", shape::schema, Draft::v7},
    {"items", shape::schema, Draft::v2020},
    {"items", shape::items, Draft::v4, Draft::v2019},
    {"maxContains", shape::count, Draft::v2019},
    {"maxItems", shape::count},
    {"maxLength", shape::count},
    {"maxProperties", shape::count},
    {"maximum", shape::number},
    {"minContains", shape::count, Draft::v2019},
    {"minItems", shape::count},
    {"minLength", shape::count},
    {"minProperties", shape::count},
    {"minimum", shape::number},
    {"multipleOf", shape::positive},
    {"not", shape::schema},
    {"oneOf", shape::branches},
    {"pattern", shape::string},
    {"patternProperties", shape::named_schemas},
    {"prefixItems", shape::schemas, Draft::v2020},
    {"properties", shape::named_schemas},
    {"propertyNames", shape::schema, Draft::v6},
    {"readOnly", shape::boolean, Draft::v7},
    {"required", shape::names},
    {"then", shape::schema, Draft::v7},
    {"title", shape::string},
    {"type", shape::types},
    {"unevaluatedItems", shape::schema, Draft::v2019},
    {"unevaluatedProperties", shape::schema, Draft::v2019},
    {"uniqueItems", shape::boolean},
    {"writeOnly", shape::boolean, Draft::v7},
};

}  // namespace

Result<Draft> draft_declared_by(const Value& uri) {
  constexpr std::pair<std::string_view, Draft> drafts[] = {{"json-schema.org/draft-04/", Draft::v4},
                                                           {"json-schema.org/draft-06/", Draft::v6},
                                                           {"json-schema.org/draft-07/", Draft::v7},
                                                           {"json-schema.org/draft/2019-09/", Draft::v2019},
                                                           {"json-schema.org/draft/2020-12/", Draft::v2020}};
  for (const auto& [path, draft] : drafts) {
    if (uri.text.find(path) != std::string::npos) return draft;
  }
  for (const char digit : {'0', '1', '2', '3'}) {
    if (uri.text.find(std::string("json-schema.org/draft-0") + digit) != std::string::npos)
      return invalid_at(uri, "this draft is not supported; use one from draft 4 to 2020-12");
  }
  return Draft::undeclared;
}

Result<void> Keywords::check() const {
  for (const Value& member : schema_.children) {
    const Shape* expected = nullptr;
    for (const KeywordRule& rule : keyword_table) {
      if (rule.name != member.name || !rule.applies_to(draft_)) continue;
      expected = rule.shape.is_valid(member) ? nullptr : &rule.shape;
      if (!expected) break;
    }
    if (expected) {
      return invalid_at(member, "expected " + std::string(expected->description) + ", but found " +
                                    excerpt(canonical_text(member)));
    }
  }
  return {};
}

const Value* Keywords::operator[](std::string_view name) const {
  const Value* value = schema_.find(name);
  if (!value) return nullptr;
  const auto is_known = [&](const KeywordRule& rule) {
    return rule.name == name && rule.applies_to(draft_) && rule.shape.is_valid(*value);
  };
  return std::any_of(std::begin(keyword_table), std::end(keyword_table), is_known) ? value : nullptr;
}

}  // namespace bellwether::schema::json
