// schema/json/resolver.hpp: finds the target of a `$ref` in a schema and its imports, and nowhere else
// (SR11).
#pragma once

#include <cstddef>
#include <map>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/result.hpp"
#include "schema/json/keywords.hpp"
#include "schema/json/value.hpp"

namespace bellwether::schema::json {

// A resource is a document, or a subschema with a URI of its own. The references in it are relative to it.
struct Resource {
  const Value* root = nullptr;
  const Value* document = nullptr;
  std::string uri;
  Draft draft = Draft::undeclared;
};

struct Target {
  const Value* schema = nullptr;
  // If the target of a dynamic reference depends on the path that leads to it, these are all schemas that it
  // may be.
  const std::vector<const Value*>* candidates = nullptr;
};

class Resolver {
 public:
  // Records the URI and the anchors of a schema, and returns the resource that it belongs to. `outer` is null
  // for a document. The main document comes first. A lenient call takes a draft before 4 for an undeclared one.
  Result<const Resource*> enter(const Value& schema, const Resource* outer, bool is_lenient);

  // The value belongs to a document that has been entered.
  const Resource& resource_around(const Value& value) const;

  // `reference` is the value of a `$ref`, `$dynamicRef` or `$recursiveRef` in that resource.
  Result<Target> resolve(const Value& reference, const Resource& resource);

 private:
  Result<const Resource*> add_resource(const Value& schema, const Resource* outer, std::string_view address,
                                       Draft draft);
  void add_anchors(const Value& schema, const Resource& resource);
  Result<std::string> absolute(const Value& place, std::string_view base, std::string_view address);
  Result<const Resource*> find_resource(const Value& reference, const Resource& from);
  Target dynamic_target(const Value& schema, const std::string& anchor) const;

  std::unordered_map<const Value*, Resource> resources_;
  const Resource* main_ = nullptr;
  // If a URI or an anchor is declared twice, which generators do, the first declaration counts.
  std::map<std::pair<const Value*, std::string>, const Resource*> by_document_and_uri_;
  std::map<std::string, const Resource*> by_import_name_;
  std::map<std::string, const Resource*> by_uri_;
  // The key of both maps is the root of a resource with a name. A `$recursiveAnchor` has the empty name.
  std::map<std::pair<const Value*, std::string>, const Value*> anchors_;
  std::map<std::pair<const Value*, std::string>, const Value*> dynamic_anchors_;
  std::map<std::string, std::vector<const Value*>> dynamic_candidates_;
  std::size_t uri_bytes_ = 0;
};

}  // namespace bellwether::schema::json
