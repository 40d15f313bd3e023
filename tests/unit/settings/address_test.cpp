#include "settings/address.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

namespace bellwether::settings::address_test {
namespace {

using testing::HasSubstr;

// The members as programs pass them on, or what is wrong.
std::string members(std::string_view text) {
  const auto read = read_members(text);
  if (!read) return read.error().what;
  std::string listed;
  for (const Address& member : *read) listed += (listed.empty() ? "" : " ") + transport::to_string(member);
  return listed;
}

TEST(MembersAsTyped, AreUnderstood) {
  const struct {
    const char* typed;
    const char* means;
  } rows[] = {
      {"127.0.0.1:8002", "127.0.0.1:8002"},
      {"  127.0.0.1:8002\t", "127.0.0.1:8002"},
      {"\u00a0owl:8002\u00a0", "owl:8002"},
      {"\"owl:8002\"", "owl:8002"},
      {"“owl:8002”", "owl:8002"},
      {"owl", "owl:8001"},
      {"8002", "127.0.0.1:8002"},
      {":8002", "127.0.0.1:8002"},
      {"owl:08002", "owl:8002"},
      {"http://127.0.0.1:8001", "127.0.0.1:8001"},
      {"http://127.0.0.1:8001/", "127.0.0.1:8001"},
      {"HTTP://owl:8003/v1/messages?from=1", "owl:8003"},
      {"tcp://10.0.0.7:8001", "10.0.0.7:8001"},
      {"http://[::1]:8001/", "[::1]:8001"},
      {"owl:8003/", "owl:8003"},
      {"a:1,b:2", "a:1 b:2"},
      {"a:1, b:2", "a:1 b:2"},
      {"a:1 b:2 ", "a:1 b:2"},
      {"a:1,,b:2,", "a:1 b:2"},
      {"http://a:1,http://b:2", "a:1 b:2"},
      {"[::1]", "[::1]:8001"},
      {"[::1]:8002", "[::1]:8002"},
      {"::1", "[::1]:8001"},
      {"fe80::1%eth0", "[fe80::1%eth0]:8001"},
      {"2001:db8:0:0:0:0:0:1:8002", "[2001:db8:0:0:0:0:0:1]:8002"},
      {"https://owl:8002/v1/status", "owl:8002"},
      {"0.0.0.0:8001", "127.0.0.1:8001"},
      {"[::]:8001", "[::1]:8001"},
  };
  for (const auto& row : rows) EXPECT_EQ(members(row.typed), row.means) << row.typed;
}

TEST(MembersAsTyped, AreRefusedWithTheCure) {
  const struct {
    const char* typed;
    const char* says;
  } rows[] = {
      {"", "(nothing) is not an address; write HOST:PORT"},
      {" , ", "(nothing) is not an address"},
      {"::1:8001", "'::1:8001' can be read in two ways: write [::1]:8001 or [::1:8001]:8001"},
      {"http://owl", "names no port, and that of HTTP is 80 or 443: write HOST:PORT"},
      {"https://owl", "names no port"},
      {"ftp://owl:8001", "is not a node's address"},
      {"owl:99999", "a port from 1 to 65535"},
      {"owl:0", "a port from 1 to 65535"},
      {"owl:-1", "a port from 1 to 65535"},
      {"owl:", "HOST:PORT"},
      {"[]:80", "HOST:PORT"},
      {"[owl:80", "has no host name"},
      {"a:1:2", "HOST:PORT"},
      {"010.0.0.1:8001", "without leading zeros"},
      {"127.1:8001", "four numbers"},
      {"300.1.1.1:8001", "from 0 to 255"},
      {"--json", "has no host name"},
      {"me@owl:8001", "has no host name"},
  };
  for (const auto& row : rows) EXPECT_THAT(members(row.typed), HasSubstr(row.says)) << row.typed;
}

TEST(AddressAsTyped, IsOneAndHasWhatItMayNotLack) {
  EXPECT_EQ(read_address("owl", {"", 9})->port, 9);
  EXPECT_THAT(read_address("8002", {"", 9}).error().what, HasSubstr("has no IP address"));
  EXPECT_THAT(read_address("owl", {}).error().what, HasSubstr("HOST:PORT"));
  EXPECT_THAT(read_address("a:1,b:2", {"", 9}).error().what, HasSubstr("more than one address"));
}

}  // namespace
}  // namespace bellwether::settings::address_test
