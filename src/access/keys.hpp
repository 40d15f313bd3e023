// access/keys.hpp: the keys that follow from one secret (SC3). Nothing is issued, sent or stored, so none of this can fail or
// expire.
// Source:  HKDF (RFC 5869) and HMAC (RFC 2104) with SHA-256.
// Threads: any, once it is made.
#pragma once

#include <array>
#include <span>

#include "access/key_bytes.hpp"
#include "access/mark.hpp"
#include "access/openssl_types.hpp"
#include "access/secret.hpp"

namespace bellwether::access {

// Returns a key for the purpose that `label` names.
KeyBytes derived(const Secret& secret, std::string_view label, std::size_t size);

class Keys {
 public:
  explicit Keys(const Secret& secret);

  const Mark& mark() const { return mark_; }                // of the secret
  EVP_PKEY& node_authority() const { return *authority_; }  // signs the certificates of nodes
  EVP_PKEY& client_authority() const { return *clients_; }  // signs those of programs that send syslog

  using Digest = std::array<unsigned char, 32>;
  Digest digest_for_token(std::span<const unsigned char> bytes) const;
  Digest digest_for_proof(std::span<const unsigned char> bytes) const;

 private:
  PrivateKey authority_;
  PrivateKey clients_;
  Mark mark_;
  KeyBytes tokens_;
  KeyBytes members_;
};

}  // namespace bellwether::access
