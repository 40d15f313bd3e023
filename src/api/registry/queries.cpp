#include "api/registry/queries.hpp"

#include <algorithm>
#include <limits>
#include <optional>
#include <utility>
#include <vector>

#include "api/registry/deletion_rules.hpp"
#include "api/registry/keys.hpp"
#include "api/registry/permissions.hpp"
#include "api/registry/responses.hpp"
#include "api/registry/schema_formats.hpp"

namespace bellwether::registry {
namespace {

Listing listing_for(const Query& query) {
  return {query.call.parameters.offset, query.call.parameters.limit};
}

// Calls `write` with the schema in the form that the client wants.
template <typename Write>
Checked<std::string> write_schema_of(const Query& query, SchemaId id, const Write& write) {
  const auto stored = query.view.schema(id);
  if (!stored) return no_such_id(std::to_string(id));
  const TextFormat format = query.call.parameters.format;
  if (!changes_text(format, *stored)) return write(ShownSchema{*stored});
  auto text = formatted_text(format, query.schemas->of_id(query.view, id));
  if (!text) return std::unexpected(text.error());
  return write(ShownSchema{*stored, *std::move(text)});
}

std::string bare_text(const ShownSchema& schema) { return std::string(schema.text()); }

Checked<Version> find_version(const Query& query, bool with_deleted) {
  const Call& call = query.call;
  const std::vector<Version> versions = query.view.versions(call.subject);
  const Version* latest = latest_live(versions);
  if (versions.empty() || (latest == nullptr && !with_deleted)) return no_such_subject(call.subject);
  if (call.version == latest_version) return latest != nullptr ? *latest : versions.back();
  const auto found = std::ranges::find(versions, call.version, &Version::number);
  if (found == versions.end() || (found->is_deleted && !with_deleted))
    return no_such_version(call.subject, call.version);
  return *found;
}

// Visits the versions of the call's id that the client asks for and may know of.
template <typename Add>
Checked<std::string> list_uses(const Query& query, Add add) {
  const Call& call = query.call;
  if (query.view.text_bytes(call.id) == 0) return no_such_id(std::to_string(call.id));
  Listing listing = listing_for(query);
  query.view.visit_uses(call.id, [&](std::string_view subject, const Version& version) {
    if (!call.parameters.shows(version.is_deleted) || !may_list(call.grant, subject)) return true;
    return add(listing, subject, version);
  });
  return listing.take();
}

}  // namespace

Checked<std::string> list_subjects(const Query& query) {
  const Parameters& parameters = query.call.parameters;
  Listing listing = listing_for(query);
  query.view.visit_subjects(parameters.subject_prefix, [&](std::string_view subject, auto versions) {
    if (!parameters.shows(latest_live(versions) == nullptr) || !may_list(query.call.grant, subject))
      return true;
    return listing.add([&] { return json_of_string(subject); });
  });
  return listing.take();
}

Checked<std::string> list_versions(const Query& query) {
  const Parameters& parameters = query.call.parameters;
  const std::vector<Version> versions = query.view.versions(query.call.subject);
  if (versions.empty() || (latest_live(versions) == nullptr && !parameters.shows(true)))
    return no_such_subject(query.call.subject);
  Listing listing = listing_for(query);
  for (const Version& version : versions) {
    if (parameters.shows(version.is_deleted)) listing.add([&] { return std::to_string(version.number); });
  }
  return listing.take();
}

Checked<std::string> list_schemas(const Query& query) {
  const Parameters& parameters = query.call.parameters;
  Listing listing = listing_for(query);
  query.view.visit_subjects(parameters.subject_prefix, [&](std::string_view subject, auto versions) {
    if (!may_list(query.call.grant, subject)) return true;
    std::vector<Version> shown;
    for (const Version& version : versions) {
      if (!parameters.shows(version.is_deleted)) continue;
      if (parameters.latest_only) shown.clear();
      shown.push_back(version);
    }
    return std::ranges::all_of(shown, [&](const Version& version) {
      return listing.add([&] {
        return json_of_version(subject, version, {query.view.schema(version.id).value_or(SchemaText())});
      });
    });
  });
  return listing.take();
}

Checked<std::string> show_version(const Query& query) {
  const auto version = find_version(query, query.call.parameters.deleted);
  if (!version) return std::unexpected(version.error());
  return write_schema_of(query, version->id, [&](const ShownSchema& schema) {
    return json_of_version(query.call.subject, *version, schema);
  });
}

Checked<std::string> show_text_of_version(const Query& query) {
  const auto version = find_version(query, query.call.parameters.deleted);
  if (!version) return std::unexpected(version.error());
  return write_schema_of(query, version->id, bare_text);
}

Checked<std::string> list_referrers(const Query& query) {
  const auto version = find_version(query, true);
  if (!version) return std::unexpected(version.error());
  Listing listing = listing_for(query);
  query.view.visit_referrers(query.call.subject, version->number, [&](SchemaId id) {
    if (!query.call.parameters.shows(!has_live_version(query.view, id))) return true;
    return listing.add([id] { return std::to_string(id); });
  });
  return listing.take();
}

Checked<std::string> show_id(const Query& query) {
  return write_schema_of(query, query.call.id, json_of_schema);
}

Checked<std::string> show_text_of_id(const Query& query) {
  return write_schema_of(query, query.call.id, bare_text);
}

Checked<std::string> list_subjects_of_id(const Query& query) {
  std::string_view previous;
  return list_uses(query, [&](Listing& listing, std::string_view subject, const Version&) {
    return std::exchange(previous, subject) == subject ||
           listing.add([&] { return json_of_string(subject); });
  });
}

Checked<std::string> list_versions_of_id(const Query& query) {
  return list_uses(query, [](Listing& listing, std::string_view subject, const Version& version) {
    return listing.add([&] {
      return R"({"subject":)" + json_of_string(subject) + R"(,"version":)" + std::to_string(version.number) +
             "}";
    });
  });
}

Cost cost_of_id(const Query& query) { return {.records = 1, .bytes = query.view.text_bytes(query.call.id)}; }

Cost cost_of_uses(const Query& query) { return query.view.size_of(keys::uses(query.call.id)); }

Cost cost_of_versions(const Query& query) {
  return {.records = query.view.size_of(keys::versions(query.call.subject)).records};
}

// The length of the text is known only after a search through the versions, which is short for most subjects.
Cost cost_of_version(const Query& query) {
  constexpr std::uint64_t searched_versions_max = 64;
  Cost cost = cost_of_versions(query);
  if (cost.records > searched_versions_max) return unknown_cost(query);
  if (const auto version = find_version(query, true)) cost.bytes = query.view.text_bytes(version->id);
  return cost;
}

Cost cost_of_subjects(const Query& query) {
  return query.view.size_of(keys::versions() + query.call.parameters.subject_prefix);
}

Cost unknown_cost(const Query& /*query*/) { return {.records = std::numeric_limits<std::uint32_t>::max()}; }

}  // namespace bellwether::registry
