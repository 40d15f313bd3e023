// What the calls for named logs and readers make of paths, queries and bodies. tests/cluster/topics/log_calls_test.py has their answers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "api/http/append_call.hpp"
#include "api/http/calls.hpp"
#include "api/http/message_query.hpp"
#include "api/http/message_text.hpp"
#include "api/http/topics/group_bodies.hpp"
#include "protocol/entry_fields.hpp"
#include "records/key_hash.hpp"
#include "records/unpacked.hpp"

namespace bellwether::http::topics_test {
namespace {

using testing::ElementsAre;
using testing::StartsWith;

Bytes with_length(std::string_view message) {
  FieldWriter out;
  out.put_long(message);
  return Bytes::of(out.take());
}

Request request_for(Method method, std::string target, std::string_view body = {}) {
  Request request;
  request.method = method;
  request.target = std::move(target);
  request.message = with_length(body);
  return request;
}

std::optional<ReadRequest> read_of(std::string_view query, const std::string& event_id = {}) {
  Request request;
  if (!event_id.empty()) request.headers = {{"accept", "text/event-stream"}, {"last-event-id", event_id}};
  const auto asked = read_log_query(request, "orders", query, 0);
  const auto* understood = std::get_if<MessageQuery>(&asked);
  return understood != nullptr ? understood->of_log : std::nullopt;
}

TEST(LogRoutes, AreCountedUnderNamesThatNoClientChooses) {
  const auto step = [](Method method, const std::string& target) {
    const auto found = resolve(request_for(method, target));
    if (const auto* refusal = std::get_if<Refusal>(&found))
      return std::to_string(refusal->status) + " " + refusal->allowed;
    return StepName::all()[std::get<const Route*>(found)->step.number()];
  };
  EXPECT_EQ(step(Method::put, "/v1/logs/messages"), "PUT /v1/logs/*");
  EXPECT_EQ(step(Method::put, "/v1/logs/messages/messages?lines"), "POST /v1/logs/*/messages");
  EXPECT_EQ(step(Method::remove, "/v1/readers/a%2Fb"), "DELETE /v1/readers/*");
  EXPECT_EQ(step(Method::put, "/v1/readers/billing/orders"), "PUT /v1/readers/*/*");
  EXPECT_EQ(step(Method::post, "/v1/logs/orders"), "405 DELETE, PUT, GET, HEAD, OPTIONS");
  EXPECT_EQ(step(Method::get, "/v1/logs/orders/messages/1"), "404 ");
}

TEST(LogPaths, HaveNamesThatArePercentEncoded) {
  const Request request = request_for(Method::put, "http://here/v1/readers/a%2Fb/or%64ers?x=/y");
  EXPECT_EQ(group_in_path(request).value(), "a/b");
  EXPECT_EQ(log_in_path(request).value(), "orders");
  EXPECT_EQ(log_in_path(request_for(Method::get, "/v1/logs/readers/messages")).value(), "readers");
  for (const char* path : {"/v1/logs/", "/v1/logs/%2E%2E", "/v1/logs/a%20b"})
    EXPECT_FALSE(log_in_path(request_for(Method::get, path))) << path;
  EXPECT_FALSE(reader_name_in(std::string(256, 'r')));
}

TEST(LogQuery, NamesOnePlaceAtMost) {
  EXPECT_FALSE(read_of("").value().from);
  EXPECT_THAT(read_of("from=18%2C5,0").value().offsets, ElementsAre(18, 5, 0));
  EXPECT_EQ(read_of("from=-10&part=255").value().from, (ReadFrom{ReadFrom::Kind::last, 10}));
  EXPECT_EQ(read_of("reader=a%20b").value().reader, "a b");
  for (const char* query : {"from=1&reader=a", "from=1,2&since=1h", "from=1,", "from=1,-1",
                            "reader=", "part=256", "part=", "raeder=a", "log_id=x"})
    EXPECT_FALSE(read_of(query)) << query;
}

TEST(LogEvents, HaveIdsFromWhichAnyMemberGoesOn) {
  StreamText text(true, {});
  EXPECT_EQ(text.of(ReadPlace{TopicId{7}, {18, 0, 0}}), ":\nid: 17,-1,-1@7\n\n");
  EXPECT_THAT(text.of(LogMessages{{{1, 0, 1, 0}}, {with_length("a")}}),
              StartsWith("id: 17,0,-1@7\ndata: {\"part\":1,\"offset\":0,"));
  const ReadRequest read = read_of("reader=billing", "17,0,-1@7").value();
  EXPECT_THAT(read.offsets, ElementsAre(18, 1, 0));
  EXPECT_EQ(read.log_id, TopicId{7});
  EXPECT_TRUE(read.reader.empty() && read.follow);
  for (const char* id : {"@7", "17@", "17,x@7", "18446744073709551615@7"})
    EXPECT_FALSE(read_of("", id)) << id;

  StreamText of_one_partition(true, {});
  of_one_partition.of(ReadPlace{TopicId{7}, {4}});
  EXPECT_THAT(of_one_partition.of(LogMessages{{{200, 4, 1, 0}}, {with_length("a")}}),
              StartsWith("id: 4@7\n"));
}

TEST(LogLines, ShowThatTheyLiveByBlanksButDoNotBeginWithOne) {
  StreamText text(false, {});
  EXPECT_EQ(text.of(ReadPlace{TopicId{7}, {0}}), "");
  EXPECT_EQ(text.of(ReadPlace{TopicId{7}, {0}}), " ");
}

TEST(LogAppend, GivesEachLineTheKeyAndLeavesAMessageWithoutOnePlain) {
  const auto append_of = [](std::string query) {
    return std::get<AppendRequest>(read_append(
        request_for(Method::post, "/v1/logs/orders/messages?" + query, "a\nb"), AppendCall::named_log));
  };
  const AppendRequest keyed = append_of("lines&key=k%00");
  ASSERT_TRUE(keyed.is_record_batch);
  const records::Unpacked batch(keyed.messages, keyed.count);
  const std::string_view key("k\0", 2);
  EXPECT_EQ(batch.message(1).key, key);
  EXPECT_EQ(batch.message(1).value, "b");
  EXPECT_EQ(keyed.to.hash.value(), records::hash_of_key(key));
  const AppendRequest plain = append_of("part=2");
  EXPECT_FALSE(plain.is_record_batch);
  EXPECT_EQ(plain.to.part, 2u);
}

TEST(LogAppend, OfAShortBodyIsLargeWorkIfEachLineGetsALongKey) {
  Request request = request_for(Method::post, "/v1/logs/orders/messages?lines&key=" + std::string(1000, 'k'),
                                std::string(1000, '\n'));
  EXPECT_FALSE(read_small_append(request, AppendCall::named_log));
}

TEST(LogSettings, LeaveOutWhatTheBodyLeavesOut) {
  EXPECT_FALSE(read_topic_settings("").value().parts);
  EXPECT_FALSE(read_topic_settings(R"({"parts":256})").value().retain_ms);
  EXPECT_EQ(read_topic_settings(R"({"retain":"7d"})").value().retain_ms, 604'800'000u);
  EXPECT_EQ(read_topic_settings(R"({"retain_ms":null})").value().retain_ms, 0u);
  for (const char* body :
       {"[]", "{", R"({"parts":0})", R"({"parts":257})", R"({"parts":"4"})", R"({"retain":7})",
        R"({"retain_ms":-1})", R"({"retain":"1h","retain_ms":1})", R"({"keep":"7d"})"})
    EXPECT_FALSE(read_topic_settings(body)) << body;
  EXPECT_EQ(read_topic_settings(std::string(20'000, ' ')).error().status, 413);
}

TEST(MoveOfAReader, NamesExactlyOnePlace) {
  EXPECT_THAT(read_offset_reset(R"({"next":18})", 0).value().offsets, ElementsAre(18));
  EXPECT_THAT(read_offset_reset(R"({"next":[18,0]})", 0).value().offsets, ElementsAre(18, 0));
  EXPECT_EQ(read_offset_reset(R"({"next":"start"})", 0).value().to, OffsetReset::To::start);
  EXPECT_EQ(read_offset_reset(R"({"since":"2s","back":true})", 5'000).value().time_ms, 3'000u);
  for (const char* body :
       {"", R"({"next":null})", R"({"next":[]})", R"({"next":-1})", R"({"next":1.5})", R"({"next":"18"})",
        R"({"next":[[1]]})", R"({"next":{"a":1}})", R"({"next":1,"since":"2h"})", R"({"since":"soon"})",
        R"({"next":1,"back":1})", R"({"next":1,"part":-1})"})
    EXPECT_FALSE(read_offset_reset(body, 0)) << body;
}

}  // namespace
}  // namespace bellwether::http::topics_test
