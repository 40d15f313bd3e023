#include "api/native/openapi.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "api/native/calls.hpp"

namespace bellwether::http::openapi_test {
namespace {

using nlohmann::json;

TEST(OpenApi, DescribesEveryCallAndNoOther) {
  // The schema registry's front end serves this call, so the table of routes lacks it.
  std::map<std::string, std::set<std::string>> taken{{"/v1/decode", {"post"}}};
  for (const Route& route : routes()) {
    auto& methods = taken[std::string(route.path)];
    if (route.method == Method::get) methods.insert("get");
    if (route.method == Method::post) methods.insert("post");
    if (route.method == Method::post || route.method == Method::put) methods.insert("put");
    if (route.method == Method::remove) methods.insert("delete");
  }
  std::map<std::string, std::set<std::string>> described;
  const json whole = json::parse(openapi());
  for (const auto& [path, methods] : whole.at("paths").items())
    for (const auto& [method, operation] : methods.items()) described[path].insert(method);
  EXPECT_EQ(described, taken);
}

using Names = std::set<std::string>;

Names names_in(std::string_view list) {
  Names names;
  for_each_item(list, [&](std::string_view name) { names.emplace(name); });
  return names;
}

const json& followed(const json& part, const json& whole) {
  if (!part.contains("$ref")) return part;
  return whole.at(json::json_pointer(part.at("$ref").get<std::string>().substr(1)));
}

void add_fields(const json& schema, const json& whole, Names& fields) {
  const json properties = followed(schema, whole).value("properties", json::object());
  for (const auto& [name, property] : properties.items()) fields.insert(name);
  for (const json& alternative : schema.value("anyOf", json::array())) add_fields(alternative, whole, fields);
}

void compare_input(const CallInput& input, const json& operation, const json& whole) {
  Names parameters;
  for (const json& listed : operation.value("parameters", json::array())) {
    const json& parameter = followed(listed, whole);
    if (parameter.at("in") != "query") continue;
    const std::string name = parameter.at("name");
    parameters.insert(name);
    EXPECT_EQ(parameter.at("schema").value("type", "") == "boolean",
              refuse_unapplied(input, name + "=perhaps", {}).has_value())
        << name;
  }
  EXPECT_EQ(parameters, names_in(input.parameters));
  ASSERT_EQ(operation.contains("requestBody"), input.body != CallInput::Body::none);
  if (input.body == CallInput::Body::none) return;
  const json& content = followed(operation.at("requestBody"), whole).at("content");
  Names fields;
  if (content.contains("application/json"))
    add_fields(content.at("application/json").at("schema"), whole, fields);
  EXPECT_EQ(fields, names_in(input.fields));
}

TEST(OpenApi, ListsExactlyWhatEachCallApplies) {
  const json whole = json::parse(openapi());
  const std::map<std::string, Method> methods = {
      {"get", Method::get}, {"post", Method::post}, {"put", Method::put}, {"delete", Method::remove}};
  for (const auto& [path, operations] : whole.at("paths").items()) {
    for (const auto& [method, operation] : operations.items()) {
      SCOPED_TRACE(method + " " + path);
      Request request;
      request.method = methods.at(method);
      request.target = path;
      const CallInput& input = path == "/v1/decode"
                                   ? hosted_input(request.method, path)
                                   : std::get<const Route*>(native_routes().resolve(request))->input;
      if (!input.is_tolerant) compare_input(input, operation, whole);
    }
  }
}

void check_references(const json& part, const json& whole) {
  if (part.is_object() && part.contains("$ref")) {
    const auto target = part.at("$ref").get<std::string>();
    ASSERT_EQ(target.front(), '#');
    EXPECT_TRUE(whole.contains(json::json_pointer(target.substr(1)))) << target;
  }
  for (const json& inner : part) {
    if (inner.is_structured()) check_references(inner, whole);
  }
}

TEST(OpenApi, RefersToNothingThatIsNotThere) {
  const json whole = json::parse(openapi());
  check_references(whole, whole);
}

}  // namespace
}  // namespace bellwether::http::openapi_test
