#include "schema/json/graph.hpp"

#include <algorithm>
#include <map>
#include <optional>
#include <string>
#include <unordered_map>
#include <utility>

#include "schema/json/keywords.hpp"
#include "schema/json/resolver.hpp"

namespace bellwether::schema::json {
namespace {

constexpr std::string_view reference_keywords[] = {"$ref", "$dynamicRef", "$recursiveRef"};

// Returns false if the list had a value twice.
bool sort_values(std::vector<const Value*>& values) {
  std::sort(values.begin(), values.end(),
            [](const Value* left, const Value* right) { return std::is_lt(compare(*left, *right)); });
  const auto is_equal = [](const Value* left, const Value* right) {
    return std::is_eq(compare(*left, *right));
  };
  const std::size_t size = values.size();
  values.erase(std::unique(values.begin(), values.end(), is_equal), values.end());
  return values.size() == size;
}

void read_types_and_values(const Keywords& keywords, Node& node) {
  if (const Value* names = keywords["type"]) {
    node.types = types_named(names->text);
    for (const Value& name : names->children) node.types |= types_named(name.text);
  }
  if (const Value* list = keywords["enum"]) {
    node.values.emplace();
    for (const Value& value : list->children) node.values->push_back(&value);
    sort_values(*node.values);
  }
  if (const Value* constant = keywords["const"])
    node.values = std::vector<const Value*>(node.lists(*constant) ? 1 : 0, constant);
  if (!node.values) return;
  std::erase_if(*node.values, [&](const Value* value) { return (type_of(*value) & node.types) == 0; });
  node.types = 0;
  for (const Value* value : *node.values) node.types |= type_of(*value);
}

// No value is large enough to tell the sizes beyond 18 digits apart.
std::uint64_t size_in(const Value& count) {
  const auto size = count.number().floor();
  return size ? static_cast<std::uint64_t>(*size) : SizeRange().max;
}

void read_bounds(const Keywords& keywords, Node& node) {
  for (const bool is_upper : {false, true}) {
    // Draft 4 has a flag beside the bound, where later drafts have a second bound.
    const Value* exclusive = keywords[is_upper ? "exclusiveMaximum" : "exclusiveMinimum"];
    if (const Value* bound = keywords[is_upper ? "maximum" : "minimum"])
      node.bounds.push_back({bound, is_upper, exclusive && exclusive->is_true()});
    if (exclusive && exclusive->kind == Value::Kind::number)
      node.bounds.push_back({exclusive, is_upper, true});
  }
  node.multiple_of = keywords["multipleOf"];
  if (node.multiple_of && node.multiple_of->number().is_integer()) node.types &= ~type::fraction;
  for (std::size_t i = 0; i < size_keywords.size(); ++i) {
    if (const Value* min = keywords[size_keywords[i].min]) node.sizes[i].min = size_in(*min);
    if (const Value* max = keywords[size_keywords[i].max]) node.sizes[i].max = size_in(*max);
  }
}

std::size_t steps_to_read(const Node& node) {
  std::size_t steps = 1 + node.prefix_items.size() + node.all_of.size();
  if (node.values) {
    for (const Value* value : *node.values) steps += steps_for(value->bytes);
  }
  for (const std::string_view name : node.required) steps += steps_for(name.size());
  for (const Property& property : node.properties) steps += steps_for(property.name().size());
  for (const Property& property : node.pattern_properties) steps += steps_for(property.name().size());
  for (const Constraint& constraint : node.constraints) steps += steps_for(constraint.key.size());
  for (const Union& alternatives : node.unions) steps += alternatives.branches.size();
  return steps;
}

bool is_plain_constant(const Node* node) {
  return node->values && node->values->size() == 1 && !node->has_keywords_beyond_values() &&
         node->all_of.empty() && node->unions.empty();
}

class GraphBuilder {
 public:
  // `validated` is the document that is not read leniently, or null.
  GraphBuilder(std::deque<Node>& nodes, const Value* validated) : nodes_(nodes), validated_(validated) {}

  Result<const Node*> run(const std::vector<Document>& documents) {
    for (const Document& document : documents) build(*document, nullptr);
    // A reference may lead below an unknown keyword. That schema is built only now, and may add references.
    while (!references_.empty() && !error_) {
      const Reference reference = references_.front();
      references_.pop_front();
      reference.node->all_of[reference.index] = target_of(reference);
    }
    if (error_) return std::unexpected(std::move(*error_));
    return built_.at(documents.front().get());
  }

 private:
  // The target of a reference takes this index of the node's `all_of`.
  struct Reference {
    Node* node;
    std::size_t index;
    const Value* value;
    const Resource* resource;
  };

  const Node* fail(Error error) {
    if (!error_) error_ = std::move(error);
    return &anything();
  }

