#include "transport/client_hello.hpp"

#include <gtest/gtest.h>

#include <string>

namespace bellwether::transport::client_hello_test {
namespace {

std::string record(const std::string& content) {
  std::string text("\x16\x03\x01", 3);
  text += static_cast<char>(content.size() >> 8);
  text += static_cast<char>(content.size());
  return text + content;
}

std::string handshake(std::size_t size, char type = 1) {
  std::string text(1, type);
  for (int shift : {16, 8, 0}) text += static_cast<char>(size >> shift);
  return text + std::string(size, 'x');
}

TEST(ClientHello, IsWaitedForWithoutMoreLooksThanNeeded) {
  const std::string hello = record(handshake(500));
  EXPECT_EQ(bytes_to_client_hello(""), 9U);
  EXPECT_EQ(bytes_to_client_hello(hello.substr(0, 5)), 9U);
  EXPECT_EQ(bytes_to_client_hello(hello.substr(0, 9)), hello.size());
  EXPECT_EQ(bytes_to_client_hello(hello), hello.size());
}

TEST(ClientHello, MayComeInSeveralRecords) {
  const std::string whole = handshake(500);
  const std::string hello =
      record(whole.substr(0, 100)) + record(whole.substr(100, 200)) + record(whole.substr(300));
  std::size_t have = 0;
  while (have < hello.size()) {
    const auto needed = bytes_to_client_hello(hello.substr(0, have));
    ASSERT_TRUE(needed);
    ASSERT_GT(*needed, have);
    have = *needed;
  }
  EXPECT_EQ(have, hello.size());
}

TEST(ClientHello, IsRefusedIfItIsSomethingElseOrTooLong) {
  EXPECT_FALSE(bytes_to_client_hello("GET / HTTP/1.1"));
  EXPECT_FALSE(bytes_to_client_hello(record(handshake(500, 2))));
  EXPECT_FALSE(bytes_to_client_hello(std::string("\x16\x03\x01\x40\x00\x01\x00\x40\x00", 9)));
  EXPECT_FALSE(bytes_to_client_hello(record(handshake(10) + "more")));
  std::string in_crumbs;
  for (const char byte : handshake(500)) in_crumbs += record(std::string(1, byte));
  EXPECT_FALSE(bytes_to_client_hello(in_crumbs));
}

}  // namespace
}  // namespace bellwether::transport::client_hello_test
