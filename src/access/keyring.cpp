#include "access/keyring.hpp"

#include <algorithm>
#include <utility>

#include "access/token.hpp"

namespace bellwether::access {

Result<Keyring> Keyring::read(std::string_view secret_file) {
  const auto secrets = read_secrets(secret_file);
  if (!secrets) return std::unexpected(secrets.error());
  std::vector<Keys> keys;
  for (const Secret& secret : *secrets) keys.emplace_back(secret);
  return Keyring(std::move(keys));
}

void Keyring::replace(Keyring newer) {
  keys_ = std::move(newer.keys_);
  known_.clear();
}

// The table holds fingerprints, so that the time of a search tells nothing about the tokens in it.
Authenticated Keyring::grant_of(std::string_view token) const {
  const Fingerprint fingerprint = fingerprint_of(token);
  if (const auto known = known_.find(fingerprint); known != known_.end()) return known->second;
  auto grant = check_token(*this, token);
  if (!grant) return std::unexpected(grant.error());
  if (known_.size() >= known_tokens_max) known_.clear();
  return known_[fingerprint] = std::make_shared<const Grant>(*std::move(grant));
}

bool Keyring::still_accepts(const Mark& signer, std::string_view name) const {
  if (is_revoked(signer, name)) return false;
  if (!is_login_name(name)) return find(signer) != nullptr;
  const std::shared_ptr<Logins> providers = logins();
  return providers && providers->trusts(signer);
}

void Keyring::revoke(std::shared_ptr<const RevokedNames> names) {
  revoked_ = std::move(names);
  known_.clear();
}

bool Keyring::is_revoked(const Mark& secret, std::string_view name) const {
  return revoked_ && !revoked_->empty() &&
         revoked_->contains(to_string(is_login_name(name) ? login_mark : secret) + " " + std::string(name));
}

bool Keyring::refuses_as_expired(const Grant& grant, std::uint64_t now_ms) const {
  constexpr std::size_t expired_max = 100;
  if (!grant.has_ended(now_ms)) return false;
  expired_[grant.name()] = {*grant.ends_ms(), now_ms};
  if (expired_.size() > expired_max)
    expired_.erase(
        std::ranges::min_element(expired_, {}, [](const auto& one) { return one.second.refused_ms; }));
  return true;
}

const Keys* Keyring::find(const Mark& mark) const {
  const auto found = std::ranges::find(keys_, mark, &Keys::mark);
  return found == keys_.end() ? nullptr : &*found;
}

}  // namespace bellwether::access
