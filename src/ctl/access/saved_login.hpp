// ctl/access/saved_login.hpp: the files in which bellwetherctl login keeps one login for each cluster (LI17).
// Errors:  the message names the file, and never repeats a token.
// Threads: no state.
#pragma once

#include <cstdint>
#include <filesystem>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/result.hpp"
#include "transport/credentials.hpp"

namespace bellwether::ctl {

struct SavedLogin {
  std::filesystem::path file;
  // A command uses the login if it names one of these addresses.
  std::vector<std::string> members;
  // The tokens go only to nodes with a certificate from these authorities, which are in PEM.
  std::string authorities;
  std::string name;
  std::string id_token;
  std::string refresh_token;
  std::uint64_t received_ms = 0;
  std::uint64_t lifetime_ms = 0;

  bool has_expired(std::uint64_t now_ms) const { return now_ms >= received_ms + lifetime_ms; }
  // The age is unknown if the clock was set back.
  bool is_due(std::uint64_t now_ms) const {
    return now_ms < received_ms || now_ms >= received_ms + lifetime_ms / 2;
  }
  std::shared_ptr<const transport::Credentials> credentials(
      const transport::Credentials* former = nullptr) const;
};

// Returns nullopt if the file is missing or damaged.
std::optional<SavedLogin> read_login(const std::filesystem::path& file);
std::vector<SavedLogin> logins_for(const std::vector<std::string>& members);
// Returns advice for a command that had no credentials. A login may be saved under another name of the same host.
std::string hint_at_login();
// Creates the folder, which only its owner can read.
Result<std::filesystem::path> make_logins_folder();
// A process holds this lock while it changes a login, because a provider may accept each refresh token only once.
Result<std::shared_ptr<void>> lock_logins();
// The caller must hold that lock.
Result<void> save_login(const SavedLogin& login);

}  // namespace bellwether::ctl
