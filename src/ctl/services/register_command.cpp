// bellwetherctl register NAME and deregister ID (docs/services.md). Consul's calls answer with 200 whatever they have
// replaced or have not found, so both commands look at the catalogue, too, and say what happened.
#include <algorithm>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "base/printable.hpp"
#include "ctl/cluster/member_status.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

constexpr std::chrono::seconds usual_check_interval{10};

std::string consul_duration(std::chrono::milliseconds length) {
  return std::to_string(length.count()) + "ms";
}

Json checks_of(const ServiceOptions& service) {
  Json checks = Json::array();
  for (const std::string& url : service.http_checks) checks.push_back(Json::object({{"HTTP", url}}));
  for (const std::string& address : service.tcp_checks) checks.push_back(Json::object({{"TCP", address}}));
  for (Json& check : checks) {
    const std::chrono::milliseconds interval = service.interval.value_or(usual_check_interval);
    check["Interval"] = consul_duration(interval);
    if (service.check_timeout || interval < usual_check_interval)
      check["Timeout"] = consul_duration(service.check_timeout.value_or(interval));
  }
  // A member takes the status of a TTL check as a report, also when the service is registered already.
  if (service.ttl)
    checks.push_back(Json::object({{"TTL", consul_duration(*service.ttl)}, {"Status", service.status}}));
  if (!service.deregister_after) return checks;
  for (Json& check : checks)
    check["DeregisterCriticalServiceAfter"] = consul_duration(*service.deregister_after);
  return checks;
}

std::string registration_of(const ServiceOptions& service) {
  const Json body = {{"Name", service.name},        {"ID", service.id},     {"Address", service.address},
                     {"Port", service.port},        {"Tags", service.tags}, {"Meta", service.meta},
                     {"Checks", checks_of(service)}};
  return body.dump(-1, ' ', false, Json::error_handler_t::replace);
}

struct ListedInstance {
  std::string id;
  std::string address;
  NodeId member;

  std::string in_words() const {
    return printable(id + " at " + address) + " (member " + std::to_string(number(member)) + ")";
  }
};
using ListedInstances = std::vector<ListedInstance>;

// A service belongs to the member at which it was registered. So all calls of a command go to one member.
class ServiceAgent {
 public:
  // Returns the first of the named members that answers.
  static Result<ServiceAgent> find(const Options& options) {
    Result<StatusAnswer> status = failure(std::errc::invalid_argument, "no member is named");
    for (const std::string& address : options.members) {
      status = status_of(address, options.timeout);
      if (status) return ServiceAgent(options, address, status->id);
    }
    return std::unexpected(status.error());
  }

  Result<client::MemberResponse> ask(const client::HttpCall& call) const { return ask_store(options_, call); }

  // Returns the instances at all members that have this id or name.
  Result<ListedInstances> instances_called(const std::string& word) const {
    const auto answer = ask({.target = "/v1/services?limit=10000"});
    if (!answer) return std::unexpected(answer.error());
    const Json all = Json::parse(answer->body);
    ListedInstances found;
    for (const Json& each : all.at("services")) {
      if (each.at("id") != word && each.at("name") != word) continue;
      found.push_back({each.at("id").get<std::string>(), each.at("address").get<std::string>(),
                       each.at("member").get<NodeId>()});
    }
    return found;
  }

  // Returns the instance with this id that was registered at this member, or null.
  const ListedInstance* own_in(const ListedInstances& instances, const std::string& id) const {
    const auto found = std::ranges::find_if(
        instances, [&](const auto& each) { return each.id == id && each.member == member_; });
    return found == instances.end() ? nullptr : &*found;
  }

  // Returns the address under which the catalog lists the service once it is registered at this member.
  Result<std::string> address_of(const ServiceOptions& service) const {
    const std::string port = service.port == 0 ? "" : ":" + std::to_string(service.port);
    if (!service.address.empty()) return service.address + port;
    return ask({.target = "/v1/agent/self"}).transform([&port](const client::MemberResponse& self) {
      return Json::parse(self.body).at("Member").at("Addr").get<std::string>() + port;
    });
  }

