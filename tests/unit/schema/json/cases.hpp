// Parses and compares JSON Schemas for the tables of cases.
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <initializer_list>
#include <string>
#include <string_view>
#include <vector>

#include "base/join.hpp"
#include "schema/json/parse.hpp"

namespace bellwether::schema::json::cases {

// The tables write ' for ", which keeps them readable.
inline std::string with_quotes(std::string text) {
  std::replace(text.begin(), text.end(), '\'', '"');
  return text;
}

inline Result<SchemaPtr> parsed(const std::string& text, std::vector<Import> imports = {}) {
  for (Import& import : imports) import.text = with_quotes(import.text);
  return parse({Format::json, with_quotes(text), std::move(imports)});
}

// Returns "accepted", or the error.
inline std::string outcome_of(const std::string& text, const std::vector<Import>& imports = {}) {
  const auto result = parsed(text, imports);
  return result ? "accepted" : result.error().what;
}

const std::string compatible = "compatible";

// Returns `compatible`, the incompatibilities on a line each, or an error with a prefix.
inline std::string verdict_of(const Result<SchemaPtr>& writer, const Result<SchemaPtr>& reader) {
  if (!writer || !reader) return "invalid: " + (writer ? reader : writer).error().what;
  const auto lines = (*reader)->incompatibilities_with(**writer);
  if (!lines) return "error: " + lines.error().what;
  return lines->empty() ? compatible : join(*lines, "\n");
}

inline std::string verdict(const std::string& writer, const std::string& reader) {
  return verdict_of(parsed(writer), parsed(reader));
}

struct Pair {
  std::string writer;
  std::string reader;
  // This is `compatible`, or a part of the expected incompatibility.
  std::string expected;
};

inline void expect_verdicts(std::initializer_list<Pair> pairs) {
  for (const Pair& pair : pairs) {
    SCOPED_TRACE("writer " + pair.writer + "\nreader " + pair.reader);
    const std::string found = verdict(pair.writer, pair.reader);
    EXPECT_THAT(found, testing::HasSubstr(with_quotes(pair.expected)));
    EXPECT_THAT(found, testing::StartsWith(pair.expected == compatible ? compatible : "#"));
  }
}

// In each pair the reader is looser than the writer, and `expected` is the verdict in the other direction.
inline void expect_only_loosening(std::initializer_list<Pair> pairs) {
  for (const Pair& pair : pairs)
    expect_verdicts({{pair.writer, pair.reader, compatible}, {pair.reader, pair.writer, pair.expected}});
}

const std::string draft4 = "'$schema':'http://json-schema.org/draft-04/schema#',";
const std::string draft6 = "'$schema':'http://json-schema.org/draft-06/schema#',";
const std::string draft7 = "'$schema':'http://json-schema.org/draft-07/schema#',";
const std::string draft2019 = "'$schema':'https://json-schema.org/draft/2019-09/schema',";
const std::string draft2020 = "'$schema':'https://json-schema.org/draft/2020-12/schema',";

}  // namespace bellwether::schema::json::cases
