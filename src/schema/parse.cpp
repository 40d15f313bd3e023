#include "schema/parse.hpp"

#include <cstddef>
#include <string>

#include "schema/avro/parse.hpp"
#include "schema/json/parse.hpp"
#include "schema/json/text.hpp"
#include "schema/limits.hpp"
#include "schema/protobuf/parse.hpp"

namespace bellwether::schema {

Result<SchemaPtr> parse(const Source& source) {
  if (source.imports.size() >= limits::schemas_max) {
    return failure(std::errc::invalid_argument, "the schema and its references are more than " +
                                                    std::to_string(limits::schemas_max) + " schemas");
  }
  std::size_t bytes = source.text.size();
  for (const Import& import : source.imports) bytes += import.text.size();
  if (bytes > limits::text_bytes_max) {
    return failure(std::errc::invalid_argument, "the schema and its references have " +
                                                    std::to_string(bytes) + " bytes, and the limit is " +
                                                    std::to_string(limits::text_bytes_max));
  }
  if (source.format == Format::avro) return avro::parse(source);
  if (source.format == Format::protobuf) return protobuf::parse(source);
  return json::parse(source);
}

Decoded decode_json(std::string_view payload) { return json::decode_message(payload); }

}  // namespace bellwether::schema
