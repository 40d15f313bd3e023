#include "ctl/cluster/member_choice.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace bellwether::ctl::member_choice_test {
namespace {

using testing::HasSubstr;

MemberStatus member(std::uint64_t id, const std::string& address, bool reachable) {
  MemberStatus status;
  status.id = NodeId{id};
  status.address = address;
  status.vote = true;
  status.reachable = reachable;
  return status;
}

// The nodes were started on the ports 8001 to 8004, and the one on 8003 joined before that on 8002, which is dead.
const std::vector<MemberStatus> members = {
    member(1, "127.0.0.1:8001", true), member(2, "127.0.0.1:8003", true), member(3, "127.0.0.1:8002", false),
    member(4, "127.0.0.1:8004", true)};

TEST(MemberChoice, TakesAnIdOrAnAddress) {
  EXPECT_EQ(NodeId{2}, choose_member(members, "2")->id);
  for (const char* word : {"127.0.0.1:8002", ":8002", "http://127.0.0.1:8002/"})
    EXPECT_EQ(NodeId{3}, choose_member(members, word)->id) << word;
  EXPECT_EQ(NodeId{1}, choose_member(members, "127.0.0.1")->id);
}

TEST(MemberChoice, NamesTheMemberWhosePortWasTakenForItsId) {
  EXPECT_THAT(choose_member(members, "8002").error().what,
              HasSubstr("the port of member 3 at 127.0.0.1:8002"));
  EXPECT_THAT(choose_member(members, "node9").error().what, HasSubstr("no member at node9:8001"));
}

TEST(MemberChoice, TakesANameThatOnlyOneMemberHas) {
  std::vector<MemberStatus> named = members;
  named[0].name = "web1";
  named[1].name = named[2].name = "web2";
  EXPECT_EQ(NodeId{1}, choose_member(named, "web1")->id);
  EXPECT_THAT(choose_member(named, "web2").error().what,
              HasSubstr("several members are called web2: 2 at 127.0.0.1:8003, 3 at 127.0.0.1:8002"));
}

TEST(MemberChoice, TheQuestionSaysWhoAnswersAndWhoDoesNot) {
  EXPECT_EQ(
      "Member 2 at 127.0.0.1:8003 answers, while others do not: 3 at 127.0.0.1:8002. Remove member 2, so "
      "that 3 voters remain?",
      question_before_removal(members, members[1]));
  EXPECT_EQ("Member 3 at 127.0.0.1:8002 does not answer. Remove member 3, so that 3 voters remain?",
            question_before_removal(members, members[2]));
}

}  // namespace
}  // namespace bellwether::ctl::member_choice_test
