// api/problems/report.hpp: collects the problems that one query asks for (docs/doctor.md).
// Threads: values.
#pragma once

#include <array>
#include <chrono>
#include <string>
#include <vector>

#include "service/problems.hpp"

namespace bellwether::problems {

// The list is in this order. An outage comes first, and otherwise causes precede their effects.
enum class Kind {
  cannot_commit,
  no_leader,
  member_down,
  disk_stalled,
  disk_full,
  disk_filling,
  damaged_files,
  member_behind,
  backup_failing,
  limit_near,
  mixed_versions,
  expiry,
  old_transaction,
  waiting_consumers,
  stalled_group,
  lost_messages,
  retention_cut,
  compaction_overdue,
  critical_service,
};
constexpr std::array kind_names = {
    "cannot-commit",  "no-leader",     "member-down",        "disk-stalled",      "disk-full",
    "disk-filling",   "damaged-files", "member-behind",      "backup-failing",    "limit-near",
    "mixed-versions", "expiry",        "old-transaction",    "waiting-consumers", "stalled-group",
    "lost-messages",  "retention-cut", "compaction-overdue", "critical-service"};
using Counts = std::array<std::uint64_t, kind_names.size()>;

constexpr std::size_t listed_of_a_kind_max = 20;

struct Problem {
  Kind kind = Kind::no_leader;
  bool is_critical = false;
  // The summary says what is wrong and why. The advice ends by introducing the command.
  std::string summary;
  std::string advice;
  std::string command = {};
  NodeId member = nobody;
  std::string topic = {};
  std::string group = {};
  std::string service = {};
};

class Report {
 public:
  explicit Report(service::ProblemQuery query) : query_(std::move(query)) {}

  const service::ProblemQuery& query() const { return query_; }
  // Returns true if a condition of this age is a problem.
  bool has_lasted(std::chrono::milliseconds age, std::chrono::milliseconds usually) const {
    return age >= query_.after.value_or(usually);
  }
  // Drops the problem if the query does not ask for it, or if the token may not know its topic.
  void add(Problem problem);

  const Counts& counts() const { return counts_; }
  std::string json() const;

 private:
  service::ProblemQuery query_;
  std::vector<Problem> problems_;
  Counts counts_{};
};

// Returns a text such as "1 message" or "2 messages".
std::string plural(std::uint64_t count, const std::string& noun);
std::string age_in_words(std::chrono::milliseconds age);
// Returns a command of bellwetherctl with a name that a client has chosen, safe to paste into a shell. Returns an
// empty text if the name would be taken for a flag.
std::string command_on(const std::string& verb, const std::string& name, const std::string& flags = {});

}  // namespace bellwether::problems
