// ctl/jobs/memory.hpp: what the cluster remembers of a job, in two keys behind that of the job (record.hpp).
// Threads: one.
#pragma once

#include <chrono>
#include <optional>
#include <string_view>

#include "base/result.hpp"
#include "ctl/jobs/held_key.hpp"
#include "ctl/jobs/record.hpp"

namespace bellwether::ctl {

struct JobMemory {
  std::optional<JobRecord> record;
  std::optional<std::chrono::sys_seconds> last_success;
};

// Only the holder of the key writes these two, and a person who has the command run again.
Result<JobMemory> read_memory(const HeldKey& key);

// If the machine dies between the two, the last success is there, and counts as that of a release that writes no records.
// `record_key` is JobRecord::last_run or JobRecord::lock_record.
Result<void> write_memory(const HeldKey& key, std::string_view record_key, const JobRecord& record,
                          std::optional<std::chrono::sys_seconds> last_success = {});

}  // namespace bellwether::ctl
