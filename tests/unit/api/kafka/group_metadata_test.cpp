// The stored form of a classic group's members.
#include "api/kafka/groups/group_metadata.hpp"

#include <gtest/gtest.h>

namespace bellwether::kafka::group_metadata_test {
namespace {

TEST(GroupMetadata, SilenceAndTheClusterStandAfterAllThatEarlierReleasesRead) {
  GroupMetadata terms{"range", "a", std::vector<MemberMetadata>(2)};
  const std::string plain = encode_group_metadata(terms);
  terms.members[1].silent_ms = 4'000;
  EXPECT_TRUE(encode_group_metadata(terms).starts_with(plain));
  EXPECT_EQ(decode_group_metadata(encode_group_metadata(terms)).value().members.at(1).silent_ms, 4'000);
  EXPECT_EQ(decode_group_metadata(plain).value().members.at(1).silent_ms, 0);
  const std::string silent = encode_group_metadata(terms);
  terms.restored_as = "owls";
  EXPECT_TRUE(encode_group_metadata(terms).starts_with(silent));
  EXPECT_EQ(decode_group_metadata(encode_group_metadata(terms)).value().restored_as, "owls");
}

}  // namespace
}  // namespace bellwether::kafka::group_metadata_test
