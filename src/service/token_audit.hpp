// service/token_audit.hpp: the audit lines for a token's changes of keys and services, for its refusals, and for the topics
// that an append creates (docs/internals/security.md, SC28). The lines have names, and never values.
// Threads: the I/O thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/command.hpp"
#include "protocol/outcome.hpp"
#include "service/audit_trail.hpp"
#include "service/rights.hpp"

namespace bellwether::service {

class Service;

// This says who has sent a request. The node's own work, and a client without a token, have a null grant.
struct Actor {
  GrantPtr grant;
  std::string address = {};
  // The text must be a literal.
  std::string_view protocol = {};
};

// Returns the beginning of a name that a client has chosen, in a form that is safe for one line of the log.
std::string audited_name(std::string_view name);

// These two functions do nothing without a trail or a grant. The first also does nothing if the text is empty.
void audit_change(AuditTrail* trail, const Actor& actor, std::string_view what);
// `why` may be empty.
void audit_refusal(AuditTrail* trail, const Actor& actor, std::string_view call, std::string_view why);

// This object keeps what the line about a transaction needs, because the transaction's keys are gone by its outcome.
class KeyAudit {
 public:
  // An empty object logs nothing.
  KeyAudit() = default;
  KeyAudit(Service& service, Actor actor, const command::Transaction& transaction);

  void on_outcome(const std::expected<Outcome, ErrorAnswer>& outcome) const;

 private:
  AuditTrail* trail_ = nullptr;
  Actor actor_;
  std::string if_holds_;
  std::string otherwise_;
};

// Returns true if an append to this topic would create it, as far as this member knows.
bool would_create(Service& service, std::string_view topic);
// Returns what to call with the error of such a request, or with null after its success.
std::function<void(const ErrorAnswer*)> audit_creation(Service& service, Actor actor,
                                                       const std::string& topic);

// Returns `done`, preceded by the audit of the creation if the request would create its topic. `done` takes a Reply.
template <typename Done>
auto auditing_creation(Service& service, const Actor& actor, std::string_view topic, Done done) {
  auto audit = would_create(service, topic) ? audit_creation(service, actor, std::string(topic)) : nullptr;
  return [audit = std::move(audit), done = std::move(done)](const auto& reply) {
    if (audit) audit(reply ? nullptr : &reply.error());
    done(reply);
  };
}

}  // namespace bellwether::service
