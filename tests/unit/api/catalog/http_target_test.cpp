// The URLs, methods and headers of checks, as people write them.
#include "api/catalog/http_target.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace bellwether::catalog {
namespace {

using testing::HasSubstr;

TEST(HttpTarget, ReadsUrlsAsPeopleWriteThem) {
  struct Case {
    const char* url;
    const char* address;
    const char* path;
  };
  for (const Case& one :
       {Case{"http://web", "web:80", "/"}, Case{"http://web:8080/health?x=1#top", "web:8080", "/health?x=1"},
        Case{"http://[::1]/a", "[::1]:80", "/a"}, Case{"http://[::1]:81", "[::1]:81", "/"},
        Case{"https://web", "web:443", "/"}, Case{"http://web?x", "web:80", "/?x"}}) {
    const auto target = http_target_in(one.url);
    ASSERT_TRUE(target) << one.url << ": " << target.error();
    EXPECT_EQ(to_string(target->address), one.address);
    EXPECT_EQ(target->path, one.path);
  }
}

TEST(HttpTarget, SaysWhatIsWrongWithAUrl) {
  for (const char* url : {"ftp://web/", "web:80/health", "http://", "http://a b/", "http://a/\r\nX: 1",
                          "http://me:pw@web/", "http://web:99999/"}) {
    const auto target = http_target_in(url);
    ASSERT_FALSE(target) << url;
    EXPECT_THAT(target.error(), HasSubstr(url));
  }
}

Check check_of(const char* url) {
  Check check;
  check.kind = Check::Kind::http;
  check.target = url;
  check.method = "GET";
  return check;
}

TEST(HttpTarget, AHeaderCannotBeginAnotherOne) {
  Check check = check_of("http://web/");
  check.headers = {{"X-A", "1"}};
  EXPECT_EQ(why_not_possible(check), "");
  check.headers = {{"X-A", "1\r\nX-B: 2"}};
  EXPECT_THAT(why_not_possible(check), HasSubstr("X-A"));
  check.headers = {{"X A", "1"}};
  EXPECT_THAT(why_not_possible(check), HasSubstr("X A"));
  check.headers = {};
  check.method = "GET / HTTP/1.1\r\n";
  EXPECT_THAT(why_not_possible(check), HasSubstr("Method"));
}

TEST(HttpTarget, ALocationIsResolvedAgainstTheUrl) {
  const std::pair<const char*, const char*> cases[] = {{"/", "https://web/"},
                                                       {"/x/?to=a:b", "https://web/x/?to=a:b"},
                                                       {"x", "https://web/a/x"},
                                                       {"./x/..", "https://web/a/"},
                                                       {"../../x", "https://web/x"},
                                                       {"?r", "https://web/a/b?r"},
                                                       {"//other/x", "https://other/x"},
                                                       {"http://other", "http://other"}};
  for (const auto& [location, url] : cases)
    EXPECT_EQ(redirected(check_of("https://web/a/b?q=/"), 302, location).target, url);
}

TEST(HttpTarget, ARedirectTakesHeadersOnlyToTheSameHostAndTheBodyOnlyIfItAsks) {
  Check check = check_of("https://web/");
  check.method = "POST";
  check.headers = {{"Authorization", "secret"}};
  check.body = "ping";
  EXPECT_EQ(redirected(check, 307, "/"), check);
  EXPECT_EQ(redirected(check, 303, "/").method, "GET");
  EXPECT_EQ(redirected(check, 303, "/").body, "");
  for (const char* location : {"https://other/", "http://web/"})
    EXPECT_TRUE(redirected(check, 307, location).headers.empty()) << location;
}

TEST(HttpTarget, TheHostIsNamedAsInTheUrl) {
  EXPECT_THAT(http_request_of(check_of("http://web/a")), HasSubstr("\r\nHost: web\r\n"));
  EXPECT_THAT(http_request_of(check_of("http://web:81/a")), HasSubstr("\r\nHost: web:81\r\n"));
}

TEST(HttpTarget, HeadersOfTheCheckTakeThePlaceOfTheUsualOnes) {
  Check check = check_of("http://web/a");
  check.method = "POST";
  check.headers = {{"Host", "shop.example"}};
  check.body = "ping";
  EXPECT_EQ(http_request_of(check),
            "POST /a HTTP/1.1\r\nUser-Agent: Bellwether Health Check\r\nAccept: text/plain, text/*, */*\r\n"
            "Host: shop.example\r\nContent-Length: 4\r\nConnection: close\r\n\r\nping");
}

TEST(HttpTarget, APostHasTheLengthOfItsBodyEvenIfThatIsEmpty) {
  Check check;
  check.target = "http://web";
  check.method = "POST";
  check.headers = {{"content-length", "77"}};
  EXPECT_THAT(http_request_of(check), HasSubstr("\r\nContent-Length: 0\r\n"));
  EXPECT_THAT(http_request_of(check), testing::Not(HasSubstr("77")));
}

TEST(HttpTarget, ACarelessLocationIsFollowed) {
  const std::pair<const char*, const char*> cases[] = {{"/a b?c=d e%20f", "/a%20b?c=d%20e%20f"},
                                                       {"HTTP://WEB/Up", "/Up"},
                                                       {"Https://web/a/../b", "/b"},
                                                       {"/\xC3\xBC\r\n", "/%C3%BC%0D%0A"}};
  for (const auto& [location, path] : cases) {
    const auto target = http_target_in(redirected(check_of("http://web/"), 302, location).target);
    ASSERT_TRUE(target) << target.error();
    EXPECT_EQ(target->path, path);
  }
}

}  // namespace
}  // namespace bellwether::catalog
