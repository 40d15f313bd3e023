// schema/outline.hpp: digests of a schema, by which a request finds a version that has another fingerprint (SR17).
// Confluent's registry rewrites a schema before it stores it, so an imported text is not the one that producers send.
// The digests are never stored, and may change with any release.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "base/checksum.hpp"

namespace bellwether::schema {

using Digest = std::uint64_t;

// Continues the digest `before` with the text.
inline Digest digest_of(std::string_view text, Digest before = 0) {
  return Checksum::of(std::as_bytes(std::span(text)), before);
}

struct Outline {
  // This covers what the schema declares. In Avro it includes the referenced types, and in Protobuf it lacks the next three.
  Digest content = 0;
  // This covers the orders that `normalize` changes and the fingerprint keeps, such as that of an enum's values.
  Digest order = 0;
  // This is 0 unless the entry type of a map precedes a nested message, whose position `normalize` would change.
  Digest positions = 0;
  // This covers the standard options of a Protobuf text that a lenient parse has skipped. A descriptor loses them unnoticed.
  Digest unknown_options = 0;

  // These are the contents that Confluent's registry keeps of a Protobuf descriptor, which loses its custom options, and of a
  // normalized Avro schema.
  std::optional<Digest> descriptor_content = {};
  std::optional<Digest> normalized_content = {};
  bool is_descriptor = false;

  // These cover what Confluent's registry keeps and the fingerprint omits, such as the order of Protobuf's fields, without
  // `normalize` and with it.
  Digest spelling = 0;
  Digest normalized_spelling = 0;
  // The schema is spelled as Confluent's registry stores a normalized one.
  bool is_normalized = false;
};

}  // namespace bellwether::schema
