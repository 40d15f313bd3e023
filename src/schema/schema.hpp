// schema/schema.hpp: a parsed schema of any format. Parsing, comparing and decoding are pure functions of their arguments.
// Cost:    up to the bounds of limits.hpp, which is too much for the I/O thread (SR13).
// Threads: a schema never changes, so any thread may use it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace bellwether::schema {

enum class Format : std::uint8_t { avro, protobuf, json };

// An import is a schema that the parsed one references, directly or through others.
struct Import {
  // This is the reference's name: an Avro type, the path of a Protobuf file, or the URI of a `$ref`.
  std::string name;
  std::string text;
};

struct Source {
  Format format = Format::avro;
  std::string text;
  // Each name occurs once, and each import follows those that it references.
  std::vector<Import> imports = {};
  // Only Protobuf is affected (SR10).
  bool normalize = false;
};

struct Decoded {
  // After an error, this is the text that was decoded before it.
  std::string json;
  std::optional<std::string> error;
};

class Schema {
 public:
  virtual ~Schema() = default;

  virtual Format format() const = 0;
  // Returns the bytes that identify the schema without its imports. They enter the fingerprint, so they are a stored format (SR4).
  virtual const std::string& canonical_form() const = 0;
  // Returns the text that the registry stores and returns. Parsing it gives the same canonical form.
  virtual const std::string& text() const = 0;
  // Returns Protobuf's FileDescriptorProto in base64, or nullopt for the other formats.
  virtual std::optional<std::string> serialized() const { return std::nullopt; }

  // Returns why this schema, as the reader, cannot read all that `writer` allows, or an empty list if it can. Each entry names
  // the place, the cause and the remedy. Returns an error if the comparison exceeds a limit. Both schemas have the same format.
  virtual Result<std::vector<std::string>> incompatibilities_with(const Schema& writer) const = 0;

  // Converts a value to JSON (SR16). The payload is what follows the zero byte and the id.
  virtual Decoded decode(std::string_view payload) const = 0;
};

using SchemaPtr = std::shared_ptr<const Schema>;

}  // namespace bellwether::schema
