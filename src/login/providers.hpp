// login/providers.hpp: reads the file of --logins, which names the identity providers and maps their claims to
// permissions (docs/internals/logins.md, LI1).
// Errors:  the message names the provider, the field and what to write. Anything unknown is an error, because a
//          misspelt condition would otherwise let everybody in.
// Threads: none, values.
#pragma once

#include <chrono>
#include <compare>
#include <cstdint>
#include <filesystem>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "access/fingerprint.hpp"
#include "base/result.hpp"
#include "transport/url.hpp"

namespace bellwether::login {

constexpr std::size_t logins_file_bytes_max = 64UL * 1024;
constexpr std::size_t providers_max = 8;
constexpr std::chrono::minutes leeway_max{5};

struct Rule {
  using Value = std::variant<std::string, bool, std::int64_t>;

  // Each key is the name of a claim, or a JSON pointer.
  std::map<std::string, Value> conditions;
  std::vector<std::string> permissions;

  friend auto operator<=>(const Rule&, const Rule&) = default;
};

struct DashboardClient {
  std::string client_id;
  // A public client has no secret.
  std::string secret_file;
  std::string scope = "openid profile email";

  friend bool operator==(const DashboardClient&, const DashboardClient&) = default;
};

struct Provider {
  std::string label;
  std::string issuer;
  std::vector<std::string> audience;
  std::string name_claim = "sub";
  std::chrono::milliseconds leeway = std::chrono::seconds(60);
  // This is the URL or the path of the key set. If it is empty, discovery finds the URL.
  std::string keys;
  std::string ca_file;
  std::string bearer_file;
  // A JWT without `aud` is accepted if its `client_id` is in `audience`.
  bool takes_client_id_as_audience = false;
  std::optional<DashboardClient> dashboard;
  // bellwetherctl login uses this client.
  std::optional<DashboardClient> terminal;
  // The order of the rules has no effect.
  std::set<Rule> rules;

  bool has_key_file() const { return !keys.empty() && keys.find("://") == std::string::npos; }
  bool needs_discovery() const { return keys.empty() || dashboard || terminal; }
  // Returns whether this entry differs from the former one at most by added rules, so that it takes nothing away (LI9).
  bool extends(const Provider& former) const;

  friend bool operator==(const Provider&, const Provider&) = default;
};

struct LoginsFile {
  std::vector<Provider> providers;
  access::Fingerprint fingerprint{};
};

// Fails if a file that the entry names cannot be opened.
Result<void> check_named_files(const Provider& provider);
// Paths in the text are relative to `folder`.
Result<LoginsFile> parse_logins(std::string_view text, const std::filesystem::path& folder);
// These two also check that the files which the entries name can be opened. The message begins with the path.
Result<LoginsFile> logins_in_file(const std::string& path, std::string_view text);
Result<LoginsFile> read_logins(const std::string& path);

// Accepts plain HTTP only for this machine. The error continues a sentence that begins with "the URL".
std::expected<transport::Url, std::string> parse_provider_url(std::string_view text);

}  // namespace bellwether::login
