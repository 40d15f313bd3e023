#include <set>

#include "schemas.hpp"

namespace bellwether::schema::avro::test::resolution_test {

std::vector<std::string> problems_of(const std::string& reader, const std::string& writer) {
  return parsed(reader)->incompatibilities_with(*parsed(writer)).value();
}

TEST(AvroResolution, PromotesOnlyTheseTypes) {
  const std::set<std::string> promotions = {"int>long",    "int>float",    "int>double",   "long>float",
                                            "long>double", "float>double", "string>bytes", "bytes>string"};
  const std::vector<std::string> names = {"null",  "boolean", "int",   "long",
                                          "float", "double",  "bytes", "string"};
  for (const std::string& writer : names) {
    for (const std::string& reader : names) {
      EXPECT_EQ(problems_of("'" + reader + "'", "'" + writer + "'").empty(),
                reader == writer || promotions.contains(writer + ">" + reader))
          << writer << " to " << reader;
    }
  }
}

struct Case {
  std::string rule;
  std::string reader;
  std::string writer;
  // This is part of the only incompatibility, or empty if there is none.
  std::string problem = {};
};

const std::string int_a = field("a", "'int'");
const std::string int_b = field("b", "'int'");

std::string list_node(const std::string& value) {
  return record("Node", field("next", "['null','Node']") + "," + field("value", value));
}

const std::vector<Case> cases = {
    {"a field may be removed", record("R", int_a), record("R", int_a + "," + int_b)},
    {"fields match by name", record("R", field("c", "'string'") + "," + int_a),
     record("R", int_a + "," + field("c", "'string'"))},
    {"a new field may have a default", with_default("'null'", "null"), record("R", "")},
    {"a new field needs a default", record("R", int_a), record("R", ""),
     "field a: the writer lacks this field, and the reader has no default for it; give the field a default"},
    {"an enum's default is not the field's",
     record("R", field("a", enumeration("E", "'A'", ",'default':'A'"))), record("R", ""), "no default"},
    {"a default does not excuse another type", with_default("'int'", "0"), with_default("'long'", "0"),
     "field f: the reader"},
    {"the reader's alias renames a field", record("R", field("b", "'long'", ",'aliases':['a','b']")),
     record("R", int_a)},
    {"an alias may repeat the name", record("R", field("a", "'int'", ",'aliases':['a']")),
     record("R", int_a)},
    {"the writer's alias does not", record("R", int_a), record("R", field("b", "'int'", ",'aliases':['a']")),
     "no default"},
    {"a field matches one field", record("R", field("b", "'int'", ",'aliases':['a']")),
     record("R", int_a + "," + int_b), "fields 'b' and 'a'; remove an alias"},

    {"namespaces are ignored", record("a.R", int_a), record("b.R", int_a)},
    {"names are not", record("S", ""), record("a.R", ""), "give the reader the alias 'a.R'"},
    {"the reader's alias renames a type", fixed("a.G", 1, ",'aliases':['F']"), fixed("a.F", 1)},
    {"an alias is a full name", fixed("a.G", 1, ",'aliases':['F']"), fixed("b.F", 1), "the alias 'b.F'"},
    {"an alias may lack a namespace", fixed("a.G", 1, ",'aliases':['.F']"), fixed("F", 1)},
    {"an error is a record", "{'type':'error','name':'R','fields':[]}", record("R", "")},
    {"kinds of one name differ", fixed("T", 1), record("T", ""), "keep the type"},
    {"logical types are ignored", "{'type':'long','logicalType':'timestamp-millis'}",
     "{'type':'int','logicalType':'date'}"},
    {"so is a decimal's scale", "{'type':'bytes','logicalType':'decimal','precision':4,'scale':1}",
     "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}"},

    {"a fixed keeps its size", fixed("F", 2), fixed("F", 1), "has 2 bytes"},
    {"an enum may gain symbols", enumeration("E", "'B','C','A'"), enumeration("E", "'A','B'")},
    {"an enum keeps its symbols", enumeration("E", "'A'"), enumeration("E", "'A','B'", ",'default':'A'"),
     "symbol 'B'; add the symbol"},
    {"unless the reader has a default", enumeration("E", "'A'", ",'default':'A'"),
     enumeration("E", "'A','B'")},
    {"items are promoted", array_of(map_of("'long'")), array_of(map_of("'int'"))},
    {"items are compared", array_of(map_of("'int'")), array_of(map_of("'long'")), "int cannot read"},
    {"an array is not a map", array_of("'int'"), map_of("'int'"), "array cannot read"},

    {"a type may become a union", "['null','long']", "'int'"},
    {"a union may gain branches", "['string','int','null']", "['null','int']"},
    {"a union keeps its branches", "['null','int']", "['null','int','string']", "string; add that branch"},
    {"a type may read a whole union", "'double'", "['int','float']"},
    {"a type must read every branch", "'int'", "['null','int']", "int cannot read"},
    {"an empty union writes nothing", "'int'", "[]"},
    {"an empty union reads nothing", "[]", "'int'", "no branch"},
    {"a branch is found by its alias", "['null'," + fixed("G", 1, ",'aliases':['F']") + "]", fixed("F", 1)},
    {"any namesake may read", "[" + fixed("a.F", 1) + "," + fixed("b.F", 2) + "]", fixed("a.F", 2)},
    {"the cause within a branch is named", record("R", field("home", "['null'," + record("S", int_a) + "]")),
     record("R", field("home", "['null'," + record("S", "") + "]")), "field home.a: the writer lacks"},
    {"a type is reported once", record("R", field("a", fixed("F", 2)) + "," + field("b", "'F'")),
     record("R", field("a", fixed("F", 1)) + "," + field("b", "'F'")), "field a:"},
    {"a failed trial does not hide a later use",
     record("R", field("a", "[" + fixed("x.F", 2) + "," + fixed("y.F", 1) + "]") + "," + field("b", "'x.F'")),
     record("R", field("a", fixed("x.F", 1)) + "," + field("b", "'x.F'")), "field b:"},

    {"recursion ends", list_node("'long'"), list_node("'int'")},
    {"recursion hides nothing", list_node("'int'"), list_node("'long'"), "field value:"},
    // S seems compatible while x.R is being compared. But x.R fails, so y.R cannot rely on S.
    {"a verdict that rests on a failed pair is withdrawn",
     "[" + record("x.R", field("s", record("S", field("r", "['null','x.R']"))) + "," + int_a) + "," +
         record("y.R", field("s", "'x.S'")) + "]",
     record("x.R", field("s", record("S", field("r", "['null','x.R']")))), "field a: the writer lacks"},
};

TEST(AvroResolution, FollowsTheRules) {
  for (const Case& test : cases) {
    SCOPED_TRACE(test.rule);
    const auto problems = problems_of(test.reader, test.writer);
    if (test.problem.empty()) {
      EXPECT_THAT(problems, testing::IsEmpty());
    } else {
      EXPECT_THAT(problems, testing::ElementsAre(mentions(test.problem)));
    }
  }
}

TEST(AvroResolution, ComparesReferencedTypes) {
  const std::string text = record("R", field("f", "'S'"));
  const SchemaPtr older = parsed(text, {record("S", "")});
  const SchemaPtr newer = parsed(text, {record("S", int_a)});
  EXPECT_THAT(older->incompatibilities_with(*newer).value(), testing::IsEmpty());
  EXPECT_THAT(newer->incompatibilities_with(*older).value(), testing::ElementsAre(mentions("field f.a:")));
}

TEST(AvroResolution, ReportsTenIncompatibilitiesAtMost) {
  const std::string fields = list_of(30, [](int at) { return field("f" + std::to_string(at), "'int'"); });
  EXPECT_THAT(problems_of(record("R", fields), record("R", "")), testing::SizeIs(10));
}

}  // namespace bellwether::schema::avro::test::resolution_test
