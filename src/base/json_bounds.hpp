// base/json_bounds.hpp: tells whether a client's JSON is too deep or has too many values, before a parser builds anything. A parser
// needs some 80 bytes of memory for each bracket, and code that walks the result needs a frame of the stack for each level.
// Cost:    one pass, which ends at the first excess and allocates nothing.
// Threads: no state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <limits>
#include <string_view>

namespace bellwether {

struct JsonBounds {
  static constexpr std::size_t any = std::numeric_limits<std::size_t>::max();

  std::size_t depth_max = any;
  // The name of a field counts as a value, too.
  std::size_t values_max = any;
  // This bounds the bytes outside of strings.
  std::size_t plain_bytes_max = any;
  // Some parsers take strings in single quotes, which are no JSON. Such a string could hide values from the count.
  bool refuses_single_quotes = false;
  // This bounds the fields of one object, within the first 16 levels. An ordered parser compares each with all others.
  std::size_t fields_max = any;
};

enum class JsonExcess : std::uint8_t { none, depth, values, plain_bytes, single_quote };

// Returns the first bound that the text passes. The parser has to say whether the text is JSON at all.
JsonExcess excess_of(std::string_view json, const JsonBounds& bounds);

// Returns the place of the quote that ends the string which begins at `begin`, or npos.
std::size_t end_of_json_string(std::string_view json, std::size_t begin);

}  // namespace bellwether
