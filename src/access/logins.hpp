// access/logins.hpp: what the rest of a node sees of the identity providers of --logins. src/login implements this
// interface, so that the client library links no code for JWTs (docs/internals/logins.md).
// Errors:  see access/authentication.hpp.
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "access/fingerprint.hpp"
#include "access/grant.hpp"
#include "base/result.hpp"

namespace bellwether::access {

using Authenticated = Result<std::shared_ptr<const Grant>>;
using OnAuthenticated = std::function<void(Authenticated)>;

class Logins {
 public:
  virtual ~Logins() = default;

  // Returns the grant of a JWT that was verified with the present file and keys, or null. The grant may have expired.
  virtual std::shared_ptr<const Grant> recall(std::string_view jwt) = 0;
  // Calls `done` once, at once or later, unless the node stops first. Revocations are up to the caller.
  virtual void verify(std::string jwt, OnAuthenticated done) = 0;
  // Returns whether logins by the key of Grant::signer() are still valid (LI9).
  virtual bool trusts(const Fingerprint& key) const = 0;

  // The dashboard needs these values to send its user to the provider (LI15).
  struct SingleSignOn {
    std::string label;
    std::string client_id;
    std::string scope;
    std::string authorization_endpoint;
  };
  // Errors: no_such_file_or_directory if no provider has `dashboard`; a deferral until its discovery has succeeded.
  virtual Result<SingleSignOn> single_sign_on() const = 0;

  // The dashboard sends either the first three fields or the refresh token.
  struct TokenRequest {
    std::string code = {};
    std::string code_verifier = {};
    std::string redirect_uri = {};
    std::string refresh_token = {};
    // A terminal begins with the challenge, polls with the device code and the verifier, and later sends the refresh token (LI17).
    bool is_from_terminal = false;
    std::string code_challenge = {};
    std::string device_code = {};
  };
  // The fields are those of RFC 8628, section 3.2.
  struct DeviceAuthorization {
    std::string device_code;
    std::string user_code;
    std::string verification_uri;
    std::string verification_uri_complete;
    std::uint32_t expires_in = 0;
    std::uint32_t interval = 0;
  };
  struct Tokens {
    std::string id_token;
    // The provider need not send a refresh token.
    std::string refresh_token;
    // A terminal first gets this instead of tokens, and then "authorization_pending" or "slow_down" until its user has agreed.
    std::optional<DeviceAuthorization> device = {};
    std::string pending = {};
  };
  // Posts the request once to the provider's token endpoint, and calls `done` as verify() does. The caller still has to
  // authenticate the ID token.
  // Errors: those of single_sign_on(); device_or_resource_busy above the rate limit; permission_denied if the provider
  // refuses; a deferral if the provider cannot be reached.
  virtual void request_tokens(const TokenRequest& request, std::function<void(Result<Tokens>)> done) = 0;

  // Members whose files have the same content have the same fingerprint, however the files are laid out.
  virtual Fingerprint file_fingerprint() const = 0;
  virtual std::vector<std::string> labels() const { return {}; }
  struct Failure {
    // The label is empty if the file itself cannot be used.
    std::string label;
    // The text says what fails and what the node does meanwhile.
    std::string text;
    // Otherwise the known keys bridge a short outage.
    bool refuses_logins = false;
  };
  // Returns what is failing at the moment, however briefly.
  virtual std::vector<Failure> failures() const = 0;
};

}  // namespace bellwether::access
