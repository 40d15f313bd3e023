#include "cases.hpp"
#include "schema/limits.hpp"

namespace bellwether::schema::json::cases::decode_test {
namespace {

Decoded decoded(const std::string& payload) {
  return parsed("{'type':'null'}").value()->decode(with_quotes(payload));
}

TEST(JsonSchemaDecode, AMessageIsMinifiedAndNotValidated) {
  const std::string table[][2] = {
      {" {'b' : 1,\n 'a': [ true, null ], 'b': ' \\' ä\\u00e4 '}\r\n",
       "{'b':1,'a':[true,null],'b':' \\' ä\\u00e4 '}"},
      {"[1.10, -0, 1E+2, 123456789012345678901234567890.5]",
       "[1.10,-0,1E+2,123456789012345678901234567890.5]"},
      {"7", "7"},
      {std::string(256, '[') + std::string(256, ']'), std::string(256, '[') + std::string(256, ']')},
  };
  for (const auto& [payload, expected] : table) {
    const Decoded result = decoded(payload);
    EXPECT_EQ(result.json, with_quotes(expected));
    EXPECT_EQ(result.error, std::nullopt);
  }
}

TEST(JsonSchemaDecode, AnErrorComesWithTheTextBeforeIt) {
  const std::string table[][3] = {
      {"", "", "not JSON"},
      {"{'a': [1, 2", "{'a':[1,2", "unexpected end of input"},
      {"{'a': 1} x", "{'a':1}", "column 10"},
      {"[1 23]", "[1 2", "not JSON"},
      {"['a\xC3(']", "['a", "ill-formed UTF-8"},
      {"['a\x1b']", "['a", "control character"},
      {std::string("1\0 2", 4), "1", "zero byte at offset 1"},
      {std::string(100'000, '['), std::string(256, '['), "nested deeper than 256 levels"},
      {"x" + std::string(300, '['), "", "not JSON"},
  };
  for (const auto& [payload, before, cause] : table) {
    const Decoded result = decoded(payload);
    EXPECT_EQ(result.json, with_quotes(before));
    EXPECT_THAT(result.error.value_or("none"), testing::HasSubstr(cause));
  }
}

TEST(JsonSchemaDecode, TheOutputIsBoundedAndEndsWithAWholeCharacter) {
  const std::string letters(limits::output_bytes_max - 2, 'a');
  EXPECT_EQ(decoded("  '" + letters + "'  ").error, std::nullopt);
  const Decoded result = decoded("'" + letters + "ä'");
  EXPECT_EQ(result.error, "the JSON has more than 1048576 bytes");
  EXPECT_TRUE(result.json == "\"" + letters);
}

}  // namespace
}  // namespace bellwether::schema::json::cases::decode_test
