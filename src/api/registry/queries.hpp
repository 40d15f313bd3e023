// api/registry/queries.hpp: the calls that only read. Each function returns the body of the response.
// Threads: any. `schemas` is null unless the call has a `format`, and then runs as the registry's job (SR13).
#pragma once

#include <string>

#include "api/registry/call.hpp"
#include "api/registry/parsed_schemas.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/view.hpp"
#include "base/cost.hpp"

namespace bellwether::registry {

struct Query {
  const Call& call;
  const View& view;
  ParsedSchemas* schemas = nullptr;
};

Checked<std::string> list_subjects(const Query& query);
Checked<std::string> list_versions(const Query& query);
Checked<std::string> list_schemas(const Query& query);
Checked<std::string> show_version(const Query& query);
Checked<std::string> show_text_of_version(const Query& query);
Checked<std::string> list_referrers(const Query& query);
Checked<std::string> show_id(const Query& query);
Checked<std::string> show_text_of_id(const Query& query);
Checked<std::string> list_subjects_of_id(const Query& query);
Checked<std::string> list_versions_of_id(const Query& query);

// These estimates take logarithmic time (CA3).
Cost cost_of_id(const Query& query);
Cost cost_of_uses(const Query& query);
Cost cost_of_version(const Query& query);
Cost cost_of_versions(const Query& query);
Cost cost_of_subjects(const Query& query);
// No single range of keys shows the cost of such a call, so it goes to a worker.
Cost unknown_cost(const Query& query);

}  // namespace bellwether::registry
