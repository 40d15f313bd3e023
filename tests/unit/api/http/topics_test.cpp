// What the calls for named logs and readers make of paths, queries and bodies. tests/cluster/topics/log_calls_test.py has their answers.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <string>
#include <vector>

#include "api/native/append_call.hpp"
#include "api/native/calls.hpp"
#include "api/native/message_query.hpp"
#include "api/native/message_text.hpp"
#include "api/native/topics/group_bodies.hpp"
#include "base/base64.hpp"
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
    const auto found = native_routes().resolve(request_for(method, target));
    if (const auto* refusal = std::get_if<Refusal>(&found))
      return std::to_string(refusal->status) + " " + refusal->allowed;
    return StepName::all()[std::get<const Route*>(found)->step.number()];
  };
  EXPECT_EQ(step(Method::put, "/v1/topics/messages"), "PUT /v1/logs/*");
  EXPECT_EQ(step(Method::put, "/v1/topics/messages/messages?lines"), "POST /v1/logs/*/messages");
  EXPECT_EQ(step(Method::remove, "/v1/groups/a%2Fb"), "DELETE /v1/readers/*");
  EXPECT_EQ(step(Method::put, "/v1/groups/billing/orders"), "PUT /v1/readers/*/*");
  EXPECT_EQ(step(Method::post, "/v1/topics/orders"), "405 DELETE, PUT, GET, HEAD, OPTIONS");
  EXPECT_EQ(step(Method::get, "/v1/topics/orders/messages/1"), "404 ");
}

TEST(LogPaths, HaveNamesThatArePercentEncoded) {
  const Request request = request_for(Method::put, "http://here/v1/groups/a%2Fb/or%64ers?x=/y");
  EXPECT_EQ(group_in_path(request).value(), "a/b");
  EXPECT_EQ(log_in_path(request).value(), "orders");
  EXPECT_EQ(log_in_path(request_for(Method::get, "/v1/topics/groups/messages")).value(), "groups");
  for (const char* path : {"/v1/topics/", "/v1/topics/%2E%2E", "/v1/topics/a%20b"})
    EXPECT_FALSE(log_in_path(request_for(Method::get, path))) << path;
  EXPECT_FALSE(reader_name_in(std::string(256, 'r')));
}

TEST(LogQuery, NamesOnePlaceAtMost) {
  EXPECT_FALSE(read_of("").value().from);
  EXPECT_THAT(read_of("offset=18%2C5,0").value().offsets, ElementsAre(18, 5, 0));
  EXPECT_EQ(read_of("offset=-10&partition=255").value().from, (ReadFrom{ReadFrom::Kind::last, 10}));
  EXPECT_EQ(read_of("group=a%20b").value().reader, "a b");
  for (const char* query : {"offset=1&group=a", "offset=1,2&since=1h", "offset=1,", "offset=1,-1",
                            "group=", "partition=256", "partition=", "topic_id=x"})
    EXPECT_FALSE(read_of(query)) << query;
}

