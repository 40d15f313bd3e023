// access/missing_credential.hpp: what a refused client lacks, for the list of refused clients in the status.
// Threads: values.
#pragma once

#include <string>
#include <string_view>

namespace bellwether::access {

struct MissingCredential {
  std::string_view name = "a valid token";
  // This is empty unless the client has sent a JWT (LI5).
  std::string failed_check = {};
  // This tells apart the people behind one address. It is empty unless the JWT is authentic.
  std::string login = {};

  static MissingCredential tls() { return {"TLS"}; }
  std::string text() const {
    return std::string(name) + (failed_check.empty() ? "" : " (" + failed_check + ")");
  }
};

}  // namespace bellwether::access
