#include "agent/host_service.hpp"

#include "api/http/request.hpp"
#include "node/report/log.hpp"

namespace bellwether::agent {

Packet HostService::status() {
  StatusAnswer status;
  status.id = catalog::own_host_id;
  status.role = MemberRole::learner;
  status.members.push_back(self());
  return status;
}

bool HostService::is_known_as(std::string_view host) { return http::is_same_word(host, options_.node_name); }

void HostService::warn(const std::string& text) { node::log::warn(text); }

MemberStatus HostService::self() const {
  const std::string& known = options_.advertise.empty() ? store_.notes().address : options_.advertise;
  MemberStatus host;
  host.id = catalog::own_host_id;
  host.address = transport::to_string({known.empty() ? "127.0.0.1" : known, options_.listen.port});
  host.name = options_.node_name;
  host.learner = true;
  host.reachable = true;
  return host;
}

}  // namespace bellwether::agent
