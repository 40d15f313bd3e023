#include "api/http/ignored_parameters.hpp"

#include "api/http/query_names.hpp"
#include "service/service.hpp"

namespace bellwether::http {
namespace {

constexpr std::size_t warnings_per_hour_max = 32;

}  // namespace

std::string IgnoredParameters::report(const Route& route, const Request& request, service::Service& service) {
  const std::string_view query = target_of(request).query;
  if (query.empty() || route.traits.parameters == nullptr) return {};
  std::string names = ignored_names(query, route.traits.parameters);
  if (names.empty()) return {};
  if (const auto now = std::chrono::steady_clock::now(); now >= forget_at_) {
    logged_.clear();
    forget_at_ = now + std::chrono::hours(1);
  }
  const std::string line = (request.grant ? request.grant->name() : "an HTTP client") + " at " +
                           request.client + " sends parameters that " + std::string(route.path) +
                           " ignores: " + names + "; GET /v1/openapi.json lists those of each call";
  if (logged_.size() < warnings_per_hour_max && logged_.insert(line).second) service.warn(line);
  return names;
}

}  // namespace bellwether::http
