// api/native/record_lines.hpp: turns JSON lines, as a read prints them, back into one record batch.
// Errors:  400 with the number of the line; 413 for a batch over 8 MiB.
// Threads: no state.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "api/http/request.hpp"

namespace bellwether::http {

// Sets the messages of `append`, and its partition unless it has one. A line without a time gets `now_ms`.
std::optional<Refusal> read_record_lines(std::string_view body, std::uint64_t now_ms, AppendRequest& append);

}  // namespace bellwether::http
