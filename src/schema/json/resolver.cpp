#include "schema/json/resolver.hpp"

#include <algorithm>

#include "base/parse_integer.hpp"
#include "base/percent.hpp"
#include "schema/json/uri.hpp"

namespace bellwether::schema::json {
namespace {

// Each relative URI repeats its base, so a long base could otherwise cost quadratic time and memory.
constexpr std::size_t uri_bytes_max = std::size_t{8} << 20;

const Value* if_string(const Value* value) {
  return value && value->kind == Value::Kind::string ? value : nullptr;
}

const Value* identifier_of(const Value& schema, Draft draft, bool is_document) {
  if (!is_document && ignores_siblings_of_ref(draft) && schema.find("$ref")) return nullptr;
  const Value* old_id = if_string(schema.find("id"));
  if (old_id && draft == Draft::v4) return old_id;
  if (const Value* id = if_string(schema.find("$id"))) return id;
  // Without a declared draft, a nested `id` may be an annotation, so it must not change the base of the
  // references below it.
  const bool is_harmless = old_id && (is_document || old_id->text.starts_with('#'));
  return draft == Draft::undeclared && is_harmless ? old_id : nullptr;
}

// Returns nullptr if the JSON pointer (RFC 6901) leads nowhere.
const Value* follow_pointer(const Value& root, std::string_view pointer) {
  const Value* at = &root;
  while (at && !pointer.empty()) {
    const std::size_t end = std::min(pointer.find('/', 1), pointer.size());
    std::string token;
    for (std::size_t i = 1; i < end; ++i) {
      const bool is_escape =
          pointer[i] == '~' && i + 1 < end && (pointer[i + 1] == '0' || pointer[i + 1] == '1');
      token += !is_escape ? pointer[i] : pointer[++i] == '0' ? '~' : '/';
    }
    pointer.remove_prefix(end);
    if (at->kind == Value::Kind::array) {
      const std::size_t index = parse_integer<std::size_t>(token).value_or(at->children.size());
      at = index < at->children.size() ? &at->children[index] : nullptr;
    } else {
      at = at->find(token);
    }
  }
  return at;
}

template <typename Map>
typename Map::mapped_type pointer_at(const Map& map, const typename Map::key_type& key) {
  const auto found = map.find(key);
  return found == map.end() ? nullptr : found->second;
}

}  // namespace

Result<const Resource*> Resolver::enter(const Value& schema, const Resource* outer, bool is_lenient) {
  Draft draft = outer ? outer->draft : Draft::undeclared;
  if (const Value* uri = if_string(schema.find("$schema")); uri && (!outer || schema.find("$id"))) {
    const auto declared = draft_declared_by(*uri);
    if (!declared && !is_lenient) return std::unexpected(declared.error());
    draft = declared.value_or(Draft::undeclared);
  }
  const Value* id = identifier_of(schema, draft, outer == nullptr);
  const UriReference uri = id ? split_fragment(id->text) : UriReference();
  Result<const Resource*> resource = outer;
  if (!outer || !uri.address.empty()) resource = add_resource(schema, outer, uri.address, draft);
  if (!resource) return resource;
  if (!uri.fragment.empty())
    anchors_.try_emplace({(*resource)->root, percent_decoded(uri.fragment)}, &schema);
  add_anchors(schema, **resource);
  return resource;
}

Result<const Resource*> Resolver::add_resource(const Value& schema, const Resource* outer,
                                               std::string_view address, Draft draft) {
  const std::string_view name = split_fragment(schema.name).address;
  auto uri = absolute(schema, outer ? std::string_view(outer->uri) : name, address);
  if (!uri) return std::unexpected(uri.error());
  Resource& resource = resources_[&schema];
  resource = {&schema, outer ? outer->document : &schema, std::move(*uri), draft};
  by_document_and_uri_.try_emplace({resource.document, percent_decoded(resource.uri)}, &resource);
  by_uri_.try_emplace(percent_decoded(resource.uri), &resource);
  if (!main_) {
    main_ = &resource;
  } else if (!outer) {
    // An import is also known by its name, both as it is and relative to the main document.
    const auto relative = absolute(schema, main_->uri, name);
    if (!relative) return std::unexpected(relative.error());
    by_import_name_.try_emplace(percent_decoded(name), &resource);
    by_uri_.try_emplace(percent_decoded(*relative), &resource);
    by_uri_.try_emplace(percent_decoded(name), &resource);
  }
  return &resource;
}

void Resolver::add_anchors(const Value& schema, const Resource& resource) {
  const Keywords keywords(schema, resource.draft);
  const auto add_dynamic = [&](const std::string& name) {
    if (dynamic_anchors_.try_emplace({resource.root, name}, &schema).second)
      dynamic_candidates_[name].push_back(&schema);
  };
  if (const Value* name = if_string(keywords["$anchor"]))
    anchors_.try_emplace({resource.root, name->text}, &schema);
  if (const Value* name = if_string(keywords["$dynamicAnchor"])) {
    anchors_.try_emplace({resource.root, name->text}, &schema);
    add_dynamic(name->text);
  }
  if (const Value* flag = keywords["$recursiveAnchor"]; flag && flag->is_true() && &schema == resource.root)
    add_dynamic("");
}

const Resource& Resolver::resource_around(const Value& value) const {
  const Value* at = &value;
  while (at->parent && !resources_.contains(at)) at = at->parent;
  return resources_.at(at);
}

Result<std::string> Resolver::absolute(const Value& place, std::string_view base, std::string_view address) {
  uri_bytes_ += base.size() + address.size();
  if (uri_bytes_ <= uri_bytes_max) return resolve_uri(base, address);
  return invalid_at(place, "the resolved URIs of the schema have more than " + std::to_string(uri_bytes_max) +
                               " bytes in all; shorten its $id");
}

Result<const Resource*> Resolver::find_resource(const Value& reference, const Resource& from) {
  const std::string_view address = split_fragment(reference.text).address;
  if (address.empty()) return &from;
  const auto resolved = absolute(reference, from.uri, address);
  if (!resolved) return std::unexpected(resolved.error());
  const std::string uri = percent_decoded(*resolved);
  if (const Resource* found = pointer_at(by_document_and_uri_, {from.document, uri})) return found;
  if (const Resource* found = pointer_at(by_import_name_, percent_decoded(address))) return found;
  if (const Resource* found = pointer_at(by_uri_, uri)) return found;
  return invalid_at(reference, "\"" + excerpt(address) +
                                   "\" is neither in this schema nor among its references, and is never "
                                   "fetched; register that schema and add a reference with this name");
}

Result<Target> Resolver::resolve(const Value& reference, const Resource& resource) {
  const auto found = find_resource(reference, resource);
  if (!found) return std::unexpected(found.error());
  const Value* root = (*found)->root;
  const std::string fragment = percent_decoded(split_fragment(reference.text).fragment);
  const bool is_pointer = fragment.empty() || fragment.starts_with('/');
  const Value* schema = is_pointer ? follow_pointer(*root, fragment) : pointer_at(anchors_, {root, fragment});
  if (!schema) {
    return invalid_at(reference, "\"" + excerpt(reference.text) + "\" leads nowhere; correct the " +
                                     (is_pointer ? "pointer" : "anchor") + " or add the definition");
  }
  if (schema->kind != Value::Kind::object && schema->kind != Value::Kind::boolean)
    return invalid_at(reference, "\"" + excerpt(reference.text) + "\" leads to a value that is not a schema");
  if (reference.name != "$ref" && pointer_at(dynamic_anchors_, {root, fragment}) == schema)
    return dynamic_target(*schema, fragment);
  return Target{schema};
}

// The outermost resource with the anchor wins, and every path begins in the main document.
Target Resolver::dynamic_target(const Value& schema, const std::string& anchor) const {
  if (const Value* outermost = pointer_at(dynamic_anchors_, {main_->root, anchor})) return {outermost};
  const std::vector<const Value*>& candidates = dynamic_candidates_.at(anchor);
  return {&schema, candidates.size() > 1 ? &candidates : nullptr};
}

}  // namespace bellwether::schema::json
