#include "api/registry/schema_formats.hpp"

#include <utility>

namespace bellwether::registry {

bool changes_text(TextFormat format, const SchemaText& schema) {
  if (format == TextFormat::serialized) return schema.format == schema::Format::protobuf;
  return format == TextFormat::resolved && schema.format == schema::Format::avro &&
         !schema.references.empty();
}

Checked<std::optional<std::string>> formatted_text(TextFormat format,
                                                   const Result<schema::SchemaPtr>& parsed) {
  if (format == TextFormat::serialized) return parsed ? (*parsed)->serialized() : std::nullopt;
  auto resolved = parsed.and_then([](const schema::SchemaPtr& schema) { return schema->resolved(); });
  if (resolved) return *std::move(resolved);
  return reject(Code::invalid_schema, "the schema cannot be resolved: " + resolved.error().what +
                                          "; ask for it without format=resolved");
}

}  // namespace bellwether::registry
