#include "schema/avro/type_parser.hpp"

#include <algorithm>
#include <array>
#include <limits>
#include <map>
#include <nlohmann/json.hpp>
#include <ranges>
#include <span>
#include <utility>

#include "base/ascii.hpp"
#include "schema/avro/canonical_form.hpp"
#include "schema/avro/defaults.hpp"
#include "schema/json_document.hpp"
#include "schema/json_spelling.hpp"
#include "schema/limits.hpp"

namespace bellwether::schema::avro {
namespace {

using Json = nlohmann::json;

// Java drops these attributes from a type that has no use for them. The last is reserved only in an enum.
constexpr auto reserved_in_types =
    std::to_array<std::string_view>({"aliases", "doc", "fields", "items", "name", "namespace", "size",
                                     "symbols", "type", "values", "default"});
constexpr auto reserved_in_fields =
    std::to_array<std::string_view>({"aliases", "default", "doc", "name", "order", "type"});

const Json* member_of(const Json& object, const char* name) {
  const auto found = object.find(name);
  return found == object.end() ? nullptr : &*found;
}

// Returns nullptr if the member is absent or not a string. Some clients send null for an absent attribute.
const std::string* text_of(const Json& object, const char* name) {
  const Json* member = member_of(object, name);
  return member ? member->get_ptr<const std::string*>() : nullptr;
}

bool is_same_definition(const Type& left, const Type& right);

bool is_same_type(const Type* left, const Type* right) {
  return left == right || (!is_named(left->kind) && is_same_definition(*left, *right));
}

bool is_same_field(const Field& left, const Field& right) {
  const bool has_same_default = left.default_value && right.default_value
                                    ? *left.default_value == *right.default_value
                                    : left.default_value == right.default_value;
  return has_same_default && left.name == right.name && left.order == right.order &&
         left.attributes == right.attributes && is_same_type(left.type, right.type);
}

// As in Java, docs, aliases and the default of an enum may differ. The first definition then counts.
bool is_same_definition(const Type& left, const Type& right) {
  return left.kind == right.kind && left.attributes == right.attributes && left.symbols == right.symbols &&
         left.size_bytes == right.size_bytes &&
         std::ranges::equal(left.children, right.children, is_same_type) &&
         std::ranges::equal(left.fields, right.fields, is_same_field);
}

// In all functions, `space` is the enclosing namespace, and points into the graph.
class TypeParser {
 public:
  explicit TypeParser(TypeGraph& graph) : graph_(graph) {}

  Result<void> parse_imports(std::span<const Import> imports) {
    for (const Import& import : imports) {
      if (const auto type = parse_text(import.text); !type) {
        return failure(type.error().code,
                       "the reference " + in_quotes(import.name) + ": " + type.error().what);
      }
    }
    return {};
  }

  Result<const Type*> parse_root(const Source& source) {
    is_in_import_ = false;
    is_lenient_ = source.is_lenient;
    return parse_text(source.text);
  }

 private:
  using Definition = TypeGraph::Definition;

  Result<const Type*> parse_text(std::string_view text) {
    const auto document =
        is_lenient_ ? parse_json_document(as_standard_json(text)) : parse_json_document(text);
    if (!document) return std::unexpected(document.error());
    const std::size_t first_new = graph_.types.size();
    auto root = parse_type(*document, "");
    graph_.memory_bytes += estimate_memory(first_new, text);
    return root;
  }

  // The names, docs and attributes take at most a few times their share of the text.
  std::size_t estimate_memory(std::size_t first_type, std::string_view text) {
    constexpr std::size_t map_node_bytes = 80;
    constexpr std::size_t bytes_per_default_byte = 32;
    std::size_t bytes = 3 * text.size() + bytes_per_default_byte * std::exchange(default_bytes_, 0);
    for (const Type& type : graph_.types | std::views::drop(first_type)) {
      bytes += sizeof(Type) + 2 * map_node_bytes + type.fields.capacity() * sizeof(Field) +
               type.symbols.capacity() * sizeof(std::string) + type.children.capacity() * sizeof(void*) +
               (type.positions.size() + 2 * type.aliases.size()) * map_node_bytes;
      for (const Field& field : type.fields) bytes += field.aliases.size() * map_node_bytes;
    }
    return bytes;
  }

