#include "api/etcd/json.hpp"

#include <etcd.pb.h>
#include <gtest/gtest.h>

namespace bellwether::etcd::json_test {
namespace {

TEST(EtcdJson, SplitsABodyIntoItsMessages) {
  const auto texts = split(R"( {"a":"}{\"" } {"b":[{}]}
 {"c":1)");
  ASSERT_EQ(texts.size(), 3U);
  EXPECT_EQ(texts[0], R"({"a":"}{\"" })");
  EXPECT_EQ(texts[1], R"({"b":[{}]})");
  EXPECT_EQ(texts[2], R"({"c":1)");
  EXPECT_TRUE(split(" \n").empty());
  EXPECT_EQ(split("}").size(), 1U);
}

TEST(EtcdJson, KeepsAll64Bits) {
  etcdserverpb::LeaseGrantRequest request;
  ASSERT_TRUE(request.ParseFromString(
      *message_of(R"({"ID":9223372036854775807,"TTL":"30"})", "etcdserverpb.LeaseGrantRequest")));
  EXPECT_EQ(request.id(), 9223372036854775807);
  EXPECT_EQ(request.ttl(), 30);
  EXPECT_EQ(json_of(request.SerializeAsString(), "etcdserverpb.LeaseGrantRequest"),
            R"({"TTL":"30","ID":"9223372036854775807"})");
}

TEST(EtcdJson, KeepsAnyBytes) {
  etcdserverpb::PutRequest request;
  for (int byte = 0; byte < 256; ++byte) request.mutable_key()->push_back(static_cast<char>(byte));
  const std::string json = json_of(request.SerializeAsString(), "etcdserverpb.PutRequest");
  EXPECT_EQ(*message_of(json, "etcdserverpb.PutRequest"), request.SerializeAsString());
}

TEST(EtcdJson, OfALongMessageComesInPieces) {
  etcdserverpb::RangeResponse response;
  response.mutable_header()->set_revision(7);
  for (int i = 0; i < 20'000; ++i) {
    auto& one = *response.add_kvs();
    one.set_key("key " + std::to_string(i));
    if (i % 3 > 0) one.set_value(std::string(static_cast<std::size_t>(i % 100), '['));
  }
  const std::string type = "etcdserverpb.RangeResponse";
  for (const bool has_count : {false, true}) {
    if (has_count) response.set_count(20'000);
    const std::string message = response.SerializeAsString();
    LongJson json(message, type, 128 * 1024);
    std::string all;
    int pieces = 0;
    for (; !json.is_over(); ++pieces) all += json.next();
    EXPECT_GT(pieces, 2);
    EXPECT_TRUE(all == json_of(message, type)) << all.substr(0, 300);
  }
}

}  // namespace
}  // namespace bellwether::etcd::json_test
