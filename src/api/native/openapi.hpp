// api/native/openapi.hpp: what GET /v1/openapi.json answers: the file openapi.json, which describes every call for programs and
// is embedded when the program is built. A test compares its paths and methods with the table in calls.cpp.
// Source:  OpenAPI Specification 3.0.3.
#pragma once

#include <string_view>

namespace bellwether::http {

std::string_view openapi();

}  // namespace bellwether::http
