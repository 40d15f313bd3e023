// schema/schema.hpp: a parsed schema of any format. Parsing, comparing and decoding are pure functions of their arguments.
// Cost:    up to the bounds of limits.hpp, which is too much for the I/O thread (SR13).
// Threads: a schema never changes, so any thread may use it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "schema/outline.hpp"

namespace bellwether::schema {

enum class Format : std::uint8_t { avro, protobuf, json };

// An import is a schema that the parsed one references, directly or through others.
struct Import {
  // This is the reference's name: an Avro type, the path of a Protobuf file, or the URI of a `$ref`.
  std::string name;
  std::string text;

  friend bool operator==(const Import&, const Import&) = default;
};

class SharedImports;

struct Source {
  Format format = Format::avro;
  std::string text;
  // Each name occurs once, and each import follows those that it references.
  std::vector<Import> imports = {};
  // Only a Protobuf text is affected (SR10).
  bool normalize = false;
  // A lenient parse skips the checks that only a new version has to pass, and agrees with a strict one wherever that succeeds
  // (SR7). Imports are versions already, so they are always parsed leniently.
  bool is_lenient = false;
  // This is null if the schema is to share nothing with others.
  SharedImports* shared = nullptr;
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
  // Returns the canonical form with the entry types of Protobuf's maps after the other nested messages.
  virtual const std::string& normalized_form() const { return canonical_form(); }
  // Returns the text that the registry stores and returns. Parsing it gives the same canonical form.
  virtual const std::string& text() const = 0;
  // Returns Protobuf's FileDescriptorProto in base64, or nullopt for the other formats.
  virtual std::optional<std::string> serialized() const { return std::nullopt; }
  // Returns an Avro schema with the referenced types written out, or the text of another format. The error names an exceeded limit.
  virtual Result<std::string> resolved() const { return text(); }
  virtual Outline outline() const = 0;
  // Estimates the memory that the schema holds, less that of its shared imports.
  virtual std::size_t memory_bytes() const = 0;

  // Returns why this schema, as the reader, cannot read all that `writer` allows, or an empty list if it can. Each entry names
  // the place, the cause and the remedy. Returns an error if the comparison exceeds a limit. Both schemas have the same format.
  virtual Result<std::vector<std::string>> incompatibilities_with(const Schema& writer) const = 0;

  // Converts a value to JSON (SR16). The payload is what follows the zero byte and the id.
  virtual Decoded decode(std::string_view payload) const = 0;
};

using SchemaPtr = std::shared_ptr<const Schema>;

}  // namespace bellwether::schema
