#include "ctl/jobs/locks.hpp"

#include <nlohmann/json.hpp>

#include "client/key_lock.hpp"
#include "ctl/http_calls.hpp"

namespace bellwether::ctl {

Result<std::vector<LockedKey>> read_locks(const Options& options, const std::string& prefix) {
  const auto answer = ask_store(options, {.target = "/v1/locks?limit=1000000"}, {404});
  if (!answer) return tl::unexpected(answer.error());
  std::vector<LockedKey> locks;
  if (answer->status == 404) return locks;  // a release that cannot tell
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

}  // namespace bellwether::ctl
