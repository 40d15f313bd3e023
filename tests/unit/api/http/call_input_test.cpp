// Our own API refuses what it does not apply. tests/cluster/topics/unapplied_input_test.py tries every call at a node.
#include "api/http/call_input.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <variant>

#include "api/native/calls.hpp"
#include "api/native/topics/group_bodies.hpp"
#include "protocol/entry_fields.hpp"

namespace bellwether::http::call_input_test {
namespace {

using testing::HasSubstr;
using testing::StartsWith;

// Returns the message and the hint of the refusal, or an empty text.
std::string refusal_of(Method method, const std::string& target, std::string_view body = {},
                       bool is_of_front_end = false) {
  Request request;
  request.method = method;
  request.target = target;
  FieldWriter message;
  message.put_long(body);
  request.message = Bytes::of(message.take());
  const auto resolved = native_routes().resolve_checked(request, is_of_front_end);
  const auto* refusal = std::get_if<Refusal>(&resolved);
  if (refusal == nullptr) return {};
  EXPECT_EQ(refusal->status, 400) << target;
  return refusal->why.message + "; " + refusal->why.hint;
}

TEST(CallInput, AParameterOfAnotherCallIsRefused) {
  EXPECT_EQ(refusal_of(Method::remove, "/v1/topics/orders/records?key=customer-7"),
            R"(this call takes no parameter "key"; it can only delete all messages of the topic)");
  EXPECT_THAT(refusal_of(Method::put, "/v1/groups/billing/orders?partition=0", "{}"),
              HasSubstr("send partition as a field of the JSON body"));
  EXPECT_THAT(refusal_of(Method::post, "/v1/topics/jobs/messages?delay=24h", "job"),
              HasSubstr("it takes lines, partition, key"));
  EXPECT_THAT(refusal_of(Method::head, "/v1/status?=1"), HasSubstr("send no query"));
}

TEST(CallInput, TheNearestNameIsSuggested) {
  for (const char* typed : {"ofset=1", "Offset=1", "offsets=1", "limit=1&offest=2"})
    EXPECT_THAT(refusal_of(Method::get, std::string("/v1/messages?") + typed),
                HasSubstr("did you mean offset?"));
  EXPECT_THAT(refusal_of(Method::get, "/v1/topics/a/messages?part=1"), HasSubstr("did you mean partition?"));
  EXPECT_THAT(refusal_of(Method::get, "/v1/topics/a/messages?reader=b"), HasSubstr("did you mean group?"));
  EXPECT_EQ(read_offset_reset(R"({"offset":1,"partiton":0})", 0).error().why.hint, "did you mean partition?");
}

TEST(CallInput, OnlyTheCacheBreakerAndEmptyItemsAreIgnored) {
  for (const char* query : {"", "_=1700000000", "_=1&_=2", "&&", "limit=3&", "follow&_"})
    EXPECT_EQ(refusal_of(Method::get, std::string("/v1/messages?") + query), "") << query;
}

TEST(CallInput, ARepeatedParameterIsRefused) {
  for (const char* query : {"key=a&key=b", "key&key", "key=&limit=1&key=b"})
    EXPECT_THAT(refusal_of(Method::get, std::string("/v1/topics/a/messages?") + query),
                StartsWith("key is repeated"));
}

TEST(CallInput, AFlagIsTrueOrFalse) {
  EXPECT_THAT(refusal_of(Method::get, "/v1/messages?follow=perhaps"),
              StartsWith("follow has to be true or false"));
  EXPECT_THAT(refusal_of(Method::get, "/v1/groups/a?jobs=10"), StartsWith("jobs has to be true or false"));
}

TEST(CallInput, ACallWithoutABodyTakesOnlyAnEmptyOne) {
  for (const char* body : {"", "{}", "null", "{ }\r\n"})
    EXPECT_EQ(refusal_of(Method::remove, "/v1/topics/a/records", body), "") << body;
  for (const char* body : {R"({"before":10})", "before=10", "[]", "{", "{}{}", "0"})
    EXPECT_THAT(refusal_of(Method::remove, "/v1/topics/a/records", body),
                StartsWith("this call takes no body"));
  EXPECT_THAT(refusal_of(Method::post, "/v1/groups/a/b/take", R"({"limit":5})"),
              HasSubstr("its query takes limit, wait"));
}

TEST(CallInput, ARepeatedFieldIsRefused) {
  EXPECT_TRUE(read_offset_reset(R"({"offset":[1,2],"back":true})", 0));
  EXPECT_THAT(read_offset_reset(R"({"offset":1,"partition":0,"partition":1})", 0).error().why.message,
              HasSubstr("repeated"));
  EXPECT_TRUE(read_group_configs(R"({"configs":{}})"));
  EXPECT_THAT(
      read_topic_settings(R"({"configs":{"retention.ms":1,"retention.ms":2}})", "a").error().why.message,
      HasSubstr("repeated"));
}

TEST(CallInput, OtherServersClientsAndProbesSendWhatTheyLike) {
  for (const char* path : {"/", "/dashboard/main.js", "/healthz", "/readyz", "/metrics"})
    EXPECT_EQ(refusal_of(Method::get, std::string(path) + "?x=1&x=2", "body"), "") << path;
  EXPECT_EQ(refusal_of(Method::post, "/api/v1/log?x", "line"), "");
  EXPECT_EQ(refusal_of(Method::options, "/v1/topics?x"), "");
  for (const char* path : {"/v1/kv/a?x", "/v3/kv/range?x", "/subjects?x"})
    EXPECT_EQ(refusal_of(Method::get, path, "body", true), "") << path;
}

TEST(CallInput, OurCallsAtAFrontEndAreCheckedToo) {
  EXPECT_EQ(refusal_of(Method::get, "/v1/locks?limit=5&stale&pretty", {}, true), "");
  EXPECT_NE(refusal_of(Method::get, "/v1/locks?prefix=a", {}, true), "");
  EXPECT_NE(refusal_of(Method::remove, "/v1/hosts/web?service=a", {}, true), "");
}

}  // namespace
}  // namespace bellwether::http::call_input_test
