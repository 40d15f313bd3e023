#include "login/providers.hpp"

#include <unistd.h>

#include <algorithm>
#include <asio/ip/address.hpp>
#include <cerrno>
#include <nlohmann/json.hpp>
#include <sstream>

#include "access/grant.hpp"
#include "base/ascii.hpp"
#include "base/join.hpp"
#include "login/strict_json.hpp"
#include "settings/amount.hpp"
#include "settings/credentials.hpp"

namespace bellwether::login {
namespace {

// The functions below throw this, and parse_logins() catches it.
struct BadEntry {
  std::string why;
};

std::string quoted_name(const std::string& name) {
  const Json value = name;
  return shown(&value);
}

void demand_object(const Json& value, const std::string& what,
                   std::initializer_list<std::string_view> fields) {
  if (!value.is_object()) throw BadEntry{what + " must be an object"};
  for (const auto& field : value.items()) {
    if (std::ranges::find(fields, field.key()) != fields.end()) continue;
    std::string why = what + " has the unknown field " + quoted_name(field.key()) + "; its fields are";
    for (const std::string_view name : fields) why.append(name == *fields.begin() ? " " : ", ").append(name);
    throw BadEntry{why};
  }
}

std::string required_text(const Json& object, const std::string& name) {
  std::string text = text_of(object, name);
  if (text.empty()) throw BadEntry{'"' + name + "\" must be a string that is not empty"};
  return text;
}

std::string optional_text(const Json& object, const std::string& name, const std::string& usual = {}) {
  return object.contains(name) ? required_text(object, name) : usual;
}

std::string optional_path(const Json& object, const std::string& name, const std::filesystem::path& folder) {
  return object.contains(name) ? (folder / required_text(object, name)).string() : std::string();
}

void demand_url(const std::string& text, const std::string& field) {
  if (const auto url = parse_provider_url(text); !url)
    throw BadEntry{"the URL in \"" + field + "\" " + url.error()};
}

std::string claim_named(std::string name) {
  if (name.empty()) throw BadEntry{"the name of a claim is empty"};
  try {
    if (name.starts_with('/')) static_cast<void>(Json::json_pointer(name));
  } catch (const Json::parse_error&) {
    throw BadEntry{quoted_name(name) +
                   " is not a JSON pointer; write ~ as ~0, and a slash within a name as ~1"};
  }
  return name;
}

Rule::Value value_of_condition(const std::string& claim, const Json& value) {
  if (value.is_string()) return value.get<std::string>();
  if (value.is_boolean()) return value.get<bool>();
  if (value.is_number_integer() && value.dump() == std::to_string(value.get<std::int64_t>()))
    return value.get<std::int64_t>();
  throw BadEntry{"the value of " + quoted_name(claim) +
                 " must be a string, an integer, true or false; for alternatives, write one rule each"};
}

Rule read_rule(const Json& entry) {
  demand_object(entry, "a rule", {"if", "allow"});
  const Json* conditions = field_of(entry, "if");
  if (conditions == nullptr || !conditions->is_object() || conditions->empty())
    throw BadEntry{R"(a rule needs "if" with at least one claim, such as {"groups": "billing"})"};
  const Json* allow = field_of(entry, "allow");
  if (allow == nullptr || !allow->is_string())
    throw BadEntry{R"(a rule needs "allow" with permissions, such as "view=orders group=billing")"};
  Rule rule;
  for (const auto& condition : conditions->items())
    rule.conditions[claim_named(condition.key())] = value_of_condition(condition.key(), condition.value());
  std::istringstream words(allow->get<std::string>());
  std::string rights;
  for (std::string word; words >> word;) {
    add_to_list(rights, word, " ");
    rule.permissions.push_back(word);
  }
  const auto checked = access::Grant::of_login({}, rights, 0, {}).and_then(&access::Grant::check_confinement);
  if (!checked) throw BadEntry{checked.error().what};
  return rule;
}

std::vector<std::string> read_audience(const Json* value) {
  const Json list = value == nullptr ? Json::array() : value->is_array() ? *value : Json::array({*value});
  const auto is_text = [](const Json& one) { return one.is_string() && one != ""; };
  if (list.empty() || !std::all_of(list.begin(), list.end(), is_text))
    throw BadEntry{R"("audience" must list at least one string, such as ["bellwether"])"};
  return list.get<std::vector<std::string>>();
}

std::chrono::milliseconds read_leeway(const Json& value) {
  const auto leeway = settings::read_duration(value.is_string() ? value.get<std::string>() : "");
  if (!leeway || *leeway > leeway_max) throw BadEntry{R"("leeway" must be a duration from "0s" to "5m")"};
  return std::chrono::duration_cast<std::chrono::milliseconds>(*leeway);
}

DashboardClient read_client(const std::string& field, const Json& entry,
                            const std::filesystem::path& folder) {
  demand_object(entry, quoted_name(field), {"client_id", "secret_file", "scope"});
  DashboardClient client{required_text(entry, "client_id"), optional_path(entry, "secret_file", folder)};
  client.scope = optional_text(entry, "scope", client.scope);
  if ((' ' + client.scope + ' ').find(" openid ") == std::string::npos)
    throw BadEntry{R"("scope" must include openid, or the provider sends no ID token)"};
  return client;
}

void check_consistency(const Provider& provider) {
  // The issuer is only compared, unless it is needed for discovery.
  if (provider.needs_discovery()) demand_url(provider.issuer, "issuer");
  const bool has_key_url = !provider.keys.empty() && !provider.has_key_file();
  if (has_key_url) demand_url(provider.keys, "keys");
  if (!provider.bearer_file.empty() && !has_key_url)
    throw BadEntry{R"("bearer_file" needs a URL in "keys", because the token is sent nowhere else)"};
  if (provider.dashboard && std::ranges::count(provider.audience, provider.dashboard->client_id) == 0)
    throw BadEntry{
        R"("audience" must include the dashboard's "client_id", which is the audience of its ID tokens)"};
  if (provider.terminal && std::ranges::count(provider.audience, provider.terminal->client_id) == 0)
    throw BadEntry{
        R"("audience" must include the "client_id" of "terminal", which is the audience of its ID tokens)"};
}

Provider read_provider(const std::string& label, const Json& entry, const std::filesystem::path& folder) {
  if (!access::is_label(label)) throw BadEntry{"a provider's label has 1 to 12 letters or digits"};
  demand_object(entry, "the entry",
                {"issuer", "audience", "rules", "name", "leeway", "keys", "ca_file", "bearer_file",
                 "dashboard", "terminal", "client_id_as_audience"});
  Provider provider;
  provider.label = label;
  provider.issuer = required_text(entry, "issuer");
  provider.audience = read_audience(field_of(entry, "audience"));
  provider.name_claim = claim_named(optional_text(entry, "name", provider.name_claim));
  if (const Json* leeway = field_of(entry, "leeway")) provider.leeway = read_leeway(*leeway);
  provider.keys = optional_text(entry, "keys");
  if (provider.has_key_file()) provider.keys = optional_path(entry, "keys", folder);
  provider.ca_file = optional_path(entry, "ca_file", folder);
  provider.bearer_file = optional_path(entry, "bearer_file", folder);
  if (const Json* dashboard = field_of(entry, "dashboard"))
    provider.dashboard = read_client("dashboard", *dashboard, folder);
  if (const Json* terminal = field_of(entry, "terminal"))
    provider.terminal = read_client("terminal", *terminal, folder);
  if (const Json* choice = field_of(entry, "client_id_as_audience")) {
    if (!choice->is_boolean()) throw BadEntry{R"("client_id_as_audience" must be true or false)"};
    provider.takes_client_id_as_audience = choice->get<bool>();
  }
  const Json* rules = field_of(entry, "rules");
  if (rules == nullptr || !rules->is_array()) throw BadEntry{R"("rules" must be a list)"};
  for (std::size_t i = 0; i < rules->size(); ++i) {
    try {
      provider.rules.insert(read_rule(rules->at(i)));
    } catch (const BadEntry& bad) {
      throw BadEntry{"rule " + std::to_string(i + 1) + ": " + bad.why};
    }
  }
  check_consistency(provider);
  return provider;
}

void check_against_others(const Provider& provider, const std::vector<Provider>& others) {
  for (const Provider& other : others) {
    if (other.issuer == provider.issuer) throw BadEntry{"it has the same issuer as " + other.label};
    if (other.dashboard && provider.dashboard)
      throw BadEntry{"only one provider can have \"dashboard\", and " + other.label + " has it"};
    if (other.terminal && provider.terminal)
      throw BadEntry{"only one provider can have \"terminal\", and " + other.label + " has it"};
  }
}

}  // namespace

Result<void> check_named_files(const Provider& provider) {
  for (const std::string& path :
       {provider.has_key_file() ? provider.keys : "", provider.ca_file, provider.bearer_file,
        provider.dashboard ? provider.dashboard->secret_file : "",
        provider.terminal ? provider.terminal->secret_file : ""}) {
    if (path.empty() || ::access(path.c_str(), R_OK) == 0) continue;
    const std::error_code why(errno, std::generic_category());
    return failure(why, "names the file " + path + ", which cannot be read: " + why.message());
  }
  return {};
}

bool Provider::extends(const Provider& former) const {
  Provider with_former_rules = *this;
  with_former_rules.rules = former.rules;
  return with_former_rules == former && std::ranges::includes(rules, former.rules);
}

Result<LoginsFile> parse_logins(std::string_view text, const std::filesystem::path& folder) {
  const auto entries = parse_object(text);
  if (!entries) return std::unexpected(entries.error());
  if (entries->size() > providers_max)
    return failure(std::errc::invalid_argument,
                   "has more than " + std::to_string(providers_max) + " providers");
  LoginsFile file{.providers = {}, .fingerprint = access::fingerprint_of(entries->dump())};
  for (const auto& entry : entries->items()) {
    try {
      Provider provider = read_provider(entry.key(), entry.value(), folder);
      check_against_others(provider, file.providers);
      file.providers.push_back(std::move(provider));
    } catch (const BadEntry& bad) {
      return failure(std::errc::invalid_argument,
                     "has an error in the provider " + quoted_name(entry.key()) + ": " + bad.why);
    }
  }
  return file;
}

Result<LoginsFile> read_logins(const std::string& path) {
  const auto text = settings::read_small_file(path, logins_file_bytes_max);
  if (!text) return std::unexpected(text.error());
  return logins_in_file(path, *text);
}

Result<LoginsFile> logins_in_file(const std::string& path, std::string_view text) {
  std::error_code ignored;
  auto file = parse_logins(text, std::filesystem::absolute(path, ignored).parent_path());
  if (!file) return failure(file.error().code, path + " " + file.error().what);
  for (const Provider& provider : file->providers) {
    if (const auto found = check_named_files(provider); !found)
      return failure(found.error().code, path + " " + found.error().what);
  }
  return file;
}

std::expected<transport::Url, std::string> parse_provider_url(std::string_view text) {
  auto url = transport::parse_url(text);
  if (!url || url->uses_tls || ascii::equals_ignoring_case(url->address.host, "localhost")) return url;
  // A name such as 127.example.com must not pass for an address.
  std::error_code is_name;
  if (asio::ip::make_address(url->address.host, is_name).is_loopback() && !is_name) return url;
  return std::unexpected<std::string>("must begin with https://, unless its host is a loopback address");
}

}  // namespace bellwether::login
