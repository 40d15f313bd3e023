// api/problems/report.hpp: collects the problems that one query asks for (docs/doctor.md).
// Threads: values.
#pragma once

#include <array>
#include <chrono>
#include <string>
#include <vector>

#include "api/problems/silences.hpp"
#include "protocol/problem_kinds.hpp"
#include "service/problems.hpp"

namespace bellwether::problems {

using Counts = std::array<std::uint64_t, kinds.size()>;

constexpr std::size_t listed_of_a_kind_max = 20;
constexpr std::size_t series_of_a_kind_max = 100;

struct Problem {
  Kind kind = Kind::no_leader;
  bool is_critical = false;
  // The summary says what is wrong and why. The advice ends by introducing the command, and says what that deletes or skips.
  std::string summary;
  std::string advice;
  std::string command = {};
  NodeId member = nobody;
  std::string topic = {};
  std::string group = {};
  std::string service = {};
  // This command changes nothing. It comes first wherever `command` would change something.
  std::string inspect = {};
  // A rule sets the subject only if it is a Subject::name.
  std::string subject = {};
  std::chrono::milliseconds age = {};
  // The rule has found that the token may not see this problem.
  bool is_hidden = false;
  // The group has no members. Such groups are often abandoned, so they come last, the newest problem first.
  bool is_idle = false;
  std::uint64_t group_change_number = 0;
};

class Report {
 public:
  explicit Report(service::ProblemQuery query, Silences silences = {},
                  std::size_t kept_of_a_kind = listed_of_a_kind_max)
      : query_(std::move(query)), silences_(std::move(silences)), kept_of_a_kind_(kept_of_a_kind) {}

  const service::ProblemQuery& query() const { return query_; }
  // Returns true if a condition of this age is a problem.
  bool has_lasted(std::chrono::milliseconds age, std::chrono::milliseconds usually) const {
    return age >= query_.after.value_or(usually);
  }
  // Drops the problem if the query does not ask for it, if it is silenced, or if the token may not know its topic.
  void add(Problem problem);
  // A note is advice about the cluster that does not count as a problem.
  void set_note(std::string note) { note_ = std::move(note); }

  const Counts& counts() const { return counts_; }
  const std::vector<Problem>& problems() const { return problems_; }
  bool is_silenced(Kind kind, const std::string& subject, std::chrono::milliseconds age) const;
  std::string json(std::uint64_t now_ms) const;
  // Returns a series for each problem's subject and for each silence, in Prometheus' format.
  std::string metrics_text(const service::GrantPtr& grant) const;
  std::size_t series_count() const { return problems_.size() + silences_.size(); }

 private:
  bool is_selected(Kind kind, const std::string& topic, const std::string& group) const;
  bool shows(Kind kind, const std::string& subject, const Silence& silence) const;

  service::ProblemQuery query_;
  Silences silences_;
  std::size_t kept_of_a_kind_;
  std::uint64_t hidden_ = 0;
  std::vector<Problem> problems_;
  std::string note_;
  Counts counts_{};
};

inline std::string id_of(NodeId member) { return std::to_string(number(member)); }
// Returns a text such as "1 message" or "2 messages".
std::string plural(std::uint64_t count, const std::string& noun);
std::string age_in_words(std::chrono::milliseconds age);
// Returns a command of bellwetherctl with a name that a client has chosen, safe to paste into a shell. Returns an
// empty text if the name would be taken for a flag, or cannot be printed as it is.
std::string command_on(const std::string& verb, const std::string& name, const std::string& flags = {});

}  // namespace bellwether::problems
