// Which addresses a client can have this process connect to. Nothing here connects.
#include "transport/reach.hpp"

#include <gtest/gtest.h>

namespace bellwether::transport {
namespace {

// Addresses for documentation (RFC 5737, RFC 3849): no machine has them.
constexpr const char* elsewhere = "192.0.2.1";

bool reaches(const char* address, Reach reach, const char* client) {
  return why_out_of_reach(asio::ip::make_address(address), reach, asio::ip::make_address(client)).empty();
}

TEST(Reach, LoopbackIsOfThisMachineAndADocumentationAddressIsNot) {
  for (const char* own : {"127.0.0.1", "127.0.1.1", "::1"})
    EXPECT_TRUE(is_of_this_machine(asio::ip::make_address(own))) << own;
  EXPECT_FALSE(is_of_this_machine(asio::ip::make_address(elsewhere)));
}

TEST(Reach, OwnIsTheMachineOfTheClient) {
  EXPECT_TRUE(reaches(elsewhere, Reach::own, elsewhere));
  EXPECT_TRUE(reaches("::ffff:192.0.2.1", Reach::own, elsewhere)) << "the same address in another form";
  EXPECT_FALSE(reaches("192.0.2.2", Reach::own, elsewhere));
  EXPECT_FALSE(reaches("127.0.0.1", Reach::own, elsewhere)) << "that is this machine, and not the client's";
  EXPECT_FALSE(reaches("0.0.0.0", Reach::own, elsewhere));
  EXPECT_TRUE(reaches("127.0.0.1", Reach::own, "::1"));
  EXPECT_FALSE(reaches(elsewhere, Reach::own, "127.0.0.1"));
}

TEST(Reach, LocalIsAnyHostOnlyForAClientOnThisMachine) {
  EXPECT_TRUE(reaches(elsewhere, Reach::local, "127.0.0.1"));
  EXPECT_TRUE(reaches(elsewhere, Reach::local, elsewhere));
  EXPECT_FALSE(reaches("192.0.2.2", Reach::local, elsewhere));
  EXPECT_FALSE(reaches("127.0.0.1", Reach::local, elsewhere));
  EXPECT_FALSE(reaches("169.254.1.1", Reach::local, "127.0.0.1"));
}

TEST(Reach, LinkLocalAddressesAreNeverReached) {
  for (const char* address : {"169.254.1.1", "::ffff:169.254.1.1", "fe80::1"}) {
    EXPECT_FALSE(reaches(address, Reach::any, elsewhere)) << address;
    EXPECT_FALSE(reaches(address, Reach::own, address)) << address;
  }
  EXPECT_TRUE(reaches("2001:db8::1", Reach::any, elsewhere));
  EXPECT_FALSE(reaches(elsewhere, Reach::none, elsewhere));
}

}  // namespace
}  // namespace bellwether::transport
