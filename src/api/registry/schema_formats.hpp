// api/registry/schema_formats.hpp: writes a schema in the form that the parameter `format` asks for.
// Threads: the registry's job, because these forms need the parser (SR13).
#pragma once

#include <optional>
#include <string>

#include "api/registry/records.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/requests.hpp"
#include "base/result.hpp"
#include "schema/schema.hpp"

namespace bellwether::registry {

// Each format belongs to one type of schema. Clients also send it for the other types, and then get the stored text.
bool changes_text(TextFormat format, const SchemaText& schema);

// Returns nullopt if the stored text is to be sent, as for an imported Protobuf text that cannot be parsed.
Checked<std::optional<std::string>> formatted_text(TextFormat format,
                                                   const Result<schema::SchemaPtr>& parsed);

}  // namespace bellwether::registry
