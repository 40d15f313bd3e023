// Ordinary changes of a model, in schemas of the shapes that three common generators emit.
#include "cases.hpp"

namespace bellwether::schema::json::cases::generators_test {
namespace {

std::string edited(std::string text, const std::string& from, const std::string& to) {
  const std::size_t at = text.find(from);
  EXPECT_NE(at, text.npos) << from;
  return at == text.npos ? text : text.replace(at, from.size(), to);
}

TEST(JsonSchemaGenerators, Pydantic) {
  const std::string model = R"({'$defs':{
    'Color':{'enum':['red','green'],'title':'Color','type':'string'},
    'Cat':{'properties':{'kind':{'const':'cat','default':'cat','type':'string'},'lives':{'type':'integer'}},
           'required':['lives'],'title':'Cat','type':'object'},
    'Dog':{'properties':{'kind':{'const':'dog','default':'dog','type':'string'}},'type':'object'},
    'Fox':{'properties':{'kind':{'const':'fox','default':'fox','type':'string'}},'type':'object'},
    'User':{'additionalProperties':false,'properties':{
      'name':{'maxLength':20,'title':'Name','type':'string'},
      'age':{'anyOf':[{'exclusiveMinimum':0,'type':'integer'},{'type':'null'}],'default':null,'title':'Age'},
      'color':{'$ref':'#/$defs/Color','default':'red'},
      'scores':{'additionalProperties':{'type':'integer'},'propertyNames':{'$ref':'#/$defs/Color'},
                'type':'object'},
      'price':{'anyOf':[{'type':'number'},{'pattern':'^(?!^[-+.]*$)[+-]?\\d*$','type':'string'}]},
      'point':{'maxItems':2,'minItems':2,'prefixItems':[{'type':'number'},{'type':'number'}],'type':'array'},
      'pet':{'discriminator':{'propertyName':'kind'},'oneOf':[{'$ref':'#/$defs/Cat'},{'$ref':'#/$defs/Dog'}]},
      'boss':{'anyOf':[{'$ref':'#/$defs/User'},{'type':'null'}],'default':null}},
      'required':['name','pet'],'title':'User','type':'object'}},'$ref':'#/$defs/User'})";
  const std::string nickname = "'nick':{'anyOf':[{'type':'string'},{'type':'null'}],'default':null},'name':{";
  expect_only_loosening({
      {model, edited(model, "'name':{", nickname), "allows the property 'nick'"},
      {model, edited(model, "'green'", "'green','blue'"), "the value 'blue'"},
      {model, edited(model, "'exclusiveMinimum':0", "'minimum':0"), "#/$defs/User/properties/age/anyOf/0: "},
      {model, edited(model, "['name','pet']", "['pet']"), "requires the property 'name'"},
      {model, edited(model, "{'$ref':'#/$defs/Dog'}", "{'$ref':'#/$defs/Fox'},{'$ref':'#/$defs/Dog'}"),
       "an object whose 'kind' is 'fox'"},
      {model, edited(model, "'lives':{'type':'integer'}", "'lives':{'type':'number'}"),
       "Cat/properties/lives"},
      {model, edited(model, "'$ref':'#/$defs/Color',", "'anyOf':[{'$ref':'#/$defs/Color'},{'type':'null'}],"),
       "allows the value null"},
  });
  const std::string open = edited(model, "'additionalProperties':false,", "");
  expect_verdicts({
      {open, edited(open, "'name':{", nickname), "object is open"},
      {edited(open, "'name':{", nickname), open, compatible},
      {edited(model, "'$ref':'#/$defs/Color',", "'allOf':[{'$ref':'#/$defs/Color'}],"), model, compatible},
  });
}

TEST(JsonSchemaGenerators, Java) {
  const std::string null = "{'type':'null','title':'Not included'},";
  const auto shape_named = [](const std::string& name) {
    return "'" + name + "':{'type':'object','additionalProperties':false,'title':'" + name +
           "','properties':{'type':{'type':'string','enum':['" + name + "'],'default':'" + name +
           "'},'size':{'type':'number'}},'required':['type','size']},";
  };
  const std::string model =
      "{" + draft7 + "'title':'Order','type':'object','additionalProperties':false,'properties':{" +
      "'id':{'type':'integer'},'note':{'oneOf':[" + null + "{'type':'string'}]}," + "'state':{'oneOf':[" +
      null + "{'type':'string','enum':['NEW','PAID']}]},'lines':{'oneOf':[" + null +
      "{'type':'array','items':{'$ref':'#/definitions/Line'}}]},'shape':{'oneOf':[" + null +
      "{'oneOf':[{'$ref':'#/definitions/Circle'},{'$ref':'#/definitions/Square'}]}]}},'required':['id']," +
      "'definitions':{" + shape_named("Circle") + shape_named("Square") + shape_named("Star") +
      "'Line':{'type':'object','additionalProperties':false,'properties':{'count':{'type':'integer'}}}}}";
  expect_only_loosening({
      {model, edited(model, "'count':", "'sku':{'oneOf':[" + null + "{'type':'string'}]},'count':"),
       "#/definitions/Line (for the property 'lines'): the writer allows the property 'sku'"},
      {model, edited(model, "'PAID'", "'PAID','SENT'"), "the value 'SENT'"},
      {model, edited(model, "{'type':'integer'}", "{'oneOf':[" + null + "{'type':'integer'}]}"),
       "the type null"},
      {model, edited(model, "Square'}", "Square'},{'$ref':'#/definitions/Star'}"), "whose 'type' is 'Star'"},
      {model, edited(model, "'size':", "'color':{'type':'string'},'size':"), "allows the property 'color'"},
  });
  const std::string with_primitive = edited(model, "'id':", "'total':{'type':'number'},'id':");
  expect_verdicts(
      {{model, edited(with_primitive, "['id']", "['id','total']"), "requires the property 'total'"}});
}

TEST(JsonSchemaGenerators, Go) {
  const std::string model = "{" + draft2020 + R"('$id':'https://example.com/shop/user','$ref':'#/$defs/User',
    '$defs':{'User':{'oneOf':[{'required':['mail'],'title':'mail'},{'required':['phone'],'title':'phone'}],
      'properties':{'id':{'type':'integer'},'mail':{'type':'string'},'phone':{'type':'string'},'extra':true,
        'born':{'type':'string','format':'date-time'},'photo':{'type':'string','contentEncoding':'base64'},
        'counts':{'patternProperties':{'^[0-9]+$':{'type':'integer'}},'additionalProperties':false,
                  'type':'object'},
        'friends':{'items':{'$ref':'#/$defs/User'},'type':'array'}},
      'additionalProperties':false,'type':'object','required':['id']}}})";
  const std::string with_age = edited(model, "'extra':", "'age':{'type':'integer'},'extra':");
  expect_only_loosening({
      {model, with_age, "allows the property 'age'"},
      {model, edited(model, "$':{'type':'integer'}", "$':{'type':'number'}"), "allows the type number"},
      {model, edited(model, "['id']", "[]"), "requires the property 'id'"},
  });
  expect_verdicts({
      {model, edited(with_age, "['id']", "['id','age']"), "requires the property 'age'"},
      {model, edited(edited(model, "shop/user", "store/user"), "date-time", "date"), compatible},
  });
}

}  // namespace
}  // namespace bellwether::schema::json::cases::generators_test
