// ctl/inspect_view.hpp: what was found in a data directory, in words and as JSON.
// Threads: pure.
#pragma once

#include <string>
#include <vector>

#include "backup/rebuild.hpp"
#include "storage/recovery/inspection.hpp"

namespace bellwether::ctl {

std::string show_inspection(const storage::Inspection& found);

// `verified` is null unless the log was verified, and `rebuild` is null unless it is damaged.
std::string json_of_inspection(const storage::Inspection& found, const storage::Verification* verified,
                               const Result<backup::RebuildPlan>* rebuild);

}  // namespace bellwether::ctl
