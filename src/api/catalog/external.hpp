// api/catalog/external.hpp: plans a registration at a node that is not a member (docs/internals/services.md,
// SV7).
// Threads: any.
#pragma once

#include <vector>

#include "api/catalog/registry.hpp"

namespace bellwether::catalog {

// Returns the place of the node, and those of the existing services that the registration names.
std::vector<Place> places_of_external(const state::Store& store, const Registry::External& external);
// `found` has the instances at those places.
Registry::Planned plan_external(const state::Store& store, const std::vector<Instance>& found,
                                const Registry::External& external);

}  // namespace bellwether::catalog
