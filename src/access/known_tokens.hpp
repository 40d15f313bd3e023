// access/known_tokens.hpp: the tokens that requests bring. Each is checked once, and again when the secrets or the revoked names
// have changed.
// Errors:  those of check_token(), and `timed_out` for a token that has ended.
// Threads: one.
#pragma once

#include <map>
#include <memory>

#include "access/token.hpp"

namespace bellwether::access {

class KnownTokens {
 public:
  explicit KnownTokens(std::size_t known_max) : known_max_(known_max) {}

  // Returns the same pointer for as long as the token is remembered.
  Result<std::shared_ptr<const Grant>> grant_of(const Keyring& keyring, std::string_view token,
                                                std::uint64_t now_ms) {
    if (generation_ != keyring.generation()) known_.clear();
    generation_ = keyring.generation();
    auto known = known_.find(token);
    if (known == known_.end()) {
      auto grant = check_token(keyring, token);
      if (!grant) return tl::unexpected(grant.error());
      if (known_.size() >= known_max_) known_.clear();
      known = known_.emplace(token, std::make_shared<const Grant>(*std::move(grant))).first;
    }
    if (keyring.refuses_as_expired(*known->second, now_ms))
      return failure(std::errc::timed_out, "the token has expired");
    return known->second;
  }

 private:
  std::size_t known_max_;
  std::map<std::string, std::shared_ptr<const Grant>, std::less<>> known_;
  std::uint64_t generation_ = 0;
};

}  // namespace bellwether::access
