// api/http/refusal_audit.hpp: the audit line of a request that was refused for lack of a permission
// (docs/internals/security.md, SC28).
// Threads: the I/O thread.
#pragma once

#include <string>
#include <string_view>

#include "api/http/request.hpp"
#include "service/token_audit.hpp"

namespace bellwether::http {

// A handler takes its request, so this object keeps what the line needs.
class RefusalAudit {
 public:
  // `protocol` is a literal. It is empty for a front end that writes its own lines.
  RefusalAudit(const Request& request, service::GrantPtr grant, std::string address,
               std::string_view protocol);

  void write(service::AuditTrail* trail, std::string_view why) const;

 private:
  service::Actor actor_;
  Method method_;
  std::string path_;
};

}  // namespace bellwether::http
