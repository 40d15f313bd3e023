#include "node/joining/contact.hpp"

#include <gtest/gtest.h>

#include "base/random_name.hpp"
#include "node/joining/observation.hpp"

namespace bellwether::node::contact_test {
namespace {

using namespace std::chrono_literals;

TEST(Contacts, ARehearsalIgnoresItsOriginalAtTheDefaultAddress) {
  EXPECT_EQ(on_contact(Relation::former, Encounter::at_default_clusterip), Reaction());
  EXPECT_EQ(on_contact(Relation::successor, Encounter::at_default_clusterip),
            Reaction{.notes_successor = true});
  EXPECT_TRUE(on_contact(Relation::unrelated, Encounter::at_default_clusterip).reports);
}

TEST(Contacts, AReportEndsWhenTheAddressJoinsOrTenMinutesAfterTheLastContact) {
  RecentContacts contacts;
  const RecentContacts::Clock::time_point now;
  EXPECT_TRUE(contacts.add({"crows", {}, "name:1", "a:1"}, now));
  EXPECT_FALSE(contacts.add({"crows", {}, "b:1", "b:1"}, now));
  EXPECT_FALSE(contacts.add({"crows", {}, "b:1", "b:1"}, now + 5min));
  EXPECT_EQ(contacts.addresses(now + 9min), "b:1, name:1");
  contacts.on_member_at("a:1");
  EXPECT_EQ(contacts.addresses(now + 9min), "b:1");
  EXPECT_EQ(contacts.addresses(now + 14min), "b:1");
  EXPECT_EQ(contacts.addresses(now + 15min), "");
}

TEST(Contacts, AForeignClusterIsUsedUnlessItsStatusShowsOtherwise) {
  const auto is_used = [](std::uint32_t level, Offset next_offset, bool says_unused) {
    Inquiry::Finding other{"a:1", {}};
    other.status.cluster = random_name();
    other.status.level = level;
    other.status.next_offset = next_offset;
    other.status.is_unused = says_unused;
    return observe({"owls", {}, false, {}, {"a:1"}, false}, {other}).seen.is_foreign_used;
  };
  EXPECT_FALSE(is_used(12, 0, true));
  EXPECT_TRUE(is_used(12, 0, false));
  // These statuses come from older releases.
  EXPECT_FALSE(is_used(1, 0, false));
  EXPECT_TRUE(is_used(1, 1, false));
  EXPECT_TRUE(is_used(2, 0, false));
  EXPECT_TRUE(is_used(0, 0, false));
}

// A lone node once met a node with --dev at its --clusterip, and refused every later start.
TEST(Contacts, ATemporaryClusterIsNeitherForeignNorAClaimant) {
  for (const bool is_dev : {false, true}) {
    Inquiry::Finding other{"a:1", {}};
    other.status.cluster = is_dev ? temporary_cluster_id() : random_name();
    other.status.id = NodeId{1};
    MemberStatus& self = other.status.members.emplace_back();
    self.id = other.status.id;
    self.vote = true;
    EXPECT_EQ(other.status.cluster.size(), 32U);
    EXPECT_EQ(observe({"owls", {}, false, {}, {"a:1"}, false}, {other}).foreign.empty(), is_dev);
    EXPECT_NE(may_claim(other.status), is_dev);
  }
}

}  // namespace
}  // namespace bellwether::node::contact_test
