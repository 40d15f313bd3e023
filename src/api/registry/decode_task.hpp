// api/registry/decode_task.hpp: POST /v1/decode, which turns serialized values into JSON (SR16).
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

#include "api/registry/call.hpp"
#include "api/registry/task.hpp"

namespace bellwether::registry {

// A serializer begins each value with a zero byte and the id.
constexpr std::size_t value_header_bytes = 5;
// Returns nullopt if the value has no such header.
std::optional<SchemaId> id_of_value(std::string_view value);

// The task begins with a stale view, and needs the latest only if that lacks an id (SR5), unless the call has local=true.
Task decode_task(Call call);

}  // namespace bellwether::registry
