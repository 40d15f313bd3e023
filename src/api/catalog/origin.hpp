// api/catalog/origin.hpp: recognises a program whose requests reach changing members, as they do behind a load
// balancer (docs/internals/services.md, SV9).
// Threads: no state.
#pragma once

#include <string_view>

#include "api/catalog/catalog.hpp"
#include "api/catalog/members.hpp"

namespace bellwether::catalog {

// Returns the origin of requests that this member receives from the IP address `client`. Returns Origin::none if the
// client belongs to this member, because it runs on the same machine or because the member is a learner.
Origin origin_of(std::string_view client, const Members& members);
// Returns the origin that the service is stored with. That is Origin::none if several hosts may describe their own
// instances in the same words.
Origin origin_of(const Service& service, std::string_view client, const Members& members);

// Returns true if `next`, which this member is about to register, replaces `known`, which has the same id.
bool replaces(const Instance& next, const Instance& known, const Members& members);
// Records in `next` which other members have received the registration of `known`, which it replaces.
void inherit_members(Instance& next, const Instance& known, const Members& members);

}  // namespace bellwether::catalog
