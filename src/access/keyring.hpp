// access/keyring.hpp: the keys of every secret in a secret file, the newest first, and the names that are refused although their
// tokens were made with one of them. Both may change while a node runs: all parts of the node share one keyring.
// Threads: one.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "access/grant.hpp"
#include "access/keys.hpp"
#include "access/logins.hpp"
#include "base/result.hpp"

namespace bellwether::access {

// Each text is the mark of a secret, a blank, and a name.
using RevokedNames = std::set<std::string, std::less<>>;

class Keyring {
 public:
  static constexpr std::size_t known_tokens_max = 1'000;

  // Errors: see read_secrets().
  static Result<Keyring> read(std::string_view secret_file);

  void replace(Keyring newer);
  // Returns what check_token() does. Each token is checked once, and again when the secrets or the revocations change.
  Authenticated grant_of(std::string_view token) const;

  void use_logins(std::weak_ptr<Logins> logins) { logins_ = std::move(logins); }
  // Returns null if the node has no --logins.
  std::shared_ptr<Logins> logins() const { return logins_.lock(); }
  // Returns whether a client that has logged in may stay: its secret or its provider's key is still in use, and its name
  // is not revoked. See Grant::signer(). The name of a member is empty.
  bool still_accepts(const Mark& signer, std::string_view name) const;

  const std::vector<Keys>& all() const { return keys_; }  // never empty
  const Keys& newest() const { return keys_.front(); }
  const Keys* find(const Mark& mark) const;  // null: no secret here has that mark

  // A node that starts does not know yet who was revoked while it was away (SC17).
  void await_revocations() { revoked_ = nullptr; }
  void revoke(std::shared_ptr<const RevokedNames> names);
  // Returns null until knows_revoked() holds. Each entry has the form of Grant::bearer().
  const std::shared_ptr<const RevokedNames>& revoked() const { return revoked_; }
  bool knows_revoked() const { return revoked_ != nullptr; }
  // A login's name is revoked whatever `secret` is.
  bool is_revoked(const Mark& secret, std::string_view name) const;

  struct Expired {
    std::uint64_t ended_ms = 0;
    std::uint64_t refused_ms = 0;
  };
  // Returns true if an authentic grant has expired, and then remembers its name for the operator.
  bool refuses_as_expired(const Grant& grant, std::uint64_t now_ms) const;
  const std::map<std::string, Expired>& expired() const { return expired_; }

 private:
  explicit Keyring(std::vector<Keys> keys) : keys_(std::move(keys)) {}

  std::vector<Keys> keys_;
  std::shared_ptr<const RevokedNames> revoked_ = std::make_shared<const RevokedNames>();
  std::weak_ptr<Logins> logins_;
  mutable std::map<Fingerprint, std::shared_ptr<const Grant>> known_;
  // No decision depends on this record, so checks may add to it.
  mutable std::map<std::string, Expired> expired_;
};

}  // namespace bellwether::access
