#include "api/http/cross_site.hpp"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "fixture.hpp"

namespace bellwether::http::cross_site_test {
namespace {

using Headers = std::vector<Header>;

bool is_refused(Method method, Headers headers) {
  Request request;
  request.method = method;
  request.target = "/v1/messages";
  request.headers = std::move(headers);
  auto is_own_name = [](std::string_view host) { return host == "logs.example"; };
  const auto refusal = refuse_from_elsewhere(request, is_own_name);
  EXPECT_EQ(refusal ? refusal->status : 403, 403);
  return refusal.has_value();
}

bool posts(Headers headers) { return !is_refused(Method::post, std::move(headers)); }
bool gets(Headers headers) { return !is_refused(Method::get, std::move(headers)); }

const Header here{"host", "127.0.0.1:8001"};

TEST(CrossSite, ProgramsAreLetThroughByWhateverNameTheyAsk) {
  EXPECT_TRUE(posts({here}));
  EXPECT_TRUE(posts({{"host", "bellwether.svc.cluster.local"}, {"user-agent", "curl/8"}}));
  EXPECT_TRUE(posts({{"host", "x"}, {"user-agent", "Mozilla/5.0 WindowsPowerShell/5.1"}}));
  // As fetch() of Node.js asks.
  EXPECT_TRUE(posts({{"host", "svc.example"}, {"accept-language", "*"}, {"sec-fetch-mode", "cors"}}));
  // As fetch() of Deno does.
  EXPECT_TRUE(gets({{"host", "svc.example"}, {"accept-language", "*"}, {"accept-encoding", "gzip,br"}}));
  EXPECT_TRUE(gets({{"host", "svc.example"}, {"accept-language", "*"}}));
  EXPECT_TRUE(posts({}));  // HTTP/1.0
}

TEST(CrossSite, TheMembersOwnPageMayDoAll) {
  const Header own{"origin", "http://127.0.0.1:8001"};
  EXPECT_TRUE(posts({here, own, {"sec-fetch-site", "same-origin"}, {"sec-fetch-mode", "cors"}}));
  EXPECT_TRUE(posts({here, own}));  // over a plain network a browser says no more
  EXPECT_TRUE(posts({{"host", "logs.example"}, {"origin", "https://LOGS.example"}}));
  EXPECT_TRUE(gets({here, {"sec-fetch-site", "same-origin"}, {"sec-fetch-mode", "cors"}}));
  EXPECT_TRUE(gets({here, {"accept-language", "de"}}));
}

TEST(CrossSite, APageFromElsewhereMayNeitherPostNorReplaceNorDelete) {
  const Header foreign{"origin", "http://elsewhere.example"};
  for (const Method method : {Method::post, Method::other}) {
    EXPECT_TRUE(is_refused(method, {here, foreign, {"sec-fetch-site", "cross-site"}}));
    EXPECT_TRUE(is_refused(method, {here, {"sec-fetch-site", "cross-site"}}));
    EXPECT_TRUE(is_refused(method, {here, {"sec-fetch-site", "cross-site"}, {"sec-fetch-mode", "navigate"}}));
    EXPECT_TRUE(is_refused(method, {here, foreign}));
    EXPECT_TRUE(is_refused(method, {here, {"origin", "null"}}));  // a sandbox, or a page without a referrer
    EXPECT_TRUE(is_refused(method, {here, {"origin", ""}}));
  }
}

TEST(CrossSite, AnotherPortOrSubdomainIsElsewhere) {
  EXPECT_FALSE(posts({here, {"origin", "http://127.0.0.1:3000"}, {"sec-fetch-site", "same-site"}}));
  EXPECT_FALSE(posts({here, {"origin", "http://127.0.0.1:80010"}}));
  EXPECT_FALSE(posts({here, {"origin", "http://127.0.0.1"}}));
  EXPECT_FALSE(posts({here, {"sec-fetch-site", "same-site"}}));
  EXPECT_TRUE(posts({here, {"origin", "http://127.0.0.1:8001"}, {"sec-fetch-site", "same-site"}}));
}

TEST(CrossSite, APageFromElsewhereMayLinkHereAndReadNothing) {
  const Header cross{"sec-fetch-site", "cross-site"};
  EXPECT_TRUE(gets({here, cross, {"sec-fetch-mode", "navigate"}}));
  EXPECT_FALSE(gets({here, cross, {"sec-fetch-mode", "no-cors"}}));
  EXPECT_FALSE(gets({here, {"origin", "http://elsewhere.example"}}));
  EXPECT_FALSE(is_refused(Method::options, {here, {"origin", "http://elsewhere.example"}}));  // says no CORS
}

TEST(CrossSite, ANameThatNoMemberHasIsRebound) {
  const Header language{"accept-language", "en"};
  EXPECT_FALSE(gets({{"host", "rebound.example:8001"}, language}));
  EXPECT_FALSE(gets({{"host", "rebound.example:8001"}, {"sec-fetch-site", "same-origin"}}));
  EXPECT_FALSE(
      gets({{"host", "rebound.example"}, {"sec-fetch-site", "none"}, {"sec-fetch-mode", "navigate"}}));
  EXPECT_FALSE(posts({{"host", "rebound.example:8001"}, {"origin", "http://rebound.example:8001"}}));
  EXPECT_TRUE(is_refused(Method::options, {{"host", "rebound.example"}, language}));
  for (const char* close : {"127.0.0.1.rebound.example", "localhost.example", "xlocalhost",
                            "logs.example.com", "x.logs.example", "127.0.0.1@x", "a:b:c", ".."}) {
    EXPECT_FALSE(gets({{"host", close}, language})) << close;
  }
}

// fetch(url, {headers: {"Accept-Language": "*"}}), with a Range or without: the browser adds what it accepts itself.
TEST(CrossSite, APageThatAcceptsAnyLanguageIsNoProgram) {
  const Header host{"host", "rebound.example:8001"};
  const Header any{"accept-language", "*"};
  EXPECT_FALSE(gets({host, any, {"accept-encoding", "gzip, deflate"}}));
  EXPECT_FALSE(gets({host, any, {"accept-encoding", "identity"}, {"range", "bytes=0-"}}));
  EXPECT_FALSE(gets({host, any, {"accept-encoding", "identity;q=1, *;q=0"}}));
  EXPECT_FALSE(gets({host, {"accept-language", ""}, {"accept-encoding", "gzip, deflate"}}));
}

TEST(CrossSite, AddressesLocalhostAndTheMembersNamesAreNotRebound) {
  for (const char* host : {"127.0.0.1:8001", "10.0.0.7", "[::1]:8001", "[2001:db8::1]", "localhost:8001",
                           "LocalHost", "a.localhost:1", "localhost.", "logs.example:80", "logs.example."}) {
    EXPECT_TRUE(gets({{"host", host}, {"accept-language", "en"}})) << host;
  }
}

TEST_F(SessionTest, WhatAPageFromElsewhereSendsIsToldNoAndReachesNobody) {
  connect();
  const std::string head =
      "POST /v1/messages HTTP/1.1\r\nHost: 127.0.0.1:8001\r\nOrigin: http://elsewhere\r\n";
  send(head + "Content-Length: 5\r\n\r\nhello");
  ASSERT_TRUE(wait_for("}\n"));
  EXPECT_EQ(count("HTTP/1.1 403 Forbidden\r\n"), 1U);
  EXPECT_EQ(count("\"code\":\"refused\""), 1U);
  send("POST /v1/producers HTTP/1.1\r\nHost: rebound.example\r\nOrigin: http://rebound.example\r\n\r\n");
  ASSERT_TRUE(wait_for("}\n", 2));
  send(head + "Content-Length: 5\r\nExpect: 100-continue\r\n\r\n");
  ASSERT_TRUE(wait_for_end());
  EXPECT_EQ(count("HTTP/1.1 403 Forbidden\r\n"), 3U);
  EXPECT_EQ(count("100 Continue"), 0U);
  EXPECT_TRUE(service.appended.empty());
  EXPECT_FALSE(service.on_answered);
  EXPECT_EQ(service.refused, (std::vector<ErrorCode>(3, ErrorCode::refused)));
}

TEST_F(SessionTest, NoAnswerSharesItselfWithPagesFromElsewhere) {
  connect();
  for (const char* line : {"OPTIONS /v1/messages", "GET /", "GET /v1/status", "OPTIONS *"}) {
    send(std::string(line) +
         " HTTP/1.1\r\nHost: 127.0.0.1\r\nOrigin: http://127.0.0.1\r\n"
         "Access-Control-Request-Method: POST\r\n\r\n");
  }
  ASSERT_TRUE(wait_for("HTTP/1.1 20", 4));
  EXPECT_EQ(count("Access-Control"), 0U);
}

}  // namespace
}  // namespace bellwether::http::cross_site_test
