// The rules of SR11. A † marks what Confluent's registry does too, and a ‡ a deliberate difference from it.
#include "cases.hpp"

namespace bellwether::schema::json::cases::compatibility_test {
namespace {

const std::string closed = "'type':'object','additionalProperties':false,";

TEST(JsonSchemaCompatibility, TypesMayOnlyGrow) {
  expect_only_loosening({
      {"{'type':'integer'}", "{'type':'number'}", "#: the writer allows the type number"},
      {"{'type':'string'}", "{'type':['null','string']}", "allows the type null"},
      {"{'type':'string'}", "true", "allows the type"},
      {"false", "{'type':'string'}", "#: the writer allows the type string"},
      {"{'type':'number','multipleOf':2}", "{'type':'integer'}", "multipleOf is stricter"},
  });
}

TEST(JsonSchemaCompatibility, ValuesMayOnlyGrow) {
  expect_only_loosening({
      {"{'enum':['a','b']}", "{'enum':['c','b','a']}", "the value 'c', but the reader"},
      {"{'const':1.0}", "{'enum':[1,true]}", "the value true"},
      {"{'const':{'a':1,'b':[]}}", "{'enum':[{'b':[],'a':1.0},2]}", "the value 2"},
      {"{'enum':['a']}", "{'type':'string'}", "lists its values"},
      {"{'enum':[1,2]}", "{'type':'integer','minimum':1,'maximum':2}", "lists its values"},
      {"{'enum':['ää']}", "{'maxLength':2}", "lists its values"},
      {"{'type':'boolean'}", "{'enum':[true,false,null]}", "allows the type null"},
      {"{'const':9007199254740992}", "{'enum':[9007199254740992,9007199254740993]}", "9007199254740993"},
  });
  expect_verdicts({
      {"{'enum':[1,5]}", "{'maximum':4}", "the value 5"},
      {"{'enum':[1,'a'],'type':'string'}", "{'const':'a'}", compatible},
      {"{'enum':[1,5],'maximum':4}", "{'const':1}", compatible},
      {"{" + draft4 + "'const':1}", "{'const':1}", "lists its values"},
  });
}

TEST(JsonSchemaCompatibility, BoundsMayOnlyGetLooser) {
  expect_only_loosening({
      {"{'minimum':1}", "{'minimum':-1.5}", "minimum is stricter"},
      {"{'maximum':-2}", "{'maximum':-1}", "maximum is stricter"},
      {"{'maximum':1}", "{}", "maximum is stricter"},
      {"{'exclusiveMinimum':0}", "{'minimum':0}", "exclusiveMinimum is stricter"},
      {"{" + draft4 + "'maximum':1,'exclusiveMaximum':true}", "{'maximum':1}", "maximum is stricter"},
      {"{'maximum':9223372036854775806}", "{'maximum':9223372036854775807}", "maximum is stricter"},
      {"{'multipleOf':0.3}", "{'multipleOf':0.1}", "multipleOf is stricter"},
      {"{'multipleOf':1e40}", "{'multipleOf':1024}", "multipleOf is stricter"},
      {"{'type':'integer'}", "{'multipleOf':0.25}", "allows the type"},
      {"{'minLength':2}", "{'minLength':1}", "minLength is stricter"},
      {"{'maxLength':1}", "{'maxLength':2}", "maxLength is stricter"},
      {"{'minItems':1}", "{}", "minItems is stricter"},
      {"{'maxItems':1}", "{}", "maxItems is stricter"},
      {"{'minProperties':1}", "{}", "minProperties is stricter"},
      {"{'maxProperties':1}", "{}", "maxProperties is stricter"},
      {"{'uniqueItems':true}", "{'uniqueItems':false}", "uniqueItems is stricter"},
  });
  expect_verdicts({
      {"{'type':'integer','exclusiveMinimum':0}", "{'minimum':1}", compatible},
      {"{'type':'integer','maximum':-0.5}", "{'maximum':-1}", compatible},
      {"{'type':'number','exclusiveMinimum':0}", "{'minimum':1}", "minimum is stricter"},
      {"{'type':'string'}", "{'minimum':1,'required':['a'],'items':false}", compatible},
  });
}

// †
TEST(JsonSchemaCompatibility, ANewlyRequiredPropertyNeedsADefault) {
  const std::string optional = "{'properties':{'a':{'type':'string'}}}";
  expect_verdicts({
      {optional, "{'properties':{'a':{'type':'string'}},'required':['a']}", "requires the property 'a'"},
      {optional, "{'properties':{'a':{'type':'string','default':''}},'required':['a']}", compatible},
      {optional, "{'properties':{'a':{'default':null}},'required':['a']}", compatible},
      {optional,
       "{'properties':{'a':{'$ref':'#/$defs/"
       "a'}},'required':['a'],'$defs':{'a':{'type':'string','default':''}}}",
       compatible},
      {"{'required':['a','b']}", "{'required':['b']}", compatible},
      {"{}", "{'required':['a']}", "requires the property 'a'"},
  });
}

// †
TEST(JsonSchemaCompatibility, APropertyCannotBeAddedToAnOpenObject) {
  expect_only_loosening({
      {"{'properties':{'a':{'type':'string'}}}", "{}",
       "#/properties/a: only the reader describes the property 'a'"},
      {"{'properties':{'a':{'type':'string'}}}", "{'additionalProperties':true}", "object is open"},
  });
  expect_verdicts({{"{}", "{'properties':{'a':{'title':'any value'}}}", compatible}});
}

TEST(JsonSchemaCompatibility, EachPropertyIsComparedByWhatAppliesToIt) {
  expect_only_loosening({
      {"{" + closed + "'properties':{}}", "{" + closed + "'properties':{'a':{}}}", "the property 'a', but"},
      {"{" + closed + "'properties':{}}", "{'type':'object'}", "allows further properties"},
      {"{'additionalProperties':{'type':'integer'}}", "{'additionalProperties':{'type':'number'}}",
       "#/additionalProperties: the writer allows the type number"},
      {"{'additionalProperties':{'type':'integer'}}",
       "{'additionalProperties':{'type':'integer'},'properties':{'a':{'type':'number'}}}",
       "#/additionalProperties (for the property 'a')"},
      {"{" + closed + "'properties':{'s_a':{'type':'string'}}}",
       "{" + closed + "'patternProperties':{'^s_':{'type':'string'}}}", "allows further properties"},
      {"{'patternProperties':{'^n':{'type':'integer'}}}", "{'patternProperties':{'^n':{'type':'number'}}}",
       "#/patternProperties/^n: "},
      {"{'patternProperties':{'^n':{'type':'integer'}}}", "{'properties':{'nb':{'type':'number'}}}",
       "(for the property 'nb')"},
      {"{" + closed + "'patternProperties':{'^s_':{'type':'string'}}}",
       "{" + closed + "'patternProperties':{'^s_':{'type':'string'},'^i_':{'type':'integer'}}}", "further"},
      {"{'propertyNames':{'enum':['a']}}", "{'propertyNames':{'enum':['a','b']}}", "the value 'b'"},
  });
  expect_verdicts({
      // A pattern also applies to the properties that are listed.
      {"{" + closed + "'properties':{'ab':{'type':'string'}}}",
       "{'properties':{'ab':{'type':'string'}},'patternProperties':{'b':{'maxLength':1}}}", "maxLength"},
      // The name "si" matches both patterns.
      {"{" + closed + "'patternProperties':{'^s':{'type':'string'}}}",
       "{'patternProperties':{'^s':{'type':'string'},'i$':{'type':'integer'}}}", "allows the type string"},
      {"{" + closed + "'patternProperties':{'^s':{'type':'string'}}}",
       "{'patternProperties':{'^i?s':{'type':'integer'}}}", "allows the type string"},
  });
}

TEST(JsonSchemaCompatibility, APatternThatRe2CannotCompileMayOrMayNotMatch) {
  const auto with = [](const std::string& properties) {
    return "{" + closed + "'patternProperties':{'^(?!x)':{'type':'string'}},'properties':{" + properties +
           "}}";
  };
  expect_verdicts({
      {with("'a':{'maxLength':1}"), with("'a':{'maxLength':2}"), compatible},
      {with(""), with("'a':{'type':'string'}"), "'a'"},
      {with("'x':{'type':'string'}"), with(""), "allows the property 'x'"},
      {"{" + closed + "'properties':{'a':{'type':'null'}}}", with("'a':{}"), "allows the type null"},
  });
}

TEST(JsonSchemaCompatibility, ItemsAreComparedByPosition) {
  expect_only_loosening({
      {"{'items':{'type':'integer'}}", "{'items':{'type':'number'}}", "#/items: "},
      {"{'items':{'type':'integer'}}", "{}", "#/items: "},
      {"{'items':[{},{'type':'integer'}]}", "{'prefixItems':[{},{'type':'number'}]}", "#/items/1: "},
      {"{'items':[{}],'additionalItems':false}", "{'prefixItems':[{},{'type':'null'}],'items':false}",
       "more items"},
      {"{'prefixItems':[{'type':'integer'}],'maxItems':1}", "{'items':{'type':'integer'}}", "maxItems"},
      {"{'prefixItems':[{}],'items':false}", "{'maxItems':2,'uniqueItems':true}", "more items"},
  });
  expect_verdicts({
      {"{'prefixItems':[{}]}", "{'prefixItems':[{},{'type':'null'}]}", "#/prefixItems/1: "},
      {"{}", "{'additionalItems':false}", compatible},
      {"{}", "{" + draft7 + "'prefixItems':[false]}", compatible},
  });
}

TEST(JsonSchemaCompatibility, EachBranchOfTheWriterFitsSomeBranchOfTheReader) {
  expect_only_loosening({
      {"{'type':'string'}", "{'anyOf':[{'type':'null'},{'type':'string'}]}", "allows the type null"},
      {"{'type':['string','integer']}", "{'oneOf':[{'type':'number'},{'type':'string'}]}", "the type number"},
      {"{'oneOf':[{'type':'null'},{'type':'string'}]}",
       "{'oneOf':[{'type':'array'},{'type':'string'},{'type':'null'}]}",
       "#/oneOf: the writer allows a value of the type array that fits no branch"},
      {"{'enum':[1,9]}", "{'anyOf':[{'maximum':1},{'minimum':9}]}", "lists its values"},
      {"{'oneOf':[{'const':'a','title':'A'},{'const':'b'}]}",
       "{'oneOf':[{'const':'a'},{'const':'c'},{'const':'b'}]}", "the value 'c'"},
      {"{'type':'integer','anyOf':[{'maximum':1},{'minimum':9}]}",
       "{'anyOf':[{'type':'number','maximum':2},{'type':'number','minimum':9}]}", "fits no branch"},
  });
  expect_verdicts({{"{'enum':[1,5]}", "{'anyOf':[{'maximum':1},{'minimum':9}]}", "the value 5"}});
}

TEST(JsonSchemaCompatibility, TheBranchesOfTheReadersOneOfMayOverlap) {
  const std::string a = "{" + closed + "'properties':{'a':{}}}";
  const std::string b = "{" + closed + "'properties':{'b':{}}}";
  expect_only_loosening({
      {"{'oneOf':[{'required':['a']},{'required':['b']}]}",
       "{'oneOf':[{'required':['a']},{'required':['b']},{'required':['c']}]}", "fits no branch"},
  });
  expect_verdicts({
      {"{'type':'integer'}", "{'oneOf':[{'type':'integer'},{'type':'number'}]}", compatible},
      {"{'anyOf':[" + a + "," + b + "]}", "{'oneOf':[" + a + "," + b + "]}", compatible},
      {"{'type':'integer','maximum':0}", "{'oneOf':[{'maximum':0},{'exclusiveMinimum':0}]}", compatible},
      {"{" + closed + "'properties':{'a':{}},'required':['a']}",
       "{'oneOf':[{'required':['a']},{'required':['b']}]}", compatible},
      {"{'oneOf':[" + a + "," + b + "]}",
       "{'oneOf':[{" + closed + "'properties':{'c':{}}}," + b + "," + a + "]}", compatible},
      {"{'oneOf':[" + a + "," + b + "]}",
       "{'oneOf':[{" + closed + "'properties':{'a':{},'c':{}}}," + b + "]}", compatible},
  });
}

TEST(JsonSchemaCompatibility, EachPartOfTheReadersAllOfAcceptsTheWriter) {
  expect_only_loosening({
      {"{'allOf':[{'minimum':1},{'maximum':5}]}", "{'allOf':[{'maximum':6}]}", "#/allOf/0: "},
      {"{'minimum':1,'maximum':5}", "{'allOf':[{'maximum':6},{'minimum':1}]}", "maximum is stricter"},
      {"{'allOf':[{'required':['a']},{'properties':{'a':{'type':'integer'}}}]}",
       "{'required':['a'],'properties':{'a':{'type':'number'}}}", "#/allOf/1/properties/a: "},
  });
}

// ‡
TEST(JsonSchemaCompatibility, AnyOtherConstraintOfTheReaderMustBeEqualInTheWriter) {
  const std::string unequal = "the writer has no equal constraint";
  const std::string table[][2] = {
      {"'pattern':'^a'", "'pattern':'^a|^b'"},
      {"'not':{'type':'number'}", "'not':{'type':'integer'}"},
      {"'if':{'minimum':1},'then':{'type':'integer'}", "'if':{'minimum':1},'then':{'type':'number'}"},
      {"'contains':{'type':'null'},'minContains':2", "'contains':{'type':'null'}"},
      {"'dependentRequired':{'a':['b','c']}", "'dependentRequired':{'a':['b']}"},
      {"'dependencies':{'a':{'required':['b']}}", "'dependencies':{'c':{'required':['b']}}"},
      {"'not':{'$ref':'#/$defs/a'},'$defs':{'a':{'type':'null'}}",
       "'not':{'$ref':'#/$defs/a'},'$defs':{'a':{}}"},
  };
  for (const auto& [one, other] : table) {
    expect_only_loosening({{"{" + one + "}", "{}", unequal},
                           {"{" + one + ",'maxLength':1}", "{" + one + ",'maxLength':2}", "maxLength"}});
    expect_verdicts({{"{" + one + "}", "{" + other + "}", unequal}});
  }
  expect_verdicts({
      {"{'not':{'type':'null','title':'a'}}", "{'not':{'$ref':'#/$defs/a'},'$defs':{'a':{'type':['null']}}}",
       compatible},
      {"{'dependencies':{'a':['b'],'c':['d']}}", "{'dependentRequired':{'a':['b']}}", compatible},
  });
}

TEST(JsonSchemaCompatibility, UnevaluatedPropertiesDependOnTheirSiblings) {
  const auto with = [](const std::string& properties) {
    return "{'unevaluatedProperties':false,'allOf':[{'properties':{" + properties + "}}]}";
  };
  expect_only_loosening({
      {"{'unevaluatedProperties':false}",
       "{'unevaluatedProperties':false,'properties':{'a':{'type':'null'}}}", "allows the property 'a'"},
      {with("'a':{'type':'integer'}"), with("'a':{'type':'number'}"), "allows the type number"},
      {"{'unevaluatedItems':false}", "{'unevaluatedItems':false,'prefixItems':[{}]}", "more items"},
  });
  expect_verdicts({{with("'a':{},'b':{}"), with("'a':{}"), "beside unevaluatedProperties"}});
}

TEST(JsonSchemaCompatibility, AnnotationsFormatAndUnknownKeywordsAreIgnored) {
  expect_verdicts(
      {{"{'type':'string','title':'a','format':'date'}",
        "{'type':'string','description':'b','format':'uuid','default':'','examples':[],'x-size':1,"
        "'contentEncoding':'base64','readOnly':true,'then':false}",
        compatible}});
}

TEST(JsonSchemaCompatibility, EachIncompatibilityNamesThePlaceTheCauseAndTheRemedy) {
  EXPECT_EQ(
      verdict("{'properties':{'age':{'type':'number'}}}",
              "{'properties':{'age':{'type':'integer'}},'required':['age']}"),
      "#/properties/age: the writer allows the type number, but the reader does not; keep the type, or allow "
      "both\n#: the reader requires the property \"age\", but the writer does not; make it optional, or give "
      "it a default");
}

}  // namespace
}  // namespace bellwether::schema::json::cases::compatibility_test
