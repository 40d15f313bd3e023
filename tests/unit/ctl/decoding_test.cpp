#include <gmock/gmock.h>

#include <nlohmann/json.hpp>

#include "base/base64.hpp"
#include "ctl/schemas/decoded_fields.hpp"
#include "ctl/schemas/value_decoder.hpp"

namespace bellwether::ctl::decoding_test {
namespace {

using Json = nlohmann::json;
using testing::ElementsAre;

std::string encoded(const std::string& json) { return '\0' + json; }

// This member "decodes" a value by dropping its first byte, and returns at most `results_max` results.
struct Member {
  std::size_t results_max = 1'000'000;
  std::vector<std::size_t> batch_sizes = {};

  std::vector<DecodedValue> decode(const std::vector<std::string>& values) {
    const RegistryCall call = [this](const client::HttpCall& request) { return respond(request); };
    ValueDecoder decoder(call, {values.begin(), values.end()});
    std::vector<DecodedValue> results;
    while (results.size() < values.size()) results.push_back(decoder.next().value());
    return results;
  }

  Result<transport::HttpResponse> respond(const client::HttpCall& request) {
    const Json values = Json::parse(request.body).at("values");
    batch_sizes.push_back(values.size());
    Json results = Json::array();
    for (std::size_t i = 0; i < std::min(values.size(), results_max); ++i)
      results.push_back({{"id", 1}, {"json", from_base64(values[i].get<std::string>()).value().substr(1)}});
    return transport::HttpResponse{200, "", Json{{"results", results}}.dump()};
  }
};

Result<DecodedValue> decode_one_with(int status, const std::string& body) {
  const RegistryCall call = [&](const client::HttpCall&) {
    return transport::HttpResponse{status, "", body};
  };
  const std::string value = encoded("1");
  return ValueDecoder(call, {value}).next();
}

TEST(ValueDecoder, MakesNoCallForValuesThatDoNotBeginWithAZeroByte) {
  Member member;
  EXPECT_THAT(member.decode({"", "text", "\x01"}), testing::Each(DecodedValue()));
  EXPECT_THAT(member.batch_sizes, testing::IsEmpty());
}

TEST(ValueDecoder, SendsAgainWhatTheMemberHasLeftAndKeepsTheOrder) {
  Member member{.results_max = 2};
  EXPECT_THAT(
      member.decode({encoded("1"), "text", encoded("2"), encoded("3"), ""}),
      ElementsAre(DecodedValue{"1"}, DecodedValue(), DecodedValue{"2"}, DecodedValue{"3"}, DecodedValue()));
  EXPECT_THAT(member.batch_sizes, ElementsAre(3, 1));
}

TEST(ValueDecoder, BoundsABatchByCountAndBytesAndSendsNoHugeValue) {
  Member member;
  member.decode(std::vector(ValueDecoder::batch_values_max + 1, encoded("1")));
  EXPECT_THAT(member.batch_sizes, ElementsAre(ValueDecoder::batch_values_max, 1));

  member.batch_sizes.clear();
  const std::string large = encoded(std::string(ValueDecoder::batch_bytes_max, '1'));
  const std::string huge = encoded(std::string(ValueDecoder::value_bytes_max, '1'));
  const auto results = member.decode({encoded("1"), huge, encoded("2"), large, encoded("3")});
  EXPECT_THAT(member.batch_sizes, ElementsAre(2, 1, 1));
  EXPECT_EQ(results[1].error, "it is longer than 2 MiB");
  EXPECT_EQ(results[4].json, "3");
}

TEST(ValueDecoder, KeepsTheDigitsAndPutsTheJsonOnOneLine) {
  EXPECT_EQ(Member().decode({encoded("[\r\n123456789012345678901234567890.10,\t\"a b\"]")}).at(0).json,
            "[123456789012345678901234567890.10,\"a b\"]");
}

TEST(ValueDecoder, DropsTheTextBeforeAnErrorAndEscapesTheReason) {
  EXPECT_EQ(decode_one_with(200, R"({"results":[{"json":"{\"a\":","error":"at \u001b[2J"}]})").value(),
            DecodedValue{.error = "at \\x1B[2J"});
}

TEST(ValueDecoder, FailsForARefusalOrAResponseThatDoesNotFitTheRequest) {
  EXPECT_EQ(decode_one_with(403, R"({"message":"no permission"})").error().what, "no permission");
  for (const char* body : {"", "[]", R"({"results":[]})", R"({"results":7})", R"({"results":[{},{}]})"})
    EXPECT_FALSE(decode_one_with(200, body)) << body;
}

std::string without_fields(std::string line) {
  remove_decoded_fields(line);
  return line;
}

TEST(DecodedFields, AreAddedAtTheEndOfTheLastLineAndRemovedAgain) {
  std::string text = "{\"message\":\"a\"}\n";
  add_decoded_fields(text, "", "");
  text += "{\"message\":\"b\"}\n";
  add_decoded_fields(text, "7", "[1.50]");
  EXPECT_EQ(text, "{\"message\":\"a\"}\n{\"message\":\"b\",\"key_decoded\":7,\"decoded\":[1.50]}\n");
  EXPECT_EQ(without_fields(R"({"message":"b","key_decoded":7,"decoded":[1.50]})"), R"({"message":"b"})");
}

TEST(DecodedFields, AreRemovedWhereverAnotherProgramHasMovedThem) {
  EXPECT_EQ(
      without_fields(R"({ "decoded": {"a": "}\",", "b": [1, {}]}, "message": "m", "key_decoded": null} )"),
      R"({ "message": "m"} )");
  const std::string deep = std::string(100'000, '[') + std::string(100'000, ']');
  EXPECT_EQ(without_fields(R"({"key":"k","decoded":)" + deep + R"(,"message":"m"})"),
            R"({"key":"k","message":"m"})");
}

TEST(DecodedFields, LeaveOtherFieldsAndBrokenLinesAlone) {
  for (const char* line : {R"({"message":"decoded"})", R"({"message":"a,\"decoded\":1","undecoded":1})",
                           R"({"headers":[{"name":"a","decoded":1}]})", R"({"message":"m","decoded":{"a":1})",
                           R"({"message":"m","decoded":"cut)", R"("decoded")", "{}", ""})
    EXPECT_EQ(without_fields(line), line);
}

}  // namespace
}  // namespace bellwether::ctl::decoding_test
