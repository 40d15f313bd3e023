// The canonical form enters the fingerprint (SR4). If a case here changes, registered schemas get new ids.
#include "schemas.hpp"

namespace bellwether::schema::avro::test::canonical_form_test {

struct Case {
  std::string rule;
  std::string text;
  std::string canonical;
  std::vector<std::string> imports = {};
};

const std::string money = "{'type':'fixed','name':'Money','namespace':'shop','size':8}";

const std::vector<Case> cases = {
    {"a primitive is its name", " 'string' ", "'string'"},
    {"Python's client wraps a primitive", "{'type': 'string'}", "'string'"},
    {"Java's string type is an attribute", "{'avro.java.string':'String','type':'string'}",
     "{'type':'string','avro.java.string':'String'}"},
    {"custom attributes are sorted at every depth",
     "{'type':'bytes','scale':2,'precision':9,'logicalType':'decimal','x':{'b':[{'d':null,'c':true}],'a':-1}"
     "}",
     "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2,'x':{'a':-1,'b':[{'c':true,'d':null}]}"
     "}"},
    {"reserved attributes without a use are dropped",
     "{'type':'array','name':'n','doc':'d','size':1,'aliases':1,'default':[],'items':{'type':'int','doc':'d'}"
     "}",
     "{'type':'array','items':'int','default':[]}"},
    {"a map and a union", "{'values':['null',{'type':'long'}],'type':'map'}",
     "{'type':'map','values':['null','long']}"},
    {"a record's attributes have Java's order",
     "{'aliases':['Z','a.b.Y','c.X','Z'],'x':1,'fields':[{'y':2,'aliases':['h','g'],'order':'DESCENDING',"
     "'default':0,'doc':'e','type':'int','name':'f'}],'doc':'d','name':'a.b.R','type':'record'}",
     "{'type':'record','name':'R','namespace':'a.b','doc':'d','fields':[{'name':'f','type':'int','doc':'e',"
     "'default':0,'order':'descending','aliases':['g','h'],'y':2}],'x':1,'aliases':['c.X','Y','Z']}"},
    {"an enum keeps the order of its symbols",
     "{'aliases':['F'],'a':1,'default':'A','symbols':['B','A'],'doc':'','name':'E','type':'enum'}",
     "{'type':'enum','name':'E','doc':'','symbols':['B','A'],'default':'A','a':1,'aliases':['F']}"},
    {"a fixed", "{'size':0,'a':1,'doc':'d','name':'F','type':'fixed'}",
     "{'type':'fixed','name':'F','doc':'d','size':0,'a':1}"},
    {"an error stays one", "{'type':'error','name':'E','fields':[]}",
     "{'type':'error','name':'E','fields':[]}"},
    {"empty and default attributes are dropped",
     record("R", field("f", "'int'", ",'order':'ascending','aliases':[],'doc':null"),
            ",'namespace':'','aliases':[],'doc':null"),
     "{'type':'record','name':'R','fields':[{'name':'f','type':'int'}]}"},
    {"a dotted name overrides the namespace", fixed("shop.Money", 8, ",'namespace':'other'"), money},
    {"a namespace is written only where it changes",
     record("a.R", field("f", "[" + fixed("a.F", 1) + "," + fixed("b.G", 1) + "," +
                                  fixed("H", 1, ",'namespace':''") + "]") +
                       "," + field("g", "['a.R','a.F','b.G','H']")),
     "{'type':'record','name':'R','namespace':'a','fields':[{'name':'f','type':[{'type':'fixed','name':'F','"
     "size':1},"
     "{'type':'fixed','name':'G','namespace':'b','size':1},{'type':'fixed','name':'H','namespace':'','size':"
     "1}]},"
     "{'name':'g','type':['R','F','b.G','H']}]}"},
    {"a type that is named like a kind keeps its namespace", record("a.int", field("f", "['int','a.int']")),
     "{'type':'record','name':'int','namespace':'a','fields':[{'name':'f','type':['int','a.int']}]}"},
    {"an alias without a namespace keeps its dot", fixed("a.F", 1, ",'aliases':['.G']"),
     "{'type':'fixed','name':'F','namespace':'a','size':1,'aliases':['.G']}"},
    {"names may use other scripts", enumeration("Größe", "'µs','大'"),
     "{'type':'enum','name':'Größe','symbols':['µs','大']}"},
    {"strings have Jackson's escapes", R"({'type':'int','x':'\u00e9\/\u001f\u0008\f\n\r\t\\\u0022'})",
     R"({'type':'int','x':'é/\u001F\b\f\n\r\t\\\''})"},
    {"numbers have Java's form",
     "{'type':'int','x':[1,-0,1.0,1.50,-0.0,1e2,0.001,0.00099,9999999.5,1e7,-1.25e100,18446744073709551615]}",
     "{'type':'int','x':[1,0,1.0,1.5,-0.0,100.0,0.001,9.9E-4,9999999.5,1.0E7,-1.25E100,18446744073709551615]"
     "}"},
    {"a double's default may be a string", with_default("'double'", "'2'"),
     "{'type':'record','name':'R','fields':[{'name':'f','type':'double','default':2.0}]}"},
    {"NaN stays a string", with_default("'float'", "'NaN'"),
     "{'type':'record','name':'R','fields':[{'name':'f','type':'float','default':'NaN'}]}"},
    {"a referenced type is left as its name",
     record("shop.R", field("f", "'shop.Money'")),
     "{'type':'record','name':'R','namespace':'shop','fields':[{'name':'f','type':'Money'}]}",
     {money}},
    {"a schema may be only a reference", "{'type':'shop.Money'}", "'shop.Money'", {money}},
    {"the references of a reference are known",
     "['Price','shop.Money']",
     "['Price','shop.Money']",
     {money, record("Price", field("f", "'shop.Money'"))}},
    {"an equal definition becomes a name",
     "['A','B'," + money + "]",
     "['A','B','shop.Money']",
     {record("A", field("f", money)), record("B", field("f", money))}},
};

TEST(AvroCanonicalForm, IsPinnedAndParsesToItself) {
  for (const Case& test : cases) {
    SCOPED_TRACE(test.rule);
    const SchemaPtr schema = parsed(test.text, test.imports);
    EXPECT_EQ(schema->format(), Format::avro);
    EXPECT_EQ(schema->canonical_form(), with_quotes(test.canonical));
    EXPECT_EQ(schema->text(), schema->canonical_form());
    EXPECT_EQ(parsed(schema->text(), test.imports)->canonical_form(), schema->canonical_form());
  }
}

}  // namespace bellwether::schema::avro::test::canonical_form_test
