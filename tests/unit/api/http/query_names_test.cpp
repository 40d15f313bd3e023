#include "api/http/query_names.hpp"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <string_view>

namespace bellwether::http::query_names_test {
namespace {

constexpr std::array<std::string_view, 4> known = {"from", "since", "limit", "follow"};

std::string hint_for(std::string_view query) {
  const auto refusal = refuse_misspelt(query, known);
  return refusal ? refusal->why.hint : "";
}

TEST(QueryNames, AreLookedUpAsAWhole) {
  EXPECT_EQ(query_value("from=12&limit=3", "limit"), "3");
  EXPECT_EQ(query_value("from=12&limit=3", "from"), "12");
  EXPECT_EQ(query_value("verbose", "verbose"), "");
  EXPECT_EQ(query_value("a=&b", "a"), "");
  EXPECT_EQ(query_value("limits=3", "limit"), std::nullopt);
  EXPECT_EQ(query_value("", "limit"), std::nullopt);
  EXPECT_EQ(query_value("&&=&", "limit"), std::nullopt);
}

TEST(QueryNames, ANameThatWasTypedWrongGetsTheOneThatWasMeant) {
  for (const char* typed : {"form=10", "frm=10", "fromm=10", "fron=10", "From=10", "a=b&rfom=1"})
    EXPECT_EQ(hint_for(typed), "did you mean from?") << typed;
  EXPECT_EQ(hint_for("folow"), "did you mean follow?");
  EXPECT_EQ(hint_for("limits=3"), "did you mean limit?");
  EXPECT_EQ(hint_for("from=1&sicne=10m"), "did you mean since?");
}

TEST(QueryNames, OthersAreLeftOut) {
  for (const char* typed : {"", "from=1&since=2&limit&follow", "_=1700000000", "offset=3", "frame=1",
                            "room=2", "size=10", "utm_source=x", "f=1", "=", "&&", "cache=no"})
    EXPECT_EQ(hint_for(typed), "") << typed;
}

}  // namespace
}  // namespace bellwether::http::query_names_test
