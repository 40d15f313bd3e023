// access/client_certificate.hpp: a grant as a certificate, for syslog and for clients of Kafka and etcd (SC6). It has an
// authority of its own: signed by that of the nodes, its holder could pose as a node to every program that looks at nothing but the
// signature.
// Threads: any.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "access/authority.hpp"
#include "access/grant.hpp"
#include "access/keyring.hpp"
#include "base/result.hpp"

namespace bellwether::access {

// Returns a new certificate and its key, in PEM.
// Errors: the grant is invalid, or has a right that none of these clients can use.
Result<std::string> make_client_certificate(const Keys& keys, std::string_view grant);

struct Bearer {
  Mark secret;
  Grant grant;
};
// Returns whom the certificate stands for, or nullopt if no secret of the keyring has signed it, or if its name was revoked. The end
// of the grant is up to the caller, who has a clock.
std::optional<Bearer> bearer_of(const Keyring& keyring, X509& certificate);

}  // namespace bellwether::access