TEST(LogEvents, HaveIdsFromWhichAnyMemberGoesOn) {
  StreamText text(true, {});
  EXPECT_EQ(text.of(ReadPlace{TopicId{7}, {18, 0, 0}}), ":\nid: 17,-1,-1@7\n\n");
  EXPECT_THAT(text.of(LogMessages{{{1, 0, 1, 0}}, {with_length("a")}}),
              StartsWith("id: 17,0,-1@7\ndata: {\"partition\":1,\"offset\":0,"));
  const ReadRequest read = read_of("group=billing", "17,0,-1@7").value();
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

TEST(Search, StopsBeforeAMessageThatItMayNotDecodeYetAndGoesOnThere) {
  const Bytes encoded = with_length(std::string_view("\0\0\0\0\7", 5));
  const Bytes plain = with_length("wanted");
  const auto decode = [](MessageSearch::Field, std::string_view) { return "\"wanted\""; };
  StreamText text(false, {}, {.search = MessageSearch(std::nullopt, "wanted")});
  text.of(ReadPlace{TopicId{7}, {0}});
  EXPECT_EQ(std::ranges::count(text.of(LogMessages{{{0, 0, 4, 0}}, {plain, encoded, plain, encoded}}), '\n'),
            1);
  EXPECT_THAT(text.place().next, ElementsAre(1));

  int allowed = 1;
  const auto may_decode = [&allowed] { return allowed-- > 0; };
  EXPECT_EQ(std::ranges::count(text.go_on(decode, may_decode), '\n'), 2);
  EXPECT_THAT(text.place().next, ElementsAre(3));
  ASSERT_NE(text.unfinished(), nullptr);

  allowed = 1;
  EXPECT_THAT(text.go_on(decode, may_decode), StartsWith("{\"partition\":0,\"offset\":3,"));
  EXPECT_EQ(text.scanned(), 4U);
  EXPECT_EQ(text.unfinished(), nullptr);
}

TEST(LogAppend, GivesEachLineTheKeyAndLeavesAMessageWithoutOnePlain) {
  const auto append_of = [](std::string query) {
    return std::get<AppendRequest>(read_append(
        request_for(Method::post, "/v1/topics/orders/messages?" + query, "a\nb"), AppendCall::named_log));
  };
  const AppendRequest keyed = append_of("lines&key=k%00");
  ASSERT_TRUE(keyed.is_record_batch);
  const records::Unpacked batch(keyed.messages, keyed.count);
  const std::string_view key("k\0", 2);
  EXPECT_EQ(batch.message(1).key, key);
  EXPECT_EQ(batch.message(1).value, "b");
  EXPECT_EQ(keyed.to.hash.value(), records::hash_of_key(key));
  EXPECT_EQ(append_of("lines=false").count, 1U);
  const AppendRequest plain = append_of("partition=2");
  EXPECT_FALSE(plain.is_record_batch);
  EXPECT_EQ(plain.to.part, 2u);
}

TEST(LogAppend, OfAShortBodyIsLargeWorkIfEachLineGetsALongKey) {
  Request request =
      request_for(Method::post, "/v1/topics/orders/messages?lines&key=" + std::string(1000, 'k'),
                  std::string(1000, '\n'));
  EXPECT_FALSE(read_small_append(request, AppendCall::named_log));
}

auto settings_in(std::string_view body) { return read_topic_settings(body, "orders"); }

TEST(LogSettings, LeaveOutWhatTheBodyLeavesOut) {
  EXPECT_FALSE(settings_in("").value().parts);
  EXPECT_FALSE(settings_in(R"({"partitions":256})").value().retain_ms);
  EXPECT_EQ(settings_in(R"({"retention":"7d"})").value().retain_ms, 604'800'000u);
  EXPECT_EQ(settings_in(R"({"retention_ms":null})").value().retain_ms, 0u);
  for (const char* body : {"[]", "{", R"({"partitions":0})", R"({"partitions":257})", R"({"partitions":"4"})",
                           R"({"retention":7})", R"({"retention_ms":-1})",
                           R"({"retention":"1h","retention_ms":1})", R"({"keep":"7d"})", R"({"parts":4})"})
    EXPECT_FALSE(settings_in(body)) << body;
  EXPECT_EQ(settings_in(std::string(70'000, ' ')).error().status, 413);
}

TEST(TopicSettings, TakeCountsOnlyInTheTopicsOwnDescription) {
  EXPECT_EQ(settings_in(R"({"name":"orders","id":4,"partitions":2,"messages":7,"offsets":[{"next":7}]})")
                .value()
                .parts,
            2U);
  EXPECT_TRUE(settings_in(R"({"name":"orders","partitions":2})"));
  for (const char* body :
       {R"({"messages":0})", R"({"name":"orders","next":100})", R"({"id":4})", R"({"name":"sales","id":4})"})
    EXPECT_FALSE(settings_in(body)) << body;
}

TEST(TopicSettings, RefuseAFieldThatContradictsItsConfig) {
  EXPECT_TRUE(settings_in(R"({"retention_bytes":0,"configs":{"retention.bytes":"0"}})"));
  EXPECT_FALSE(settings_in(R"({"retention_bytes":0})"));
  EXPECT_TRUE(settings_in(
      R"({"retention":"1s","cleanup":"compact,delete","configs":{"retention.ms":"1000","cleanup.policy":"delete,compact"}})"));
  for (const char* body : {R"({"retention_ms":null,"configs":{"retention.ms":"1000"}})",
                           R"({"cleanup":"delete","configs":{"cleanup.policy":"compact"}})",
                           R"({"retention_bytes":"1G","configs":{"retention.bytes":null}})"})
    EXPECT_FALSE(settings_in(body)) << body;
}

TEST(MoveOfAReader, NamesExactlyOnePlace) {
  EXPECT_THAT(read_offset_reset(R"({"offset":18})", 0).value().offsets, ElementsAre(18));
  EXPECT_THAT(read_offset_reset(R"({"offset":[18,0]})", 0).value().offsets, ElementsAre(18, 0));
  EXPECT_EQ(read_offset_reset(R"({"offset":"earliest"})", 0).value().to, OffsetReset::To::start);
  EXPECT_EQ(read_offset_reset(R"({"since":"2s","back":true})", 5'000).value().time_ms, 3'000u);
  for (const char* body :
       {"", R"({"offset":null})", R"({"next":1})", R"({"offset":"end"})", R"({"offset":[]})",
        R"({"offset":-1})", R"({"offset":1.5})", R"({"offset":"18"})", R"({"offset":[[1]]})",
        R"({"offset":{"a":1}})", R"({"offset":1,"since":"2h"})", R"({"since":"soon"})",
        R"({"offset":1,"back":1})", R"({"offset":1,"partition":-1})"})
    EXPECT_FALSE(read_offset_reset(body, 0)) << body;
}

TEST(MoveOfAReader, TakesOnlyAValidWindowForOneStartOfAShareGroup) {
  const auto reset = [](const std::string& window, const std::string& fields) {
    return read_offset_reset(R"({"window":")" + to_base64(window) + "\"," + fields + "}", 0);
  };
  const std::string head = '\1' + std::string(24, '\0');
  const std::string valid = head + "\x08\xf7";
  const std::string start = R"("type":"share","partition":0,"offset":7)";
  EXPECT_EQ(reset(valid, start).value().window, valid);
  for (const std::string& window : {std::string(), std::string("junk"), head + "\x08\xff",
                                    '\3' + valid.substr(1), head + std::string(501, '\x0f')})
    EXPECT_FALSE(reset(window, start)) << to_base64(window);
  for (const char* fields : {R"("partition":0,"offset":7)", R"("type":"share","offset":7)",
                             R"("type":"share","partition":0,"offset":"earliest")"})
    EXPECT_FALSE(reset(valid, fields)) << fields;
}

}  // namespace
}  // namespace bellwether::http::topics_test
