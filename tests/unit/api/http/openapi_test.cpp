#include "api/http/openapi.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <nlohmann/json.hpp>
#include <set>
#include <string>

#include "api/http/calls.hpp"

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
