// schema/json/value.hpp: a JSON value that keeps its numbers exact and knows its place in the document.
// Bounds:  the functions recurse as deep as the value is nested, which read_document() limits.
#pragma once

#include <compare>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"
#include "schema/json/decimal.hpp"

namespace bellwether::schema::json {

struct Value {
  enum class Kind : std::uint8_t { null, boolean, number, string, array, object };

  Kind kind = Kind::null;
  // This estimates the size of the value with all its children, for the budget of a comparison.
  std::uint32_t bytes = 0;
  const Value* parent = nullptr;
  // This is a member's key. The root of an import has the import's name.
  std::string name = {};
  // This is the content of a string, or the canonical spelling of another scalar.
  std::string text = {};
  // The members of an object are sorted by name, and each name occurs once.
  std::vector<Value> children = {};

  // Returns nullptr unless this is an object with that member.
  const Value* find(std::string_view key) const;
  bool is_true() const { return kind == Kind::boolean && text == "true"; }
  // The value must be a number.
  Decimal number() const;
};

// Children point to their parent, so a root must not move.
using Document = std::unique_ptr<const Value>;

// This is a total order in which two values are equal if JSON Schema calls them equal.
std::strong_ordering compare(const Value& left, const Value& right);

// Returns the value with sorted keys, no blanks, and one spelling for each number and string. This is a
// stored format (SR4).
std::string canonical_text(const Value& value);

// Returns the name of the value's document and a JSON pointer, such as `address.json#/properties/zip`, for a
// message.
std::string place_of(const Value& value);

// Returns the beginning of a text that a client chose, safe to show in a message.
std::string excerpt(std::string_view text);

// Returns the error for a schema that is invalid at this value.
std::unexpected<Error> invalid_at(const Value& value, const std::string& cause);

}  // namespace bellwether::schema::json
