// Which messages a search finds (docs/internals/schema-registry.md, SR19).
#include "protocol/message_search.hpp"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <string_view>

namespace bellwether::message_search_test {
namespace {

using Verdict = MessageSearch::Verdict;

// These are the bytes of a key or a value with the schema id 7.
constexpr std::string_view encoded("\0\0\0\0\7bytes", 10);

bool finds(const MessageSearch& search, const std::optional<std::string>& json) {
  return search.matches({.value = encoded, .key = encoded},
                        [&json](MessageSearch::Field, std::string_view) { return json; });
}

TEST(MessageSearch, NeedsDecodingOnlyIfThatCanChangeTheResult) {
  const MessageSearch search("k", "bytes!");
  EXPECT_EQ(MessageSearch().judge_stored_bytes({.value = encoded}), Verdict::matches);
  EXPECT_EQ(search.judge_stored_bytes({.value = encoded, .key = "k"}), Verdict::needs_decoding);
  EXPECT_EQ(search.judge_stored_bytes({.value = "bytes!", .key = encoded}), Verdict::needs_decoding);
  EXPECT_EQ(search.judge_stored_bytes({.value = encoded, .key = "other"}), Verdict::differs);
  EXPECT_EQ(search.judge_stored_bytes({.value = "other", .key = encoded}), Verdict::differs);
  EXPECT_EQ(search.judge_stored_bytes({.value = encoded, .key = "k", .headers = {{"name", "bytes!"}}}),
            Verdict::matches);
  const std::string_view small_integer("\0\0\0\0\0\0\0\7", 8);
  EXPECT_EQ(search.judge_stored_bytes({.value = small_integer, .key = "k"}), Verdict::differs);
}

TEST(MessageSearch, ComparesAWholeKeyAndAStringAlsoWithoutItsQuotes) {
  EXPECT_TRUE(finds({"ord-1", {}}, R"("ord-1")"));
  EXPECT_TRUE(finds({R"("ord-1")", {}}, R"("ord-1")"));
  EXPECT_TRUE(finds({"121", {}}, "121"));
  EXPECT_TRUE(finds({R"({ "id": 1 })", {}}, R"({"id":1})"));
  EXPECT_FALSE(finds({"ord", {}}, R"("ord-1")"));
  EXPECT_FALSE(finds({"2", {}}, "121"));
  EXPECT_FALSE(finds({"ord-1", {}}, std::nullopt));
}

TEST(MessageSearch, FindsAnExcerptOfIndentedJsonWhereverItBegins) {
  const std::string json = R"({"full name":"Ann \"A B\" Lee","age":7})";
  for (const char* text :
       {R"("age": 7)", R"(ll name": "Ann \"A B)", "B\\\" Lee\",\n  \"age\": 7\n}", "bytes"})
    EXPECT_TRUE(finds({{}, text}, json)) << text;
  for (const char* text : {R"("age": 8)", R"("a ge": 7)", R"(name": "A nn)", "a ge"})
    EXPECT_FALSE(finds({{}, text}, json)) << text;
}

}  // namespace
}  // namespace bellwether::message_search_test
