#include "producer/files/file_reports.hpp"

#include <set>
#include <string_view>

namespace bellwether::producer::files {
namespace {

constexpr std::chrono::seconds skipped_reported_after{2};
constexpr std::size_t named_per_reason_max = 10;

}  // namespace

void FileReports::on_problem(const std::string& path, const std::string& problem) {
  if (problem.empty()) return (void)problems_.erase(path);
  if (std::exchange(problems_[path], problem) != problem) say_(path + " " + problem);
}

bool FileReports::forget_vanished(const FollowedLogs& logs) {
  if (problems_.empty()) return false;
  std::set<std::string_view> paths;
  for (const auto& [path, log] : logs) {
    for (const Seen& seen : log.listing.rotated) paths.insert(seen.path);
    for (const auto& each : log.files) paths.insert(each->record.path);
  }
  return std::erase_if(problems_, [&](const auto& each) {
           return !logs.contains(each.first) && !paths.contains(each.first);
         }) > 0;
}

void FileReports::on_skipped(const std::vector<Skipped>& files, TimePoint now, bool is_last) {
  auto earlier = std::exchange(skipped_, {});
  std::vector<Skipped> due;
  for (const Skipped& file : files) {
    skipped_.insert(earlier.extract({file.id, file.key}));
    const Notice& notice = skipped_.try_emplace({file.id, file.key}, Notice{now}).first->second;
    if (!notice.is_said && (is_last || now - notice.since >= skipped_reported_after)) due.push_back(file);
  }
  say_skipped(due);
}

void FileReports::say_skipped(const std::vector<Skipped>& files) {
  std::map<std::string, std::size_t> counts;
  for (const Skipped& file : files) {
    if (std::exchange(skipped_[{file.id, file.key}].is_said, true)) continue;
    if (++counts[file.reason] <= named_per_reason_max) say_(file.path + " is skipped: " + file.reason);
  }
  for (const auto& [reason, count] : counts) {
    if (count > named_per_reason_max)
      say_("the same holds for " + std::to_string(count - named_per_reason_max) + " more: " + reason);
  }
}

bool FileReports::was_reported(const FileId& id, std::uint32_t key) const {
  const auto found = skipped_.find({id, key});
  return found != skipped_.end() && found->second.is_said;
}

}  // namespace bellwether::producer::files