  const Definition* find_definition(const Name& name) const {
    for (const ImportLayer* layer = &graph_; layer != nullptr; layer = layer->below.get()) {
      const auto& definitions = static_cast<const TypeGraph*>(layer)->definitions;
      if (const auto found = definitions.find(name); found != definitions.end()) return &found->second;
    }
    return nullptr;
  }

  // A lenient parse checks only the length, which is a limit.
  bool needs_check(std::string_view name) const {
    return !is_lenient_ || name.size() > limits::avro_name_bytes_max;
  }
  std::optional<std::string> problem_of(std::string_view simple_name) const {
    return needs_check(simple_name) ? name_problem(simple_name) : std::nullopt;
  }

  std::unexpected<Error> refuse(const std::string& cause) const {
    return failure(std::errc::invalid_argument, path_.describe(cause));
  }

  Type& add_type(Kind kind) {
    Type& type = graph_.types.emplace_back();
    type.kind = kind;
    type.is_imported = is_in_import_;
    return type;
  }

  Result<const Type*> parse_type(const Json& json, std::string_view space) {
    if (json.is_string()) return find_type(json.get_ref<const std::string&>(), space);
    if (json.is_array()) return parse_union(json, space);
    if (!json.is_object()) {
      return refuse(std::string("a type must be a name in quotes, an object or an array, not a JSON ") +
                    json.type_name());
    }
    const std::string* word = text_of(json, "type");
    if (!word)
      return refuse("an object that declares a type needs \"type\" with a string, such as \"record\"");
    const std::optional<Kind> kind = *word == "error" ? Kind::record : kind_named(*word);
    if (!kind || *kind == Kind::union_of) return find_type(*word, space);

    Type& type = add_type(*kind);
    type.is_error = *word == "error";
    const std::size_t reserved = reserved_in_types.size() - (*kind == Kind::enumeration ? 0 : 1);
    type.attributes = canonical_attributes(json, std::span(reserved_in_types).first(reserved));
    if (is_named(*kind)) return parse_definition(json, type, space);
    type.logical = logical_type_of(json, type);
    if (is_primitive(*kind)) return &type;

    const char* const attribute = *kind == Kind::array ? "items" : "values";
    const Json* items = member_of(json, attribute);
    if (!items) return refuse("the " + *word + " needs " + in_quotes(attribute));
    const auto child = parse_type(*items, space);
    if (!child) return child;
    type.children.push_back(*child);
    return &type;
  }

  Result<const Type*> find_type(std::string_view text, std::string_view space) {
    if (const auto kind = kind_named(text); kind && is_primitive(*kind)) {
      const Type*& shared = primitives_[*kind];
      if (!shared) shared = &add_type(*kind);
      return shared;
    }
    const Name name = split_name(text, space);
    const Definition* found = find_definition(name);
    if (!found) found = find_definition(split_name(text, ""));
    if (!found) {
      return refuse("the type " + in_quotes(name.full()) +
                    " is unknown; define it before its first use, or add a reference to its schema");
    }
    return refer_to(*found->type, space);
  }

  // The canonical form could not tell a type without a namespace from its namesake in the enclosing one.
  Result<const Type*> refer_to(const Type& type, std::string_view space) const {
    const Name namesake{type.name.simple, space};
    if (!type.name.space.empty() || space.empty() || !find_definition(namesake)) return &type;
    return refuse(in_quotes(namesake.full()) + " hides the " + describe(type) +
                  "; give that type a namespace");
  }

  Result<const Type*> parse_union(const Json& json, std::string_view space) {
    Type& type = add_type(Kind::union_of);
    std::set<Name> names;
    for (const Json& item : json) {
      if (item.is_array()) return refuse("a union cannot contain a union; merge their branches");
      const auto parsed = parse_type(item, space);
      if (!parsed) return parsed;
      const Type& branch = **parsed;
      const Name name = is_named(branch.kind) ? branch.name : split_name(name_of(branch.kind), "");
      if (!names.insert(name).second)
        return refuse("the union has " + describe(branch) + " twice; remove one");
      type.children.push_back(&branch);
    }
    return &type;
  }

