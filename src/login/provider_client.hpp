// login/provider_client.hpp: the calls that a node makes to identity providers. Tests replace them with a fake.
// Threads: the I/O thread, on which each callback runs, too: once, and never within the call.
#pragma once

#include <asio/any_io_executor.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "access/logins.hpp"
#include "login/key_set.hpp"
#include "login/providers.hpp"

namespace bellwether::login {

constexpr std::chrono::seconds provider_call_within{10};

struct Endpoints {
  std::string authorization;
  std::string token;
  // This is empty if the provider lacks the device grant.
  std::string device_authorization = {};
  bool prefers_secret_in_body = false;
};

struct Fetched {
  Result<KeySet> keys;
  // Only a provider with `dashboard` or `terminal` has endpoints. Their discovery can fail although `keys` names a working key set.
  std::optional<Result<Endpoints>> endpoints = {};
};

class ProviderClient {
 public:
  using OnTokens = std::function<void(Result<access::Logins::Tokens>)>;

  virtual ~ProviderClient() = default;
  virtual void fetch(std::shared_ptr<const Provider> provider, std::function<void(Fetched)> done) = 0;
  // See access::Logins::request_tokens().
  virtual void request_tokens(std::shared_ptr<const Provider> provider, Endpoints endpoints,
                              access::Logins::TokenRequest request, OnTokens done) = 0;
};

// The client has a thread of its own for files, TLS and JSON. Its destructor abandons the calls in flight.
std::unique_ptr<ProviderClient> make_http_provider_client(asio::any_io_executor io_thread);

}  // namespace bellwether::login
