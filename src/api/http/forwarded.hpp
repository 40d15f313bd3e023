// api/http/forwarded.hpp: a request that an agent has forwarded says so in the header Bellwether-Forwarded. The agent
// cannot retry a write in doubt, so a member begins none that would end that way (docs/internals/agent.md, AG3).
// Threads: the I/O thread.
#pragma once

#include <expected>

#include "api/http/request.hpp"
#include "api/http/response.hpp"
#include "service/service.hpp"

namespace bellwether::http {

// Returns a refusal if the request is forwarded, and either this member is about to stop or the agent has closed the
// socket with this descriptor. Only a forwarded write gets a ticket, which the caller keeps until it has the response.
std::expected<service::ForwardedWrites::Ticket, Response> admit_forwarded(const Request& request,
                                                                          int descriptor,
                                                                          service::Service& service);

}  // namespace bellwether::http
