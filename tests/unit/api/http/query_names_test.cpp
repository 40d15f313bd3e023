#include "api/http/query_names.hpp"

#include <gtest/gtest.h>

namespace bellwether::http::query_names_test {
namespace {

TEST(QueryNames, AreLookedUpAsAWhole) {
  EXPECT_EQ(query_value("from=12&limit=3", "limit"), "3");
  EXPECT_EQ(query_value("from=12&limit=3", "from"), "12");
  EXPECT_EQ(query_value("verbose", "verbose"), "");
  EXPECT_EQ(query_value("a=&b", "a"), "");
  EXPECT_EQ(query_value("limits=3", "limit"), std::nullopt);
  EXPECT_EQ(query_value("", "limit"), std::nullopt);
  EXPECT_EQ(query_value("&&=&", "limit"), std::nullopt);
}

TEST(QueryNames, AFlagIsSetOnlyByAValueThatSaysSo) {
  for (const char* query : {"lines", "lines=", "lines=true", "lines=True", "lines=1", "a&lines=yes"})
    EXPECT_TRUE(has_flag(query, "lines")) << query;
  for (const char* query : {"", "line", "lines=false", "lines=False", "lines=0", "lines=off"})
    EXPECT_FALSE(has_flag(query, "lines")) << query;
}

}  // namespace
}  // namespace bellwether::http::query_names_test
