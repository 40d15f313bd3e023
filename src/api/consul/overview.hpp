// api/consul/overview.hpp: the services, hosts, locks and leases at a glance, for the dashboard and bellwetherctl. These
// calls are the cluster's own.
// Threads: the I/O thread.
#pragma once

#include <string_view>

#include "api/consul/answer.hpp"
#include "api/http/request.hpp"
#include "service/service.hpp"

namespace bellwether::consul {

bool is_overview(std::string_view path);

// Answers one of these calls. `limit=N` in the query leaves out what comes after the first N; the answer's count
// tells how many there are. With a grant (null: everything may be seen) only the locks are there whose keys it may read, and what
// checks have said only with the right to it.
void answer_overview(service::Service& service, const http::Target& target, const service::GrantPtr& grant,
                     Reply done);

}  // namespace bellwether::consul
