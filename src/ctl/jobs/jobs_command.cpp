// bellwetherctl jobs and locks: who ran which job last, and who holds which lock.
#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <ctime>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/base64.hpp"
#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/jobs/locks.hpp"
#include "ctl/jobs/record.hpp"
#include "ctl/table.hpp"

namespace bellwether::ctl {
namespace {

using Json = nlohmann::json;

// A job's record under KEY/ is the newer one, so it is read last.
constexpr std::array keys_of_a_job = {JobRecord::lock_record, JobRecord::last_run, JobRecord::last_success};
constexpr std::size_t jobs_at_once = 64 / keys_of_a_job.size();  // a transaction has 64 operations

std::string date_text(Time time) {
  const std::time_t seconds = std::chrono::floor<std::chrono::seconds>(time).time_since_epoch().count();
  std::tm local{};
  char text[32] = "?";
  if (::localtime_r(&seconds, &local) != nullptr) std::strftime(text, sizeof text, "%F %T", &local);
  return text;
}

std::string span_text(Span span) {
  const auto seconds = std::chrono::round<std::chrono::seconds>(span).count();
  constexpr std::int64_t minute = 60;
  constexpr std::int64_t hour = 60 * minute;
  if (seconds < minute) return std::to_string(seconds) + " s";
  if (seconds < hour)
    return std::to_string(seconds / minute) + " min " + std::to_string(seconds % minute) + " s";
  return std::to_string(seconds / hour) + " h " + std::to_string(seconds % hour / minute) + " min";
}

// A list without entries may be answered by 404.
Result<Json> asked(const Options& options, const client::HttpCall& call) {
  return ask_store(options, call, {404}).transform([](const client::HttpAnswer& answer) {
    return answer.status == 404 ? Json::array() : Json::parse(answer.body);
  });
}

struct Job {
  std::optional<JobRecord> record;
  std::string last_success;  // all that a release without records has written
};
using Jobs = std::map<std::string, Job>;

Jobs jobs_among(const Json& keys) {
  Jobs jobs;
  for (const Json& name : keys) {
    const std::string key = name;
    for (const std::string_view behind : keys_of_a_job)
      if (key.ends_with(behind)) jobs[key.substr(0, key.size() - behind.size())];
  }
  return jobs;
}

void read_pair(const Json& entry, Jobs& jobs) {
  const std::string key = entry.at("Key");
  const std::string value =
      entry.at("Value").is_null() ? "" : from_base64(entry.at("Value").get<std::string>()).value_or("");
  for (const std::string_view behind : keys_of_a_job) {
    const auto job =
        key.ends_with(behind) ? jobs.find(key.substr(0, key.size() - behind.size())) : jobs.end();
    if (job == jobs.end()) continue;
    if (behind == JobRecord::last_success) {
      job->second.last_success = value;
    } else {
      job->second.record = read_job_record(value);
    }
  }
}

Result<void> read_jobs(const Options& options, Jobs& jobs) {
  for (auto job = jobs.begin(); job != jobs.end();) {
    Json reads = Json::array();
    for (std::size_t i = 0; i < jobs_at_once && job != jobs.end(); ++i, ++job) {
      for (const std::string_view behind : keys_of_a_job)
        reads.push_back({{"KV", {{"Verb", "get-tree"}, {"Key", job->first + std::string(behind)}}}});
    }
    const auto results = asked(options, {.method = "PUT", .target = "/v1/txn", .body = reads.dump()});
    if (!results) return std::unexpected(results.error());
    for (const Json& result : results->at("Results")) read_pair(result.at("KV"), jobs);
  }
  return {};
}

// Which session holds which key.
using Holders = std::map<std::string, std::string>;

TableRow row_of(const std::string& name, const Job& job, const Holders& holders) {
  if (!job.record) {
    const auto seconds = std::chrono::seconds(std::atoll(job.last_success.c_str()));
    return {printable(name), "-", "-", "-", "succeeded, " + date_text(Time(seconds))};
  }
  const JobRecord& record = *job.record;
  const Time now{Span(static_cast<Span::rep>(wall_clock_ms()))};
  const auto holder = holders.find(name);
  const bool runs = !record.ended && holder != holders.end() && holder->second == record.session;
  std::string result =
      record.status == 0 ? "succeeded" : "failed with status " + std::to_string(record.status);
  if (!record.ended) result = runs ? "runs" : "was cut off";
  const std::string took =
      record.ended || runs ? span_text(record.ended.value_or(now) - record.started) : "-";
  return {printable(name), printable(record.machine), date_text(record.started), took, result};
}

Json json_of(const std::string& name, const Job& job) {
  Json json = job.record ? Json::parse(to_text(*job.record)) : Json::object();
  json["job"] = name;
  if (!job.last_success.empty()) json["last_success"] = std::atoll(job.last_success.c_str());
  return json;
}

}  // namespace

int run_jobs(const Options& options) {
  const auto keys = asked(options, {.target = path_of_key(options.key) + "?keys"});
  if (!keys) return not_done(keys.error().what);
  Jobs jobs = jobs_among(*keys);
  if (const auto read = read_jobs(options, jobs); !read) return not_done(read.error().what);
  if (options.json) {
    Json list = Json::array();
    for (const auto& [name, job] : jobs) list.push_back(json_of(name, job));
    return print(list.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n");
  }
  std::erase_if(jobs, [](const auto& job) { return !job.second.record && job.second.last_success.empty(); });
  if (jobs.empty()) return not_done("no job has run yet by bellwetherctl lock KEY -- COMMAND");
  const auto locks = read_locks(options, options.key);
  if (!locks) return not_done(locks.error().what);
  Holders holders;
  for (const LockedKey& lock : *locks) holders[lock.key] = lock.session;
  std::vector<TableRow> rows = {{"job", "machine", "began", "took", "result"}};
  for (const auto& [name, job] : jobs) rows.push_back(row_of(name, job, holders));
  return print(as_table(rows));
}

int run_locks(const Options& options) {
  auto locks = read_locks(options, options.key);
  if (!locks) return not_done(locks.error().what);
  if (const auto of_etcd = read_etcd_locks(options, options.key)) {
    locks->insert(locks->end(), of_etcd->begin(), of_etcd->end());
  } else {
    warn("the locks of etcd's clients are not shown: " + of_etcd.error().what);
  }
  if (options.json) {
    Json list = Json::array();
    for (const LockedKey& lock : *locks)
      list.push_back({{"key", lock.key}, {"holder", lock.holder}, {"session", lock.session}});
    return print(list.dump(-1, ' ', false, Json::error_handler_t::replace) + "\n");
  }
  if (locks->empty()) return print("nothing is locked\n");
  std::vector<TableRow> rows = {{"key", "held by", "session"}};
  for (const LockedKey& lock : *locks) rows.push_back({printable(lock.key), lock.holder, lock.session});
  return print(as_table(rows));
}

}  // namespace bellwether::ctl
