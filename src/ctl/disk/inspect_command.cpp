#include <algorithm>
#include <cstdio>
#include <filesystem>
#include <string>
#include <utility>
#include <vector>

#include "ctl/commands.hpp"
#include "ctl/disk/damaged_directory.hpp"
#include "ctl/disk/inspect_view.hpp"
#include "ctl/output.hpp"
#include "ctl/topics/message_line.hpp"
#include "records/values.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/files/posix_folder.hpp"
#include "storage/recovery/inspection.hpp"

namespace bellwether::ctl {
namespace {

int written(const std::string& text, int status) {
  return write_to_stdout(text) == Written::failed ? not_done("stdout cannot be written") : status;
}

// Messages [from, to), in pieces of what is read at once.
class Dump {
 public:
  explicit Dump(const Options& options) : options_(options) {}

  bool print(Offset offset, const Entry& entry) {
    const auto add_line = [&](std::string_view message) {
      if (offset >= options_.dump[0]) add_message_line(text_, options_, offset, entry.time_ms, message);
      return ++offset < options_.dump[1] && (text_.size() < limits::mib || flush());
    };
    records::for_each_group_of_messages(entry, [&](const Group& group, const Bytes& bytes) {
      if (offset >= options_.dump[1] || result_ != Written::all) return false;
      records::for_each_value(group, bytes, add_line);
      return true;
    });
    return flush();
  }

  bool failed() const { return result_ == Written::failed; }

 private:
  bool flush() {
    if (result_ == Written::all) result_ = write_to_stdout(text_);
    text_.clear();
    return result_ == Written::all;
  }

  const Options& options_;
  std::string text_;
  Written result_ = Written::all;
};

int dump(const Options& options, storage::Folder& folder, const storage::Inspection& found) {
  if (!found.reading) return not_done(found.problem);
  const Offset end = found.reading->state.decided_state().next_offset();
  Dump dump(options);
  const auto visited =
      storage::visit_messages(folder, found, options.dump[0], std::min(options.dump[1], end),
                              [&](Offset offset, const Entry& entry) { return dump.print(offset, entry); });
  if (!visited) return not_done(visited.error().what);
  if (dump.failed()) return not_done("stdout cannot be written");
  if (options.dump[1] > end) return not_done("committed messages end before " + std::to_string(end));
  return 0;
}

// With these lines, an operator can choose among several damaged members.
std::string what_is_left(const Options& options) {
  const auto plan = plan_with_progress(options.directory);
  return plan ? what_a_rebuild_keeps(*plan) : plan.error().what + "\n";
}

int print_json(const Options& options, const storage::Inspection& found,
               const storage::Verification* verified) {
  if (verified != nullptr ? verified->problems.empty() : found.problem.empty())
    return written(json_of_inspection(found, verified, nullptr), 0);
  const auto plan = plan_with_progress(options.directory);
  return written(json_of_inspection(found, verified, &plan), 1);
}

int verify(const Options& options, storage::Folder& folder, const storage::Inspection& found) {
  auto verified = storage::verify_log(folder, found, [&](const storage::SegmentHeader& segment) {
    if (!options.json && stdout_has_colour()) {
      std::fprintf(stderr, "\rsegment %llu of %zu", static_cast<unsigned long long>(segment.number),
                   found.segments.size());
    }
  });
  for (std::string& problem : storage::verify_names(options.directory))
    verified.problems.push_back(std::move(problem));
  if (options.json) return print_json(options, found, &verified);
  std::string text = show_inspection(found);
  for (const std::string& repaired : verified.repaired) text += "repaired: " + repaired + "\n";
  for (const std::string& problem : verified.problems) text += "problem: " + problem + "\n";
  if (verified.problems.empty())
    text += verified.repaired.empty()
                ? "verified: every record of every segment is intact\n"
                : "verified: every entry can be read, damaged ones from their repair files\n";
  else
    text += what_is_left(options);
  return written(text, verified.problems.empty() ? 0 : 1);
}

}  // namespace

int run_inspect(const Options& options) {
  const std::filesystem::path directory = options.directory;
  const auto lock = storage::lock_to_inspect(directory);
  if (!lock) return not_done(lock.error().what);
  storage::PosixFolder folder(directory / "log", storage::PosixFolder::Access::read_only);
  const storage::Inspection found = storage::inspect_log(folder);
  if (!options.dump.empty()) return dump(options, folder, found);
  if (options.verify) return verify(options, folder, found);
  if (options.json) return print_json(options, found, nullptr);
  if (const int status =
          written(show_inspection(found) + (found.problem.empty() ? "" : what_is_left(options)), 0);
      status != 0)
    return status;
  return found.problem.empty() ? 0 : not_done(found.problem);
}

}  // namespace bellwether::ctl
