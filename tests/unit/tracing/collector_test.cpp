#include "tracing/collector.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace bellwether::tracing::collector_test {
namespace {

using testing::HasSubstr;
using testing::Not;

TEST(Collector, IsNamedByItsBaseOrByTheWholePath) {
  for (const char* url :
       {"http://otel:4318", "http://otel:4318/", "http://otel:4318/v1/traces", "http://otel:4318/v1/traces/"})
    EXPECT_EQ(read_collector(url).value().text(), "http://otel:4318/v1/traces");
  EXPECT_EQ(read_collector("https://otel/otlp").value().text(), "https://otel/otlp/v1/traces");
}

TEST(Collector, HasThePortOfItsSchemeUnlessItNamesOne) {
  EXPECT_EQ(to_string(read_collector("http://otel").value().address), "otel:80");
  EXPECT_EQ(to_string(read_collector("https://[::1]").value().address), "[::1]:443");
  EXPECT_EQ(to_string(read_collector("https://[::1]:4318/a").value().address), "[::1]:4318");
}

TEST(Collector, AWrongUrlIsRefusedWithoutItsPassword) {
  for (const char* url :
       {"otel:4318", "grpc://otel", "http://", "http:///v1/traces", "http://otel:99999", "http://otel/a b",
        "http://otel/a\r\nb", "http://otel?key=sesame", "http://me:sesame@otel", "http://me:sesame/a@otel"}) {
    const auto read = read_collector(url);
    ASSERT_FALSE(read) << url;
    EXPECT_THAT(read.error().what, Not(HasSubstr("sesame")));
  }
}

TEST(Collector, HeadersAreLinesOfAFile) {
  EXPECT_EQ(read_headers("# for the tenant\nX-Scope-OrgID: shop\r\n\nAuthorization: Basic YTpi==").value(),
            "X-Scope-OrgID: shop\r\nAuthorization: Basic YTpi==\r\n");
  for (const char* text : {"\nsesame", "\nkey=a:sesame", "\n: sesame", "\nA: ses\rame"})
    EXPECT_EQ(read_headers(text).error().what, "line 2 is not a header: write NAME: VALUE");
  EXPECT_THAT(read_headers_file("no/such/file").error().what, HasSubstr("No such file"));
  EXPECT_THAT(read_headers_file("docs").error().what, HasSubstr("directory"));
}

}  // namespace
}  // namespace bellwether::tracing::collector_test
