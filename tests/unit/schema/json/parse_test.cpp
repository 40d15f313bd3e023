// A † marks what Confluent's registry does too.
#include "cases.hpp"

namespace bellwether::schema::json::cases::parse_test {
namespace {

struct Case {
  std::string text;
  std::string expected;
};

TEST(JsonSchemaParse, SchemasOfAllDraftsAreAccepted) {
  const std::string texts[] = {
      "true",
      "false",
      "{}",
      "{" + draft4 + "'id':'http://example.com/a','minimum':0,'exclusiveMinimum':true,'items':[{}]}",
      "{" + draft6 + "'exclusiveMinimum':0,'const':1,'contains':true,'dependencies':{'a':['b'],'c':{}}}",
      "{" + draft7 + "'if':{},'then':false,'else':true,'readOnly':true}",
      "{" + draft2019 + "'items':[true],'unevaluatedItems':false,'dependentRequired':{'a':[]}}",
      "{" + draft2020 + "'prefixItems':[true],'items':false,'minLength':2.0,'maxLength':1e30}",
      "{'$schema':'https://example.com/"
      "our-meta-schema','minimum':0,'exclusiveMinimum':true,'exclusiveMaximum':9}",
      "{'enum':[],'required':[],'x-anything':{'type':7},'default':{'$ref':'nowhere'},'const':{'type':7}}",
      "{'properties':{'type':{'type':'string'},'$ref':{},'$id':true,'required':false}}",
      "{" + draft4 + "'if':7,'prefixItems':'no keywords yet'}",
      "{'pattern':'^(?!-)(a)\\\\1$','patternProperties':{'^(?=x)':{},'\\\\u00e4':{}}}",
  };
  for (const std::string& text : texts) EXPECT_EQ(outcome_of(text), "accepted") << text;
}

// †
TEST(JsonSchemaParse, AKeywordWithTheWrongTypeOfValueIsRefusedWithItsPlace) {
  const Case table[] = {
      {"[]", "#: expected a schema"},
      {"'string'", "#: expected a schema"},
      {"null", "#: expected a schema"},
      {"{'type':'text'}", "#/type: expected one of null, boolean,"},
      {"{'type':['string',1]}", "#/type: expected one of"},
      {"{'type':[]}", "#/type: expected one of"},
      {"{'properties':[]}", "#/properties: expected an object of schemas, but found []"},
      {"{'properties':{'a':'string'}}", "#/properties/a: expected a schema"},
      {"{'properties':{'a/b~':{'required':true}}}",
       "#/properties/a~1b~0/required: expected an array of strings"},
      {"{'anyOf':[{},{'minLength':-1}]}", "#/anyOf/1/minLength: expected an integer that is not negative"},
      {"{'maxItems':1.5}", "#/maxItems: expected an integer"},
      {"{'minimum':'1'}", "#/minimum: expected a number"},
      {"{'multipleOf':0}", "#/multipleOf: expected a number above 0"},
      {"{'enum':{}}", "#/enum: expected an array"},
      {"{'oneOf':[]}", "#/oneOf: expected an array of at least one schema"},
      {"{'pattern':1}", "#/pattern: expected a string"},
      {"{'title':1}", "#/title: expected a string"},
      {"{'uniqueItems':1}", "#/uniqueItems: expected true or false"},
      {"{'additionalProperties':'no'}", "#/additionalProperties: expected a schema"},
      {"{'items':[1]}", "#/items/0: expected a schema"},
      {"{'dependencies':{'a':[1]}}", "#/dependencies: expected an object of schemas or arrays of strings"},
      {"{'dependentSchemas':{'a':['b']}}", "#/dependentSchemas/a: expected a schema"},
      {"{'$ref':{}}", "#/$ref: expected a string"},
      {"{'$defs':{'unused':{'type':1}}}", "#/$defs/unused/type: expected"},
      {"{" + draft4 + "'exclusiveMinimum':1}", "#/exclusiveMinimum: expected true or false"},
      {"{" + draft7 + "'exclusiveMinimum':true}", "#/exclusiveMinimum: expected a number"},
      {"{" + draft2020 + "'items':[{}]}", "#/items: expected a schema"},
      {"{'$schema':'http://json-schema.org/draft-03/schema#'}", "#/$schema: this draft is not supported"},
  };
  for (const Case& row : table)
    EXPECT_THAT(outcome_of(row.text), testing::StartsWith(row.expected)) << row.text;
}

TEST(JsonSchemaParse, TextThatIsNotJsonIsRefusedWithItsPlace) {
  const Case table[] = {
      {"", "not JSON: parse error at line 1, column 1"},
      {"{\n'type':}", "not JSON: parse error at line 2, column 8"},
      {"{} {}", "not JSON"},
      {"{'title':'\xff'}", "ill-formed UTF-8"},
      {std::string("{}\0x", 4), "zero byte at offset 2"},
      {"{'minimum':1e999}", "number overflow"},
      {"{'minimum':1e-9999999999}", "too large an exponent"},
      {"{'minimum':0." + std::string(401, '1') + "}", "more than 400 digits"},
  };
  for (const Case& row : table)
    EXPECT_THAT(outcome_of(row.text), testing::HasSubstr(row.expected)) << row.text;
}

TEST(JsonSchemaParse, TheTextIsMinifiedAndOtherwiseAsItWasSent) {
  const auto result = parsed(
      "\xEF\xBB\xBF {\n\t'type' : 'number', 'title': 'a \\' \\u00e4\\\\',\r\n 'enum': [ 1.50, 1E3 ] }\n");
  ASSERT_TRUE(result);
  EXPECT_EQ((*result)->text(),
            with_quotes("{'type':'number','title':'a \\' \\u00e4\\\\','enum':[1.50,1E3]}"));
  EXPECT_EQ((*result)->format(), Format::json);
}

// Ids come from these bytes. A change of one of them would give known schemas new ids.
TEST(JsonSchemaParse, TheCanonicalFormIsPinned) {
  const Case table[] = {
      {" true ", "true"},
      {"{'type':'object','required':['b','a'],'properties':{'b':{'type':'string','title':'B'},'a':false}}",
       "{'properties':{'a':false,'b':{'title':'B','type':'string'}},'required':['b','a'],'type':'object'}"},
      {"{'ä':1,'z':2,'a':3,'Z':4,'':5,'aa':null}", "{'':5,'Z':4,'a':3,'aa':null,'z':2,'ä':1}"},
      {"{'type':'string','x':1,'type':'null'}", "{'type':'null','x':1}"},
      {"{'x':'\\u0041\\/\\u00e4\\ud83d\\ude00\\n\\u001F\\u0000\\'\\\\\\u007f'}",
       "{'x':'A/ä😀\\u000a\\u001f\\u0000\\'\\\\\x7f'}"},
      {"{'x':[0,-0,-0.0,0e9,1.0,1e0,10e-1,1e+06,-12.50,0.10,123.456e1]}",
       "{'x':[0,0,0,0,1,1,1,1000000,-12.5,0.1,1234.56]}"},
      {"{'x':[1e20,1e21,15E21,0.000001,0.0000001,-1.25e-7,1.7976931348623157e308]}",
       "{'x':[100000000000000000000,1e21,1.5e22,0.000001,1e-7,-1.25e-7,1.7976931348623157e308]}"},
      {"{'x':[-9223372036854775809,18446744073709551615,18446744073709551617,0.10000000000000001]}",
       "{'x':[-9223372036854775809,18446744073709551615,18446744073709551617,0.10000000000000001]}"},
  };
  for (const Case& row : table) {
    const auto result = parsed(row.text);
    ASSERT_TRUE(result) << row.text;
    EXPECT_EQ((*result)->canonical_form(), with_quotes(row.expected));
    EXPECT_EQ(parsed((*result)->text()).value()->canonical_form(), with_quotes(row.expected));
  }
}

TEST(JsonSchemaParse, ImportsAreNoPartOfTheCanonicalForm) {
  EXPECT_EQ(parsed("{'$ref':'a'}", {{"a", "{'type':'null'}"}}).value()->canonical_form(), R"({"$ref":"a"})");
}

}  // namespace
}  // namespace bellwether::schema::json::cases::parse_test
