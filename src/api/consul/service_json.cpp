#include "api/consul/service_json.hpp"

#include <algorithm>
#include <array>

#include "api/consul/json_text.hpp"

namespace bellwether::consul {
namespace {

using catalog::Check;
using catalog::Instance;

// In the order of the enum.
constexpr std::array<std::string_view, 3> names_of_health = {"passing", "warning", "critical"};

std::string tags_json(const catalog::Service& service) {
  JsonList tags;
  for (const std::string& tag : service.tags) tags.add(json_string(tag));
  return tags.take();
}

std::string weights_json(const catalog::Service& service) {
  JsonWriter writer;
  writer.open_object().number("Passing", service.weight_passing).number("Warning", service.weight_warning);
  writer.close_object();
  return text_of(writer);
}

std::string_view tagged_addresses_json(const catalog::Service& service) {
  return service.tagged_addresses.empty() ? std::string_view("{}") : service.tagged_addresses;
}

std::string_view name_of(Check::Kind kind) {
  constexpr std::array<std::string_view, 6> names = {"ttl", "http", "tcp", "maintenance", "grpc", ""};
  return names[static_cast<std::size_t>(kind)];
}

struct ShownCheck {
  std::string node;
  std::string_view id;
  std::string_view name;
  std::string_view status;
  std::string_view notes;
  std::string_view output;
  const catalog::Service* service = nullptr;  // null: a check of the member itself
  std::string_view type;
  std::string_view definition = {};
  Revision created = 1;
  Revision modified = 1;
};

std::string shown_json(const ShownCheck& check) {
  JsonWriter writer;
  writer.open_object().text("Node", check.node).text("CheckID", check.id).text("Name", check.name);
  writer.word("Status", check.status).text("Notes", check.notes).text("Output", check.output);
  writer.text("ServiceID", check.service == nullptr ? "" : check.service->id);
  writer.text("ServiceName", check.service == nullptr ? "" : check.service->name);
  writer.raw("ServiceTags", check.service == nullptr ? "[]" : tags_json(*check.service));
  writer.text("Type", check.type).raw("Definition", check.definition.empty() ? "{}" : check.definition);
  writer.number("CreateIndex", check.created).number("ModifyIndex", check.modified).close_object();
  return text_of(writer);
}

// A member refuses zero bytes, but the body of a checked page may have some.
std::string without_zero_bytes(std::string text) {
  std::erase(text, '\0');
  return text;
}

std::string host_checks_json(const Instance& instance) {
  JsonList checks;
  for (std::size_t i = 0; i < instance.states.size(); ++i) {
    const Check& check = instance.service.checks[i];
    const catalog::Finding& finding = instance.states[i].finding;
    JsonWriter writer;
    writer.open_object().text("CheckID", check.id).text("Name", check.name).word("Type", name_of(check.kind));
    writer.text("Notes", without_zero_bytes(check.notes)).word("Status", consul::name_of(finding.health));
    checks.add(text_of(writer.text("Output", without_zero_bytes(finding.output)).close_object()));
  }
  return checks.take();
}

}  // namespace

std::string_view name_of(catalog::Health health) { return names_of_health[static_cast<std::size_t>(health)]; }

std::optional<catalog::Health> health_named(std::string_view name) {
  const auto found = std::ranges::find(names_of_health, name);
  if (found == names_of_health.end()) return std::nullopt;
  return static_cast<catalog::Health>(found - names_of_health.begin());
}

std::string service_json(const Instance& instance) {
  const catalog::Service& service = instance.service;
  JsonWriter writer;
  writer.open_object().text("ID", service.id).text("Service", service.name).raw("Tags", tags_json(service));
  writer.raw("Meta", json_of_texts(service.meta))
      .number("Port", service.port)
      .text("Address", service.address);
  writer.raw("TaggedAddresses", tagged_addresses_json(service)).raw("Weights", weights_json(service));
  writer.flag("EnableTagOverride", service.has_tag_override);
  writer.number("CreateIndex", instance.created).number("ModifyIndex", instance.modified).close_object();
  return text_of(writer);
}

std::string agent_service_json(const Instance& instance, const Nodes& nodes) {
  std::string json = service_json(instance);
  json.insert(json.size() - 1, R"(,"Datacenter":)" + json_string(nodes.datacenter()));
  return json;
}

std::string catalog_json(const Instance& instance, const Nodes& nodes) {
  const catalog::Service& service = instance.service;
  const std::string host = nodes.host_of(instance.member);
  JsonWriter writer;
  writer.open_object().text("ID", nodes.uuid_of(instance.member)).text("Node", name_of_node(instance));
  writer.text("Address", host).word("Datacenter", nodes.datacenter());
  writer.raw("TaggedAddresses", nodes.tagged_addresses_json_of(instance.member));
  writer.raw("NodeMeta", json_of_texts(nodes.meta_of(instance.member)));
  writer.word("ServiceKind", "").text("ServiceID", service.id).text("ServiceName", service.name);
  writer.raw("ServiceTags", tags_json(service)).text("ServiceAddress", service.address);
  writer.raw("ServiceTaggedAddresses", tagged_addresses_json(service));
  writer.raw("ServiceWeights", weights_json(service)).raw("ServiceMeta", json_of_texts(service.meta));
  writer.number("ServicePort", service.port).flag("ServiceEnableTagOverride", service.has_tag_override);
  writer.number("CreateIndex", instance.created).number("ModifyIndex", instance.modified).close_object();
  return text_of(writer);
}

std::string check_json(const Instance& instance, std::size_t at) {
  return check_json(instance, at, name_of_node(instance));
}

std::string check_json(const Instance& owner, std::size_t at, const std::string& node_name) {
  const Check& check = owner.service.checks[at];
  const catalog::CheckState& state = owner.states[at];
  const std::string_view type = check.external_type.empty() ? name_of(check.kind) : check.external_type;
  return shown_json({.node = node_name,
                     .id = check.id,
                     .name = check.name,
                     .status = name_of(state.finding.health),
                     .notes = check.notes,
                     .output = state.finding.output,
                     .service = &owner.service,
                     .type = owner.place_of_host_check() == at ? std::string_view() : type,
                     .definition = check.external_definition,
                     .created = state.created,
                     .modified = state.modified});
}

std::string host_json(const std::string& address, const std::vector<Instance>& instances) {
  JsonWriter writer;
  writer.open_object().text("Address", address);
  JsonList services;
  for (const Instance& instance : instances) {
    if (instance.service.name.empty()) {
      writer.raw("Checks", host_checks_json(instance));
      continue;
    }
    std::string json = service_json(instance);
    services.add(json.insert(json.size() - 1, R"(,"Checks":)" + host_checks_json(instance)));
  }
  return text_of(writer.raw("Services", services.take()).close_object());
}

std::string member_check_json(NodeId member, catalog::Health health) {
  return shown_json({.node = name_of_node(member),
                     .id = "serfHealth",
                     .name = "Serf Health Status",
                     .status = name_of(health),
                     .notes = {},
                     .output = health == catalog::Health::passing ? "Agent alive and reachable"
                                                                  : "Agent not live or unreachable",
                     .service = nullptr,
                     .type = {}});
}

}  // namespace bellwether::consul