  // A name may be defined again in the same way, as happens when two imports embed the same type.
  Result<const Type*> parse_definition(const Json& json, Type& type, std::string_view space) {
    if (const auto named = parse_names(json, type, space); !named) return std::unexpected(named.error());
    if (const std::string* doc = text_of(json, "doc")) type.doc = *doc;
    const Definition* first = find_definition(type.name);
    if (!first) graph_.definitions[type.name].type = &type;
    const Result<void> body = type.kind == Kind::record        ? parse_fields(json, type)
                              : type.kind == Kind::enumeration ? parse_symbols(json, type)
                                                               : parse_size(json, type);
    if (!body) return std::unexpected(body.error());
    type.logical = logical_type_of(json, type);
    if (!first) {
      graph_.definitions[type.name].is_complete = true;
      return &type;
    }
    if (first->is_complete && is_same_definition(*first->type, type)) return refer_to(*first->type, space);
    return refuse(in_quotes(type.name.full()) +
                  " has two different definitions; rename one, or use only the name");
  }

  Result<void> parse_names(const Json& json, Type& type, std::string_view space) {
    const std::string* text = text_of(json, "name");
    if (!text) return refuse("the " + std::string(name_of(type.kind)) + " needs \"name\" with a string");
    const std::string* own_space = text_of(json, "namespace");
    type.name = shared_name(*text, own_space ? std::string_view(*own_space) : space);
    if (const auto problem = problem_of(type.name.simple)) return refuse(*problem);
    if (type.name.space != space && needs_check(type.name.space)) {
      if (const auto problem = namespace_problem(type.name.space)) return refuse(*problem);
    }
    if (const auto kind = kind_named(type.name.simple);
        kind && is_primitive(*kind) && type.name.space.empty()) {
      return refuse(in_quotes(*text) + " is the name of a primitive type; choose another");
    }
    const auto aliases = parse_aliases(json);
    if (!aliases) return std::unexpected(aliases.error());
    for (const std::string& alias : *aliases) {
      Name name = shared_name(alias, type.name.space);
      if (const auto problem = problem_of(name.simple)) return refuse("the alias " + *problem);
      type.aliases.insert(std::move(name));
    }
    return {};
  }

  Name shared_name(std::string_view text, std::string_view space) {
    Name name = split_name(text, space);
    auto shared = graph_.namespaces.find(name.space);
    if (shared == graph_.namespaces.end()) shared = graph_.namespaces.emplace(name.space).first;
    name.space = *shared;
    return name;
  }

  Result<std::set<std::string>> parse_aliases(const Json& json) const {
    std::set<std::string> aliases;
    const Json* list = member_of(json, "aliases");
    if (!list) return aliases;
    if (!list->is_array()) return refuse("\"aliases\" must be an array of strings");
    for (const Json& item : *list) {
      const auto* alias = item.get_ptr<const std::string*>();
      if (!alias) return refuse("\"aliases\" must be an array of strings");
      if (alias->size() > limits::avro_name_bytes_max) return refuse("the alias " + *name_problem(*alias));
      aliases.insert(*alias);
    }
    return aliases;
  }

  Result<void> parse_fields(const Json& json, Type& record) {
    const Json* list = member_of(json, "fields");
    if (!list || !list->is_array())
      return refuse("the " + describe(record) + " needs \"fields\" with an array");
    for (const Json& item : *list) {
      const std::string* name = text_of(item, "name");
      if (!name) {
        return refuse("field number " + std::to_string(record.fields.size() + 1) + " of the " +
                      describe(record) + " must be an object that has \"name\" with a string");
      }
      if (const auto added = add_position(record, *name); !added) return added;
      const FieldPath::Step step(path_, *name);
      Field& field = record.fields.emplace_back();
      field.name = *name;
      if (const auto parsed = parse_field(item, field, record.name.space); !parsed) return parsed;
    }
    return {};
  }

  Result<void> parse_field(const Json& json, Field& field, std::string_view space) {
    const Json* declaration = member_of(json, "type");
    if (!declaration) return refuse("the field needs \"type\"");
    const auto type = parse_type(*declaration, space);
    if (!type) return std::unexpected(type.error());
    field.type = *type;
    if (const std::string* doc = text_of(json, "doc")) field.doc = *doc;
    if (const Json* value = member_of(json, "default")) {
      field.default_value = default_of(*value, **type);
      default_bytes_ += value->is_structured() ? value->dump().size() : 4;
    }
    if (member_of(json, "order")) {
      const std::string* text = text_of(json, "order");
      const std::string order = text ? ascii::lower_case(*text) : "";
      if (order == "descending" || order == "ignore") {
        field.order = order;
      } else if (order != "ascending") {
        return refuse(R"("order" must be "ascending", "descending" or "ignore")");
      }
    }
    auto aliases = parse_aliases(json);
    if (!aliases) return std::unexpected(aliases.error());
    field.aliases = std::move(*aliases);
    field.attributes = canonical_attributes(json, reserved_in_fields);
    return {};
  }

