#include "api/native/calls.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "api/http/response.hpp"
#include "api/native/elections_text.hpp"
#include "fixture.hpp"

namespace bellwether::http::calls_test {
namespace {

using testing::AllOf;
using testing::HasSubstr;
using testing::Not;

std::string text_of(const Response& response, const Manner& manner) {
  const EncodedResponse encoded = encode(response, manner, 0);
  return encoded.head + encoded.body;
}

Request request_of(Method method, std::string target) {
  Request request;
  request.method = method;
  request.target = std::move(target);
  return request;
}

int refused(Method method, const std::string& target) {
  const auto request = request_of(method, target);
  const auto found = native_routes().resolve(request);
  return std::holds_alternative<Refusal>(found) ? std::get<Refusal>(found).status : 0;
}

std::string allowed_by_options(const std::string& target) {
  const auto request = request_of(Method::options, target);
  const Route* route = std::get<const Route*>(native_routes().resolve(request));
  FakeService service;
  return std::get<Route::AtOnce>(route->handler)(target_of(request), service).allowed;
}

TEST(Calls, AreTakenByMethodAndPathWithoutTheQuery) {
  const auto request = request_of(Method::get, "/readyz?verbose");
  const auto found = native_routes().resolve(request);
  ASSERT_TRUE(std::holds_alternative<const Route*>(found));
  EXPECT_EQ(std::get<const Route*>(found)->path, "/readyz");
  EXPECT_EQ(target_of(request).query, "verbose");
  EXPECT_EQ(refused(Method::head, "/v1/status"), 0);
  EXPECT_EQ(refused(Method::get, "http://here:8001/v1/status"), 0);
}

TEST(Calls, WhatIsNotThereIs404AndAWrongMethod405WithTheRightOnes) {
  EXPECT_EQ(refused(Method::get, "/nothing"), 404);
  EXPECT_EQ(refused(Method::get, "/dashboard/"), 0);  // looked up when it is answered
  EXPECT_EQ(refused(Method::get, "/dashboard/a/b"), 404);
  EXPECT_EQ(refused(Method::get, "/v1/status/"), 404);
  EXPECT_EQ(refused(Method::get, "*"), 404);
  EXPECT_EQ(refused(Method::post, "/nothing"), 404);
  EXPECT_EQ(refused(Method::other, "/healthz"), 405);
  const auto request = request_of(Method::post, "/healthz");
  EXPECT_EQ(std::get<Refusal>(native_routes().resolve(request)).allowed, "GET, HEAD, OPTIONS");
}

TEST(Calls, OptionsSaysWhatAPathTakes) {
  for (const char* target : {"/v1/status", "/dashboard/main.js", "*"})
    EXPECT_THAT(allowed_by_options(target), HasSubstr("GET, HEAD, OPTIONS")) << target;
}

TEST(Calls, AreCountedUnderNamesThatNoClientChooses) {
  const auto step = [](Method method, const std::string& target) {
    return StepName::all()[std::get<const Route*>(native_routes().resolve(request_of(method, target)))
                               ->step.number()];
  };
  EXPECT_EQ(step(Method::head, "/dashboard/main.js"), "GET /dashboard/");
  EXPECT_EQ(step(Method::put, "/v1/messages?lines"), "POST /v1/messages");
  EXPECT_EQ(step(Method::options, "/v1/messages"), "HTTP");
}

// Whoever asks what a path takes is told of PUT, too, which is taken as POST.
TEST(Calls, PutIsNamedWherePostIs) {
  EXPECT_EQ(allowed_by_options("/v1/messages"), "POST, PUT, GET, HEAD, OPTIONS");
  const auto get = request_of(Method::get, "/api/v1/log");
  EXPECT_EQ(std::get<Refusal>(native_routes().resolve(get)).allowed, "POST, PUT, OPTIONS");
}

TEST(Response, SaysItsLengthEvenWhereTheBodyIsLeftOut) {
  Response response{200, "text/plain", "hello", {}};
  const std::string head =
      text_of(response, Manner{.has_body = false, .keeps_alive = true, .takes_chunks = true});
  EXPECT_EQ(head,
            "HTTP/1.1 200 OK\r\nDate: Thu, 01 Jan 1970 00:00:00 GMT\r\nContent-Type: text/plain\r\n"
            "Content-Length: 5\r\n\r\n");
}

TEST(Response, OfAPageTellsTheBrowserToLetItHaveNothingFromElsewhere) {
  Response response{200, "text/html", "<p>", {}};
  EXPECT_EQ(text_of(response, Manner{}).find("Content-Security-Policy"), std::string::npos);
  response.is_page = true;
  const std::string head = text_of(response, Manner{});
  EXPECT_THAT(head, testing::HasSubstr("Content-Security-Policy: default-src 'none'; script-src 'self'"));
  EXPECT_THAT(head, testing::HasSubstr("X-Content-Type-Options: nosniff\r\n"));
}

TEST(Elections, AreToldWithNullWhereNobodyLed) {
  std::vector<service::Service::Sighting> sightings;
  EXPECT_EQ(json_of(sightings), "{\"elections\":[]}\n");
  sightings.push_back({0, std::nullopt, Ballot{4, 0, NodeId{2}}});
  sightings.push_back({1'500, LeaderInfo{NodeId{2}, "127.0.0.1:8002"}, Ballot{4, 0, NodeId{2}}});
  EXPECT_EQ(json_of(sightings),
            "{\"elections\":[{\"time\":\"1970-01-01T00:00:00.000Z\",\"leader\":null,"
            "\"ballot\":{\"round\":4,\"priority\":0,\"id\":2}},"
            "{\"time\":\"1970-01-01T00:00:01.500Z\",\"leader\":{\"id\":2,\"address\":\"127.0.0.1:8002\"},"
            "\"ballot\":{\"round\":4,\"priority\":0,\"id\":2}}]}\n");
}

TEST(Response, ALongOneIsCompressedForWhoAsksForIt) {
  const Response longer{200, "text/plain", std::string(5'000, 'x'), {}};
  const Response shorter{200, "text/plain", std::string(500, 'x'), {}};
  Manner manner;
  EXPECT_THAT(text_of(longer, manner),
              AllOf(HasSubstr("Content-Length: 5000"), HasSubstr("Vary: Accept-Encoding\r\n"),
                    Not(HasSubstr("Content-Encoding"))));
  manner.gzip = true;
  const std::string text = text_of(longer, manner);
  EXPECT_THAT(text, AllOf(HasSubstr("Content-Encoding: gzip\r\n"), HasSubstr("Vary: Accept-Encoding\r\n"),
                          Not(HasSubstr("Content-Length: 5000"))));
  EXPECT_LT(text.size(), 500U);
  manner.has_body = false;  // the same head
  EXPECT_EQ(text_of(longer, manner), text.substr(0, text.find("\r\n\r\n") + 4));
  EXPECT_THAT(text_of(shorter, manner), AllOf(HasSubstr("Content-Length: 500"), Not(HasSubstr("gzip"))));
}

TEST(Response, OfWhatMayWorkSoonSaysWhen) {
  ErrorAnswer error;
  error.code = ErrorCode::no_leader;
  error.message = "nobody";
  const auto response = response_of(Packet(error));
  EXPECT_EQ(response.status, 503);
  EXPECT_EQ(response.body, "{\"code\":\"no-leader\",\"message\":\"nobody\"}\n");
  EXPECT_NE(text_of(response, Manner{}).find("Retry-After: 1\r\n"), std::string::npos);
}

}  // namespace
}  // namespace bellwether::http::calls_test
