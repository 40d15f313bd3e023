#include "api/etcd/keys.hpp"

#include <gtest/gtest.h>

namespace bellwether::etcd::keys_test {
namespace {

using namespace std::string_literals;

TEST(EtcdKeys, ARangeIsOneKeyAPrefixOrEverythingFromAKeyOn) {
  EXPECT_EQ(range_of("a", ""), one_key("a"));
  EXPECT_EQ(range_of("app/", "app0"), keys_with_prefix("app/"));
  EXPECT_EQ(range_of("b", "\0"s), (KeyRange{"b", ""}));
  EXPECT_EQ(range_of("\0"s, "\0"s), keys_with_prefix(""));
  EXPECT_FALSE(range_of("b", "a").has("b"));
}

// They begin with a zero byte.
TEST(EtcdKeys, NoRangeHasTheKeysOfTheCluster) {
  EXPECT_FALSE(range_of("\0"s, "\0"s).has("\0own"s));
  EXPECT_FALSE(range_of("\0"s, "b").has("\0own"s));
}

}  // namespace
}  // namespace bellwether::etcd::keys_test
