#include <tuple>
#include <utility>

#include "schemas.hpp"

namespace bellwether::schema::avro::test::refusal_test {

const std::vector<std::pair<std::string, std::string>> refusals = {
    {"", "not JSON"},
    {"string", "not JSON"},
    {"'int' 'int'", "line 1, column 11"},
    {"5", "not a JSON number"},
    {"{}", "needs 'type'"},
    {"{'type':{'type':'int'}}", "needs 'type' with a string"},
    {"'integer'", "the type 'integer' is unknown"},
    {"{'type':'union'}", "the type 'union' is unknown"},
    {"{'type':'array'}", "the array needs 'items'"},
    {"{'type':'map','items':'int'}", "the map needs 'values'"},
    {"['int',['long']]", "cannot contain a union"},
    {"['int',{'type':'int','logicalType':'date'}]", "has int twice"},
    {"[" + array_of("'int'") + "," + array_of("'long'") + "]", "has array twice"},
    {"[" + fixed("F", 1) + ",'F']", "has fixed 'F' twice"},
    {"['F'," + fixed("F", 1) + "]", "define it before its first use"},

    {"{'type':'record','fields':[]}", "the record needs 'name'"},
    {record("", ""), "'' is not a valid name"},
    {record("1st", ""), "'1st' is not a valid name"},
    {record("my-record", ""), "'my-record' is not a valid name"},
    {record("a.", ""), "'' is not a valid name"},
    {record("price€", ""), "is not a valid name"},
    {record("a\\u00a0b", ""), "is not a valid name"},
    {record("a\\u001bb", ""), "'a\\x1Bb' is not a valid name"},
    {record("a..b.R", ""), "in the namespace 'a..b'"},
    {record("R", "", ",'namespace':'a.'"), "in the namespace 'a.'"},
    {record("R", "", ",'namespace':'my-shop'"), "'my-shop' is not a valid name"},
    {record("int", ""), "the name of a primitive type"},
    {record("R", "", ",'aliases':'S'"), "'aliases' must be an array"},
    {record("R", "", ",'aliases':[1]"), "'aliases' must be an array"},
    {record("R", "", ",'aliases':['a-b']"), "the alias 'a-b' is not a valid name"},
    {record("R", field("a b", "'int'")), "in the record 'R', 'a b' is not a valid name"},
    {enumeration("E", "'A','b-c'"), "in the enum 'E', 'b-c' is not a valid name"},

    {"{'type':'record','name':'R'}", "the record 'R' needs 'fields'"},
    {record("R", field("a", "'int'") + ",'b'"), "field number 2 of the record 'R'"},
    {record("R", "{'name':'a'}"), "field a: the field needs 'type'"},
    {record("R", field("a", "'int'") + "," + field("a", "'int'")), "the record 'R' has 'a' twice"},
    {record("R", field("a", "'int'", ",'order':'up'")), "field a: 'order' must be"},
    {record("n.R", field("a", record("S", field("b", array_of("'T'"))))),
     "field a.b: the type 'n.T' is unknown"},
    {enumeration("E", "'A',1"), "needs 'symbols' with an array of strings"},
    {enumeration("E", "'A','A'"), "the enum 'E' has 'A' twice"},
    {enumeration("E", "'A'", ",'default':'B'"), "the default 'B' is not a symbol"},
    {fixed("F", -1), "needs 'size'"},
    {"{'type':'fixed','name':'F','size':'1'}", "needs 'size'"},
    {"{'type':'fixed','name':'F','size':2147483648}", "needs 'size'"},

    {record("R", field("a", fixed("F", 1)) + "," + field("b", fixed("F", 2))),
     "field b: 'F' has two different"},
    {"[" + with_default("'int'", "1") + "," + array_of(with_default("'int'", "2")) + "]", "two different"},
    {"[" + with_default("['int']", "1") + "," + array_of(with_default("['long']", "1")) + "]",
     "two different"},
    {record("R", field("a", record("R", field("a", "'R'")))), "'R' has two different"},
    {"[" + fixed("F", 1) + "," + record("a.F", field("f", "'.F'")) + "]", "'a.F' hides the fixed 'F'"},
};

TEST(AvroParser, NamesThePlaceAndTheCauseOfARefusal) {
  for (const auto& [text, message] : refusals) EXPECT_THAT(refusal_of(text), mentions(message)) << text;
}

TEST(AvroParser, NamesTheReferenceThatIsInvalid) {
  EXPECT_THAT(refusal_of("'int'", {fixed("F", 1), "'G'"}), mentions("the reference 'import1': the type 'G'"));
}

const std::string point = record("Point", field("x", "'int'") + "," + field("y", "'int'", ",'default':0"));

// Each case has a type, a default, and whether the default fits.
const std::vector<std::tuple<std::string, std::string, bool>> defaults = {
    {"'null'", "null", true},
    {"'null'", "'null'", false},
    {"'boolean'", "false", true},
    {"'boolean'", "0", false},
    {"'int'", "-2147483648", true},
    {"'int'", "-2147483649", false},
    {"'int'", "2147483648", false},
    {"'int'", "1.0", false},
    {"'int'", "'1'", false},
    {"'long'", "9223372036854775807", true},
    {"'long'", "9223372036854775808", false},
    {"'float'", "1", true},
    {"'double'", "'-Infinity'", true},
    {"'double'", "'1x'", false},
    {"'double'", "'inf'", false},
    {"'string'", "''", true},
    {"'string'", "null", false},
    {"'bytes'", "'\\u00ff'", true},
    {"'bytes'", "[255]", false},
    {fixed("F", 2), "0", false},
    {enumeration("E", "'A'"), "0", false},
    // Java checks neither the length nor the symbol.
    {fixed("F", 2), "'a'", true},
    {enumeration("E", "'A'"), "'B'", true},
    {array_of("'int'"), "[1,2]", true},
    {array_of("'int'"), "[1,null]", false},
    {array_of("'int'"), "{}", false},
    {map_of("'int'"), "{'a':1}", true},
    {map_of("'int'"), "{'a':'b'}", false},
    {map_of("'int'"), "[]", false},
    {point, "{'x':1,'z':1}", true},
    {point, "{'y':1}", false},
    {point, "{'x':1,'y':null}", false},
    // A union's default may fit any branch.
    {"['null','string']", "null", true},
    {"['null','string']", "'a'", true},
    {"['null','string']", "1", false},
    {"[]", "null", false},
    {"['null','R']", "{'f':{'f':null}}", true},
    {"['null','R']", "{'f':{'f':1}}", false},
};

TEST(AvroParser, RefusesADefaultThatDoesNotFit) {
  for (const auto& [type, value, fits] : defaults) {
    EXPECT_THAT(refusal_of(with_default(type, value)),
                mentions(fits ? "accepted" : "field 'f' of the record 'R': the default is not a value"))
        << type << " " << value;
  }
}

}  // namespace bellwether::schema::avro::test::refusal_test
