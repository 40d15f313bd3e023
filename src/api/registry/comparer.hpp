// api/registry/comparer.hpp: compares a new schema with earlier versions, one for each job (SR8, SR13). It remembers
// which versions have passed, so a retry after a conflict compares only those that are new. All calls share the verdicts,
// so clients that register the same schema do the work once, and one that disconnects loses none of it.
// Threads: the registry's job.
#pragma once

#include <span>
#include <string>
#include <vector>

#include "api/registry/candidate.hpp"
#include "api/registry/parsed_schemas.hpp"
#include "api/registry/recently_used.hpp"
#include "api/registry/records.hpp"
#include "api/registry/rejection.hpp"
#include "api/registry/view.hpp"

namespace bellwether::registry {

// The key is the reader's fingerprint and the writer's. The value has the incompatibilities, or says which limit the
// comparison has exceeded.
using Verdicts = RecentlyUsed<Result<std::vector<std::string>>>;

// Returns the live versions that the level checks, the newest first.
std::vector<Version> versions_to_compare(std::span<const Version> versions, Level level);

class Comparer {
 public:
  struct Progress {
    bool is_done = true;
    // These are the reasons of the first version that has failed. Each names that version.
    std::vector<std::string> incompatibilities = {};
  };

  // Goes through the versions that have not passed yet, and stops before a second one whose verdict is not known. The candidate
  // must be parsed unless the list is empty. Returns an error if the comparison exceeds a limit.
  Checked<Progress> compare_next(const View& view, ParsedSchemas& schemas, Verdicts& verdicts,
                                 const Candidate& candidate, Level level, std::span<const Version> versions);

 private:
  Fingerprint fingerprint_;
  Level level_ = Level::none;
  // These are the sorted revisions that created the versions.
  std::vector<Revision> passed_;
};

}  // namespace bellwether::registry
