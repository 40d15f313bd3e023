// bellwetherctl hosts [NAME]: lists the hosts of agents, or removes a dead one (docs/agent.md).
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/ascii.hpp"
#include "base/printable.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/table.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

// Returns all hosts, or the one that the options name.
Result<Json> ask_for_hosts(const Options& options) {
  const auto answer = ask_store(options, {.target = "/v1/hosts?limit=10000"});
  if (!answer) return std::unexpected(answer.error());
  Json hosts = Json::parse(answer->body).at("hosts");
  const std::string wanted = ascii::lower_case(options.key);
  std::erase_if(hosts.get_ref<Json::array_t&>(), [&](const Json& host) {
    return !wanted.empty() && ascii::lower_case(host.at("name").get<std::string>()) != wanted;
  });
  return hosts;
}

// A living host would return within seconds, but without the sessions and locks that depend on it.
int remove_host(const Options& options, const Json& host) {
  const std::string name = host.at("name").get<std::string>();
  if (host.at("health") != "critical")
    return not_done("the agent of " + printable(name) +
                    " is alive, and would announce the host again; SIGINT makes it leave the catalog");
  // Each of two permissions allows the removal, by a call of its own.
  auto removed = ask_store(options, {"PUT", "/v1/catalog/deregister", Json{{"Node", name}}.dump()}, {403});
  if (removed && removed->status == 403)
    removed = ask_store(options, {.method = "DELETE", .target = "/v1/hosts/" + client::percent_encoded(name)},
                        {403});
  if (!removed) return not_done(removed.error().what);
  if (removed->status == 403)
    return not_done("to remove this host, the token needs services or host=" + printable(name));
  return print_done(options, "the host " + printable(name) + " is removed with its services");
}

}  // namespace

int run_hosts(const Options& options) {
  const Result<Json> hosts = ask_for_hosts(options);
  if (!hosts) return not_done(hosts.error().what);
  if (options.removes_host) {
    return hosts->empty() ? print_done(options, "there was no host " + printable(options.key))
                          : remove_host(options, hosts->front());
  }
  if (options.json) return print(hosts->dump() + "\n");
  if (hosts->empty())
    return not_done(options.key.empty() ? "no agent has announced a host"
                                        : "there is no host " + printable(options.key));
  std::vector<TableRow> rows = {{"host", "address", "health", "services"}};
  std::string refusals;
  for (const Json& host : *hosts) {
    const auto text = [&host](const char* field) { return printable(host.at(field).get<std::string>()); };
    rows.push_back({text("name"), text("address"), text("health"), host.at("services").dump()});
    if (host.contains("refused_address"))
      refusals += "name-taken: the agent at " + text("refused_address") + " is refused the name " +
                  text("name") + "; give it another --node-name\n";
  }
  return print(as_table(rows) + refusals);
}

}  // namespace bellwether::ctl
