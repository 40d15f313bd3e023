#include "ctl/cluster/status_view.hpp"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <nlohmann/json.hpp>

#include "access/grant.hpp"
#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "client/describe.hpp"
#include "ctl/backup/backup_view.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/output.hpp"
#include "ctl/table.hpp"
#include "settings/credentials.hpp"
#include "storage/recovery/inspection.hpp"

namespace bellwether::ctl {
namespace {

constexpr const char* green = "\x1b[32m";
constexpr const char* red = "\x1b[31m";
constexpr const char* plain = "\x1b[0m";
constexpr std::uint64_t advice_after_ms = 10'000;  // longer than a restart takes

std::string painted(const std::string& text, const char* paint, bool colour) {
  return colour ? paint + text + plain : text;
}

const char* role_name(MemberRole role) {
  constexpr std::array names = {"leader", "candidate", "follower", "learner"};
  return names[static_cast<std::size_t>(role)];
}

// Where all members run on one machine, its name tells nothing.
bool have_names_apart(const std::vector<MemberStatus>& members) {
  return std::ranges::any_of(members,
                             [&](const auto& member) { return member.name != members.front().name; });
}

TableRow row_of(const MemberStatus& member) {
  const std::uint64_t silent_s = member.unreachable_ms / 1000;
  std::string reachable = member.reachable ? "yes" : "no";
  if (!member.reachable && silent_s > 0) reachable += ", for " + std::to_string(silent_s) + " s";
  const char* const votes = member.vote ? "yes" : member.learner ? "never" : "not yet";
  return {std::to_string(number(member.id)),
          member.address,
          votes,
          member.leads ? "yes" : "",
          reachable,
          member.lag ? std::to_string(*member.lag) : "-",
          !member.room       ? "full"
          : member.reachable ? "ok"
                             : "-"};
}

const char* paint_of(const MemberStatus& member) {
  if (!member.reachable || !member.room) return red;
  return member.leads ? green : "";
}

bool is_long_silent(const MemberStatus& member) {
  return !member.reachable && member.unreachable_ms >= advice_after_ms;
}

bool has_lost_majority_for_long(const StatusAnswer& status) {
  const auto votes = std::ranges::count_if(status.members, &MemberStatus::vote);
  const auto silent = std::ranges::count_if(
      status.members, [](const MemberStatus& member) { return member.vote && is_long_silent(member); });
  return votes - silent < votes / 2 + 1;
}

// Where a removal is decided: at the leader, or at the one that was asked, if it leads without a majority.
std::string where_to_remove(const StatusAnswer& status) {
  if (status.leader) return status.leader->address;
  const auto own = std::ranges::find(status.members, status.id, &MemberStatus::id);
  return own == status.members.end() ? std::string() : own->address;
}

// Nobody removes a silent member by itself (--evict-after), as only a person knows whether it will come back. Who leads
// and has lost its majority names no leader, and can be asked to remove one all the same.
std::string advice(const StatusAnswer& status, const Viewer& viewer) {
  const bool is_removable = status.leader || status.role == MemberRole::leader;
  if (!is_removable && has_lost_majority_for_long(status)) {
    return "\nstart the missing members again, with all flags that they had, such as --data-dir and "
           "--secret; if a "
           "majority is lost for good, the last resort is bellwetherctl recover, on one stopped node\n";
  }
  std::string text;
  for (const MemberStatus& member : status.members) {
    if (!is_long_silent(member) || !is_removable) continue;
    const std::string id = std::to_string(number(member.id));
    text += "\nmember " + id + " has not answered for " + std::to_string(member.unreachable_ms / 1000) +
            " s; if it is gone for good: bellwetherctl remove " + id + " --clusterip " +
            where_to_remove(status) + viewer.login + "\n";
  }
  return text;
}

// A member words a notice about itself as it words the problem, except that the problem names the member.
bool repeats_a_problem(std::string_view notice, std::string_view problems) {
  constexpr std::string_view subject = "this node ";
  return notice.starts_with(subject) &&
         problems.find(notice.substr(subject.size())) != std::string_view::npos;
}

std::string under_way(const StatusAnswer& status, const Viewer& viewer, std::string_view problems) {
  std::string text;
  for (const std::string& change : status.changes) {
    if (repeats_a_problem(change, problems)) continue;
    const bool names_viewer = !viewer.name.empty() && change.find(viewer.name) != std::string::npos;
    text +=
        "\nwarning: " + change +
        (names_viewer ? " (" + viewer.name + " is this command, which uses the secret in" + viewer.login + ")"
                      : "") +
        "\n";
  }
  return text;
}

std::string refused_clients(const StatusAnswer& status) {
  std::string text =
      status.refused.empty() ? "" : "\nclients that this member has refused within the last hour:\n";
  for (const std::string& client : status.refused) text += "  " + printable(client) + "\n";
  return text;
}

// These stand below the table, since scripts cut its columns by their places.
std::string round_trips(const StatusAnswer& status) {
  std::string text;
  for (const MemberStatus& member : status.members) {
    if (!member.round_trip_ms) continue;
    text += (text.empty() ? "\nround trips: " : ", ") +
            (*member.round_trip_ms == 0 ? "<1" : std::to_string(*member.round_trip_ms)) + " ms to member " +
            std::to_string(number(member.id));
  }
  return text.empty() ? text : text + "\n";
}

std::string disk_lines(const StatusAnswer& status) {
  std::string text;
  if (const auto& disk = status.disk) {
    text = "\ndisk of member " + std::to_string(number(status.id)) + ": " + size_in_words(disk->used_bytes) +
           " used (" + size_in_words(disk->dead_bytes) + " dead), " + size_in_words(disk->free_bytes) +
           " free, " + size_in_words(disk->free_for_messages_bytes) + " left for messages\n";
    if (!disk->fastest_topic.empty())
      text += "the topic " + printable(disk->fastest_topic) + " grows fastest, by " +
              size_in_words(disk->fastest_bytes_per_second) + "/s\n";
  }
  return text;
}

std::string logins_line(const StatusAnswer& status) {
  if (status.logins.empty()) return {};
  return "\nthe file of --logins has the fingerprint " + printable(status.logins) + " at member " +
         std::to_string(number(status.id)) + "\n";
}

std::string warning_lines(const StatusAnswer& status, const Viewer& viewer) {
  std::string text;
  for (const std::string& warning : status.warnings)
    text += "\n" + painted("warning: " + printable(warning), red, viewer.has_colour) + "\n";
  return text;
}

std::string readable(const StatusAnswer& status) {
  if (status.next_offset == status.first_offset) return "the topic \"messages\" is empty here";
  return "messages " + std::to_string(status.first_offset) + " to " + std::to_string(status.next_offset - 1) +
         " are readable here in the topic \"messages\"";
}

}  // namespace

Viewer viewer_of(const Options& options) {
  const bool has_secret = options.login.starts_with(" --secret");
  return {.has_colour = stdout_has_colour(),
          .login = options.login,
          .name = has_secret ? access::as_name(settings::user_and_host()) : std::string()};
}

std::optional<TopicTotals> topic_totals_at(const std::string& address) {
  // The status matters most when the cluster is in trouble, so it does not wait long for the topics.
  const auto listing = ask_http({address}, std::chrono::seconds(1), {.target = "/v1/topics?local&brief"});
  const auto json = nlohmann::json::parse(listing ? listing->body : "", nullptr, false);
  if (!json.contains("topics") || json.at("topics").empty()) return std::nullopt;
  TopicTotals totals;
  std::vector<storage::TopicCount> topics;
  for (const auto& topic : json.at("topics")) {
    topics.push_back({topic.at("name").get<std::string>(), topic.at("messages").get<std::uint64_t>()});
    totals.kept += topics.back().messages;
    // The field `appended` is there only if a restore has skipped offsets.
    totals.appended += topic.value("appended", topic.at("next").get<std::uint64_t>());
  }
  // A range of offsets says enough only about one topic without gaps.
  if (topics.size() > 1 || topics.front().name != messages_log_name ||
      json.at("topics").front().contains("appended"))
    totals.summary = storage::summarize(std::move(topics));
  return totals;
}

std::string show_members_and_advice(const StatusAnswer& status, const Viewer& viewer) {
  return show_members(status.members, viewer.has_colour) + advice(status, viewer);
}

std::string show_members(const std::vector<MemberStatus>& members, bool colour) {
  std::vector<TableRow> rows = {{"id", "address", "votes", "leads", "reachable", "lag", "disk"}};
  for (const MemberStatus& member : members) rows.push_back(row_of(member));
  // Behind the others, since scripts cut these by their places.
  if (have_names_apart(members)) {
    rows.front().emplace_back("name");
    for (std::size_t i = 0; i < members.size(); ++i) {
      const std::string& name = members[i].name;
      rows[i + 1].push_back(name.empty() ? "-" : printable(name));
    }
  }
  const std::vector<std::string> lines = lines_of(rows);
  std::string table = lines.front();
  for (std::size_t i = 0; i < members.size(); ++i)
    table += painted(lines[i + 1], paint_of(members[i]), colour);
  return table;
}

std::string show_status(const StatusAnswer& status, const Viewer& viewer, const std::string& topics,
                        const std::optional<std::string>& problems) {
  std::string text = problems.value_or("");
  if (!text.empty()) text += "\n";
  text += "cluster " + status.cluster + ", as member " + std::to_string(number(status.id)) + " (" +
          role_name(status.role) + ") sees it\n";
  if (status.leader) {
    text += "member " + std::to_string(number(status.leader->id)) + " leads, at " + status.leader->address +
            ", since election round " + std::to_string(status.ballot.round) + "\n";
  } else {
    text += painted("there is no leader: " + client::describe_no_leader(status), red, viewer.has_colour) +
            "\nwrites are refused until one is elected, so that none is lost\n";
  }
  text += (topics.empty() ? readable(status) : topics) + "; commit index " + std::to_string(status.decided) +
          (status.level == 0 ? "" : "; level " + std::to_string(status.level)) + "\n\n";
  return text + show_members(status.members, viewer.has_colour) + round_trips(status) + disk_lines(status) +
         bucket_lines(status) + logins_line(status) + under_way(status, viewer, problems.value_or("")) +
         refused_clients(status) + (problems ? "" : warning_lines(status, viewer) + advice(status, viewer));
}

}  // namespace bellwether::ctl
