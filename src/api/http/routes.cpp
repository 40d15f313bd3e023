#include "api/http/routes.hpp"

#include <string>

namespace bellwether::http {

std::string_view name_of(Method method) {
  return method == Method::get    ? "GET"
         : method == Method::post ? "POST"
         : method == Method::put  ? "PUT"
                                  : "DELETE";
}

StepName step_of(Method method, std::string_view path) {
  std::string name = std::string(name_of(method)) + " " + std::string(path);
  for (auto brace = name.find('{'); brace != std::string::npos; brace = name.find('{'))
    name.replace(brace, name.find('}') + 1 - brace, "*");
  return StepName(name);
}

}  // namespace bellwether::http
