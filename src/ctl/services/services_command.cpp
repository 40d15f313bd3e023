// bellwetherctl services [NAME]: the instances of services, and what is wrong with them (docs/services.md).
#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/join.hpp"
#include "base/printable.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/table.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

std::string text_in(const Json& service, const char* name) {
  return printable(service.at(name).get<std::string>());
}

TableRow row_of(const Json& service) {
  std::string problems;
  for (const Json& problem : service.at("problems"))
    add_to_list(problems, printable(problem.get<std::string>()), "; ");
  return {text_in(service, "name"), text_in(service, "id"), text_in(service, "address"),
          text_in(service, "health"), problems};
}

// Only the instances of hosts have a node. Without any, the table has no such column.
void add_host_column(std::vector<TableRow>& rows, const Json& services) {
  constexpr std::ptrdiff_t column = 2;
  if (std::none_of(services.begin(), services.end(),
                   [](const Json& service) { return service.contains("node"); }))
    return;
  for (std::size_t at = 0; at < rows.size(); ++at)
    rows[at].insert(rows[at].begin() + column,
                    at == 0 ? "host" : printable(services[at - 1].value("node", "-")));
}

}  // namespace

int run_services(const Options& options) {
  const auto answer = ask_store(options, {.target = "/v1/services?limit=10000"});
  if (!answer) return not_done(answer.error().what);
  Json services = Json::parse(answer->body).at("services");
  if (!options.key.empty()) {
    std::erase_if(services.get_ref<Json::array_t&>(),
                  [&](const Json& service) { return service.at("name") != options.key; });
  }
  if (options.json) return print(services.dump() + "\n");
  std::vector<TableRow> rows = {{"service", "id", "address", "health", "problems"}};
  for (const Json& service : services) rows.push_back(row_of(service));
  if (rows.size() == 1)
    return not_done(options.key.empty() ? "no service is registered" : "there is no service " + options.key);
  add_host_column(rows, services);
  return print(as_table(rows));
}

}  // namespace bellwether::ctl
