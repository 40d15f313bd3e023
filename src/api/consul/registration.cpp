#include "api/consul/registration.hpp"

#include <algorithm>
#include <chrono>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "api/catalog/http_target.hpp"
#include "api/consul/check_url.hpp"
#include "api/consul/json_fields.hpp"
#include "api/consul/json_text.hpp"
#include "api/consul/kv_query.hpp"
#include "api/consul/not_built.hpp"
#include "api/consul/service_json.hpp"
#include "base/json_bounds.hpp"
#include "base/parse_integer.hpp"
#include "base/wall_clock.hpp"

namespace bellwether::consul {
namespace {

using Json = nlohmann::json;
using catalog::Check;
using catalog::Finding;
using catalog::Health;
using std::chrono::milliseconds;
using std::chrono::nanoseconds;

// Shorter times are lifted to these, as in Consul.
constexpr milliseconds interval_min{1'000};
constexpr milliseconds ttl_min{1'000};
constexpr milliseconds removal_min = std::chrono::minutes(1);
constexpr milliseconds longest = std::chrono::hours(24 * 365);  // a clock has to reach the end of it
constexpr milliseconds usual_timeout{10'000};
constexpr std::size_t name_bytes_max = 512;
constexpr std::size_t node_meta_bytes_max = 8 * 1024;
constexpr std::size_t external_checks_max = 32;
// A service may have as many tags, and a check as many headers, as fit into the body.
constexpr std::size_t registered_values_max = JsonBounds::any;
// This allows a host 500 names and values for each of its services.
constexpr std::size_t host_values_max = 500 * catalog::host_services_max;

// Reads the fields of one object. The first complaint is kept, for this object and those inside it.
class ObjectReader {
 public:
  ObjectReader(const Json& object, std::optional<http::Response>& complaint)
      : object_(object), complaint_(complaint) {
    if (!object.is_object()) complain("the body is not a JSON object");
  }

  void complain(const std::string& why, int status = 400) const {
    if (!complaint_) complaint_ = refuse(status, why);
  }
  ObjectReader inner(const Json& object) const { return {object, complaint_}; }
  const Json* find(const char* name) const { return field_of(object_, name); }
  // Returns null if the field is absent, or if it is no object.
  const Json* find_object(const char* name) const {
    const Json* value = find(name);
    if (value == nullptr || value->is_object()) return value;
    return complain(std::string(name) + " is not an object"), nullptr;
  }

  std::string text(const char* name) const {
    const Json* value = find(name);
    if (value == nullptr) return {};
    if (!value->is_string()) return complain(std::string(name) + " is not a string"), std::string();
    auto text = value->get<std::string>();
    if (text.find('\0') != std::string::npos) complain(std::string(name) + " has a zero byte");
    return text;
  }
  // A text that becomes a part of a key in the store.
  std::string name(const char* field) const {
    std::string name = text(field);
    if (name.size() > name_bytes_max)
      complain(std::string(field) + " is longer than " + std::to_string(name_bytes_max) + " bytes");
    return name;
  }
  bool flag(const char* name) const {
    const Json* value = find(name);
    if (value == nullptr || *value == false || *value == "false" || *value == "" || *value == 0) return false;
    if (*value != true && *value != "true" && *value != 1)
      complain(std::string(name) + " must be true or false");
    return true;
  }
  catalog::NamedTexts named_texts(const char* name) const {
    catalog::NamedTexts texts;
    const Json* all = find_object(name);
    if (all == nullptr) return texts;
    for (const auto& [key, value] : all->items()) {
      if (!value.is_string()) return complain(std::string(name) + " \"" + key + "\" is not a string"), texts;
      texts.emplace_back(key, value.get<std::string>());
    }
    return texts;
  }
  std::uint64_t number(const char* name, std::uint64_t otherwise) const {
    const Json* value = find(name);
    if (value == nullptr) return otherwise;
    if (value->is_number_unsigned()) return value->get<std::uint64_t>();
    const bool is_quoted = value->is_string() && parse_integer<std::uint64_t>(value->get<std::string>());
    complain(std::string(name) + " is not a number" + (is_quoted ? ": remove the quotes around it" : ""));
    return otherwise;
  }
  // "10s", or a number of nanoseconds as Go counts them. Returns 0 if the field is absent.
  std::uint64_t ms(const char* name, milliseconds least) const {
    const Json* value = find(name);
    if (value == nullptr || *value == "") return 0;
    std::optional<milliseconds> duration;
    if (value->is_string()) duration = milliseconds_in(value->get<std::string>());
    if (value->is_number_unsigned()) {
      const auto count =
          std::min(value->get<std::uint64_t>(), static_cast<std::uint64_t>(nanoseconds::max().count()));
      duration = std::chrono::duration_cast<milliseconds>(nanoseconds(static_cast<std::int64_t>(count)));
    }
    if (!duration) complain(std::string(name) + " is not a duration: write it as 10s or 1m30s");
    return static_cast<std::uint64_t>(std::clamp(duration.value_or(least), least, longest).count());
  }
  // As ms(), but "0s" means that there is none, as clients write it that always send the field.
  std::uint64_t ms_unless_zero(const char* name, milliseconds least) const {
    return ms(name, milliseconds(0)) == 0 ? 0 : ms(name, least);
  }
  std::vector<std::string> texts(const char* name) const {
    std::vector<std::string> texts;
    const Json* list = find(name);
    if (list == nullptr) return texts;
    if (!list->is_array()) complain(std::string(name) + " is not a list");
    for (const Json& one : *list) {
      if (!one.is_string()) return complain(std::string(name) + " has something that is not a string"), texts;
      texts.push_back(one.get<std::string>());
    }
    return texts;
  }

 private:
  const Json& object_;
  std::optional<http::Response>& complaint_;
};

std::optional<Finding> finding_in(const ObjectReader& fields) {
  const std::string status = fields.text("Status");
  if (status.empty()) return std::nullopt;
  const auto health = health_named(status);
  if (!health) fields.complain("the Status \"" + status + "\" is not passing, warning or critical");
  return Finding{health.value_or(Health::critical),
                 fields.text("Output").substr(0, Finding::output_bytes_max), wall_clock_ms()};
}

catalog::NamedTexts headers_in(const ObjectReader& fields) {
  catalog::NamedTexts headers;
  const Json* all = fields.find_object("Header");
  if (all == nullptr) return headers;
  for (const auto& [name, values] : all->items()) {
    if (!values.is_array()) fields.complain("Header \"" + name + "\" is not a list of values");
    for (const Json& value : values) {
      headers.emplace_back(name, value.is_string() ? value.get<std::string>() : value.dump());
    }
  }
  return headers;
}

void read_kind(const ObjectReader& fields, Check& check) {
  for (const char* name : {"Args", "Script", "ScriptArgs", "DockerContainerID", "AliasNode", "AliasService",
                           "UDP", "H2PING", "OSService"}) {
    if (const Json* value = fields.find(name); value != nullptr && !value->empty() && *value != "")
      return fields.complain(
          std::string("checks with ") + name + " are not supported; there are TTL, HTTP, TCP and GRPC", 501);
  }
  const std::string url = fields.text("HTTP");
  const std::string address = fields.text("TCP");
  const std::string grpc = fields.text("GRPC");
  check.target = url + address + grpc;
  const std::uint64_t ttl =
      check.target.empty() ? fields.ms("TTL", ttl_min) : fields.ms_unless_zero("TTL", ttl_min);
  if ((ttl > 0) + !url.empty() + !address.empty() + !grpc.empty() != 1)
    return fields.complain("Invalid check: it needs one of TTL, HTTP, TCP and GRPC");
  if (ttl > 0) {
    if (fields.ms_unless_zero("Interval", interval_min) > 0)
      fields.complain("Invalid check: Interval and TTL cannot both be specified");
    check.every_ms = ttl;
    return;
  }
  check.kind = !url.empty() ? Check::Kind::http : grpc.empty() ? Check::Kind::tcp : Check::Kind::grpc;
  check.grpc_uses_tls = fields.flag("GRPCUseTLS");
  check.tcp_uses_tls = fields.flag("TCPUseTLS");
  check.tls_skips_verify = fields.flag("TLSSkipVerify");
  check.tls_server_name = fields.name("TLSServerName");
  check.disables_redirects = fields.flag("DisableRedirects");
  check.method = fields.text("Method");
  if (check.method.empty()) check.method = "GET";
  check.headers = headers_in(fields);
  check.body = fields.text("Body");
  check.every_ms = fields.ms("Interval", interval_min);
  if (check.every_ms == 0)
    return fields.complain("Invalid check: Interval must be set for HTTP, TCP and GRPC");
  check.timeout_ms = fields.ms_unless_zero("Timeout", milliseconds(1));
  if (check.timeout_ms == 0) check.timeout_ms = usual_timeout.count();
  normalize_target(check);
  if (const std::string why = catalog::why_not_possible(check); !why.empty()) fields.complain(why);
}

catalog::Registry::NewCheck check_in(const ObjectReader& fields) {
  Check check;
  check.id = fields.name("CheckID");
  if (check.id.empty()) check.id = fields.name("ID");
  check.name = fields.name("Name");
  check.notes = fields.text("Notes");
  check.failures_before_critical = fields.number("FailuresBeforeCritical", 0);
  check.failures_before_warning = fields.number("FailuresBeforeWarning", 0);
  check.successes_before_passing = fields.number("SuccessBeforePassing", 0);
  check.removes_after_ms = fields.ms_unless_zero("DeregisterCriticalServiceAfter", removal_min);
  read_kind(fields, check);
  return {std::move(check), finding_in(fields)};
}

// `Check` is one, and `Checks` a list. Without an id of its own a check is called by its service and its number.
std::vector<catalog::Registry::NewCheck> checks_in(const ObjectReader& fields,
                                                   const catalog::Service& service,
                                                   std::optional<http::Response>& complaint) {
  std::vector<catalog::Registry::NewCheck> checks;
  const Json* one = fields.find("Check");
  if (one != nullptr && !one->empty()) checks.push_back(check_in(ObjectReader(*one, complaint)));
  if (const Json* several = fields.find("Checks"); several != nullptr && !several->empty()) {
    if (!several->is_array()) fields.complain("Checks must be a list; a single check goes into Check");
    for (const Json& each : *several) checks.push_back(check_in(ObjectReader(each, complaint)));
  }
  for (std::size_t i = 0; i < checks.size(); ++i) {
    Check& check = checks[i].check;
    const std::string number = checks.size() > 1 ? ":" + std::to_string(i + 1) : "";
    if (check.id.empty()) check.id = "service:" + service.id + number;
    if (check.name.empty()) check.name = "Service '" + service.name + "' check";
  }
  return checks;
}

// Files of services write `address` and `port`, and answers have `Address` and `Port`.
std::string tagged_addresses_in(Json tagged) {
  for (Json& one : tagged) {
    for (const auto& [written, shown] : {std::pair{"address", "Address"}, std::pair{"port", "Port"}}) {
      if (!one.contains(written)) continue;
      Json value = std::move(one[written]);
      one.erase(written);
      one[shown] = std::move(value);
    }
  }
  return tagged.dump(-1, ' ', false, Json::error_handler_t::replace);
}

// A proxy of Consul's service mesh would be stored, and would silently do nothing.
void refuse_mesh(const ObjectReader& fields) {
  if (!fields.text("Kind").empty() || fields.find("Proxy") != nullptr)
    fields.complain("proxies of the service mesh are not supported", 501);
}

catalog::Service service_in(const ObjectReader& fields, const char* name_field,
                            std::optional<http::Response>& complaint) {
  catalog::Service service;
  service.name = fields.name(name_field);
  service.id = fields.name("ID");
  if (service.id.empty()) service.id = service.name;
  if (service.name.empty()) fields.complain("Missing service name");
  service.tags = fields.texts("Tags");
  service.address = fields.text("Address");
  if (service.address == "0.0.0.0" || service.address == "::" || service.address == "[::]")
    fields.complain("Invalid service address: nobody can connect to " + service.address);
  service.port = fields.number("Port", 0);
  service.has_tag_override = fields.flag("EnableTagOverride");
  service.meta = fields.named_texts("Meta");
  if (const Json* tagged = fields.find_object("TaggedAddresses"); tagged != nullptr)
    service.tagged_addresses = tagged_addresses_in(*tagged);
  if (const Json* weights = fields.find("Weights"); weights != nullptr) {
    const ObjectReader inner(*weights, complaint);
    service.weight_passing = inner.number("Passing", 1);
    service.weight_warning = inner.number("Warning", 1);
  }
  refuse_mesh(fields);
  return service;
}

std::string external_name_in(const ObjectReader& fields) {
  std::string name = fields.name("Node");
  if (name.empty()) fields.complain("Must provide node");
  if (is_name_of_member(name))
    fields.complain(
        "the name " + name +
        " is reserved for a member: choose another Node, or use /v1/agent/service at that member");
  return name;
}

catalog::Service external_node_in(const ObjectReader& fields) {
  catalog::Service node;
  node.external_node = external_name_in(fields);
  node.external_uuid = fields.name("ID");
  node.address = fields.name("Address");
  node.meta = fields.named_texts("NodeMeta");
  node.tagged_addresses = json_of_texts(fields.named_texts("TaggedAddresses"));
  if (json_of_texts(node.meta).size() + node.tagged_addresses.size() > node_meta_bytes_max)
    fields.complain("NodeMeta and TaggedAddresses have more than " + std::to_string(node_meta_bytes_max) +
                    " bytes together");
  return node;
}

// Returns the duration as Go prints it, such as 500ms or 1m0s.
std::string go_duration(std::uint64_t ms) {
  if (ms < 1'000) return std::to_string(ms) + "ms";
  std::string text = ms >= 3'600'000 ? std::to_string(ms / 3'600'000) + "h" : "";
  if (ms >= 60'000) text += std::to_string(ms / 60'000 % 60) + "m";
  const std::string fraction = "." + std::to_string(1'000 + ms % 1'000).substr(1);
  return text + std::to_string(ms / 1'000 % 60) + fraction.substr(0, fraction.find_last_not_of(".0") + 1) +
         "s";
}

// No member runs an external check, but Terraform and consul-esm read its definition back. Consul omits empty fields.
std::string definition_in(const ObjectReader& fields) {
  Json kept;
  for (const char* name :
       {"HTTP", "Method", "Body", "TLSServerName", "TCP", "UDP", "GRPC", "H2PING", "OSService"}) {
    if (std::string text = fields.text(name); !text.empty()) kept[name] = std::move(text);
  }
  for (const char* name : {"TLSSkipVerify", "DisableRedirects", "TCPUseTLS", "GRPCUseTLS", "H2PingUseTLS"}) {
    if (fields.flag(name)) kept[name] = true;
  }
  for (const char* name : {"Interval", "Timeout", "DeregisterCriticalServiceAfter"}) {
    if (const std::uint64_t ms = fields.ms(name, milliseconds(0)); ms > 0) kept[name] = go_duration(ms);
  }
  for (const auto& [name, value] : headers_in(fields)) kept["Header"][name].push_back(value);
  return kept.is_null() ? "" : kept.dump(-1, ' ', false, Json::error_handler_t::replace);
}

void add_external_check(const ObjectReader& fields, std::vector<catalog::Registry::ExternalCheck>& checks) {
  Check check;
  check.kind = Check::Kind::external;
  check.name = fields.name("Name");
  check.id = fields.name("CheckID");
  if (check.id.empty()) check.id = check.name;
  if (check.id.empty()) fields.complain("Missing check name");
  check.notes = fields.text("Notes");
  check.external_type = fields.name("Type");
  if (const Json* definition = fields.find_object("Definition"))
    check.external_definition = definition_in(fields.inner(*definition));
  std::erase_if(checks, [&](const auto& earlier) { return earlier.check.check.id == check.id; });
  if (checks.size() == external_checks_max)
    return fields.complain("a registration has at most " + std::to_string(external_checks_max) +
                           " checks: send several");
  checks.push_back({fields.name("ServiceID"), {std::move(check), finding_in(fields)}});
}

// An agent derives the id and the name of a check from those of its service, so they may exceed `name_bytes_max`.
void add_host_checks(const ObjectReader& owner, catalog::Instance& instance) {
  const Json* checks = owner.find("Checks");
  if (checks == nullptr) return;
  if (!checks->is_array()) return owner.complain("Checks is not a list");
  for (const Json& one : *checks) {
    const ObjectReader fields = owner.inner(one);
    Check& check = instance.service.checks.emplace_back();
    check.kind = Check::Kind::external;
    check.id = fields.text("CheckID");
    if (check.id.empty() || check.id.size() > 2 * name_bytes_max)
      fields.complain("a CheckID has 1 to " + std::to_string(2 * name_bytes_max) + " bytes");
    check.name = fields.text("Name");
    check.notes = fields.text("Notes");
    check.external_type = fields.name("Type");
    instance.states.push_back({.finding = finding_in(fields).value_or(Finding())});
  }
}

}  // namespace

bool is_name_of_member(std::string_view name) {
  constexpr std::string_view prefix = "node-";
  return http::is_same_word(name.substr(0, prefix.size()), prefix) &&
         name.find_first_not_of("0123456789", prefix.size()) == std::string::npos;
}

std::variant<catalog::HostState, http::Response> read_host(std::string_view body) {
  Json object;
  if (auto refusal = parse_body(body, object, host_values_max)) return *std::move(refusal);
  std::optional<http::Response> complaint;
  const ObjectReader fields(object, complaint);
  catalog::HostState host;
  host.address = fields.name("Address");
  if (host.address.empty()) fields.complain("Must provide address");
  add_host_checks(fields, host.instances.emplace_back());
  if (const Json* services = fields.find("Services")) {
    if (!services->is_array()) fields.complain("Services is not a list");
    for (const Json& one : *services) {
      if (complaint || host.instances.size() > catalog::host_services_max + 1) break;
      catalog::Instance& instance = host.instances.emplace_back();
      instance.service = service_in(fields.inner(one), "Service", complaint);
      add_host_checks(fields.inner(one), instance);
    }
  }
  if (const std::string why = catalog::why_not_storable(host.instances); !why.empty()) fields.complain(why);
  if (complaint) return *std::move(complaint);
  return host;
}

std::variant<ServiceRegistration, http::Response> read_service(std::string_view body) {
  Json object;
  if (auto refusal = parse_body(body, object, registered_values_max)) return *std::move(refusal);
  std::optional<http::Response> complaint;
  const ObjectReader fields(object, complaint);
  ServiceRegistration read;
  read.service = service_in(fields, "Name", complaint);
  read.checks = checks_in(fields, read.service, complaint);
  if (complaint) return *std::move(complaint);
  return read;
}

std::variant<CheckRegistration, http::Response> read_check(std::string_view body) {
  Json object;
  if (auto refusal = parse_body(body, object, registered_values_max)) return *std::move(refusal);
  std::optional<http::Response> complaint;
  const ObjectReader fields(object, complaint);
  CheckRegistration read;
  read.service_id = fields.text("ServiceID");
  // Old clients put the check into a field of its own.
  const Json* inner = fields.find("Check");
  read.check = check_in(inner != nullptr && inner->is_object() ? ObjectReader(*inner, complaint) : fields);
  Check& check = read.check.check;
  if (check.name.empty()) check.name = fields.name("Name");
  if (check.name.empty()) fields.complain("Missing check name");
  if (check.id.empty()) check.id = check.name;
  if (complaint) return *std::move(complaint);
  return read;
}

std::variant<catalog::Registry::External, http::Response> read_external(const std::string& datacenter,
                                                                        std::string_view body) {
  Json object;
  if (auto refusal = parse_body(body, object)) return *std::move(refusal);
  std::optional<http::Response> complaint;
  const ObjectReader fields(object, complaint);
  if (auto refusal = refuse_datacenter(fields.text("Datacenter"), datacenter)) return *std::move(refusal);
  catalog::Registry::External read;
  read.node = external_node_in(fields);
  read.skips_node_update = fields.flag("SkipNodeUpdate");
  if (read.node.address.empty() && !read.skips_node_update)
    fields.complain("Must provide address if SkipNodeUpdate is not set");
  if (const Json* service = fields.find_object("Service"))
    read.service = service_in(ObjectReader(*service, complaint), "Service", complaint);
  if (const Json* check = fields.find_object("Check")) add_external_check({*check, complaint}, read.checks);
  if (const Json* checks = fields.find("Checks")) {
    for (const Json& check : *checks) add_external_check({check, complaint}, read.checks);
  }
  if (complaint) return *std::move(complaint);
  return read;
}

std::variant<Deregistration, http::Response> read_deregistration(const std::string& datacenter,
                                                                 std::string_view body) {
  Json object;
  if (auto refusal = parse_body(body, object)) return *std::move(refusal);
  std::optional<http::Response> complaint;
  const ObjectReader fields(object, complaint);
  if (auto refusal = refuse_datacenter(fields.text("Datacenter"), datacenter)) return *std::move(refusal);
  Deregistration read{catalog::external_id_of(external_name_in(fields)), fields.name("ServiceID"),
                      fields.name("CheckID")};
  if (complaint) return *std::move(complaint);
  return read;
}

std::vector<std::string> lan_addresses_in(std::string_view json) {
  std::vector<std::string> addresses;
  Json tagged;
  if (json.find("lan_ipv") == std::string_view::npos || parse_body(json, tagged)) return addresses;
  for (const char* tag : {"lan_ipv4", "lan_ipv6"}) {
    // A node tags a string, and a service an object with a port.
    if (const auto value = tagged.find(tag); value != tagged.end())
      addresses.push_back(value->is_string() ? value->get<std::string>() : text_of(*value, "Address"));
  }
  return addresses;
}

std::variant<Finding, http::Response> read_report(std::string_view body) {
  Json object;
  if (auto refusal = parse_body(body, object)) return *std::move(refusal);
  std::optional<http::Response> complaint;
  const ObjectReader fields(object, complaint);
  const auto finding = finding_in(fields);
  if (!finding) fields.complain("Invalid check status: ''");
  if (complaint) return *std::move(complaint);
  return *finding;
}

}  // namespace bellwether::consul
