#include "ctl/schemas/registry_api.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>

#include "base/json_bounds.hpp"
#include "base/printable.hpp"
#include "base/utf8.hpp"
#include "ctl/schemas/lone_surrogates.hpp"

namespace bellwether::ctl {
namespace {

using RegistryJson = nlohmann::json;

constexpr std::size_t list_page_items = 1000;
constexpr std::size_t list_items_max = 1'000'000;
constexpr std::size_t shown_message_bytes_max = 500;
constexpr JsonBounds response_bounds{.depth_max = 32, .values_max = 2 * list_items_max};

std::string path_for(const char* root, const std::string& subject) {
  return root + (subject.empty() ? "" : "/" + transport::percent_encoded(subject, "-_.~"));
}

std::string path_for(const VersionKey& key) {
  return path_for("/subjects", key.subject) + "/versions/" + std::to_string(key.version);
}

const char* query_for(RegistryApi::Deleted deleted) {
  return deleted == RegistryApi::Deleted::included ? "?deleted=true" : "?deleted=false";
}

// Returns null for a missing field, and for anything but an object.
const RegistryJson& field_of(const RegistryJson& object, const char* name) {
  static const RegistryJson missing;
  const auto found = object.find(name);
  return found == object.end() ? missing : *found;
}

// These two return false if the value has another type.
bool read_into(const RegistryJson& value, std::string& text) {
  if (value.is_string()) text = value.get<std::string>();
  return value.is_string();
}

bool read_into(const RegistryJson& value, std::int32_t& number) {
  const bool fits = value.is_number_unsigned() ? value.get<std::uint64_t>() <= INT32_MAX
                                               : value.is_number_integer() && value == -1;
  if (fits) number = value.get<std::int32_t>();
  return fits;
}

bool read_into(const RegistryJson& object, VersionKey& key) {
  return read_into(field_of(object, "subject"), key.subject) &&
         read_into(field_of(object, "version"), key.version);
}

// Registries write an unused setting as null, as false, or as an object with empty lists.
bool is_in_effect(const RegistryJson& value) {
  if (value.is_structured()) return std::any_of(value.begin(), value.end(), is_in_effect);
  return !value.is_null() && value != false && value != "";
}

bool read_into(const RegistryJson& object, RegisteredSchema& schema) {
  read_into(field_of(object, "schemaType"), schema.type);
  for (const RegistryJson& listed : field_of(object, "references")) {
    SchemaReference& reference = schema.references.emplace_back();
    if (!read_into(field_of(listed, "name"), reference.name) || !read_into(listed, reference.target))
      return false;
    reference.target.subject = without_default_context(reference.target.subject);
  }
  return read_into(field_of(object, "schema"), schema.text);
}

std::optional<SubjectVersion> version_in(const RegistryJson& object) {
  SubjectVersion found;
  if (!read_into(object, found.key) || !read_into(field_of(object, "id"), found.id) ||
      !read_into(object, found.schema))
    return std::nullopt;
  found.has_metadata = is_in_effect(field_of(object, "metadata"));
  found.has_rule_set = is_in_effect(field_of(object, "ruleSet"));
  return found;
}

RegistryJson request_for(const RegisteredSchema& schema) {
  RegistryJson request = {{"schemaType", schema.type}, {"schema", schema.text}};
  for (const auto& [name, target] : schema.references)
    request["references"].push_back(
        {{"name", name}, {"subject", target.subject}, {"version", target.version}});
  return request;
}

std::errc code_for(const client::HttpCall& request, int status) {
  // A registry without modes would refuse each subject alike.
  if (status == 404 && request.method == "PUT") return std::errc::not_supported;
  if (status == 404 || status == 409 || status == 413 || status == 422) return item_refused;
  return status < 500 ? std::errc::operation_not_permitted : std::errc::io_error;
}

void discard_response(const RegistryJson&) {}

}  // namespace

std::string describe_version(const VersionKey& key) {
  return printable(key.subject) + " version " + std::to_string(key.version);
}

std::string without_default_context(const std::string& subject) {
  return subject.starts_with(":.:") ? subject.substr(3) : subject;
}

std::unexpected<Error> RegistryApi::unexpected_response(const client::HttpCall& request) const {
  return failure(std::errc::protocol_error, name_ + " does not respond to " + request.method + " " +
                                                request.target + " like a schema registry");
}

Result<RegistryJson> RegistryApi::ask(const client::HttpCall& request, IfMissing if_missing,
                                      bool* has_lone_surrogate) const {
  const auto response = call_(request);
  if (!response) return std::unexpected(response.error());
  if (response->status == 404 && if_missing == IfMissing::null) return Result<RegistryJson>(std::in_place);
  if (excess_of(response->body, response_bounds) != JsonExcess::none) return unexpected_response(request);
  const std::optional<std::string> escaped = escape_lone_surrogates(response->body);
  if (has_lone_surrogate != nullptr) *has_lone_surrogate = escaped.has_value();
  const std::string& text = escaped ? *escaped : response->body;
  RegistryJson body = RegistryJson::parse(text, nullptr, false);
  if (response->status == 200) {
    if (body.is_discarded() && RegistryJson::accept(as_utf8(text))) {
      return failure(item_refused, name_ + " responds to " + request.method + " " + request.target +
                                       " with bytes that are not UTF-8");
    }
    if (body.is_discarded() || body.is_null()) return unexpected_response(request);
    return Result<RegistryJson>(std::in_place, std::move(body));
  }
  std::string what = name_ + " responds to " + request.method + " " +
                     request.target.substr(0, request.target.find('?')) + " with " +
                     std::to_string(response->status);
  if (std::string message; read_into(field_of(body, "message"), message))
    what += ": " + printable(message.substr(0, shown_message_bytes_max));
  return failure(code_for(request, response->status), std::move(what));
}

// Some registries cap a page below the limit, and others ignore the offset. So only a page without a new item ends
// the list (SR15).
template <typename Item>
Result<std::set<Item>> RegistryApi::list(const std::string& target, IfMissing if_missing) const {
  std::set<Item> items;
  for (std::size_t offset = 0; items.size() <= list_items_max;) {
    const client::HttpCall request{.target = target + "offset=" + std::to_string(offset) +
                                             "&limit=" + std::to_string(list_page_items)};
    const auto page = ask(request, if_missing);
    if (!page) return std::unexpected(page.error());
    if (!page->is_array() && !page->is_null()) return unexpected_response(request);
    const std::size_t known = items.size();
    for (const RegistryJson& listed : *page) {
      Item item{};
      if (!read_into(listed, item)) return unexpected_response(request);
      items.insert(std::move(item));
    }
    if (items.size() == known) return items;
    offset += page->size();
  }
  return failure(std::errc::value_too_large, name_ + " lists more than 1,000,000 items at " + target);
}

Result<std::set<std::string>> RegistryApi::subjects() const {
  return list<std::string>("/subjects?deleted=true&", IfMissing::error);
}

Result<std::set<std::string>> RegistryApi::contexts() const {
  return list<std::string>("/contexts?", IfMissing::null);
}

Result<std::set<std::int32_t>> RegistryApi::version_numbers(const std::string& subject,
                                                            Deleted deleted) const {
  return list<std::int32_t>(path_for("/subjects", subject) + "/versions" + query_for(deleted) + "&",
                            IfMissing::null);
}

Result<std::optional<SubjectVersion>> RegistryApi::ask_for_version(const client::HttpCall& request) const {
  bool has_lone_surrogate = false;
  const auto response = ask(request, IfMissing::null, &has_lone_surrogate);
  if (!response) return std::unexpected(response.error());
  if (response->is_null()) return std::nullopt;
  auto found = version_in(*response);
  if (!found) return unexpected_response(request);
  found->has_lone_surrogate = has_lone_surrogate;
  return found;
}

Result<std::optional<SubjectVersion>> RegistryApi::version(const VersionKey& key, Deleted deleted) const {
  return ask_for_version({.target = path_for(key) + query_for(deleted)});
}

Result<std::optional<SubjectVersion>> RegistryApi::any_version_with(std::int32_t id) const {
  const client::HttpCall request{.target =
                                     "/schemas/ids/" + std::to_string(id) + "/versions?deleted=true&limit=1"};
  const auto users = ask(request, IfMissing::null);
  if (!users) return std::unexpected(users.error());
  if (users->empty()) return std::nullopt;
  VersionKey key;
  if (!read_into(users->front(), key)) return unexpected_response(request);
  return version(key, Deleted::included);
}

Result<std::optional<SubjectVersion>> RegistryApi::look_up(const std::string& subject,
                                                           const RegisteredSchema& schema) const {
  return ask_for_version(
      {"POST", path_for("/subjects", subject) + "?deleted=true", request_for(schema).dump()});
}

Result<std::optional<RegisteredSchema>> RegistryApi::schema_with(std::int32_t id) const {
  const client::HttpCall request{.target = "/schemas/ids/" + std::to_string(id)};
  const auto response = ask(request, IfMissing::null);
  if (!response) return std::unexpected(response.error());
  if (response->is_null()) return std::nullopt;
  RegisteredSchema found;
  if (!read_into(*response, found)) return unexpected_response(request);
  return found;
}

Result<std::string> RegistryApi::import_version(const SubjectVersion& added) const {
  RegistryJson request = request_for(added.schema);
  request["id"] = added.id;
  request["version"] = added.key.version;
  return ask({"POST", path_for("/subjects", added.key.subject) + "/versions", request.dump()},
             IfMissing::error)
      .transform([](const RegistryJson& response) {
        std::string reason;
        read_into(field_of(response, "parseError"), reason);
        return printable(reason.substr(0, shown_message_bytes_max));
      });
}

// The retry of a deletion finds nothing to delete, so a 404 is a success.
Result<void> RegistryApi::soft_delete(const VersionKey& key) const {
  return ask({"DELETE", path_for(key)}, IfMissing::null).transform(discard_response);
}

Result<RegistryConfig> RegistryApi::config(const std::string& subject) const {
  const client::HttpCall request{.target = path_for("/config", subject)};
  const auto response = ask(request, IfMissing::null);
  if (!response) return std::unexpected(response.error());
  if (!response->is_object() && !response->is_null()) return unexpected_response(request);
  RegistryConfig found;
  for (auto setting = response->begin(); setting != response->end(); ++setting) {
    const std::string& name = setting.key();
    if (name == "compatibilityLevel" || name == "compatibility") {
      read_into(*setting, found.level);
    } else if (name == "normalize" && setting->is_boolean()) {
      found.normalize = setting->get<bool>();
    } else if (name.ends_with("RuleSet")) {
      found.has_rule_set = found.has_rule_set || is_in_effect(*setting);
    } else if (is_in_effect(*setting)) {
      found.others.push_back(name);
    }
  }
  return found;
}

Result<void> RegistryApi::set_config(const std::string& subject, const RegistryConfig& wanted) const {
  RegistryJson request = RegistryJson::object();
  if (!wanted.level.empty()) request["compatibility"] = wanted.level;
  if (wanted.normalize) request["normalize"] = *wanted.normalize;
  return ask({"PUT", path_for("/config", subject), request.dump()}, IfMissing::error)
      .transform(discard_response);
}

Result<std::string> RegistryApi::mode(const std::string& subject) const {
  return ask({.target = path_for("/mode", subject)}, IfMissing::null)
      .transform([](const RegistryJson& response) {
        std::string found;
        read_into(field_of(response, "mode"), found);
        return found;
      });
}

Result<void> RegistryApi::set_mode(const std::string& subject, const std::string& wanted) const {
  const std::string path = path_for("/mode", subject);
  if (wanted.empty()) return ask({"DELETE", path}, IfMissing::null).transform(discard_response);
  return ask({"PUT", path + "?force=true", RegistryJson{{"mode", wanted}}.dump()}, IfMissing::error)
      .transform(discard_response);
}

}  // namespace bellwether::ctl
