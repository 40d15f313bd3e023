// The limits of the JSON that clients send.
#include "fixture.hpp"

namespace bellwether::consul::bodies_test {
namespace {

using BodiesTest = FrontEndTest;

std::string list_of(const std::string& item, int count) {
  std::string list = "[" + item;
  for (int i = 1; i < count; ++i) list += "," + item;
  return list + "]";
}

// 8 MB of brackets took 3 s and 600 MB.
TEST_F(BodiesTest, EveryCallRefusesABodyThatIsTooDeep) {
  for (const char* path : {"/v1/txn", "/v1/session/create", "/v1/agent/service/register",
                           "/v1/agent/check/register", "/v1/agent/check/update/a"}) {
    EXPECT_EQ(put(path, std::string(65, '[')).status, 413) << path;
    EXPECT_EQ(put(path, std::string(64, '[')).status, 400) << path;
  }
}

TEST_F(BodiesTest, TooManyValuesAreRefused) {
  EXPECT_EQ(put("/v1/session/create", R"({"Other":)" + list_of("1", 8'190) + "}").status, 200);
  EXPECT_EQ(put("/v1/session/create", R"({"Other":)" + list_of("1", 8'191) + "}").status, 413);
  EXPECT_EQ(put("/v1/txn", "[" + list_of("1", 9'000) + "]").status, 413);
}

TEST_F(BodiesTest, AServiceHasAsManyTagsAsFit) {
  EXPECT_EQ(
      put("/v1/agent/service/register", R"({"Name":"web","Tags":)" + list_of("\"a\"", 10'000) + "}").status,
      200);
}

// Go writes `<` as six bytes, so this body has 3 MiB.
TEST_F(BodiesTest, TheLongestKeysMayBeEscaped) {
  std::string key;
  for (std::size_t i = 0; i < FrontEnd::key_bytes_max; ++i) key += "\\u003c";
  EXPECT_EQ(put("/v1/txn", list_of(R"({"KV":{"Verb":"set","Key":")" + key + "\"}}", 64)).status, 200);
}

}  // namespace
}  // namespace bellwether::consul::bodies_test
