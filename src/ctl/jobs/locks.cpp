#include "ctl/jobs/locks.hpp"

#include <map>
#include <nlohmann/json.hpp>
#include <sstream>

#include "base/base64.hpp"
#include "base/printable.hpp"
#include "client/key_lock.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {
namespace {

Result<nlohmann::json> ask_etcd(const Options& options, const std::string& path,
                                const nlohmann::json& request) {
  return ask_store(options, {"POST", path, request.dump()}, {}, Retry::writes_too)
      .transform([](const auto& response) { return nlohmann::json::parse(response.body); });
}

// The list of leases has only the first keys of each. If the others are refused to this token, the first ones have to do.
std::vector<std::string> keys_of_lease(const Options& options, const nlohmann::json& lease) {
  constexpr std::size_t listed_max = 5;
  auto keys = lease.at("keys").get<std::vector<std::string>>();
  if (keys.size() < listed_max) return keys;
  const auto whole = ask_etcd(options, "/v3/lease/timetolive", {{"ID", lease.at("id")}, {"keys", true}});
  if (!whole || !whole->contains("keys")) return keys;
  keys.clear();
  for (const nlohmann::json& key : whole->at("keys"))
    keys.push_back(from_base64(key.get<std::string>()).value_or(""));
  return keys;
}

// Each contender for the lock NAME creates the key NAME/LEASE. Returns the leases for each name.
std::map<std::string, std::vector<std::string>> contenders_among(const Options& options,
                                                                 const nlohmann::json& leases) {
  std::map<std::string, std::vector<std::string>> contenders;
  for (const nlohmann::json& lease : leases) {
    std::ostringstream id;
    id << std::hex << std::stoull(lease.at("id").get<std::string>());
    for (const std::string& key : keys_of_lease(options, lease))
      if (key.ends_with("/" + id.str())) contenders[key.substr(0, key.rfind('/'))].push_back(id.str());
  }
  return contenders;
}

// The contender with the oldest key holds the lock. Returns its lease, or an empty text if all have left.
Result<std::string> holding_lease(const Options& options, const std::string& name) {
  const nlohmann::json oldest = {{"key", to_base64(name + "/")},
                                 {"range_end", to_base64(name + "0")},
                                 {"sort_target", "CREATE"},
                                 {"sort_order", "ASCEND"},
                                 {"keys_only", true},
                                 {"limit", 1}};
  return ask_etcd(options, "/v3/kv/range", oldest).transform([](const nlohmann::json& found) {
    if (!found.contains("kvs")) return std::string();
    const std::string key = from_base64(found.at("kvs").at(0).value("key", "")).value_or("");
    return printable(key.substr(key.rfind('/') + 1));
  });
}

}  // namespace

Result<std::vector<LockedKey>> read_locks(const Options& options, const std::string& prefix) {
  const auto answer = ask_store(options, {.target = "/v1/locks?limit=1000000"});
  if (!answer) return std::unexpected(answer.error());
  std::vector<LockedKey> locks;
  const nlohmann::json overview = nlohmann::json::parse(answer->body);
  for (const nlohmann::json& lock : overview.at("locks")) {
    const std::string key = lock.at("key");
    if (!key.starts_with(prefix)) continue;
    locks.push_back({.key = key,
                     .holder = client::holder_in_words(lock.at("name"), lock.at("value")),
                     .session = lock.at("session")});
  }
  return locks;
}

Result<std::vector<LockedKey>> read_etcd_locks(const Options& options, const std::string& prefix) {
  const auto response = ask_store(options, {.target = "/v1/leases?limit=1000000"});
  if (!response) return std::unexpected(response.error());
  std::vector<LockedKey> locks;
  const nlohmann::json overview = nlohmann::json::parse(response->body);
  for (const auto& [name, leases] : contenders_among(options, overview.at("leases"))) {
    if (!name.starts_with(prefix)) continue;
    const std::size_t waiting = leases.size() - 1;
    const auto lease = waiting == 0 ? Result<std::string>(leases.front()) : holding_lease(options, name);
    if (!lease) return std::unexpected(lease.error());
    const std::string queue = waiting == 0 ? "" : ", with " + std::to_string(waiting) + " waiting";
    if (!lease->empty())
      locks.push_back({.key = name, .holder = "an etcd client" + queue, .session = *lease});
  }
  return locks;
}

}  // namespace bellwether::ctl
