#include "node/report/floor.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <cstdint>
#include <string>

#include "base/version.hpp"
#include "node/joining/start_check.hpp"
#include "node/links/hello_check.hpp"

namespace bellwether::node::floor_test {
namespace {

using testing::HasSubstr;

Inquiry::Finding member(std::uint32_t id, MemberRole role, const std::string& version) {
  Inquiry::Finding finding{.address = "a:" + std::to_string(id), .status = {}};
  finding.status.cluster = "owls";
  finding.status.id = NodeId{id};
  finding.status.role = role;
  MemberStatus& self = finding.status.members.emplace_back();
  self.id = NodeId{id};
  self.version = version;
  return finding;
}

TEST(Floor, TheVersionInAStatusTellsWhetherItsSenderIsBelowIt) {
  for (const char* version : {"", "0.1.0", "0.3.0 (commit 2b311abe)", "0.3.10"})
    EXPECT_TRUE(is_below_floor(member(1, MemberRole::leader, version).status)) << version;
  for (const char* version : {"0.4.0 (commit 13738b63)", "0.4.0", "0.10.0", "1.0.0"})
    EXPECT_FALSE(is_below_floor(member(1, MemberRole::leader, version).status)) << version;
  EXPECT_FALSE(is_below_floor(member(1, MemberRole::leader, version_with_commit()).status));
  EXPECT_FALSE(is_below_floor(StatusAnswer()));
}

TEST(Floor, AStartingNodeExitsOnlyIfALeaderOfItsClusterIsBelowIt) {
  const auto old_leader = member(1, MemberRole::leader, "0.3.0");
  const auto old_follower = member(2, MemberRole::follower, "0.3.0");
  EXPECT_THAT(why_not_to_follow("owls", {}, {old_follower, old_leader}).value_or(""),
              testing::AllOf(HasSubstr("node 1 (a:1)"), HasSubstr("to 0.4.0 (commit 13738b63) first"),
                             HasSubstr("or stop all nodes")));
  EXPECT_FALSE(why_not_to_follow("owls", {}, {old_follower}));
  EXPECT_FALSE(why_not_to_follow("larks", {}, {old_leader}));
}

TEST(Floor, AnOldNodeThatBelievesThatItLeadsStopsNobodyBesideAnUpgradedLeader) {
  const auto old_leader = member(1, MemberRole::leader, "0.3.0");
  const auto leader = member(2, MemberRole::leader, "0.4.0");
  EXPECT_FALSE(why_not_to_follow("owls", {}, {old_leader, leader}));
  EXPECT_FALSE(why_not_to_follow("owls", {}, {leader, old_leader}));
}

// The upgraded majority has elected leaders of its own, and now starts again one by one, as after a power cut.
TEST(Floor, AnOldLeaderThatWasDeposedStopsNobody) {
  auto old_leader = member(1, MemberRole::leader, "0.3.0");
  old_leader.status.ballot = {.round = 2, .priority = 0, .id = NodeId{1}};
  EXPECT_FALSE(why_not_to_follow("owls", {.round = 3, .priority = 0, .id = NodeId{2}}, {old_leader}));
  // The leader of two voters has no majority either while the other one restarts.
  EXPECT_TRUE(why_not_to_follow("owls", old_leader.status.ballot, {old_leader}));
}

TEST(Floor, TheRefusalOfAnOldProgramIsToldFromThatOfThisRelease) {
  ErrorAnswer old;
  old.code = ErrorCode::version;
  old.message = "this node speaks versions 1 to 10 of the members' protocol only";
  EXPECT_TRUE(is_from_below_floor(old));
  Hello future;
  future.version_min = future.version_max = version_max + 1;
  EXPECT_FALSE(is_from_below_floor(refusal_of(future, OwnName(), state::State()).value()));
}

TEST(Floor, TheLogNamesARefusedProgramOnlyNowAndThenAndNotEveryOneOfAFlood) {
  RefusedPrograms programs;
  const RefusedPrograms::Clock::time_point now;
  for (std::size_t i = 0; i < RefusedPrograms::addresses_max; ++i) {
    EXPECT_TRUE(programs.note("a:" + std::to_string(i), now));
    EXPECT_FALSE(programs.note("a:" + std::to_string(i), now + RefusedPrograms::quiet_for / 2));
  }
  EXPECT_FALSE(programs.note("b:1", now));
  EXPECT_TRUE(programs.note("a:0", now + RefusedPrograms::quiet_for));
}

}  // namespace
}  // namespace bellwether::node::floor_test
