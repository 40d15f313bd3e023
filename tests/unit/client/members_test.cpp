#include "client/members.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace bellwether::client::members_test {
namespace {

using testing::ElementsAre;

TEST(Members, TheNamedMembersAreAskedInTheirOrder) {
  EXPECT_THAT(Members({"a:1", "b:1", "a:1"}).candidates(), ElementsAre("a:1", "b:1"));
}

TEST(Members, TheLeaderIsAskedFirst) {
  Members members({"a:1", "b:1"});
  members.learn_leader("c:1");
  EXPECT_THAT(members.candidates(), ElementsAre("c:1", "a:1", "b:1"));
}

TEST(Members, WhoDidNotAnswerIsAskedLast) {
  Members members({"a:1", "b:1", "c:1"});
  members.doubt("a:1");
  EXPECT_THAT(members.candidates(), ElementsAre("b:1", "c:1", "a:1"));
}

TEST(Members, WhoLeftTheClusterIsForgottenButNotWhomTheUserNamed) {
  Members members({"a:1"});
  members.learn("gone:1");
  members.learn_all({"b:1", "c:1"});
  EXPECT_THAT(members.candidates(), ElementsAre("a:1", "b:1", "c:1"));
}

TEST(Members, ProvenRoutesReplaceTheAdvertisedAddressesInEveryCopy) {
  Members members({"gate:1"});
  Members copy = members;
  copy.use({{{"a:1", "gate:1"}, {"b:1", "gate:2"}}, true, ""});
  members.learn_all({"a:1", "b:1"});
  members.learn_leader("b:1");
  EXPECT_THAT(members.candidates(), testing::ElementsAre("gate:2", "gate:1"));
}

TEST(Members, EveryCopyExpectsTheSameClusterWhateverTheRoutes) {
  Members members({"tunnel:1"});
  Members(members).expect_cluster("owls");
  members.use({});
  EXPECT_EQ(members.cluster(), "owls");
}

TEST(Members, AdvertisedAddressesStayAfterRoutesThatAreNotProven) {
  Members members({"alias:1"});
  members.use({{{"a:1", "gate:1"}}, false, ""});
  members.learn_all({"a:1"});
  EXPECT_THAT(members.candidates(), testing::ElementsAre("alias:1", "gate:1", "a:1"));
}

}  // namespace
}  // namespace bellwether::client::members_test
