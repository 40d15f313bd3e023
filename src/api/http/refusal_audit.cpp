#include "api/http/refusal_audit.hpp"

#include <array>
#include <utility>

#include "api/http/request.hpp"

namespace bellwether::http {

RefusalAudit::RefusalAudit(const Request& request, service::GrantPtr grant, std::string address,
                           std::string_view protocol)
    : actor_{protocol.empty() ? nullptr : std::move(grant), std::move(address), protocol},
      method_(request.method) {
  constexpr std::size_t kept_path_bytes_max = 512;
  // The query is left out, because it may have a token or the key of a message.
  if (actor_.grant) path_ = target_of(request).path.substr(0, kept_path_bytes_max);
}

void RefusalAudit::write(service::AuditTrail* trail, std::string_view why) const {
  constexpr std::array method_names = {"GET ", "HEAD ", "POST ", "PUT ", "DELETE ", "OPTIONS ", ""};
  service::audit_refusal(trail, actor_, method_names.at(static_cast<std::size_t>(method_)) + path_, why);
}

}  // namespace bellwether::http
