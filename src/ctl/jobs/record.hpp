// ctl/jobs/record.hpp: what the cluster remembers of the last run of a job, as JSON under the key KEY/last-run or KEY.lock-record.
//
//   {"machine":"web1","process":31319,"session":"8f1c…","started_ms":1766372405000,"ended_ms":1766374505000,"status":0,
//    "plan":{"first_ms":1766286000000,"every_ms":86400000,"last_success":1766288100,
//            "attempts":[{"period":0,"called_ms":1766286000000,"succeeded":true}, …]}}
//
// Threads: values.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "ctl/jobs/plan.hpp"

namespace bellwether::ctl {

struct JobRecord {
  // Behind the key of a job.
  static constexpr std::string_view last_run = "/last-run";
  static constexpr std::string_view last_success = "/last-success";  // seconds since 1970
  // Any key under KEY/ blocks etcd's locks of that name. So the record is here unless it has a plan, or KEY/last-run exists.
  static constexpr std::string_view lock_record = ".lock-record";

  std::string machine;
  std::int64_t process = 0;
  std::string session;  // that held the key
  Time started;
  std::optional<Time> ended;  // none: it runs, or was cut off
  int status = 0;
  std::optional<Plan> plan = {};  // of a job with --every

  friend bool operator==(const JobRecord&, const JobRecord&) = default;
};

std::string to_text(const JobRecord& record);
// Returns nullopt if the text is no such record.
std::optional<JobRecord> read_job_record(std::string_view text);

}  // namespace bellwether::ctl