 private:
  ServiceAgent(Options options, const std::string& address, NodeId member)
      : options_(std::move(options)), member_(member) {
    options_.members = {address};
  }

  Options options_;
  NodeId member_;
};

// The id defaults to the name, so a second instance would silently take the place of the first one.
Result<void> check_same_instance(const ServiceAgent& agent, const ServiceOptions& service,
                                 const ListedInstance* listed) {
  if (!service.id.empty() || listed == nullptr) return {};
  const auto address = agent.address_of(service);
  if (!address) return std::unexpected(address.error());
  if (*address == listed->address) return {};
  return failure(
      std::errc::file_exists,
      "the instance at " + printable(*address) + " is not registered, because " + listed->in_words() +
          " has its id. Give a second instance an --id of its own, or replace the first one with --id " +
          printable(listed->id));
}

int refuse_to_deregister(const ListedInstances& instances, const std::string& id, bool may_force) {
  constexpr std::size_t named_max = 5;
  std::string text = "nothing was deregistered: the member that was asked has no instance with the id " +
                     printable(id) + ". Registered: ";
  for (std::size_t at = 0; at < std::min(instances.size(), named_max); ++at)
    text += (at == 0 ? "" : ", ") + instances[at].in_words();
  if (instances.size() > named_max) text += ", and others";
  return not_done(text + ". Name the id, and its member by --clusterip" +
                  (may_force ? "; --force removes it from here" : ""));
}

}  // namespace

int run_register(const Options& options) {
  const ServiceOptions& service = options.service;
  const std::string& id = service.id.empty() ? service.name : service.id;
  const auto agent = ServiceAgent::find(options);
  if (!agent) return not_done(agent.error().what);
  const auto before = agent->instances_called(id);
  if (!before) return not_done(before.error().what);
  const ListedInstance* former = agent->own_in(*before, id);
  if (const auto same = check_same_instance(*agent, service, former); !same)
    return not_done(same.error().what);
  // Another command may register the first instance in the meantime.
  const std::string condition = service.id.empty() && former == nullptr ? "&keep-address" : "";
  const auto registered =
      agent->ask({.method = "PUT",
                  .target = "/v1/agent/service/register?replace-existing-checks" + condition,
                  .body = registration_of(service)});
  if (!registered) return not_done(registered.error().what);
  const ListedInstances after = agent->instances_called(id).value_or(ListedInstances());
  const ListedInstance* present = agent->own_in(after, id);
  std::string words = (present == nullptr ? printable(id) : present->in_words()) + " is registered";
  if (former != nullptr && present != nullptr && former->address != present->address)
    words += " in place of the instance at " + printable(former->address);
  return print_done(options, words);
}

int run_deregister(const Options& options) {
  const std::string& id = options.service.id;
  const auto agent = ServiceAgent::find(options);
  if (!agent) return not_done(agent.error().what);
  auto instances = agent->instances_called(id);
  if (!instances) return not_done(instances.error().what);
  if (instances->empty()) return print_done(options, "there was no service " + printable(id));
  std::erase_if(*instances, [](const ListedInstance& each) { return each.member == nobody; });
  if (instances->empty())
    return not_done(printable(id) +
                    " is an external service: remove it with PUT /v1/catalog/deregister, or at its agent if "
                    "its host has one");
  // A member that never had such an instance removes that of another member, if there is only one. A script that runs at the
  // wrong machine would so take away the service of the next one.
  const bool is_unique = std::ranges::count(*instances, id, &ListedInstance::id) == 1;
  const ListedInstance* meant = agent->own_in(*instances, id);
  if (is_unique && options.force) meant = &*std::ranges::find(*instances, id, &ListedInstance::id);
  if (meant == nullptr) return refuse_to_deregister(*instances, id, is_unique);
  const auto removed = agent->ask({.method = "PUT",
                                   .target = "/v1/agent/service/deregister/" + client::percent_encoded(id) +
                                             (options.force ? "?force" : "")});
  if (!removed) return not_done(removed.error().what);
  return print_done(options, meant->in_words() + " is deregistered");
}

}  // namespace bellwether::ctl
