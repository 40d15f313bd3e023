#include "cases.hpp"
#include "schema/json/uri.hpp"

namespace bellwether::schema::json::cases::references_test {
namespace {

struct Case {
  std::string text;
  std::vector<Import> imports = {};
};

const std::string target = "'type':'null'";

TEST(JsonSchemaReferences, AReferenceFindsItsTarget) {
  const std::string null = "{" + target + "}";
  const Case table[] = {
      {"{'$ref':'#/$defs/a','$defs':{'a':" + null + "}}"},
      {"{" + draft7 + "'$ref':'#/definitions/a','definitions':{'a':" + null + "}}"},
      {"{'$ref':'#/$defs/a~1b~0c~01','$defs':{'a/b~c~1':" + null + "}}"},
      {"{'$ref':'#/$defs/Page%5BItem%5D%20%25','$defs':{'Page[Item] %':" + null + "}}"},
      {"{'$ref':'#/$defs/100%','$defs':{'100%':" + null + "}}"},
      {"{'$ref':'#/$defs/','$defs':{'':" + null + "}}"},
      {"{'$ref':'#/$defs/a/anyOf/1','$defs':{'a':{'anyOf':[true," + null + "]}}}"},
      {"{'$ref':'#/components/a','components':{'a':{'$ref':'#/components/b'},'b':" + null + "}}"},
      {"{'$ref':'#a','$defs':{'x':{'$anchor':'a'," + target + "}}}"},
      {"{" + draft7 + "'allOf':[{'$ref':'#a'}],'definitions':{'x':{'$id':'#a'," + target + "}}}"},
      {"{" + draft4 + "'allOf':[{'$ref':'b.json'}],'definitions':{'x':{'id':'b.json'," + target + "}}}"},
      {"{'$id':'urn:a','$ref':'urn:a#/$defs/x','$defs':{'x':" + null + "}}"},
      {"{'$id':'http://example.com/a/b','$ref':'../c','$defs':{'x':{'$id':'/c'," + target + "}}}"},
      {"{'$ref':'inner','$defs':{'x':true,'y':{'$id':'inner','$ref':'#/$defs/x','$defs':{'x':" + null +
       "}}}}"},
      {"{'$dynamicRef':'#a','$defs':{'x':{'$dynamicAnchor':'a'," + target + "}}}"},
      {"{'$ref':'a.json'}", {{"a.json", null}}},
      {"{'$ref':'./my%20file.json#'}", {{"my file.json", null}}},
      {"{'$ref':'a.json#/$defs/x'}", {{"a.json", "{'$defs':{'x':{'$ref':'#/$defs/y'},'y':" + null + "}}"}}},
      {"{'$id':'http://example.com/main','$ref':'a.json'}", {{"a.json", null}}},
      {"{'$id':'http://example.com/main','$ref':'a.json'}", {{"http://example.com/a.json", null}}},
      {"{'$id':'http://example.com/main','$ref':'http://example.com/a.json'}", {{"a.json", null}}},
      {"{'$ref':'urn:a'}", {{"a.json", "{'$id':'urn:a'," + target + "}"}}},
      {"{'$ref':'dir/a.json'}", {{"dir/b.json", null}, {"dir/a.json", "{'$ref':'b.json'}"}}},
      {"{'$ref':'dir/a.json'}", {{"b.json", null}, {"dir/a.json", "{'$ref':'b.json'}"}}},
      {"{'$id':'urn:same','$ref':'a.json'}", {{"a.json", "{'$id':'urn:same'," + target + "}"}}},
      // The outermost dynamic anchor wins.
      {"{'$ref':'a','$defs':{'x':{'$dynamicAnchor':'n'," + target + "}}}",
       {{"a", "{'$dynamicRef':'#n','$defs':{'x':{'$dynamicAnchor':'n'}}}"}}},
  };
  for (const Case& row : table) {
    const auto reader = parsed(row.text, row.imports);
    EXPECT_EQ(verdict_of(parsed(null), reader), compatible) << row.text;
    EXPECT_THAT(verdict_of(parsed("{'type':'string'}"), reader), testing::HasSubstr("allows the type string"))
        << row.text;
  }
}

TEST(JsonSchemaReferences, AReferenceThatLeadsOutsideOrNowhereIsRefused) {
  using testing::StartsWith;
  for (const std::string uri : {"http://example.com/a.json", "file:///a.json", "a.json"}) {
    EXPECT_THAT(
        outcome_of("{'items':{'$ref':'" + uri + "'}}"),
        StartsWith("#/items/$ref: \"" + uri + "\" is neither in this schema nor among its references"));
  }
  for (const std::string fragment : {"#/$defs/b", "#b", "#/allOf/1", "#/allOf/-", "#/title/x"}) {
    EXPECT_THAT(outcome_of("{'title':'','allOf':[{}],'$ref':'" + fragment + "'}"),
                StartsWith("#/$ref: \"" + fragment + "\" leads nowhere"));
  }
  EXPECT_THAT(outcome_of("{'title':'','$ref':'#/title'}"),
              testing::HasSubstr("a value that is not a schema"));
}

TEST(JsonSchemaReferences, AMessageNamesTheImport) {
  using testing::StartsWith;
  // An import is a version already, and is not validated again.
  EXPECT_EQ(outcome_of("{}", {{"a.json", "{'type':1}"}}), "accepted");
  EXPECT_THAT(outcome_of("{}", {{"a.json", "{"}}), StartsWith("a.json: not JSON"));
  const std::string text = "{'properties':{'home':{'$ref':'a.json'}}}";
  const auto narrow = parsed(text, {{"a.json", "{'type':'integer'}"}});
  const auto wide = parsed(text, {{"a.json", "{'type':'number'}"}});
  EXPECT_EQ(verdict_of(narrow, wide), compatible);
  EXPECT_THAT(verdict_of(wide, narrow), StartsWith("a.json# (for the property \"home\"): the writer allows"));
}

TEST(JsonSchemaReferences, TheSiblingsOfAReferenceCountFromDraft2019) {
  const std::string rest = "'$ref':'#/definitions/a','maxLength':1,'definitions':{'a':{'type':'string'}}}";
  expect_verdicts({
      {"{'type':'string'}", "{" + draft7 + rest, compatible},
      {"{'type':'string'}", "{" + draft2019 + rest, "maxLength is stricter"},
      {"{'type':'string'}", "{" + rest, "maxLength is stricter"},
      {"{" + draft7 + rest, "{'maxLength':1}", "maxLength is stricter"},
  });
}

TEST(JsonSchemaReferences, ADynamicReferenceWithSeveralCandidatesMustStayTheSame) {
  const auto with = [](const std::string& maximum, const std::string& type_name) {
    return "{'maximum':" + maximum + ",'items':{'$ref':'b'},'$defs':{" +
           "'a':{'$id':'a','$dynamicAnchor':'n','items':{'$dynamicRef':'#n'}}," +
           "'b':{'$id':'b','$dynamicAnchor':'n','$ref':'a','type':'" + type_name + "'}}}";
  };
  expect_verdicts({{with("1", "array"), with("2", "array"), compatible},
                   {with("1", "integer"), with("1", "array"), "allows the type integer"}});
}

TEST(JsonSchemaReferences, RecursionEnds) {
  const auto tree = [](const std::string& type_name, const std::string& reference) {
    return "{'$recursiveAnchor':true,'properties':{'value':{'type':'" + type_name +
           "'},'children':{'items':{'" + reference + "':'#'}}}}";
  };
  expect_only_loosening({{tree("integer", "$ref"), tree("number", "$ref"), "#/properties/value: "},
                         {tree("integer", "$ref"), tree("number", "$recursiveRef"), "#/properties/value: "}});
  // These cycles never enter a property or an item.
  expect_verdicts({
      {"{'$ref':'#'}", "{'allOf':[{'$ref':'#'}]}", compatible},
      {"{'$ref':'#'}", "{'type':'null'}", "allows the type"},
      {"{'anyOf':[{'$ref':'#'},{'type':'integer'}]}", "{'type':'number'}", compatible},
      {"{'oneOf':[{'$ref':'#'},{'type':'string'}]}", "{'type':'number'}", "allows the type string"},
  });
}

// While the first branch is tried, `inner` seems to fit, because `outer` is assumed to. Then `outer` fails at
// "z", and the second branch rescues "a". The property "b" must not profit from what was assumed.
TEST(JsonSchemaReferences, AnAssumptionInAFailedBranchIsForgotten) {
  const auto with = [](const std::string& a, const std::string& type_name) {
    return "{'properties':{'a':" + a + ",'b':{'$ref':'#/$defs/inner'}},'$defs':{" +
           "'outer':{'type':'object','properties':{'i':{'$ref':'#/$defs/inner'},'z':{'type':'" + type_name +
           "'}}},'inner':{'type':'object','properties':{'o':{'$ref':'#/$defs/outer'}}}}}";
  };
  expect_verdicts({{with("{'$ref':'#/$defs/outer'}", "string"),
                    with("{'anyOf':[{'$ref':'#/$defs/outer'},{'type':'object'}]}", "null"),
                    "#/$defs/outer/properties/z: the writer allows the type string"}});
}

TEST(JsonSchemaReferences, RelativeUrisAreResolved) {
  const std::string_view table[][3] = {
      {"http://h/a/b?q", "c", "http://h/a/c"},
      {"http://h/a/b?q", "", "http://h/a/b?q"},
      {"http://h/a/b?q", "?r", "http://h/a/b?r"},
      {"http://h/a/b", "./c/../d/.", "http://h/a/d/"},
      {"http://h/a/b", "../../../c", "http://h/c"},
      {"http://h/a/b", "/c", "http://h/c"},
      {"http://h/a/b", "//i/c", "http://i/c"},
      {"http://h/a/b", "urn:c", "urn:c"},
      {"http://h", "c", "http://h/c"},
      {"a/b", "../../c", "../c"},
      {"", "c/d:e", "c/d:e"},
  };
  for (const auto& [base, reference, expected] : table) EXPECT_EQ(resolve_uri(base, reference), expected);
}

}  // namespace
}  // namespace bellwether::schema::json::cases::references_test
