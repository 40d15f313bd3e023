// api/http/query_names.hpp: the names and values in the query of a URL, and names that were typed wrong.
// Threads: no state.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "api/http/request.hpp"

namespace bellwether::http {

// Returns the value behind `name=` as it was sent, an empty one if the name has no =, or nullopt if `query` lacks the name.
std::optional<std::string_view> query_value(std::string_view query, std::string_view name);

// Return nullopt for a value that is no whole number, or is none of true, false, 1, 0 and nothing, which is true.
std::optional<std::uint64_t> number_of(std::string_view value);
std::optional<bool> flag_of(std::string_view value);

// Returns a refusal if some name in `query` looks like a mistyped one of `known`: if the two differ by one letter, by a swap
// of two letters or by their case. Without that name the answer would not be what the client asked for. Any other unknown name
// is ignored, since clients and proxies add names of their own.
std::optional<Refusal> refuse_misspelt(std::string_view query, std::span<const std::string_view> known);

// Returns the first few names in `query` that have no effect, because they are repeated or not in `known`. Both
// `known` and the result are lists with commas, and the result is safe for a header or a log line.
std::string ignored_names(std::string_view query, std::string_view known);

}  // namespace bellwether::http
