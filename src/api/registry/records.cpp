#include "api/registry/records.hpp"

#include <array>
#include <span>

#include "base/ascii.hpp"
#include "protocol/entry_fields.hpp"

namespace bellwether::registry {
namespace {

// Each table is indexed by the numbers of its enum.
constexpr std::array<std::string_view, 3> format_names{"AVRO", "PROTOBUF", "JSON"};
constexpr std::array<std::string_view, 8> level_names{
    "",     "NONE",           "BACKWARD", "BACKWARD_TRANSITIVE", "FORWARD", "FORWARD_TRANSITIVE",
    "FULL", "FULL_TRANSITIVE"};
constexpr std::array<std::string_view, 4> mode_names{"", "READWRITE", "READONLY", "IMPORT"};

template <typename Enum>
std::optional<Enum> enum_numbered(std::span<const std::string_view> names, std::size_t index) {
  if (index >= names.size() || names[index].empty()) return std::nullopt;
  return static_cast<Enum>(index);
}

template <typename Enum>
std::optional<Enum> enum_named(std::span<const std::string_view> names, std::string_view name) {
  std::size_t index = 0;
  while (index < names.size() && !ascii::equals_ignoring_case(names[index], name)) ++index;
  return enum_numbered<Enum>(names, index);
}

FieldReader reader_of(std::string_view bytes) { return FieldReader(std::as_bytes(std::span(bytes))); }

}  // namespace

std::optional<std::string_view> topic_of_subject(std::string_view subject) {
  const std::size_t dash = subject.rfind('-');
  if (dash == std::string_view::npos || subject.ends_with(".proto")) return std::nullopt;
  return subject.substr(0, dash);
}

std::string_view name_of(schema::Format format) { return format_names.at(static_cast<std::size_t>(format)); }
std::string_view name_of(Level level) { return level_names.at(static_cast<std::size_t>(level)); }
std::string_view name_of(Mode mode) { return mode_names.at(static_cast<std::size_t>(mode)); }

std::optional<schema::Format> format_named(std::string_view name) {
  return enum_named<schema::Format>(format_names, name);
}
std::optional<Level> level_named(std::string_view name) { return enum_named<Level>(level_names, name); }
std::optional<Mode> mode_named(std::string_view name) { return enum_named<Mode>(mode_names, name); }

std::string encode(const Version& version) {
  FieldWriter out;
  out.put_all(version.id, static_cast<std::uint8_t>(version.is_deleted));
  return out.take();
}

Version decode_version(std::string_view bytes) {
  FieldReader in = reader_of(bytes);
  Version version;
  version.id = in.take<SchemaId>();
  version.is_deleted = in.take<std::uint8_t>() != 0;
  return version;
}

std::string encode(const SchemaText& schema) {
  FieldWriter out;
  out.put_all(static_cast<std::uint8_t>(schema.format), static_cast<std::uint8_t>(schema.references.size()));
  for (const Reference& reference : schema.references) {
    out.put(reference.name);
    out.put(reference.subject);
    out.put(reference.version);
  }
  out.put_long(schema.text);
  return out.take();
}

std::optional<SchemaText> decode_schema(std::string_view bytes) {
  FieldReader in = reader_of(bytes);
  const auto format = enum_numbered<schema::Format>(format_names, in.take<std::uint8_t>());
  if (!format) return std::nullopt;
  SchemaText schema{.format = *format};
  schema.references.resize(in.take<std::uint8_t>());
  for (Reference& reference : schema.references) {
    reference.name = in.take_text();
    reference.subject = in.take_text();
    reference.version = in.take<VersionNumber>();
  }
  schema.text = in.take_long_view();
  if (in.has_run_over()) return std::nullopt;
  return schema;
}

std::string encode(const Config& config) {
  const int normalize = config.normalize ? 1 + static_cast<int>(*config.normalize) : 0;
  return {static_cast<char>(config.level.value_or(Level{})), static_cast<char>(normalize)};
}

Config decode_config(std::string_view bytes) {
  FieldReader in = reader_of(bytes);
  Config config{.level = enum_numbered<Level>(level_names, in.take<std::uint8_t>())};
  if (const auto normalize = in.take<std::uint8_t>(); normalize != 0) config.normalize = normalize == 2;
  return config;
}

std::string encode(Mode mode) { return {static_cast<char>(mode)}; }

std::optional<Mode> decode_mode(std::string_view bytes) {
  return enum_numbered<Mode>(mode_names, reader_of(bytes).take<std::uint8_t>());
}

}  // namespace bellwether::registry
