// schema/avro/types.hpp: a parsed Avro schema as a graph of types. Named types may form cycles and long chains, so a walk
// that follows names needs a WalkBudget.
// Source:  the Avro specification 1.12, "Schema Declaration".
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "schema/avro/logical_types.hpp"
#include "schema/avro/names.hpp"
#include "schema/shared_imports.hpp"

namespace bellwether::schema::avro {

// The primitive kinds come first, and then the named kinds.
enum class Kind : std::uint8_t {
  null,
  boolean,
  int32,
  int64,
  float32,
  float64,
  bytes,
  string,
  record,
  enumeration,
  fixed,
  array,
  map,
  union_of
};

constexpr std::array<std::string_view, 14> kind_names = {"null",   "boolean", "int",    "long",   "float",
                                                         "double", "bytes",   "string", "record", "enum",
                                                         "fixed",  "array",   "map",    "union"};

constexpr std::string_view name_of(Kind kind) { return kind_names[static_cast<std::size_t>(kind)]; }
constexpr bool is_primitive(Kind kind) { return kind <= Kind::string; }
constexpr bool is_named(Kind kind) { return kind >= Kind::record && kind <= Kind::fixed; }
constexpr bool is_floating(Kind kind) { return kind == Kind::float32 || kind == Kind::float64; }

constexpr std::optional<Kind> kind_named(std::string_view name) {
  for (std::size_t at = 0; at < kind_names.size(); ++at) {
    if (kind_names[at] == name) return static_cast<Kind>(at);
  }
  return std::nullopt;
}

struct Type;

struct Field {
  std::string name;
  const Type* type = nullptr;
  std::optional<std::string> doc;
  std::shared_ptr<const nlohmann::json> default_value;
  // This is empty for "ascending", which is the default.
  std::string order;
  std::set<std::string> aliases;
  // The custom attributes are kept in their canonical form, each after a comma.
  std::string attributes;
};

struct Type {
  Kind kind = Kind::null;
  LogicalType logical;
  // The custom attributes are kept in their canonical form, each after a comma.
  std::string attributes;
  // These are a union's branches, or the one type of an array's items or a map's values.
  std::vector<const Type*> children;

  // Only named types have the remaining members.
  Name name;
  std::set<Name> aliases;
  std::optional<std::string> doc;
  bool is_imported = false;
  // A record may be declared as "error", which only matters to Avro's RPC.
  bool is_error = false;
  std::vector<Field> fields;
  std::vector<std::string> symbols;
  // This finds a field or a symbol by its name.
  std::map<std::string, std::size_t, std::less<>> positions;
  std::optional<std::string> default_symbol;
  std::size_t size_bytes = 0;
};

// The graph owns all that its types point to, together with the graphs below it.
struct TypeGraph final : ImportLayer {
  struct Definition {
    const Type* type = nullptr;
    bool is_complete = false;
  };

  std::deque<Type> types;
  std::set<std::string, std::less<>> namespaces;
  std::map<Name, Definition> definitions;
  // A graph that has only imports has no root.
  const Type* root = nullptr;
};

// Returns `long` or `record "shop.Order"`, for an error.
inline std::string describe(const Type& type) {
  return std::string(name_of(type.kind)) + (is_named(type.kind) ? " " + in_quotes(type.name.full()) : "");
}

}  // namespace bellwether::schema::avro
