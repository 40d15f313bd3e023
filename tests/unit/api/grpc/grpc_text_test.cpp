#include "api/grpc/grpc_text.hpp"

#include <gtest/gtest.h>

namespace bellwether::grpc::grpc_text_test {
namespace {

using namespace std::chrono_literals;

TEST(GrpcText, ReadsTimeouts) {
  EXPECT_EQ(read_timeout("997320u"), 997320us);
  EXPECT_EQ(read_timeout("5S"), 5s);
  EXPECT_EQ(read_timeout("2M"), 2min);
  EXPECT_EQ(read_timeout("100m"), 100ms);
  EXPECT_EQ(read_timeout("1H"), 1h);
  EXPECT_EQ(read_timeout("0n"), 0ns);
  EXPECT_GT(read_timeout("99999999H"), 100h);  // a number of nanoseconds that does not fit
  for (const char* wrong : {"", "5", "S", "5s", "-5S", "+5S", " 5S", "5 S", "999999999S", "5SS"})
    EXPECT_EQ(read_timeout(wrong), std::nullopt) << wrong;
}

TEST(GrpcText, KnowsWhoseMessagesAreProtobufs) {
  for (const char* type : {"application/grpc", "application/grpc+proto", "application/grpc;charset=utf-8"})
    EXPECT_TRUE(is_grpc(type)) << type;
  for (const char* type :
       {"", "application/grpc-web", "application/grpc+json", "application/json", "application/grp"})
    EXPECT_FALSE(is_grpc(type)) << type;
}

TEST(GrpcText, EncodesWhatIsNoPrintableAscii) {
  EXPECT_EQ(percent_encoded("etcdserver: no leader"), "etcdserver: no leader");
  EXPECT_EQ(percent_encoded("100% dä\n"), "100%25 d%C3%A4%0A");
}

TEST(GrpcText, NamesAndNumbersBelongTogether) {
  EXPECT_EQ(number_of(Code::unauthenticated), "16");
  EXPECT_EQ(name_of(Code::unauthenticated), "UNAUTHENTICATED");
  EXPECT_EQ(number_of(Code::not_found), "5");
  EXPECT_EQ(name_of(Code::not_found), "NOT_FOUND");
}

}  // namespace
}  // namespace bellwether::grpc::grpc_text_test
