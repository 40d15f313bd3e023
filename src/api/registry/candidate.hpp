// api/registry/candidate.hpp: a client's schema with its references resolved and its fingerprint known.
// Errors:  a missing reference, or a schema beyond the size limits. A text that cannot be parsed is no error yet, because
//          it may have been imported (SR7).
// Threads: the registry's job, which the candidate must not outlive.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/registry/parsed_schemas.hpp"
#include "api/registry/records.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/requests.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {

struct Candidate {
  // The text is the one to store. It views `parsed` or the request.
  SchemaText schema = {};
  std::string_view sent_text = {};
  // A new id gets this fingerprint. It is that of the text itself if the schema has a violation.
  Fingerprint fingerprint = {};
  // A version with any of these is the same schema. The first is that of the text itself, which an import may have stored
  // without understanding it. The normalized form and `fingerprint` follow.
  std::vector<Fingerprint> fingerprints = {};
  bool normalizes = false;
  // This is null if even a lenient parse has failed, and `parse_error` then says why.
  schema::SchemaPtr parsed = {};
  std::string parse_error = {};
  // This says why the schema cannot be a new version, although it may find an imported one (SR7).
  std::optional<std::string> violation = {};
  // A new version may refer only to live ones (SR6).
  std::optional<Reference> deleted_reference = {};
};

Checked<Candidate> candidate_of(const View& view, ParsedSchemas& schemas, const SchemaRequest& request,
                                bool normalize);

// Refuses a candidate that has a violation, or refers to a soft-deleted version.
Checked<void> check_valid(const Candidate& candidate);

}  // namespace bellwether::registry
