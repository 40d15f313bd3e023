// Authenticates clients of a secured cluster by SASL PLAIN, with a token as the password (KA8).
// Source:  RFC 4616; Apache Kafka's protocol guide, "SASL Authentication Sequence".
// Errors:  a connection has one attempt. Every failure closes it, and no error message contains the token.
#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "access/token.hpp"
#include "api/kafka/handlers.hpp"
#include "base/wall_clock.hpp"

namespace bellwether::kafka {
namespace {

using KeyringPtr = std::shared_ptr<const access::Keyring>;

constexpr std::string_view plain_mechanism = "PLAIN";

struct SaslHandshakeRequest {
  std::string_view mechanism;
  void fields(Wire& io) { io.field(mechanism); }
};

struct SaslHandshakeResponse {
  Code error_code = Code::none;
  std::vector<std::string_view> mechanisms = {};
  void fields(Wire& io) {
    io.field(error_code);
    io.field(mechanisms);
  }
};

struct SaslAuthenticateRequest {
  Bytes auth_bytes;
  void fields(Wire& io) { io.field(auth_bytes); }
};

struct SaslAuthenticateResponse {
  Code error_code = Code::none;
  std::optional<std::string> error_message = {};
  void fields(Wire& io) {
    io.field(error_code);
    io.field(error_message);
    io.constant(Bytes());  // auth_bytes
    // A lifetime would only make the client reauthenticate with the same token, whose expiry is fixed.
    if (io.from(1)) io.constant(std::int64_t{0});  // session_lifetime_ms
  }
};

// After SaslHandshake v0 the credentials and the reply are raw frames, which cannot carry an error message.
enum class Framing { raw, request };

// The message is an identity, a user and a password, separated by NUL. The token alone identifies the client.
Result<transport::Standing> check_plain(const access::Keyring& keyring, std::string_view auth_bytes) {
  if (std::ranges::count(auth_bytes, '\0') != 2)
    return failure(std::errc::invalid_argument, "this is not a SASL PLAIN login");
  const std::string_view token = auth_bytes.substr(auth_bytes.rfind('\0') + 1);
  auto grant = access::check_token(keyring, token);
  if (!grant) return tl::unexpected(grant.error());
  if (keyring.refuses_as_expired(*grant, wall_clock_ms()))
    return failure(std::errc::timed_out, "the token of " + grant->name() + " has expired");
  transport::Standing standing;
  standing.kind = transport::Standing::Kind::program;
  standing.grant = *std::move(grant);
  standing.secret = *access::mark_in(token);
  return standing;
}

void fail_authentication(const ContextPtr& context, Framing framing, Code code, std::string error_message) {
  if (framing == Framing::raw) {
    context->skip_response(code);
  } else {
    context->respond(SaslAuthenticateResponse{code, std::move(error_message)});
  }
  context->disconnect();
}

void authenticate_plain(const KeyringPtr& keyring, const ContextPtr& context, const Bytes& auth_bytes,
                        Framing framing) {
  auto standing = check_plain(*keyring, auth_bytes.text());
  if (!standing) {
    context->note_missing_token();
    return fail_authentication(
        context, framing, Code::sasl_authentication_failed,
        standing.error().what + "; the password is a token, which bellwetherctl token makes");
  }
  // A node that has just started first learns which tokens were revoked while it was down (SC17). If it
  // cannot, it disconnects without a response: clients retry after that, but give up after a refusal.
  if (!keyring->knows_revoked()) {
    return context->service().learn_revoked([keyring, context, auth_bytes, framing](const Packet&) {
      if (!keyring->knows_revoked()) return context->disconnect();
      authenticate_plain(keyring, context, auth_bytes, framing);
    });
  }
  context->authenticate(*std::move(standing));
  if (framing == Framing::raw) return context->send({});
  context->respond(SaslAuthenticateResponse());
}

void handshake(const KeyringPtr& keyring, const ContextPtr& context, std::string_view mechanism) {
  Client& client = context->client();
  // A connection that needs no authentication may lack TLS. It is refused here, before the client has sent
  // its token in the clear.
  if (!keyring || client.standing.kind == transport::Standing::Kind::anybody || client.has_sasl_handshake) {
    context->respond(SaslHandshakeResponse{Code::illegal_sasl_state});
    return context->disconnect();
  }
  if (mechanism != plain_mechanism) {
    context->note_missing_token();
    context->respond(SaslHandshakeResponse{Code::unsupported_sasl_mechanism, {plain_mechanism}});
    return context->disconnect();
  }
  client.has_sasl_handshake = true;
  // A client that has presented a certificate and then uses SASL gets only the permissions of its token.
  client.standing = {transport::Standing::Kind::stranger};
  if (context->version().number == 0) {
    client.on_raw_frame = [keyring](const ContextPtr& raw_context, const Bytes& auth_bytes) {
      authenticate_plain(keyring, raw_context, auth_bytes, Framing::raw);
    };
  }
  context->respond(SaslHandshakeResponse{Code::none, {plain_mechanism}});
}

}  // namespace

void add_sasl_apis(ApiTable& apis, std::shared_ptr<const access::Keyring> keyring) {
  apis.add<SaslHandshakeRequest>(
      {.api_key = 17, .name = "SaslHandshake", .max_version = 1, .allows_unauthenticated = true},
      [keyring](const ContextPtr& context, SaslHandshakeRequest request) {
        handshake(keyring, context, request.mechanism);
      });
  apis.add<SaslAuthenticateRequest>(
      {.api_key = 36,
       .name = "SaslAuthenticate",
       .max_version = 2,
       .flexible_from = 2,
       .allows_unauthenticated = true},
      [keyring](const ContextPtr& context, const SaslAuthenticateRequest& request) {
        if (!context->client().has_sasl_handshake || context->client().standing.is_known()) {
          return fail_authentication(context, Framing::request, Code::illegal_sasl_state,
                                     "a connection logs in once, after SaslHandshake");
        }
        authenticate_plain(keyring, context, request.auth_bytes, Framing::request);
      });
}

}  // namespace bellwether::kafka
