// The limits of SR12. The budget counts steps, so work that is quadratic in these sizes would end with an
// error.
#include "schema/limits.hpp"

#include "cases.hpp"

namespace bellwether::schema::json::cases::limits_test {
namespace {

using testing::HasSubstr;

// Repeats the item, with its number in the place of each @, and the next number in the place of each +.
std::string numbered(std::size_t count, std::string_view item, std::string_view separator = ",") {
  std::string list;
  for (std::size_t i = 0; i < count; ++i) {
    if (i > 0) list += separator;
    for (const char c : item) {
      if (c == '@' || c == '+')
        list += std::to_string(c == '@' ? i : i + 1);
      else
        list += c;
    }
  }
  return list;
}

// The schema has a ? where the reader differs from the writer.
std::string verdict_with(const std::string& text, const std::string& of_writer,
                         const std::string& of_reader) {
  const auto filled = [&](const std::string& filling) {
    std::string result;
    for (const char c : text) {
      if (c == '?')
        result += filling;
      else
        result += c;
    }
    EXPECT_LE(result.size(), limits::text_bytes_max);
    return result;
  };
  return verdict(filled(of_writer), filled(of_reader));
}

TEST(JsonSchemaLimits, NestingIsBounded) {
  const auto nested = [](std::size_t depth) {
    return numbered(depth - 1, "{'items':", "") + "{'minimum':?}" + std::string(depth - 1, '}');
  };
  EXPECT_EQ(verdict_with(nested(128), "1", "0"), compatible);
  EXPECT_LT(verdict_with(nested(128), "0", "1").size(), 500U);
  EXPECT_EQ(verdict_with(nested(129), "1", "0"), "invalid: the JSON is nested deeper than 128 levels");
}

TEST(JsonSchemaLimits, LargeListsTakeLinearWork) {
  EXPECT_EQ(verdict_with("{'enum':[?" + numbered(100'000, "'@'") + "]}", "", "0,"), compatible);
  EXPECT_THAT(
      verdict_with("{'anyOf':[{'type':'null'},{'enum':[?" + numbered(100'000, "@") + "]}]}", "999999,", ""),
      HasSubstr("the value 999999"));
  EXPECT_EQ(verdict_with("{'additionalProperties':false,'required':[" + numbered(25'000, "'@'") +
                             "],'properties':{" + numbered(25'000, "'@':{'minimum':?}") + "}}",
                         "1", "0"),
            compatible);
  EXPECT_EQ(
      verdict_with("{'oneOf':[?" + numbered(20'000, "{'const':@,'title':'@'}") + "]}", "", "{'const':-1},"),
      compatible);
  EXPECT_EQ(
      verdict_with("{'anyOf':[" + numbered(5'000, "{'required':['@'],'maxProperties':?}") + "]}", "1", "2"),
      compatible);
}

TEST(JsonSchemaLimits, ADefinitionIsComparedOnceForAllItsUses) {
  EXPECT_EQ(verdict_with("{'$defs':{'e':{'enum':[?" + numbered(5'000, "'@'") + "]}},'properties':{" +
                             numbered(5'000, "'@':{'oneOf':[{'type':'null'},{'$ref':'#/$defs/e'}]}") + "}}",
                         "", "'new',"),
            compatible);
  const std::string twice =
      "'@':{'properties':{'a':{'$ref':'#/$defs/+'},'b':{'$ref':'#/$defs/+'},'c':{'$ref':'#'}}}";
  EXPECT_EQ(verdict_with("{'$ref':'#/$defs/0','$defs':{" + numbered(100, twice) + ",'100':{'minimum':?}}}",
                         "1", "0"),
            compatible);
}

TEST(JsonSchemaLimits, HundredsOfTaggedBranchesCanBeCompared) {
  const std::string branch =
      "{'type':'object','required':['kind'],'properties':{'kind':{'const':@},'n':{'minimum':?}}}";
  EXPECT_EQ(verdict_with("{'oneOf':[" + numbered(500, branch) + "]}", "1", "0"), compatible);
}

TEST(JsonSchemaLimits, AChainOfReferencesTakesNoStack) {
  const std::string chain = "{'$ref':'#/$defs/0','$defs':{" + numbered(20'000, "'@':{'$ref':'#/$defs/+'}");
  EXPECT_EQ(verdict_with(chain + ",'20000':{'minimum':?}}}", "1", "0"), compatible);
}

TEST(JsonSchemaLimits, ADeepComparisonEndsWithAnErrorUnlessTheDeepPartIsUnchanged) {
  const std::string chain =
      "'$ref':'#/$defs/0','$defs':{" + numbered(10'000, "'@':{'items':{'$ref':'#/$defs/+'}}");
  EXPECT_THAT(verdict_with("{" + chain + ",'10000':{'minimum':?}}}", "1", "0"),
              HasSubstr("error: the comparison of the two schemas is nested deeper than 256 levels"));
  EXPECT_EQ(verdict_with("{'minimum':?," + chain + ",'10000':{}}}", "1", "0"), compatible);
}

TEST(JsonSchemaLimits, ALongComparisonEndsWithAnErrorButASchemaIsCompatibleWithItself) {
  const std::string patterns = "{'patternProperties':{" + numbered(3'000, "'(.{1,30}){30}@':{'minimum':?}") +
                               "},'properties':{" + numbered(3'000, "'@':{}") + "}}";
  const std::string parts = "{'allOf':[" + numbered(5'000, "{'properties':{'@':{'minimum':?}}}") + "]}";
  for (const std::string& costly : {patterns, parts}) {
    EXPECT_THAT(verdict_with(costly, "1", "0"), HasSubstr("takes more than 1000000 steps"));
    EXPECT_EQ(verdict_with(costly, "1", "1"), compatible);
  }
}

TEST(JsonSchemaLimits, LongNamesCountAgainstTheBudget) {
  const std::string name(400'000, 'n');
  EXPECT_THAT(verdict_with("{'properties':{'" + name + "':{}},'patternProperties':{" +
                               numbered(100, "'n*@$':{'minimum':?}") + "}}",
                           "1", "0"),
              HasSubstr("takes more than 1000000 steps"));
  EXPECT_THAT(outcome_of("{'$id':'" + name + "/','allOf':[" + numbered(20'000, "{'$id':'@'}") + "]}"),
              HasSubstr("shorten its $id"));
}

TEST(JsonSchemaLimits, Re2WritesNoLog) {
  testing::internal::CaptureStderr();
  const std::string found = verdict_with(
      "{'properties':{'a':{}},'patternProperties':{'(':{'minimum':?},'\\\\pL{900}':{'minimum':?}}}", "1",
      "0");
  EXPECT_EQ(testing::internal::GetCapturedStderr(), "");
  EXPECT_EQ(found, compatible);
}

TEST(JsonSchemaLimits, AtMostTenIncompatibilitiesAreReported) {
  const std::string found =
      verdict_with("{'properties':{" + numbered(100, "'@':{'minimum':?}") + "}}", "0", "1");
  EXPECT_EQ(std::count(found.begin(), found.end(), '\n'), 9);
}

}  // namespace
}  // namespace bellwether::schema::json::cases::limits_test
