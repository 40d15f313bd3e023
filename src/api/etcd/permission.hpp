// api/etcd/permission.hpp: who calls a closed node by etcd's API, and whether the token has the right of the method (docs/internals/security.md,
// SC12). The store judges the keys and the leases.
// Errors:  etcd's own, after which its clients log in again. UNAVAILABLE if a JWT cannot be verified at the moment.
// Threads: the I/O thread.
#pragma once

#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "access/authentication.hpp"
#include "api/etcd/errors.hpp"
#include "api/etcd/reply.hpp"
#include "api/grpc/call.hpp"
#include "api/http/exposure_log.hpp"
#include "service/service.hpp"

namespace bellwether::etcd {

// The grant of whoever calls, or why the call is refused. The grant is null if the call needs none.
using Identity = std::expected<GrantPtr, Status>;

class Permission {
 public:
  // `keyring` is null on an open node, which does everything for everybody.
  Permission(service::Service& node, std::shared_ptr<const access::Keyring> keyring)
      : node_(node), keyring_(std::move(keyring)) {}

  bool is_open() const { return keyring_ == nullptr; }
  // Returns nullopt if the call has a JWT that needs verify(), whose result identity_of() then takes.
  std::optional<Identity> identify(grpc::Call& call, access::Right right);
  void verify(const grpc::Call& call, access::OnAuthenticated done);
  Identity identity_of(grpc::Call& call, const access::Authenticated& grant);

  struct Need {
    access::Right right;
    // A node that does not know the revoked tokens yet refuses the call with this error.
    KnownError not_ready;
    // The call gets this error if its JWT expires first.
    KnownError at_end_of_jwt;
  };
  // Returns the identity if it has the right, and makes the call end with its token.
  Identity judge(grpc::Call& call, Identity identity, const Need& need);

  // Calls `on_valid`, at once or later, if the password is a valid token or JWT. Otherwise the reply fails.
  void check_password(const std::string& password, const std::shared_ptr<Reply>& reply,
                      std::function<void()> on_valid);

 private:
  // Returns whether the client has sent a JWT without TLS, and warns of it.
  bool reports_exposure(const grpc::Client& client, std::string_view token);

  service::Service& node_;
  std::shared_ptr<const access::Keyring> keyring_;
  http::ExposureLog exposures_;
};

}  // namespace bellwether::etcd
