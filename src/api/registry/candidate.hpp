// api/registry/candidate.hpp: a client's schema with its references resolved and its fingerprint known.
// Errors:  a missing reference, or a schema beyond the size limits. A text that cannot be parsed is no error yet, because
//          it may have been imported (SR7).
// Threads: the registry's job, which the candidate must not outlive.
#pragma once

#include <optional>
#include <string>

#include "api/registry/parsed_schemas.hpp"
#include "api/registry/records.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/requests.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {

struct Candidate {
  // The text is the one to store. It views `parsed`, or the request if that is null.
  SchemaText schema = {};
  Fingerprint fingerprint = {};
  schema::SchemaPtr parsed = {};
  std::string parse_error = {};
  // A new version may refer only to live ones (SR6).
  std::optional<Reference> deleted_reference = {};
};

Checked<Candidate> candidate_of(const View& view, ParsedSchemas& schemas, const SchemaRequest& request,
                                bool normalize);

// Refuses a candidate that cannot be parsed, or refers to a soft-deleted version.
Checked<void> check_valid(const Candidate& candidate);

}  // namespace bellwether::registry
