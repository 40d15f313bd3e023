#include "api/registry/responses.hpp"

#include <utility>

#include "api/registry/guids.hpp"
#include "api/registry/limits.hpp"
#include "base/join.hpp"
#include "base/size_text.hpp"
#include "protocol/json_writer.hpp"

namespace bellwether::registry {
namespace {

std::string without_line_break(JsonWriter& out) {
  std::string text = out.take_line();
  text.pop_back();
  return text;
}

void write_schema(JsonWriter& out, const ShownSchema& shown) {
  const SchemaText& schema = shown.stored;
  if (const auto guid = guid_of(schema)) out.word("guid", text_of(*guid));
  out.word("schemaType", name_of(schema.format));
  if (!schema.references.empty()) {
    out.open_list("references");
    for (const Reference& reference : schema.references) {
      out.open_object().text("name", reference.name).text("subject", reference.subject);
      out.number("version", reference.version).close_object();
    }
    out.close_list();
  }
  out.text("schema", shown.text());
  if (!shown.parse_error.empty()) out.text("parseError", shown.parse_error);
}

}  // namespace

std::string json_of_string(std::string_view text) {
  JsonWriter out;
  return without_line_break(out.item(text));
}

std::string json_of_numbers(std::span<const std::uint32_t> numbers) {
  return "[" + join(numbers, ",", [](std::uint32_t one) { return std::to_string(one); }) + "]";
}

std::string json_of_schema(const ShownSchema& schema) {
  JsonWriter out;
  write_schema(out.open_object(), schema);
  return without_line_break(out.close_object());
}

std::string json_of_version(std::string_view subject, const Version& version, const ShownSchema& schema) {
  JsonWriter out;
  out.open_object().text("subject", subject).number("version", version.number).number("id", version.id);
  if (version.is_deleted) out.flag("deleted", true);
  write_schema(out, schema);
  return without_line_break(out.close_object());
}

std::string json_of_config(const Config& config, std::string_view level_field) {
  JsonWriter out;
  out.open_object();
  if (config.level) out.word(level_field, name_of(*config.level));
  if (config.normalize) out.flag("normalize", *config.normalize);
  return without_line_break(out.close_object());
}

std::string json_of_mode(Mode mode) { return R"({"mode":)" + json_of_string(name_of(mode)) + "}"; }

std::string json_of_rejection(const Rejection& rejection) {
  return R"({"error_code":)" + std::to_string(static_cast<int>(rejection.code)) + R"(,"message":)" +
         json_of_string(rejection.message) + "}";
}

std::string describe_version(std::string_view subject, VersionNumber at) {
  return "version " + std::to_string(at) + " of the subject " + in_quotes(subject);
}

std::unexpected<Rejection> no_such_subject(std::string_view subject) {
  return reject(Code::no_subject, "the subject " + in_quotes(subject) + " was not found");
}

std::unexpected<Rejection> no_such_version(std::string_view subject, VersionNumber at) {
  return reject(Code::no_version, describe_version(subject, at) + " was not found");
}

std::unexpected<Rejection> no_such_id(std::string_view id) {
  return reject(Code::no_schema, "the schema with the id " + in_quotes(id) + " was not found");
}

std::unexpected<Rejection> no_such_guid(std::string_view guid) {
  return reject(Code::no_schema, "the schema with the GUID " + in_quotes(guid) + " was not found");
}

std::unexpected<Rejection> reject_as(Code code, const ErrorAnswer& error) {
  return reject(code, error.hint.empty() ? error.message : error.message + "; " + error.hint, error.code);
}

bool Listing::wants_more() const { return wanted_ > 0 && text_.size() <= list_bytes_max; }

bool Listing::append(std::string_view item) {
  if (text_.size() > 1) text_ += ',';
  text_ += item;
  --wanted_;
  return wants_more();
}

Checked<std::string> Listing::take() {
  if (text_.size() <= list_bytes_max) return std::move(text_ += ']');
  return reject(
      Code::too_long,
      "the list is longer than " + size_in_words(list_bytes_max) + "; page through it with offset and limit",
      ErrorCode::too_large);
}

}  // namespace bellwether::registry
