#include "api/etcd/permission.hpp"

#include <chrono>
#include <string_view>
#include <utility>

#include "base/wall_clock.hpp"

namespace bellwether::etcd {
namespace {

using transport::Standing;

// etcd's clients send the token alone, others may put a word in front of it.
std::string_view token_of(const grpc::Metadata& metadata) {
  auto value = metadata.find("token");
  if (!value) value = metadata.find("authorization");
  std::string_view token = value.value_or(std::string_view());
  constexpr std::string_view word = "Bearer ";
  if (token.starts_with(word)) token.remove_prefix(word.size());
  return token;
}

// Returns null if the standing says nothing about what the client may do.
const Standing* known_standing(const grpc::Request& request) {
  if (request.client.is_by_certificate && !token_of(request.metadata).empty()) return nullptr;
  const Standing& standing = request.client.standing;
  return standing.is_known() || !standing.plain_from.empty() ? &standing : nullptr;
}

// Clients compare the text of `known`, so the failed check of a JWT goes beside that text (LI5).
Status refuse_token(grpc::Call& call, std::string_view token, const Error& error, KnownError known) {
  if (access::is_deferred(error)) return status_of_deferral(error.what);
  call.note_refused(access::what_client_lacks(token, error));
  Status status = known;
  if (access::is_jwt(token)) status.reason = error.what;
  return status;
}

}  // namespace

std::optional<Identity> Permission::identify(grpc::Call& call, access::Right right) {
  const grpc::Request& request = call.request();
  if (!keyring_) return Identity(nullptr);
  if (const Standing* standing = known_standing(request)) {
    if (standing->grant) return Identity(std::make_shared<const access::Grant>(*standing->grant));
    reports_exposure(request.client, token_of(request.metadata));
    return Identity(nullptr);
  }
  if (request.client.standing.kind == Standing::Kind::plain) {
    return Identity(std::unexpect, Status{Code::permission_denied,
                                          "etcdserver: permission denied: this cluster requires TLS"});
  }
  if (right == access::Right::none) return Identity(nullptr);
  const auto grant = access::authenticate_at_once(*keyring_, token_of(request.metadata), wall_clock_ms());
  if (!grant) return std::nullopt;
  return identity_of(call, *grant);
}

void Permission::verify(const grpc::Call& call, access::OnAuthenticated done) {
  access::authenticate(keyring_, token_of(call.request().metadata), std::move(done));
}

Identity Permission::identity_of(grpc::Call& call, const access::Authenticated& grant) {
  if (grant) {
    call.introduce(transport::RecentLogins::Principal::of(**grant));
    return *grant;
  }
  const std::string_view token = token_of(call.request().metadata);
  return std::unexpected(
      refuse_token(call, token, grant.error(), token.empty() ? errors::no_user : errors::invalid_token));
}

Identity Permission::judge(grpc::Call& call, Identity identity, const Need& need) {
  if (!identity || *identity == nullptr) return identity;
  const GrantPtr& grant = *identity;
  if (const auto denial = service::refuse(grant, need.right)) {
    audit_denial(node_.audit_trail(), call, grant, denial->message);
    return std::unexpected(Status(errors::permission_denied));
  }
  if (!keyring_->knows_revoked()) {  // for a moment after its start
    node_.learn_revoked([](const Packet&) {});
    return std::unexpected(Status(need.not_ready));
  }
  if (const auto ends_ms = grant->ends_ms()) {
    call.finish_at(grpc::Request::Clock::now() + service::time_until_expiry(*ends_ms),
                   grant->is_login() ? need.at_end_of_jwt : errors::invalid_token);
  }
  return identity;
}

void Permission::check_password(const std::string& password, const std::shared_ptr<Reply>& reply,
                                std::function<void()> on_valid) {
  if (!reply->is_open()) return;
  // Only a node with --allow-open gets here without TLS. It serves such a client whatever the JWT says.
  if (reports_exposure(reply->call()->request().client, password)) return on_valid();
  auto done = [password, reply, on_valid = std::move(on_valid)](const access::Authenticated& grant) {
    if (!reply->is_open()) return;
    if (grant) return on_valid();
    if (!access::is_jwt(password)) return reply->fail(errors::login_failed);
    reply->fail(refuse_token(*reply->call(), password, grant.error(), errors::login_failed));
  };
  access::authenticate(keyring_, password, std::move(done));
}

bool Permission::reports_exposure(const grpc::Client& client, std::string_view token) {
  if (client.is_by_tls || !access::is_jwt(token) || !access::is_worth_stealing(*keyring_, token))
    return false;
  exposures_.report(http::Exposed::jwt, client.address, node_);
  return true;
}

}  // namespace bellwether::etcd