  // Each error costs the time to describe it, so only so many are passed over.
  const Node* tolerate(Error error, const Value& value, const Value* document) {
    constexpr std::size_t tolerated_max = 1000;
    if (document == validated_ || ++tolerated_ > tolerated_max) return fail(std::move(error));
    Node opaque{.source = &value};
    opaque.constraints.push_back({&value, type::any, "opaque " + canonical_text(value)});
    return keep(std::move(opaque));
  }

  Node* keep(Node node) {
    std::stable_sort(node.constraints.begin(), node.constraints.end(),
                     [](const Constraint& left, const Constraint& right) { return left.key < right.key; });
    node.steps = steps_to_read(node);
    return &nodes_.emplace_back(std::move(node));
  }

  const Node* build(const Value& schema, const Resource* outer) {
    if (error_) return &anything();
    if (const auto known = built_.find(&schema); known != built_.end()) return known->second;
    if (schema.kind != Value::Kind::object && schema.kind != Value::Kind::boolean) {
      const auto error =
          invalid_at(schema, "expected a schema, which is an object, true or false, but found " +
                                 excerpt(canonical_text(schema)));
      return built_[&schema] = tolerate(error.error(), schema, outer ? outer->document : &schema);
    }
    const auto resource = resolver_.enter(schema, outer, (outer ? outer->document : &schema) != validated_);
    if (!resource) return fail(resource.error());
    const Node* node = schema.kind == Value::Kind::object ? build_object(schema, **resource)
                       : schema.is_true()                 ? &anything()
                                                          : &nothing();
    return built_[&schema] = node;
  }

  const Node* build_optional(const Value* schema, const Resource& resource) {
    return schema ? build(*schema, &resource) : nullptr;
  }

  std::vector<const Node*> build_list(const Value* list, const Resource& resource) {
    std::vector<const Node*> nodes;
    if (!list) return nodes;
    for (const Value& schema : list->children) nodes.push_back(build(schema, &resource));
    return nodes;
  }

  std::vector<Property> build_properties(const Value* object, const Resource& resource) {
    std::vector<Property> properties;
    if (!object) return properties;
    for (const Value& schema : object->children) properties.push_back({&schema, build(schema, &resource)});
    return properties;
  }

  const Node* build_object(const Value& schema, const Resource& resource) {
    const Keywords keywords(schema, resource.draft);
    if (resource.document == validated_) {
      if (const auto checked = keywords.check(); !checked) return fail(checked.error());
    }
    Node node{.source = &schema};
    read_types_and_values(keywords, node);
    read_bounds(keywords, node);
    read_object_keywords(keywords, resource, node);
    read_array_keywords(keywords, resource, node);
    read_combinations(keywords, resource, node);
    read_constraints(keywords, resource, node);
    read_unevaluated(keywords, resource, node);
    build_list(keywords["definitions"], resource);
    build_list(keywords["$defs"], resource);
    if (keywords["$ref"] && ignores_siblings_of_ref(resource.draft)) node = Node{.source = &schema};

    std::vector<const Value*> references;
    for (const std::string_view keyword : reference_keywords) {
      if (const Value* reference = keywords[keyword]) references.push_back(reference);
    }
    const std::size_t first = node.all_of.size();
    node.all_of.resize(first + references.size());
    if (!node.has_own_keywords() && node.all_of.empty() && node.unions.empty()) return &anything();
    Node* kept = keep(std::move(node));
    for (std::size_t i = 0; i < references.size(); ++i)
      references_.push_back({kept, first + i, references[i], &resource});
    return kept;
  }

  void read_object_keywords(const Keywords& keywords, const Resource& resource, Node& node) {
    if (const Value* names = keywords["required"]) {
      for (const Value& name : names->children) node.required.push_back(name.text);
      std::sort(node.required.begin(), node.required.end());
      node.required.erase(std::unique(node.required.begin(), node.required.end()), node.required.end());
    }
    node.properties = build_properties(keywords["properties"], resource);
    node.pattern_properties = build_properties(keywords["patternProperties"], resource);
    node.additional_properties = build_optional(keywords["additionalProperties"], resource);
    node.property_names = build_optional(keywords["propertyNames"], resource);
  }

  void read_array_keywords(const Keywords& keywords, const Resource& resource, Node& node) {
    const Value* items = keywords["items"];
    const Node* additional = build_optional(keywords["additionalItems"], resource);
    const bool is_tuple = items && items->kind == Value::Kind::array;
    node.prefix_items = build_list(is_tuple ? items : keywords["prefixItems"], resource);
    node.items = is_tuple ? additional : build_optional(items, resource);
    const Value* unique = keywords["uniqueItems"];
    node.has_unique_items = unique && unique->is_true();
  }

  void read_combinations(const Keywords& keywords, const Resource& resource, Node& node) {
    node.all_of = build_list(keywords["allOf"], resource);
    for (const bool is_exclusive : {false, true}) {
      const Value* list = keywords[is_exclusive ? "oneOf" : "anyOf"];
      if (!list) continue;
      node.unions.push_back({list, is_exclusive, build_list(list, resource)});
      merge_constants(node.unions.back());
    }
  }

