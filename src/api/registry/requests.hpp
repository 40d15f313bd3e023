// api/registry/requests.hpp: reads the subjects, parameters and bodies that clients send (SR1).
// Errors:  each names the field and what is wrong with it. A body is bounded before it is parsed (CA18).
// Threads: no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/registry/records.hpp"
#include "api/registry/rejection.hpp"

namespace bellwether::registry {

enum class TextFormat : std::uint8_t { stored, serialized, resolved, unknown };

struct Parameters {
  bool deleted = false;
  bool deleted_only = false;
  bool latest_only = false;
  bool default_to_global = false;
  bool normalize = false;
  bool permanent = false;
  bool force = false;
  bool verbose = false;
  bool unused = false;
  TextFormat format = TextFormat::stored;
  bool local = false;
  std::string subject_prefix = {};
  std::size_t offset = 0;
  std::size_t limit = std::numeric_limits<std::size_t>::max();

  bool shows(bool is_deleted) const { return deleted_only ? is_deleted : deleted || !is_deleted; }
};

struct SchemaRequest {
  schema::Format format = schema::Format::avro;
  std::string text = {};
  // Their names differ.
  std::vector<Reference> references = {};
  std::optional<SchemaId> id = {};
  std::optional<VersionNumber> version = {};
};

Parameters read_parameters(std::string_view query);
// Returns the subject without the prefix of the default context.
Checked<std::string> read_subject(std::string_view subject);
Checked<VersionNumber> read_version(std::string_view text);

Checked<SchemaRequest> read_schema_request(std::string_view body);
Checked<Config> read_config_request(std::string_view body);
Checked<Mode> read_mode_request(std::string_view body);
// Returns the bytes of each value.
Checked<std::vector<std::string>> read_decode_request(std::string_view body);

}  // namespace bellwether::registry
