#include "base/join.hpp"

#include <gtest/gtest.h>

#include <vector>

namespace bellwether {
namespace {

TEST(Join, PutsTheSeparatorOnlyBetweenItems) {
  EXPECT_EQ(join(std::vector<std::string>{}), "");
  EXPECT_EQ(join(std::vector<std::string>{"a"}), "a");
  EXPECT_EQ(join(std::vector<std::string>{"a", "b", "c"}), "a, b, c");
  EXPECT_EQ(join(std::vector{1, 2}, " or ", [](int number) { return std::to_string(number); }), "1 or 2");
}

}  // namespace
}  // namespace bellwether