  // An enum whose values have titles is written as a union of constants. As branches, they would be compared
  // in pairs.
  void merge_constants(Union& alternatives) {
    Node merged{.source = alternatives.source, .types = 0, .values = std::vector<const Value*>()};
    for (const Node* branch : alternatives.branches) {
      if (!is_plain_constant(branch)) continue;
      merged.values->push_back(branch->values->front());
      merged.types |= branch->types;
    }
    // A `oneOf` refuses a value that it lists twice, which an enum would not.
    if (merged.values->size() < 2 || (!sort_values(*merged.values) && alternatives.is_exclusive)) return;
    std::erase_if(alternatives.branches, is_plain_constant);
    alternatives.branches.push_back(keep(std::move(merged)));
  }

  void read_constraints(const Keywords& keywords, const Resource& resource, Node& node) {
    if (const Value* pattern = keywords["pattern"])
      node.constraints.push_back({pattern, type::string, "pattern " + pattern->text});
    if (const Value* negated = keywords["not"])
      node.constraints.push_back({negated, type::any, "not", {build(*negated, &resource)}});
    if (const Value* contained = keywords["contains"]) {
      const Value* min = keywords["minContains"];
      const Value* max = keywords["maxContains"];
      const std::string key = "contains " + (min ? min->text : "1") + " " + (max ? max->text : "");
      node.constraints.push_back({contained, type::array, key, {build(*contained, &resource)}});
    }
    const Node* then = build_optional(keywords["then"], resource);
    const Node* otherwise = build_optional(keywords["else"], resource);
    if (const Value* condition = keywords["if"]) {
      node.constraints.push_back(
          {condition,
           then || otherwise ? type::any : 0,
           "if",
           {build(*condition, &resource), then ? then : &anything(), otherwise ? otherwise : &anything()}});
    }
    for (const std::string_view keyword : {"dependencies", "dependentRequired", "dependentSchemas"}) {
      const Value* dependencies = keywords[keyword];
      if (!dependencies) continue;
      for (const Value& entry : dependencies->children) {
        if (entry.kind == Value::Kind::array && keyword != "dependentSchemas")
          node.constraints.push_back({&entry, type::object, "needs " + canonical_text(entry) + entry.name});
        else
          node.constraints.push_back(
              {&entry, type::object, "implies " + entry.name, {build(entry, &resource)}});
      }
    }
  }

  // Where no other subschema can evaluate a property or an item, these keywords mean `additionalProperties`
  // and `items`.
  void read_unevaluated(const Keywords& keywords, const Resource& resource, Node& node) {
    const auto has = [&](std::string_view keyword) { return keywords[keyword] != nullptr; };
    const auto read = [&](std::string_view keyword, Types types, const Node*& rest,
                          bool has_other_evaluator) {
      const Value* value = keywords[keyword];
      const Node* schema = build_optional(value, resource);
      if (!schema || rest) return;
      const bool is_alone = !has_other_evaluator && node.all_of.empty() && node.unions.empty() &&
                            !has("if") &&
                            std::none_of(std::begin(reference_keywords), std::end(reference_keywords), has);
      if (is_alone)
        rest = schema;
      else
        node.constraints.push_back(
            {value, schema == &anything() ? 0 : types, std::string(keyword), {schema}});
    };
    read("unevaluatedProperties", type::object, node.additional_properties,
         has("dependentSchemas") || has("dependencies"));
    read("unevaluatedItems", type::array, node.items, has("contains"));
  }

  const Node* build_target(const Value& schema) { return build(schema, &resolver_.resource_around(schema)); }

  const Node* target_of(const Reference& reference) {
    const auto target = resolver_.resolve(*reference.value, *reference.resource);
    if (!target) return tolerate(target.error(), *reference.value, reference.resource->document);
    const Node* node = build_target(*target->schema);
    if (!target->candidates) return node;
    // The real target is unknown here, so the writer must have the same reference with the same candidates.
    const Node*& candidates = candidates_[target->candidates];
    if (!candidates) {
      Node all{.source = reference.value};
      for (const Value* schema : *target->candidates) all.all_of.push_back(built_.at(schema));
      candidates = keep(std::move(all));
    }
    Node dynamic{.source = reference.value};
    dynamic.constraints.push_back({reference.value, type::any, "dynamic", {node, candidates}});
    return keep(std::move(dynamic));
  }

  std::deque<Node>& nodes_;
  const Value* const validated_;
  std::size_t tolerated_ = 0;
  Resolver resolver_;
  std::unordered_map<const Value*, const Node*> built_;
  std::deque<Reference> references_;
  std::map<const std::vector<const Value*>*, const Node*> candidates_;
  // After the first error, build() returns at once.
  std::optional<Error> error_;
};

}  // namespace

Result<const Node*> build_graph(const std::vector<Document>& documents, std::deque<Node>& nodes,
                                bool is_lenient) {
  return GraphBuilder(nodes, is_lenient ? nullptr : documents.front().get()).run(documents);
}

}  // namespace bellwether::schema::json