  Result<void> parse_symbols(const Json& json, Type& type) const {
    const Json* list = member_of(json, "symbols");
    const auto is_string = [](const Json& item) { return item.is_string(); };
    if (!list || !list->is_array() || !std::all_of(list->begin(), list->end(), is_string)) {
      return refuse("the " + describe(type) + " needs \"symbols\" with an array of strings");
    }
    for (const Json& item : *list) {
      type.symbols.push_back(item.get_ref<const std::string&>());
      if (const auto added = add_position(type, type.symbols.back()); !added) return added;
    }
    if (const std::string* symbol = text_of(json, "default")) {
      if (!type.positions.contains(*symbol)) {
        return refuse("the default " + in_quotes(*symbol) + " is not a symbol of the " + describe(type));
      }
      type.default_symbol = *symbol;
    }
    return {};
  }

  // Adds the name of a field or a symbol.
  Result<void> add_position(Type& type, const std::string& name) const {
    if (const auto problem = problem_of(name)) return refuse("in the " + describe(type) + ", " + *problem);
    if (type.positions.emplace(name, type.positions.size()).second) return {};
    return refuse("the " + describe(type) + " has " + in_quotes(name) + " twice; rename or remove one");
  }

  Result<void> parse_size(const Json& json, Type& type) const {
    constexpr std::size_t size_max = std::numeric_limits<std::int32_t>::max();
    const Json* size = member_of(json, "size");
    if (!size || !size->is_number_unsigned() || size->get<std::uint64_t>() > size_max) {
      return refuse("the " + describe(type) + " needs \"size\" with an integer from 0 to " +
                    std::to_string(size_max));
    }
    type.size_bytes = size->get<std::size_t>();
    return {};
  }

  TypeGraph& graph_;
  std::map<Kind, const Type*> primitives_;
  FieldPath path_;
  // This sums up the texts of the defaults that are not counted yet.
  std::size_t default_bytes_ = 0;
  // The imports are parsed first.
  bool is_in_import_ = true;
  bool is_lenient_ = true;
};

// Puts each large import into a layer, together with the imports before it, and removes them from the list.
Result<std::shared_ptr<const TypeGraph>> share_imports(std::span<const Import>& imports,
                                                       SharedImports& shared) {
  const auto is_large = [](const Import& import) { return import.text.size() >= shared_import_bytes_min; };
  std::shared_ptr<const TypeGraph> top;
  for (std::size_t layers = 0; layers < import_layers_max; ++layers) {
    const auto large = std::ranges::find_if(imports, is_large);
    if (large == imports.end()) break;
    const std::span<const Import> files(imports.begin(), large + 1);
    imports = imports.subspan(files.size());
    const auto has_files = [files](const TypeGraph& layer) { return std::ranges::equal(layer.files, files); };
    if (auto known = shared.find<TypeGraph>(top.get(), has_files)) {
      top = std::move(known);
      continue;
    }
    const auto layer = std::make_shared<TypeGraph>();
    layer->below = top;
    layer->files.assign(files.begin(), files.end());
    if (const auto parsed = TypeParser(*layer).parse_imports(files); !parsed)
      return std::unexpected(parsed.error());
    shared.add(layer);
    top = layer;
  }
  return top;
}

}  // namespace

Result<std::unique_ptr<const TypeGraph>> parse_types(const Source& source) {
  auto graph = std::make_unique<TypeGraph>();
  std::span<const Import> imports = source.imports;
  if (source.shared) {
    auto below = share_imports(imports, *source.shared);
    if (!below) return std::unexpected(below.error());
    graph->below = *std::move(below);
  }
  TypeParser parser(*graph);
  if (const auto parsed = parser.parse_imports(imports); !parsed) return std::unexpected(parsed.error());
  const auto root = parser.parse_root(source);
  if (!root) return std::unexpected(root.error());
  graph->root = *root;
  return std::unique_ptr<const TypeGraph>(std::move(graph));
}

}  // namespace bellwether::schema::avro
