// schema/json_document.hpp: parses the JSON text of an Avro schema or a request, after checking its nesting.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string_view>

#include "base/result.hpp"

namespace bellwether::schema {

// The error names the exceeded limit, or the line and the column of a syntax error.
Result<nlohmann::json> parse_json_document(std::string_view text);

}  // namespace bellwether::schema
