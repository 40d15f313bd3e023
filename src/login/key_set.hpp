// login/key_set.hpp: the public keys of an identity provider, and the check of a signature by cjose.
// Source:  RFC 7517 (key sets) and RFC 7518 (algorithms).
// Threads: a key set never changes, so any thread may use it.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/result.hpp"

namespace bellwether::login {

constexpr std::size_t key_set_bytes_max = 256UL * 1024;
constexpr std::size_t keys_max = 64;

// Only asymmetric algorithms are accepted, so that nobody can sign with a public key (RFC 8725, section 2.1).
constexpr std::string_view accepted_algorithms = "RS256, RS384, RS512, PS256 and ES256";
bool is_accepted_algorithm(std::string_view alg);

struct PublicKey {
  // Both are empty if the provider does not say them.
  std::string kid;
  std::string alg;
  bool is_rsa = false;
  std::size_t signature_bytes = 0;
  // This JWK has only the fields that the node has checked.
  std::string jwk;
  // This is cjose's form of the key.
  std::shared_ptr<const void> imported;

  // `algorithm` must be an accepted one.
  bool fits(std::string_view algorithm) const;
  // The algorithm in the JWT's header must fit this key. `signature` is the JWT's last part, decoded.
  bool has_signed(std::string_view jwt, std::string_view signature) const;
};

struct KeySet {
  std::vector<PublicKey> keys;

  // Returns a key set that parse_key_set() reads back. Equal sets give equal texts.
  std::string text() const;
};

// Skips the keys that cannot or must not verify a JWT (RFC 7517, section 5), so the result may be empty.
// Errors: a clause that begins with a verb.
Result<KeySet> parse_key_set(std::string_view text);

}  // namespace bellwether::login
