#include "api/registry/routes.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "api/registry/decode_task.hpp"
#include "api/registry/handlers.hpp"
#include "api/registry/responses.hpp"
#include "api/registry/schema_tasks.hpp"
#include "base/join.hpp"
#include "base/parse_integer.hpp"
#include "base/percent.hpp"

namespace bellwether::registry {
namespace {

using http::Method;
using Read = Route::Read;

constexpr bool stale_first = true;
constexpr bool latest_only = false;
constexpr bool with_text = true;

Cost cost_of_setting(const Query& /*query*/) { return {.records = 3}; }

// Reads by id are the most frequent calls, so they come first.
constexpr auto route_table = std::to_array<Route>({
    {Method::get, "/schemas/ids/{id}", Action::read, Read{show_id, cost_of_id}, stale_first, with_text},
    {Method::get, "/schemas/ids/{id}/schema", Action::read, Read{show_text_of_id, cost_of_id}, stale_first,
     with_text},
    {Method::get, "/schemas/ids/{id}/subjects", Action::read, Read{list_subjects_of_id, cost_of_uses}},
    {Method::get, "/schemas/ids/{id}/versions", Action::read, Read{list_versions_of_id, cost_of_uses}},
    {Method::get, "/schemas/guids/{guid}", Action::read, guid_task, stale_first, with_text},
    {Method::get, "/schemas", Action::read, Read{list_schemas, unknown_cost}},
    {Method::remove, "/schemas", Action::operate, unused_ids_task},
    {Method::get, "/schemas/types", Action::read, std::string_view(R"(["JSON","PROTOBUF","AVRO"])")},

    {Method::get, "/subjects", Action::read, Read{list_subjects, cost_of_subjects}},
    {Method::post, "/subjects/{subject}", Action::read, lookup_task, latest_only, with_text},
    {Method::remove, "/subjects/{subject}", Action::manage, subject_deletion_task},
    {Method::get, "/subjects/{subject}/versions", Action::read, Read{list_versions, cost_of_versions}},
    {Method::post, "/subjects/{subject}/versions", Action::add_version, registration_task, latest_only,
     with_text},
    {Method::get, "/subjects/{subject}/versions/{version}", Action::read, Read{show_version, cost_of_version},
     latest_only, with_text},
    {Method::remove, "/subjects/{subject}/versions/{version}", Action::manage, version_deletion_task},
    {Method::get, "/subjects/{subject}/versions/{version}/schema", Action::read,
     Read{show_text_of_version, cost_of_version}, latest_only, with_text},
    {Method::get, "/subjects/{subject}/versions/{version}/referencedby", Action::read,
     Read{list_referrers, unknown_cost}},

    {Method::post, "/compatibility/subjects/{subject}/versions", Action::read, subject_check_task},
    {Method::post, "/compatibility/subjects/{subject}/versions/{version}", Action::read, version_check_task},

    {Method::get, "/config", Action::read, Read{query_config, cost_of_setting}},
    {Method::put, "/config", Action::operate, config_change_task},
    {Method::remove, "/config", Action::operate, config_deletion_task},
    {Method::get, "/config/{subject}", Action::read, Read{query_config, cost_of_setting}},
    // The task demands `manage` for a real change.
    {Method::put, "/config/{subject}", Action::add_version, config_change_task},
    {Method::remove, "/config/{subject}", Action::manage, config_deletion_task},

    {Method::get, "/mode", Action::read, Read{query_mode, cost_of_setting}},
    {Method::put, "/mode", Action::operate, mode_change_task},
    {Method::remove, "/mode", Action::operate, mode_deletion_task},
    {Method::get, "/mode/{subject}", Action::read, Read{query_mode, cost_of_setting}},
    {Method::put, "/mode/{subject}", Action::operate, mode_change_task},
    {Method::remove, "/mode/{subject}", Action::operate, mode_deletion_task},

    {Method::get, "/contexts", Action::read, std::string_view(R"(["."])")},
    {Method::get, "/associations/", Action::read, std::string_view("[]")},
    {Method::get, "/v1/metadata/id", Action::read, describe_cluster},
    {Method::get, "/v1/metadata/version", Action::read, describe_release},
    {Method::post, decode_path, Action::read, decode_task, stale_first},
});

constexpr std::array<std::string_view, 7> registry_roots{"schemas", "subjects", "compatibility", "config",
                                                         "mode",    "contexts", "associations"};

// Removes the first slash and the segment after it from the path, and returns the segment.
std::string_view take_segment(std::string_view& path) {
  path.remove_prefix(std::min<std::size_t>(1, path.size()));
  const std::string_view segment = path.substr(0, path.find('/'));
  path.remove_prefix(segment.size());
  return segment;
}

// Some clients end their paths with a slash (SR1).
bool fits_pattern(std::string_view path, std::string_view pattern) {
  if (path.ends_with('/')) path.remove_suffix(1);
  while (!path.empty() && pattern.size() > 1) {
    const std::string_view wanted = take_segment(pattern);
    if (take_segment(path) != wanted && !wanted.starts_with('{')) return false;
  }
  return pattern == "/" || (path.empty() && pattern.empty());
}

Checked<void> read_segment(Call& call, std::string_view name, std::string_view segment) {
  if (name == "{subject}") {
    auto subject = read_subject(percent_decoded(segment));
    if (!subject) return std::unexpected(subject.error());
    call.subject = *std::move(subject);
  } else if (name == "{guid}") {
    const auto guid = parse_guid(segment);
    if (!guid) return no_such_guid(segment);
    call.guid = *guid;
  } else if (name == "{version}") {
    const auto version = read_version(segment);
    if (!version) return std::unexpected(version.error());
    call.version = *version;
  } else if (name == "{id}") {
    const auto id = parse_integer<SchemaId>(segment);
    if (!id) return no_such_id(segment);
    call.id = *id;
  }
  return {};
}

}  // namespace

std::span<const Route> routes() { return route_table; }

bool is_registry_path(std::string_view path) {
  if (path.starts_with("/v")) return path == decode_path || path.starts_with("/v1/metadata/");
  return path.starts_with('/') &&
         std::ranges::find(registry_roots, take_segment(path)) != registry_roots.end();
}

const Route* find_route(Method method, std::string_view path) {
  if (method == Method::head) method = Method::get;
  for (const Route& route : route_table) {
    if (route.method == method && fits_pattern(path, route.path)) return &route;
  }
  return nullptr;
}

std::string allowed_methods(std::string_view path) {
  std::string methods;
  if (find_route(Method::get, path) != nullptr) add_to_list(methods, "GET, HEAD");
  if (find_route(Method::post, path) != nullptr) add_to_list(methods, "POST");
  if (find_route(Method::put, path) != nullptr) add_to_list(methods, "PUT");
  if (find_route(Method::remove, path) != nullptr) add_to_list(methods, "DELETE");
  return methods;
}

Checked<Call> read_path(const Route& route, std::string_view path) {
  Call call;
  for (std::string_view pattern = route.path; !pattern.empty();) {
    if (auto read = read_segment(call, take_segment(pattern), take_segment(path)); !read)
      return std::unexpected(read.error());
  }
  return call;
}

}  // namespace bellwether::registry
