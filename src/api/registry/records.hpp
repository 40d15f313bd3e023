// api/registry/records.hpp: the values that the registry stores, and their names in the API.
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "protocol/ids.hpp"
#include "schema/schema.hpp"

namespace bellwether::registry {

using SchemaId = std::uint32_t;
using VersionNumber = std::uint32_t;
// A fingerprint has the 32 bytes of a SHA-256.
using Fingerprint = std::string;

// In a request this number stands for `latest` or -1. No version has it.
constexpr VersionNumber latest_version = 0;
// The global config and mode are stored under the empty subject.
constexpr std::string_view global_scope;

struct Reference {
  std::string name = {};
  std::string subject = {};
  VersionNumber version = latest_version;

  friend bool operator==(const Reference&, const Reference&) = default;
};

struct Version {
  VersionNumber number = 0;
  SchemaId id = 0;
  bool is_deleted = false;
  // A number can be given again after a permanent deletion. The revision that created the version never is.
  Revision created = 0;
};

// The text views the store's record, or the request.
struct SchemaText {
  schema::Format format = schema::Format::avro;
  std::vector<Reference> references = {};
  std::string_view text = {};
};

// The numbers of these two enums are stored.
enum class Level : std::uint8_t {
  none = 1,
  backward,
  backward_transitive,
  forward,
  forward_transitive,
  full,
  full_transitive,
};
enum class Mode : std::uint8_t { read_write = 1, read_only, importing };

struct Config {
  std::optional<Level> level = {};
  std::optional<bool> normalize = {};

  friend bool operator==(const Config&, const Config&) = default;
};

// Returns nullopt for a shared subject. Serializers name those after a record or an imported file (SR14).
std::optional<std::string_view> topic_of_subject(std::string_view subject);

std::string_view name_of(schema::Format format);
std::string_view name_of(Level level);
std::string_view name_of(Mode mode);
// These functions ignore the case of the name.
std::optional<schema::Format> format_named(std::string_view name);
std::optional<Level> level_named(std::string_view name);
std::optional<Mode> mode_named(std::string_view name);

// These functions write and read the values of the keys (keys.hpp). Invalid bytes give nullopt, or an empty value.
std::string encode(const Version& version);
std::string encode(const SchemaText& schema);
std::string encode(const Config& config);
std::string encode(Mode mode);
Version decode_version(std::string_view bytes);
std::optional<SchemaText> decode_schema(std::string_view bytes);
Config decode_config(std::string_view bytes);
std::optional<Mode> decode_mode(std::string_view bytes);

}  // namespace bellwether::registry
