// bellwetherctl login and logout, by the device grant (RFC 8628; docs/internals/logins.md, LI17).
#include <openssl/sha.h>

#include <algorithm>
#include <cstdlib>
#include <nlohmann/json.hpp>
#include <thread>

#include "access/fingerprint.hpp"
#include "base/base64.hpp"
#include "base/hex.hpp"
#include "base/printable.hpp"
#include "base/random_name.hpp"
#include "ctl/access/login_relay.hpp"
#include "ctl/cluster/reachable_members.hpp"
#include "ctl/commands.hpp"
#include "settings/credentials.hpp"
#include "settings/login_files.hpp"

namespace bellwether::ctl {
namespace {

// This is the method S256 of RFC 7636, section 4.2.
std::string challenge_of(const std::string& verifier) {
  std::string digest(SHA256_DIGEST_LENGTH, '\0');
  SHA256(reinterpret_cast<const unsigned char*>(verifier.data()), verifier.size(),
         reinterpret_cast<unsigned char*>(digest.data()));
  std::string challenge = to_base64(digest);
  std::ranges::replace(challenge, '+', '-');
  std::ranges::replace(challenge, '/', '_');
  std::erase(challenge, '=');
  return challenge;
}

Result<void> take_authorities(const Options& options, SavedLogin& login) {
  if (!options.ca_file.empty()) {
    return settings::with_file(options.ca_file, [&login](std::string_view text) {
      return settings::authorities_in_file(text).transform([&](const auto&) { login.authorities = text; });
    });
  }
  const std::vector<SavedLogin> former = logins_for(options.members);
  if (former.empty())
    return failure(std::errc::invalid_argument,
                   "the first login needs the cluster's CA certificate: name its file by --ca FILE. "
                   "An administrator prints it with bellwetherctl authority");
  login.authorities = former.front().authorities;
  return {};
}

Result<void> await_consent(const Options& options, SavedLogin& login) {
  using std::chrono::seconds;
  const std::string verifier = random_name() + random_name();
  const auto device = relay_to_provider(login, {{"code_challenge", challenge_of(verifier)}}, options.timeout);
  if (!device) return std::unexpected(device.error());
  const auto field = [&device](const char* name) { return printable(device->value(name, "")); };
  const std::string shortcut = field("verification_uri_complete");
  warn("to log in, open " + field("verification_uri") + " in any browser, and enter the code " +
       field("user_code") + (shortcut.empty() ? "" : "\nThis link has the code in it: " + shortcut) +
       "\nWaiting for your consent; Ctrl-C cancels.");
  const auto deadline = std::chrono::steady_clock::now() + seconds(device->value("expires_in", 0U));
  seconds interval(std::max(device->value("interval", 0U), 1U));
  while (std::chrono::steady_clock::now() + interval <= deadline) {
    std::this_thread::sleep_for(interval);  // the provider sets it
    const auto response = relay_to_provider(
        login, {{"device_code", device->value("device_code", "")}, {"code_verifier", verifier}},
        options.timeout);
    if (!login.id_token.empty()) return {};
    if (!response && response.error().code == std::errc::permission_denied)
      return std::unexpected(response.error());
    if (!response) warn(response.error().what + "; retrying");
    // The client has to poll more slowly after a failure, too (section 3.5).
    if (!response || response->value("pending", "") == "slow_down") interval += seconds(5);
  }
  return failure(std::errc::timed_out, "the code has expired; run the command again");
}

// Only an address that leads to this cluster from here is kept, or the login would stand in the way of another cluster's.
std::string learn_cluster(const Options& options, SavedLogin& login) {
  transport::Credentials::use(login.credentials());
  std::string cluster = login.members.front();
  for (const auto& [address, status] : find_members(options).statuses) {
    cluster = status.cluster;
    if (std::ranges::count(login.members, address) == 0) login.members.push_back(address);
  }
  return hex_of_bytes(access::fingerprint_of(cluster));
}

Result<void> remove_logins(const std::vector<std::string>& members, const std::filesystem::path& kept = {}) {
  for (const SavedLogin& login : logins_for(members)) {
    std::error_code error;
    if (login.file != kept) std::filesystem::remove(login.file, error);
    if (error) return failure(error, login.file.string() + " cannot be deleted: " + error.message());
  }
  return {};
}

}  // namespace

int run_login(const Options& options) {
  SavedLogin login;
  login.members = options.members;
  const auto folder = take_authorities(options, login).and_then(make_logins_folder);
  if (!folder) return not_done(folder.error().what);
  if (const auto agreed = await_consent(options, login); !agreed)
    return not_done("not logged in: " + agreed.error().what);
  login.file = *folder / (learn_cluster(options, login) + ".json");
  const auto saved = lock_logins().and_then([&login](const auto&) {
    return save_login(login).and_then([&login] { return remove_logins(login.members, login.file); });
  });
  if (!saved) return not_done(saved.error().what);
  if (login.refresh_token.empty())
    warn(
        "the provider has issued no refresh token, so the login expires with its JWT. Most providers issue "
        "one for the scope offline_access");
  if (std::getenv("BELLWETHER_TOKEN") != nullptr || std::getenv("BELLWETHER_SECRET") != nullptr)
    warn("a variable or ctl.conf names a token or a secret, which commands use instead of this login");
  return print("logged in as " + login.name + "; the login is saved in " + login.file.string() + "\n");
}

int run_logout(const Options& options) {
  const std::vector<SavedLogin> logins = logins_for(options.members);
  if (logins.empty())
    return not_done("no login is saved for " + options.members.front() +
                    "; name the cluster by --clusterip, as for login");
  const auto removed =
      lock_logins().and_then([&options](const auto&) { return remove_logins(options.members); });
  return removed ? print(logins.front().name +
                         " is logged out on this machine. A running proxy or command goes on until its JWT "
                         "expires, and the refresh token stays valid at the provider\n")
                 : not_done(removed.error().what);
}

}  // namespace bellwether::ctl
