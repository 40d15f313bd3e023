// api/catalog/change_rules.hpp: which services a change of the catalog affects, and thus which permissions of
// service/rights.hpp it needs, and what its audit line says (docs/internals/security.md, SC26 and SC28).
// Threads: any.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/catalog/edit.hpp"
#include "service/rights.hpp"

namespace bellwether::catalog {

// Returns true if the grant does not cover every service.
bool is_confined(const service::GrantPtr& grant);
// Returns the cost of the functions below for these places.
Cost cost_of_check(const service::GrantPtr& grant, const state::Store& store,
                   const std::vector<Place>& places);

// These functions return the reason why the grant is not enough, or nullopt if it is.
std::optional<ErrorAnswer> refuse_change(const service::GrantPtr& grant, const state::Store& store,
                                         const Change& change);
// The place is that of a service, or that of a node's own record and checks.
std::optional<ErrorAnswer> refuse_place(const service::GrantPtr& grant, const state::Store& store,
                                        const Place& place);
std::optional<ErrorAnswer> refuse_node(const service::GrantPtr& grant, const state::Store& store,
                                       NodeId node);
// At a member, this needs more than refuse_node().
std::optional<ErrorAnswer> refuse_new_node_check(const service::GrantPtr& grant, NodeId node);

// Returns an empty text if only the results of checks change.
std::string describe(const Change& change);

}  // namespace bellwether::catalog
