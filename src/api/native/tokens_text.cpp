#include "api/native/tokens_text.hpp"

#include <nlohmann/json.hpp>
#include <set>
#include <utility>

#include "access/host_permission.hpp"
#include "access/logins.hpp"

namespace bellwether::http {

std::string json_of(const std::vector<service::Service::TokenInUse>& tokens, const access::Keyring* keyring) {
  using nlohmann::ordered_json;
  ordered_json list = ordered_json::array();
  for (const auto& token : tokens) {
    ordered_json object = {
        {"name", token.name}, {"secret", token.secret}, {"last_day", nullptr}, {"rights", token.rights}};
    if (!token.last_day.empty()) object["last_day"] = token.last_day;
    if (token.is_revoked) object["revoked"] = true;
    if (!token.email.empty()) object["email"] = token.email;
    list.push_back(std::move(object));
  }
  ordered_json document{{"tokens", std::move(list)}};
  if (keyring != nullptr && keyring->logins()) document["providers"] = keyring->logins()->labels();
  if (keyring != nullptr && keyring->knows_revoked() && !keyring->revoked()->empty()) {
    // During a rotation, a name is revoked under each secret.
    std::set<std::string_view> revoked_names;
    for (const std::string_view bearer : *keyring->revoked())
      revoked_names.insert(bearer.substr(bearer.find(' ') + 1));
    document["revoked"] = revoked_names;
  }
  return document.dump(-1, ' ', false, ordered_json::error_handler_t::replace) + "\n";
}

std::string permissions_json(const service::GrantPtr& grant) {
  using access::Right;
  using nlohmann::ordered_json;
  const access::Grant allowed = grant ? *grant : access::Grant::read("anybody all").value();
  ordered_json object = {{"name", grant ? ordered_json(grant->name()) : ordered_json()}};
  if (!allowed.email().empty()) object["email"] = allowed.email();
  for (const Right right : {Right::monitor, Right::view, Right::group, Right::append, Right::manage})
    object[std::string(to_string(right))] = allowed.names(right);
  object["read"] = allowed.covers(Right::group, {}) ? allowed.names(Right::view) : std::vector<std::string>();
  object["get"] = allowed.readable_keys();
  for (const std::string& prefix : allowed.writable_keys()) object["get"].push_back(prefix);
  object["put"] = allowed.writable_keys();
  if (const auto hosts = access::host_prefixes_of(allowed); !hosts.empty()) object["host"] = hosts;
  object["services"] = allowed.covers(Right::services, {});
  object["service_names"] = allowed.names(Right::services);
  for (const Right right : {Right::backup, Right::operate})
    object[std::string(to_string(right))] = allowed.has(right);
  // A key prefix need not be UTF-8.
  return object.dump(-1, ' ', false, ordered_json::error_handler_t::replace) + "\n";
}

}  // namespace bellwether::http
