#include "ctl/cluster/diagnosis.hpp"

#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <tuple>
#include <utility>

#include "base/join.hpp"
#include "protocol/problem_kinds.hpp"

namespace bellwether::ctl {
namespace {

// The class collects problems from several lists, each problem once.
class MergedProblems {
 public:
  using Json = nlohmann::json;
  using Kind = problems::Kind;

  void add_silences(const Json& list) {
    for (const Json& silence : list.value("silences", Json::array())) {
      Json& known = silences_.try_emplace(key_of(silence), silence).first->second;
      if (known.value("summary", "").empty()) known["summary"] = silence.value("summary", "");
    }
  }

  // A member that is cut off takes all the others for dead.
  void add_list(const Json& list, bool is_cut_off) {
    const std::vector<Json> known = problems_;
    for (const Json& problem : list.at("problems")) {
      if (is_cut_off && kind_of(problem) == Kind::member_down) continue;
      if (std::ranges::any_of(known, [&](const Json& other) { return repeats(problem, other); })) continue;
      problems_.push_back(problem);
    }
    note_ = list.value("note", note_);
    more_ = std::max(more_, list.value("more", 0));
    hidden_ = std::max(hidden_, list.value("hidden", 0));
  }

  void add(Kind kind, const std::string& subject, const std::string& summary, const std::string& advice) {
    add_unless_silenced({{"kind", problems::traits_of(kind).name},
                         {"severity", kind == Kind::split_cluster ? "critical" : "warning"},
                         {"subject", subject},
                         {"summary", summary},
                         {"advice", advice},
                         {"command", ""}});
  }

  bool is_known_to_be_down(const std::string& member) const {
    const Key key("member-down", member);
    return silences_.contains(key) || std::ranges::count(problems_, key, key_of) > 0;
  }
  bool is_empty() const { return problems_.empty(); }

  std::string json(const std::string& scope) {
    const auto is_unwanted = [&](const Json& one) {
      return !scope.empty() && scope != problems::scope_of(kind_of(one));
    };
    std::erase_if(problems_, is_unwanted);
    std::ranges::stable_sort(problems_, {}, [](const Json& problem) {
      return problems::rank_of(kind_of(problem), problem.value("severity", "") == "critical");
    });
    Json list = {{"problems", problems_}, {"more", more_}, {"hidden", hidden_}, {"silences", Json::array()}};
    for (const auto& [key, silence] : silences_) {
      if (!is_unwanted(silence)) list["silences"].push_back(silence);
    }
    if (!note_.empty() && scope != "applications") list["note"] = note_;
    return list.dump(-1, ' ', false, Json::error_handler_t::replace);
  }

 private:
  using Key = std::pair<std::string, std::string>;

  static Key key_of(const Json& one) { return {one.value("kind", ""), one.value("subject", "")}; }

  // A kind of a later release ranks last in its scope.
  static Kind kind_of(const Json& one) {
    const Kind last =
        one.value("scope", "") == "applications" ? Kind::critical_service : Kind::compaction_overdue;
    return problems::kind_named(one.value("kind", "")).value_or(last);
  }

  static bool repeats(const Json& problem, const Json& known) {
    if (problem.at("severity") == "critical" && known.at("severity") != "critical") return false;
    return key_of(problem) == key_of(known) &&
           (!problem.contains("group") || problem.value("topic", "") == known.value("topic", ""));
  }

  void add_unless_silenced(Json problem) {
    problem["scope"] = problems::scope_of(kind_of(problem));
    problem["inspect"] = problem["silence"] = "";
    const auto silence = silences_.find(key_of(problem));
    if (silence == silences_.end()) return problems_.push_back(std::move(problem));
    silence->second["summary"] = problem.at("summary");
  }

  std::vector<Json> problems_;
  std::string note_;
  std::map<Key, Json> silences_;
  int more_ = 0;
  int hidden_ = 0;
};

void compare_clusters(const std::vector<Examination>& all, MergedProblems& merged) {
  std::map<std::string, std::string> addresses;
  for (const Examination& one : all) {
    if (!one.status) continue;
    add_to_list(addresses[one.status->cluster], one.address);
  }
  if (addresses.size() < 2) return;
  std::string summary = "the addresses belong to " + std::to_string(addresses.size()) + " different clusters";
  const char* separator = ": ";
  for (const auto& [cluster, listed] : addresses)
    summary.append(std::exchange(separator, "; ")).append(listed).append(" to ").append(cluster);
  merged.add(problems::Kind::split_cluster, problems::whole_cluster, summary, problems::split_cluster_advice);
}

void find_unchecked(const std::vector<Examination>& all, const StatusAnswer& status, MergedProblems& merged) {
  std::size_t missing_under_other_name = 0;
  for (const MemberStatus& member : status.members) {
    const auto is_its_list = [&](const Examination& one) {
      return one.list && one.status->cluster == status.cluster && one.status->id == member.id;
    };
    if (std::ranges::any_of(all, is_its_list)) continue;
    const auto asked = std::ranges::find(all, member.address, &Examination::address);
    if (asked == all.end() || !asked->is_named) ++missing_under_other_name;
    const std::string id = std::to_string(number(member.id));
    if (merged.is_known_to_be_down(id)) continue;
    merged.add(problems::Kind::member_unchecked, id,
               "member " + id + " could not be asked for its own problems: " +
                   (asked == all.end() ? "it does not respond at its outside address"
                    : !asked->list     ? asked->list.error().what
                                       : "another node answers at " + member.address),
               "Check that it runs, and that this machine can reach it. If it has another address from here, "
               "add that to --clusterip.");
  }
  for (const Examination& one : all) {
    if (!one.is_named || one.status ||
        std::ranges::count(status.members, one.address, &MemberStatus::address) > 0)
      continue;
    // The address is probably a host name of a member that has just been reported.
    if (missing_under_other_name > 0) {
      --missing_under_other_name;
      continue;
    }
    merged.add(problems::Kind::member_unchecked, one.address,
               one.address + " could not be asked: " + one.list.error().what,
               "No member has that address. Start its node and see that it joins, or correct --clusterip.");
  }
}

}  // namespace

Result<Diagnosis> diagnose(const std::vector<Examination>& all, const std::string& scope) {
  std::vector<std::pair<const StatusAnswer*, nlohmann::json>> lists;
  std::string errors;
  for (const Examination& one : all) {
    if (!one.list) {
      add_to_list(errors, one.list.error().what, "; ");
    } else if (lists.empty() || one.status->cluster == lists.front().first->cluster) {
      lists.emplace_back(&*one.status, nlohmann::json::parse(*one.list));
    }
  }
  if (lists.empty()) return failure(std::errc::io_error, errors);
  // The first description of a problem is kept. The leader's is the best, because it knows why a backup fails.
  std::ranges::stable_sort(lists, {}, [](const auto& list) {
    return std::tuple(!list.first->leader, list.first->role != MemberRole::leader);
  });
  const StatusAnswer& best = *lists.front().first;
  MergedProblems merged;
  for (const auto& [status, list] : lists) merged.add_silences(list);
  compare_clusters(all, merged);
  for (const auto& [status, list] : lists) merged.add_list(list, best.leader && !status->leader);
  find_unchecked(all, best, merged);
  if (best.members.empty() && merged.is_empty())
    return failure(std::errc::io_error,
                   "no member has listed the members, so the check is incomplete; try again");
  if (scope == "applications" && !best.leader)
    return failure(std::errc::io_error, "there is no leader, so the applications cannot be checked");
  return Diagnosis{merged.json(scope), best};
}

}  // namespace bellwether::ctl
