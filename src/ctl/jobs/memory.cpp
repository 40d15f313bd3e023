#include "ctl/jobs/memory.hpp"

#include <cstdint>
#include <string_view>
#include <system_error>

#include "base/parse_integer.hpp"

namespace bellwether::ctl {
namespace {

using std::chrono::sys_seconds;

// Returns nullopt for what no machine has written.
std::optional<sys_seconds> seconds_in(const std::string& text) {
  constexpr std::int64_t seconds_max = std::int64_t{1} << 38;  // some thousand years
  const auto seconds = leading_integer<std::int64_t>(text);
  if (seconds <= 0 || seconds > seconds_max) return std::nullopt;
  return sys_seconds(std::chrono::seconds(seconds));
}

// Returns an empty text if there is no such key.
Result<std::string> get(const HeldKey& key, std::string_view behind) {
  const auto answer = key.ask({.target = key.path() + std::string(behind) + "?raw"});
  if (!answer) return std::unexpected(answer.error());
  if (answer->status == 404) return std::string();
  if (answer->status != 200) return failure(std::errc::resource_unavailable_try_again, answer->body);
  return answer->body;
}

Result<void> put(const HeldKey& key, std::string_view behind, const std::string& value) {
  const auto answer = key.ask({.method = "PUT", .target = key.path() + std::string(behind), .body = value});
  if (!answer) return std::unexpected(answer.error());
  if (answer->status != 200) return failure(std::errc::resource_unavailable_try_again, answer->body);
  return {};
}

}  // namespace

Result<JobMemory> read_memory(const HeldKey& key) {
  const auto record = get(key, JobRecord::last_run);
  if (!record) return std::unexpected(record.error());
  const auto last_success = get(key, JobRecord::last_success);
  if (!last_success) return std::unexpected(last_success.error());
  return JobMemory{.record = read_job_record(*record), .last_success = seconds_in(*last_success)};
}

Result<void> write_memory(const HeldKey& key, std::string_view record_key, const JobRecord& record,
                          std::optional<sys_seconds> last_success) {
  if (last_success) {
    const std::string seconds = std::to_string(last_success->time_since_epoch().count());
    if (auto written = put(key, JobRecord::last_success, seconds); !written) return written;
  }
  return put(key, record_key, to_text(record));
}

}  // namespace bellwether::ctl
