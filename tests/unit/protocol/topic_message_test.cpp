#include "protocol/topic_message.hpp"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "protocol/codec.hpp"
#include "protocol/limits.hpp"
#include "protocol/plain_json.hpp"
#include "samples.hpp"

namespace bellwether::topic_message_test {
namespace {

const TopicMessage full{"value", "key", {{"a", "b"}, {"a", std::nullopt}, {"", "\xff"}}, 1500};

std::string detailed(const TopicMessage& message) {
  std::string body;
  append_detailed(body, message);
  return body;
}

TEST(DetailedMessage, KeepsWhatIsAbsentApartFromWhatIsEmpty) {
  for (const TopicMessage& message : {full, TopicMessage{}, TopicMessage{"", ""}, TopicMessage{.key = "k"}}) {
    const std::string bytes = detailed(message).substr(4);
    EXPECT_EQ(read_detailed(bytes), message);
  }
}

TEST(DetailedMessage, HasTheBytesThatTheDocumentDescribes) {
  using namespace std::string_literals;
  EXPECT_EQ(detailed({"v", "k", {{"n", std::nullopt}}, 2}),
            "\x1d\0\0\0\7\2\0\0\0\0\0\0\0\1\0\0\0k\1\0\0\0\1\0\0\0n\0\1\0\0\0v"s);
}

TEST(DetailedMessage, IsRefusedWhenItIsCutOrTooLong) {
  const std::string bytes = detailed(full).substr(4);
  for (std::size_t size = 0; size < bytes.size(); ++size)
    EXPECT_FALSE(read_detailed(bytes.substr(0, size))) << size;
  EXPECT_FALSE(read_detailed(bytes + "x"));
}

TEST(LogMessages, AreShownWithTheirPartsAcrossRunsAndPieces) {
  const LogMessages messages{{{2, 7, 2, 1000}, {0, 0, 2, 2000, true}},
                             {Bytes::copy_of(message_bytes("one")),
                              Bytes::copy_of(message_bytes("") + detailed(full) + detailed({}))}};
  std::string text;
  MessageLines lines;
  for_each_log_message(messages, [&](const Stamp& stamp, const TopicMessage& message) {
    lines.add_of_part(text, stamp, message);
  });
  EXPECT_EQ(text,
            R"({"partition":2,"offset":7,"time":"1970-01-01T00:00:01.000Z","message":"one"}
{"partition":2,"offset":8,"time":"1970-01-01T00:00:01.000Z","message":""}
{"partition":0,"offset":0,"time":"1970-01-01T00:00:02.000Z","own_time":"1970-01-01T00:00:01.500Z","key":"key",)"
            R"("headers":[{"name":"a","value":"b"},{"name":"a","value":null},{"name":"","base64":"/w=="}],)"
            R"("message":"value"}
{"partition":0,"offset":1,"time":"1970-01-01T00:00:02.000Z","message":null}
)");
}

TEST(LogMessages, AreRefusedUnlessTheBodyHasAsManyAsTheRuns) {
  const auto packet =
      decode(R"({"type":"log-messages","runs":[{"part":0,"offset":0,"count":2,"time":1}],"bytes":5})",
             Bytes::copy_of(message_bytes("a")));
  ASSERT_FALSE(packet);
  EXPECT_EQ(packet.error().answer.code, ErrorCode::bad_packet);
}

TEST(LogMessages, OfTheMostRunsFitTheHeaderLine) {
  const MessageRun longest{255, ~Offset{0}, 4096, ~std::uint64_t{0}, true};
  const LogMessages messages{std::vector(limits::message_runs_max, longest), {}};
  EXPECT_LT(encode(messages, std::string(256, '1')).header.size(), limits::header_line_bytes_max - 32);
}

TEST(ReadRequest, NamesOnePlaceAtMost) {
  EXPECT_FALSE(decode(R"({"type":"read","log":"a","from":0,"reader":"r"})", {}));
  EXPECT_FALSE(decode(R"({"type":"read","log":"a","offsets":[1],"reader":"r"})", {}));
  EXPECT_FALSE(decode(R"({"type":"read","from":0})", {}));
}

}  // namespace
}  // namespace bellwether::topic_message_test
