#include "api/registry/requests.hpp"

#include <algorithm>
#include <cmath>
#include <nlohmann/json.hpp>
#include <utility>

#include "api/http/call_input.hpp"
#include "api/http/query_names.hpp"
#include "api/registry/limits.hpp"
#include "api/registry/responses.hpp"
#include "base/ascii.hpp"
#include "base/base64.hpp"
#include "base/json_bounds.hpp"
#include "base/parse_integer.hpp"
#include "base/percent.hpp"
#include "base/utf8.hpp"
#include "schema/json_document.hpp"
#include "schema/limits.hpp"

namespace bellwether::registry {
namespace {

using Json = nlohmann::json;

constexpr std::string_view default_context = ":.:";

Checked<Json> parse_object(std::string_view body, Code code) {
  if (excess_of(body, {.values_max = request_values_max}) != JsonExcess::none)
    return reject(code, "the body has more than " + std::to_string(request_values_max) + " names and values");
  auto parsed = schema::parse_json_document(body);
  if (!parsed) return reject(code, "the body is invalid: " + parsed.error().what);
  if (!parsed->is_object()) return reject(code, "the body must be a JSON object");
  return *std::move(parsed);
}

// An absent field counts as null.
const Json& field_in(const Json& object, const char* name) {
  static const Json null;
  const auto found = object.find(name);
  return found == object.end() ? null : *found;
}

// Returns an empty text for a value that is no string.
std::string_view string_in(const Json& value) {
  return value.is_string() ? std::string_view(value.get_ref<const std::string&>()) : std::string_view();
}

// Some clients send every field of their structs, with the zero value of each type.
bool is_blank(const Json& value) {
  if (value.is_structured()) return std::all_of(value.begin(), value.end(), is_blank);
  if (value.is_boolean()) return !value.get<bool>();
  return value.is_null() || (value.is_string() && string_in(value).empty());
}

// Clients send 0 or -1 for a number that they do not choose.
Checked<std::optional<std::uint32_t>> read_number(const Json& object, const char* name, Code code) {
  const Json& value = field_in(object, name);
  if (value.is_null()) return std::nullopt;
  const double given = value.is_number() ? value.get<double>() : 0;
  if (!value.is_number() || given > number_max || given != std::floor(given))
    return reject(code, std::string(name) + " must be a whole number up to " + std::to_string(number_max));
  if (given < 1) return std::nullopt;
  return static_cast<std::uint32_t>(given);
}

Checked<Reference> read_reference(const Json& item) {
  Reference reference{.name = std::string(string_in(field_in(item, "name")))};
  if (reference.name.empty() || reference.name.size() > reference_name_bytes_max) {
    return reject(Code::invalid_schema,
                  "name must be a string of 1 to " + std::to_string(reference_name_bytes_max) + " bytes");
  }
  auto subject = read_subject(string_in(field_in(item, "subject")));
  if (!subject) return std::unexpected(subject.error());
  reference.subject = *std::move(subject);
  const auto version = read_number(item, "version", Code::invalid_schema);
  if (!version) return std::unexpected(version.error());
  reference.version = version->value_or(latest_version);
  return reference;
}

Checked<std::vector<Reference>> read_references(const Json& list) {
  std::vector<Reference> references;
  if (list.is_null()) return references;
  if (!list.is_array() || list.size() >= schema::limits::schemas_max) {
    return reject(Code::invalid_schema, "references must be a list of fewer than " +
                                            std::to_string(schema::limits::schemas_max) + " schemas");
  }
  for (std::size_t at = 0; at < list.size(); ++at) {
    const std::string place = "references[" + std::to_string(at) + "]: ";
    auto reference = read_reference(list[at]);
    if (!reference) return reject(Code::invalid_schema, place + reference.error().message);
    const auto earlier = std::ranges::find(references, reference->name, &Reference::name);
    if (earlier == references.end()) {
      references.push_back(*std::move(reference));
    } else if (*earlier != *reference) {
      return reject(Code::invalid_schema,
                    place + "another reference has the name " + in_quotes(earlier->name));
    }
  }
  return references;
}

// C1 controls are U+0080 to U+009F.
bool is_clean_utf8(std::string_view text) {
  while (!text.empty()) {
    const std::size_t length = utf8_length(text);
    const auto first = static_cast<unsigned char>(text.front());
    if (length == 0 || first < 0x20 || first == 0x7f) return false;
    if (first == 0xc2 && static_cast<unsigned char>(text[1]) < 0xa0) return false;
    text.remove_prefix(length);
  }
  return true;
}

TextFormat text_format_named(std::string_view name) {
  if (name.empty() || name == "default") return TextFormat::stored;
  if (name == "serialized") return TextFormat::serialized;
  return name == "resolved" ? TextFormat::resolved : TextFormat::unknown;
}

// There is only the default context. Clients ask for all of them with the prefix ":*:".
std::string read_subject_prefix(std::string_view query) {
  std::string sent(http::query_value(query, "subjectPrefix").value_or(""));
  std::ranges::replace(sent, '+', ' ');
  const std::string prefix = percent_decoded(sent);
  return prefix.starts_with(":*:") || prefix.starts_with(default_context) ? prefix.substr(3) : prefix;
}

}  // namespace

Parameters read_parameters(std::string_view query) {
  if (query.empty()) return {};
  const auto value = [query](std::string_view name) { return http::query_value(query, name).value_or(""); };
  const auto flag = [&](std::string_view name) { return ascii::equals_ignoring_case(value(name), "true"); };
  Parameters parameters{.deleted = flag("deleted"),
                        .deleted_only = flag("deletedOnly"),
                        .latest_only = flag("latestOnly"),
                        .default_to_global = flag("defaultToGlobal"),
                        .normalize = flag("normalize"),
                        .permanent = flag("permanent"),
                        .force = flag("force"),
                        .verbose = flag("verbose"),
                        .unused = flag("unused"),
                        .format = text_format_named(value("format")),
                        // This parameter belongs to /v1/decode, so it has the spellings of the rest of /v1.
                        .local = http::has_flag(query, "local"),
                        .subject_prefix = read_subject_prefix(query),
                        .offset = leading_integer<std::size_t>(value("offset"))};
  // Clients send -1 for no limit.
  if (const auto limit = leading_integer<std::size_t>(value("limit")); limit > 0) parameters.limit = limit;
  return parameters;
}

Checked<std::string> read_subject(std::string_view subject) {
  if (subject.starts_with(default_context)) subject.remove_prefix(default_context.size());
  if (subject.empty() || subject.size() > subject_bytes_max)
    return reject(Code::invalid_subject,
                  "a subject has 1 to " + std::to_string(subject_bytes_max) + " bytes");
  if (!is_clean_utf8(subject)) {
    return reject(Code::invalid_subject,
                  "the subject " + in_quotes(subject) + " must be UTF-8 without control characters");
  }
  if (subject.starts_with(':')) {
    return reject(Code::invalid_subject,
                  "the subject " + in_quotes(subject) +
                      " begins with a colon, and only the default context is supported");
  }
  return std::string(subject);
}

Checked<VersionNumber> read_version(std::string_view text) {
  if (text == "-1" || ascii::equals_ignoring_case(text, "latest")) return latest_version;
  const auto version = parse_integer<VersionNumber>(text);
  if (version && *version >= 1 && *version <= number_max) return *version;
  return reject(Code::invalid_version, in_quotes(text) + " is not a version: use a number from 1 to " +
                                           std::to_string(number_max) + ", or latest");
}

Checked<SchemaRequest> read_schema_request(std::string_view body) {
  const auto object = parse_object(body, Code::invalid_schema);
  if (!object) return std::unexpected(object.error());
  // A rule can demand encryption, so dropping it silently could expose data.
  for (const char* name : {"ruleSet", "metadata"}) {
    if (!is_blank(field_in(*object, name)))
      return reject(Code::invalid_schema,
                    std::string(name) + " is not supported; send the schema without it");
  }
  const std::string_view text = string_in(field_in(*object, "schema"));
  if (text.empty()) return reject(Code::invalid_schema, "schema must be a string with the schema's text");
  const Json& type = field_in(*object, "schemaType");
  const auto format = is_blank(type) ? schema::Format::avro : format_named(string_in(type));
  if (!format) return reject(Code::invalid_schema, "schemaType must be AVRO, PROTOBUF or JSON");
  auto references = read_references(field_in(*object, "references"));
  if (!references) return std::unexpected(references.error());
  const auto id = read_number(*object, "id", Code::invalid_schema);
  if (!id) return std::unexpected(id.error());
  const auto version = read_number(*object, "version", Code::invalid_version);
  if (!version) return std::unexpected(version.error());
  return SchemaRequest{*format, std::string(text), *std::move(references), *id, *version};
}

Checked<Config> read_config_request(std::string_view body) {
  const auto object = parse_object(body, Code::invalid_config);
  if (!object) return std::unexpected(object.error());
  Config config;
  for (const auto& item : object->items()) {
    const Json& value = item.value();
    if (item.key() == "normalize" && !value.is_null()) {
      if (!value.is_boolean()) return reject(Code::invalid_config, "normalize must be true or false");
      config.normalize = value.get<bool>();
    } else if (is_blank(value)) {
      continue;
    } else if (item.key() != "compatibility" && item.key() != "compatibilityLevel") {
      return reject(Code::invalid_config, "the config " + in_quotes(item.key()) +
                                              " is not supported; there are compatibility and normalize");
    } else if (config.level = level_named(string_in(value)); !config.level) {
      return reject(
          Code::invalid_config,
          "compatibility must be NONE, BACKWARD, FORWARD or FULL, the last three also with _TRANSITIVE");
    }
  }
  if (config == Config()) return reject(Code::invalid_config, "the body needs compatibility or normalize");
  return config;
}

Checked<Mode> read_mode_request(std::string_view body) {
  const auto object = parse_object(body, Code::invalid_mode);
  if (!object) return std::unexpected(object.error());
  if (const auto mode = mode_named(string_in(field_in(*object, "mode")))) return *mode;
  return reject(Code::invalid_mode, "mode must be READWRITE, READONLY or IMPORT");
}

Checked<std::vector<std::string>> read_decode_request(std::string_view body) {
  const auto object = parse_object(body, Code::bad_request);
  if (!object) return std::unexpected(object.error());
  for (const auto& [name, value] : object->get_ref<const Json::object_t&>()) {
    if (const auto refusal = http::refuse_unknown_field(name, "values"))
      return reject_as(Code::bad_request, refusal->why);
  }
  const Json& list = field_in(*object, "values");
  if (!list.is_array() || list.size() > decoded_values_max) {
    return reject(Code::bad_request, "values must be a list of at most " +
                                         std::to_string(decoded_values_max) + " strings in base64");
  }
  std::vector<std::string> values;
  for (const Json& item : list) {
    auto bytes = item.is_string() ? from_base64(string_in(item)) : std::nullopt;
    if (!bytes)
      return reject(Code::bad_request, "values[" + std::to_string(values.size()) + "] is not base64");
    values.push_back(*std::move(bytes));
  }
  return values;
}

}  // namespace bellwether::registry
