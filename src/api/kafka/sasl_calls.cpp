#include "api/kafka/sasl_calls.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "access/token.hpp"
#include "base/wall_clock.hpp"

namespace bellwether::kafka {
namespace {

using KeyringPtr = std::shared_ptr<const access::Keyring>;

constexpr std::string_view plain_mechanism = "PLAIN";

struct SaslHandshakeRequest {
  std::string_view mechanism;
  void fields(Wire& io) { io.field(mechanism); }
};

struct SaslHandshakeAnswer {
  Code error = Code::none;
  std::vector<std::string_view> mechanisms = {};
  void fields(Wire& io) {
    io.field(error);
    io.field(mechanisms);
  }
};

struct SaslAuthenticateRequest {
  Bytes message;
  void fields(Wire& io) { io.field(message); }
};

struct SaslAuthenticateAnswer {
  Code error = Code::none;
  std::optional<std::string> why = {};
  void fields(Wire& io) {
    io.field(error);
    io.field(why);
    io.constant(Bytes());
    // A lifetime would make the client log in again with the same token, which ends no later for that.
    if (io.from(1)) io.constant(std::int64_t{0});
  }
};

// Behind version 0 of the handshake the login and its answer are a bare length and bytes, without room for a reason.
enum class LoginForm { bare, call };

// The message is an identity, a user and a password, with a zero byte between them. The token says by itself who the client is.
Result<transport::Standing> standing_by_password(const access::Keyring& keyring, std::string_view message) {
  if (std::ranges::count(message, '\0') != 2)
    return failure(std::errc::invalid_argument, "this is no login of SASL PLAIN");
  const std::string_view token = message.substr(message.rfind('\0') + 1);
  auto grant = access::check_token(keyring, token);
  if (!grant) return tl::unexpected(grant.error());
  if (grant->has_ended(wall_clock_ms()))
    return failure(std::errc::timed_out, "the token of " + grant->name() + " has ended");
  transport::Standing standing;
  standing.kind = transport::Standing::Kind::program;
  standing.grant = *std::move(grant);
  standing.secret = *access::mark_in(token);
  return standing;
}

void refuse_login(const CallPtr& call, LoginForm form, Code code, std::string why) {
  if (form == LoginForm::bare) {
    call->answer_nothing(code);
  } else {
    call->answer(SaslAuthenticateAnswer{code, std::move(why)});
  }
  call->hang_up();
}

void log_in_by_password(const KeyringPtr& keyring, const CallPtr& call, const Bytes& message,
                        LoginForm form) {
  auto standing = standing_by_password(*keyring, message.text());
  if (!standing) {
    return refuse_login(call, form, Code::sasl_authentication_failed,
                        standing.error().what + "; the password is a token, which bellwetherctl token makes");
  }
  // A node that has just started first learns whose tokens were revoked while it was away (SC17). If it cannot, it closes without an
  // answer: clients try again after that, and give up for good after a refusal.
  if (!keyring->knows_revoked()) {
    return call->service().learn_revoked([keyring, call, message, form](const Packet&) {
      if (!keyring->knows_revoked()) return call->hang_up();
      log_in_by_password(keyring, call, message, form);
    });
  }
  call->log_in(*std::move(standing));
  if (form == LoginForm::bare) return call->send({});
  call->answer(SaslAuthenticateAnswer());
}

void shake_hands(const KeyringPtr& keyring, const CallPtr& call, std::string_view mechanism) {
  Client& client = call->client();
  // A connection that needs no login may have no TLS. It is refused here, before the client has sent its token in the clear.
  if (!keyring || client.standing.kind == transport::Standing::Kind::anybody || client.has_shaken_hands) {
    call->answer(SaslHandshakeAnswer{Code::illegal_sasl_state});
    return call->hang_up();
  }
  if (mechanism != plain_mechanism) {
    call->answer(SaslHandshakeAnswer{Code::unsupported_sasl_mechanism, {plain_mechanism}});
    return call->hang_up();
  }
  client.has_shaken_hands = true;
  // A client that has presented a certificate and goes on to SASL gets the permissions of its token alone.
  client.standing = {transport::Standing::Kind::stranger};
  if (call->version().number == 0) {
    client.on_bare_frame = [keyring](const CallPtr& login, const Bytes& message) {
      log_in_by_password(keyring, login, message, LoginForm::bare);
    };
  }
  call->answer(SaslHandshakeAnswer{Code::none, {plain_mechanism}});
}

}  // namespace

void add_sasl_calls(Calls& calls, std::shared_ptr<const access::Keyring> keyring) {
  calls.add<SaslHandshakeRequest>({.key = 17, .name = "SaslHandshake", .last = 1, .is_for_strangers = true},
                                  [keyring](const CallPtr& call, SaslHandshakeRequest request) {
                                    shake_hands(keyring, call, request.mechanism);
                                  });
  calls.add<SaslAuthenticateRequest>(
      {.key = 36, .name = "SaslAuthenticate", .last = 2, .flexible_from = 2, .is_for_strangers = true},
      [keyring](const CallPtr& call, const SaslAuthenticateRequest& request) {
        if (!call->client().has_shaken_hands || call->client().standing.is_known()) {
          return refuse_login(call, LoginForm::call, Code::illegal_sasl_state,
                              "a connection logs in once, behind SaslHandshake");
        }
        log_in_by_password(keyring, call, request.message, LoginForm::call);
      });
}

}  // namespace bellwether::kafka
