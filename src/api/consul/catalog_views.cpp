#include "api/consul/catalog_views.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "api/consul/json_text.hpp"
#include "api/consul/kv_answers.hpp"
#include "api/consul/kv_query.hpp"
#include "api/consul/service_json.hpp"
#include "api/http/query_names.hpp"
#include "base/checksum.hpp"
#include "base/percent.hpp"

namespace bellwether::consul {
namespace {

using catalog::Health;
using catalog::Instance;
using Instances = std::vector<Instance>;
using Items = View::Items;
using Reads = View::Reads;

// Returns what follows `front`, decoded, or nullopt if the text begins with something else.
std::optional<std::string> behind(std::string_view text, std::string_view front) {
  if (!text.starts_with(front) || text.size() == front.size()) return std::nullopt;
  return percent_decoded(text.substr(front.size()));
}

std::vector<std::string> values_of(std::string_view query, std::string_view name) {
  std::vector<std::string> values;
  while (!query.empty()) {
    const std::string_view one = query.substr(0, query.find('&'));
    if (http::query_value(one, name)) values.push_back(parameter(one, name));
    query.remove_prefix(std::min(one.size() + 1, query.size()));
  }
  return values;
}

bool has_all(const std::vector<std::string>& tags, const std::vector<std::string>& wanted) {
  return std::ranges::all_of(wanted, [&](const std::string& tag) {
    return std::ranges::any_of(tags, [&](const std::string& one) { return http::is_same_word(one, tag); });
  });
}

bool is_true(std::optional<std::string_view> flag) { return flag && *flag != "false" && *flag != "0"; }

std::string health_entry(const Instance& instance, const Nodes& nodes, const std::string& checks) {
  return R"({"Node":)" + nodes.json_of(instance.member) + R"(,"Service":)" + service_json(instance) +
         R"(,"Checks":)" + checks + "}";
}

using AddInstance = std::function<void(const Instance&, const Sight&, Piece&)>;
using AddMember = std::function<void(NodeId, const Sight&, Piece&)>;

// Calls `add_member` with each member, and then `add` with each instance.
Fill fill_with(Sight sight, AddInstance add, AddMember add_member = {}) {
  return [sight = std::move(sight), add = std::move(add),
          add_member = std::move(add_member)](Piece& piece) mutable {
    if (const AddMember first = std::exchange(add_member, nullptr)) {
      for (const MemberStatus& member : sight.nodes.all()) {
        if (sight.shows(member.id)) first(member.id, sight, piece);
      }
    }
    return sight.take([&](const Instance& instance) {
      add(instance, sight, piece);
      return !piece.is_full();
    });
  };
}

View list_of(Reads reads, Items items, AddInstance add, AddMember add_member = {}) {
  return {reads, items, [add = std::move(add), add_member = std::move(add_member)](Sight sight) {
            return list_answer(fill_with(std::move(sight), add, add_member));
          }};
}

View list_of_service(const std::string& name, Items items, const AddInstance& add) {
  const auto add_own = [add](NodeId member, const Sight& sight, Piece& piece) {
    add(sight.nodes.own_service_of(member), sight, piece);
  };
  View view = list_of(items == Items::health_entries ? Reads::service_and_members : Reads::service, items,
                      add, http::is_same_word(name, own_service_name) ? AddMember(add_own) : nullptr);
  view.service = name;
  return view;
}

void add_checks(const Instance& instance, const Sight& sight, Piece& piece) {
  for (std::size_t i = 0; i < instance.states.size(); ++i) sight.add(piece, check_json(instance, i));
}

// ---- /v1/agent/: what was registered at this member

http::Response aggregated(const Instances& instances, const Sight& sight, bool is_text, bool is_by_id) {
  const MemberHealth& health = sight.health;
  Health worst = instances.empty() ? Health::critical : Health::passing;
  JsonList list;
  for (const Instance& instance : instances) {
    worst = std::max(worst, health.of(instance));
    list.add(R"({"AggregatedStatus":")" + std::string(name_of(health.of(instance))) + R"(","Service":)" +
             agent_service_json(instance, sight.nodes) + R"(,"Checks":)" +
             health.checks_json(instance, false) + "}");
  }
  std::string json = list.take();
  // An id names one instance, which Consul does not put into a list.
  if (is_by_id && !instances.empty()) json = json.substr(1, json.size() - 2);
  http::Response response = json_response(std::move(json));
  if (is_text) {
    response.type = "text/plain; charset=utf-8";
    response.body = name_of(worst);
  }
  const std::map<Health, int> statuses = {
      {Health::passing, 200}, {Health::warning, 429}, {Health::critical, 503}};
  response.status = instances.empty() ? 404 : statuses.at(worst);
  return response;
}

// Returns the services of this member that have this id, or all of them for an empty id.
Instances own_instances(Sight& sight, const std::string& id) {
  Instances instances;
  sight.take([&](const Instance& one) {
    if (one.member == sight.nodes.self() && (id.empty() || one.service.id == id)) instances.push_back(one);
    return true;
  });
  return instances;
}

// Either the name or the id is empty.
View aggregated_of(const std::string& name, const std::string& id, bool is_text) {
  return {name.empty() ? Reads::all : Reads::service_and_members, Items::none,
          [id, is_text](Sight sight) {
            return aggregated(own_instances(sight, id), sight, is_text, !id.empty());
          },
          name};
}

// Adds the member's services by their ids.
Fill fill_with_services(Sight sight, NodeId member, Items items, AddMember add_member = {}) {
  const auto add = [member, items](const Instance& instance, const Sight& seen, Piece& piece) {
    if (instance.member == member && !instance.service.name.empty())
      seen.add(
          piece, instance.service.id,
          items == Items::agent_services ? agent_service_json(instance, seen.nodes) : service_json(instance));
  };
  return fill_with(std::move(sight), add, std::move(add_member));
}

View own_services() {
  return {Reads::all, Items::agent_services, [](Sight sight) {
            const NodeId self = sight.nodes.self();
            return long_answer("{", fill_with_services(std::move(sight), self, Items::agent_services), "}");
          }};
}

View own_checks() {
  const auto add = [](const Instance& instance, const Sight& sight, Piece& piece) {
    for (std::size_t i = 0; i < instance.states.size() && instance.member == sight.nodes.self(); ++i)
      sight.add(piece, instance.service.checks[i].id, check_json(instance, i));
  };
  return {Reads::all, Items::checks,
          [add](Sight sight) { return long_answer("{", fill_with(std::move(sight), add), "}"); }};
}

http::Response with_content_hash(const Instance& instance, const Nodes& nodes) {
  std::string json = service_json(instance);
  const std::string hash = std::to_string(Checksum::of(std::as_bytes(std::span(json)), 0));
  json.insert(json.size() - 1,
              R"(,"ContentHash":")" + hash + R"(","Datacenter":)" + json_string(nodes.datacenter()));
  http::Response response = json_response(std::move(json));
  response.headers.push_back({"X-Consul-ContentHash", hash});
  return response;
}

View own_service(const std::string& id) {
  return {Reads::all, Items::none, [id](Sight sight) {
            const Instances found = own_instances(sight, id);
            return found.empty() ? refuse(404, "unknown service ID: " + id)
                                 : with_content_hash(found.front(), sight.nodes);
          }};
}

std::optional<View> view_of_agent(std::string_view call, std::string_view query) {
  const bool is_text = http::query_value(query, "format") == "text";
  if (call == "services") return own_services();
  if (call == "checks") return own_checks();
  if (call == "members") {
    return list_of(Reads::nothing, Items::members, {}, [](NodeId member, const Sight& sight, Piece& piece) {
      sight.add(piece, sight.nodes.member_json_of(member));
    });
  }
  if (const auto id = behind(call, "service/")) return own_service(*id);
  if (const auto name = behind(call, "health/service/name/")) return aggregated_of(*name, {}, is_text);
  if (const auto id = behind(call, "health/service/id/")) return aggregated_of({}, *id, is_text);
  return std::nullopt;
}

// ---- /v1/catalog/: the services of all members, whatever their health

bool is_kept(const Instance& instance, const Sight& sight) {
  if (!sight.shows(instance.member)) return false;
  return sight.filter.keeps_all() || sight.filter.keeps(catalog_json(instance, sight.nodes));
}

// Adds the next names, each with the tags of all its instances.
bool fill_with_tags(Sight& sight, Piece& piece) {
  while (!piece.is_full()) {
    std::optional<std::string> name;
    std::set<std::string> tags;
    KeyRange rest = sight.rest.front();
    catalog::take_instances(sight.store, rest, [&](const Instance& instance) {
      if (name && *name != instance.service.name) return false;
      if (instance.service.name.empty() || !is_kept(instance, sight)) return true;
      name = instance.service.name;
      tags.insert(instance.service.tags.begin(), instance.service.tags.end());
      return true;
    });
    if (!name) return false;
    sight.rest.front().first = catalog::range_of_name(*name).end;
    JsonList list;
    for (const std::string& tag : tags) list.add(json_string(tag));
    piece.add(*name, list.take());
  }
  return true;
}

View service_names() {
  return {Reads::all, Items::catalog_entries, [](Sight sight) {
            const auto is_shown = [&](const MemberStatus& member) {
              return is_kept(sight.nodes.own_service_of(member.id), sight);
            };
            bool lacks_own =
                catalog::size_of(sight.store, catalog::range_of_name(own_service_name)).records == 0 &&
                std::ranges::any_of(sight.nodes.all(), is_shown);
            auto fill = [sight = std::move(sight), lacks_own](Piece& piece) mutable {
              if (std::exchange(lacks_own, false)) piece.add(own_service_name, "[]");
              return fill_with_tags(sight, piece);
            };
            return long_answer("{", std::move(fill), "}");
          }};
}

View node_with_services(const std::string& name) {
  return {Reads::all, Items::services, [name](Sight sight) -> Answer {
            const auto member = sight.nodes.named(name);
            if (!member) return json_response("null");
            const auto add_own = [member](NodeId one, const Sight& seen, Piece& piece) {
              if (one == member && !catalog::has_service(seen.store, one, own_service_name))
                seen.add(piece, own_service_name, service_json(seen.nodes.own_service_of(one)));
            };
            std::string front = R"({"Node":)" + sight.nodes.json_of(*member) + R"(,"Services":{)";
            return long_answer(std::move(front),
                               fill_with_services(std::move(sight), *member, Items::services, add_own), "}}");
          }};
}

std::optional<View> view_of_catalog(std::string_view call, std::string_view query) {
  if (call == "services") return service_names();
  if (call == "nodes") {
    const auto add = [](NodeId node, const Sight& sight, Piece& piece) {
      sight.add(piece, sight.nodes.json_of(node));
    };
    const auto add_external = [add](const Instance& record, const Sight& sight, Piece& piece) {
      if (catalog::is_external(record.member)) add(record.member, sight, piece);
    };
    return list_of(Reads::nodes, Items::nodes, add_external, add);
  }
  if (const auto name = behind(call, "node/")) return node_with_services(*name);
  if (const auto name = behind(call, "service/")) {
    const auto add = [tags = values_of(query, "tag")](const Instance& instance, const Sight& sight,
                                                      Piece& piece) {
      if (has_all(instance.service.tags, tags)) sight.add(piece, catalog_json(instance, sight.nodes));
    };
    return list_of_service(*name, Items::catalog_entries, add);
  }
  return std::nullopt;
}

// ---- /v1/health/: services with their checks

View checks_with(std::optional<Health> wanted) {
  const auto add = [wanted](const Instance& instance, const Sight& sight, Piece& piece) {
    for (std::size_t i = 0; i < instance.states.size(); ++i) {
      if (!wanted || instance.states[i].finding.health == *wanted) sight.add(piece, check_json(instance, i));
    }
  };
  return list_of(Reads::all, Items::checks, add, [wanted](NodeId member, const Sight& sight, Piece& piece) {
    const Health health = sight.health.of(member);
    if (!wanted || health == *wanted) sight.add(piece, member_check_json(member, health));
  });
}

View checks_of_node(const std::string& name) {
  const auto add = [name](const Instance& instance, const Sight& sight, Piece& piece) {
    if (instance.member == sight.nodes.named(name)) add_checks(instance, sight, piece);
  };
  return list_of(Reads::all, Items::checks, add, [name](NodeId member, const Sight& sight, Piece& piece) {
    if (member == sight.nodes.named(name))
      sight.add(piece, member_check_json(member, sight.health.of(member)));
  });
}

View instances_with_health(const std::string& name, std::string_view query) {
  const auto add = [tags = values_of(query, "tag"),
                    is_passing_only = is_true(http::query_value(query, "passing"))](
                       const Instance& instance, const Sight& sight, Piece& piece) {
    const bool is_wanted = !is_passing_only || sight.health.of(instance) == Health::passing;
    if (is_wanted && has_all(instance.service.tags, tags))
      sight.add(piece, health_entry(instance, sight.nodes, sight.health.checks_json(instance)));
  };
  return list_of_service(name, Items::health_entries, add);
}

std::optional<View> view_of_health(std::string_view call, std::string_view query) {
  if (const auto name = behind(call, "node/")) return checks_of_node(*name);
  if (const auto state = behind(call, "state/")) {
    const auto health = health_named(*state);
    if (health || *state == "any") return checks_with(health);
  }
  if (const auto name = behind(call, "checks/")) return list_of_service(*name, Items::checks, add_checks);
  if (const auto name = behind(call, "service/")) return instances_with_health(*name, query);
  return std::nullopt;
}

}  // namespace

bool Sight::shows(NodeId node) const {
  return std::ranges::all_of(
      node_meta, [&](const auto& wanted) { return std::ranges::count(nodes.meta_of(node), wanted) > 0; });
}

bool Sight::take(const std::function<bool(const Instance&)>& visit) {
  const auto show = [&](Instance& instance) {
    if (instance.member == catalog::own_host_id) instance.service.external_node = nodes.own_host_name();
    for (std::size_t i = 0; i < instance.states.size(); ++i) {
      catalog::Finding& finding = instance.states[i].finding;
      with_output ? unwritten.apply(instance.member, instance.service.checks[i].id, finding)
                  : finding.output.clear();
    }
    return !shows(instance.member) || visit(instance);
  };
  return std::ranges::any_of(rest, [&](KeyRange& range) {
    if (catalog::take_instances(store, range, show)) return true;
    range.first = range.end;
    return false;
  });
}

void Sight::add(Piece& piece, const std::string& json) const {
  if (filter.keeps(json)) piece.add(json);
}

void Sight::add(Piece& piece, std::string_view name, const std::string& json) const {
  if (filter.keeps(json)) piece.add(name, json);
}

std::optional<View> view_of(std::string_view path, std::string_view query) {
  constexpr std::string_view agent = "/v1/agent/", catalog = "/v1/catalog/", health = "/v1/health/";
  if (path.starts_with(agent)) return view_of_agent(path.substr(agent.size()), query);
  auto view = path.starts_with(catalog) ? view_of_catalog(path.substr(catalog.size()), query)
                                        : view_of_health(path.substr(health.size()), query);
  if (!view) return view;
  view->wanted_tags = values_of(query, "tag").size();
  // As in Consul, the calls about one node ignore node-meta.
  if (path.starts_with("/v1/catalog/node/") || path.starts_with("/v1/health/node/")) return view;
  for (const std::string& pair : values_of(query, "node-meta")) {
    const std::string name = pair.substr(0, pair.find(':'));
    if (!pair.empty())
      view->node_meta.emplace_back(name, pair.substr(std::min(name.size() + 1, pair.size())));
  }
  return view;
}

std::string sample_of(View::Items items, const Nodes& nodes) {
  const Instance instance = nodes.own_service_of(nodes.self());
  const std::string check = member_check_json(nodes.self(), Health::passing);
  switch (items) {
    case Items::services:
      return service_json(instance);
    case Items::agent_services:
      return agent_service_json(instance, nodes);
    case Items::catalog_entries:
      return catalog_json(instance, nodes);
    case Items::health_entries:
      return health_entry(instance, nodes, "[" + check + "]");
    case Items::nodes:
      return nodes.json_of(nodes.self());
    case Items::members:
      return nodes.member_json_of(nodes.self());
    case Items::checks:
    case Items::none:
      break;
  }
  return check;
}

}  // namespace bellwether::consul
