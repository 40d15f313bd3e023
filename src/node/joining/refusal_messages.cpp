#include "node/joining/refusal_messages.hpp"

#include "base/printable.hpp"
#include "node/report/refusals.hpp"
#include "settings/shell_word.hpp"
#include "storage/directory/verdict_files.hpp"

namespace bellwether::node {
namespace {

std::string origin_of(const std::vector<std::string>& former) {
  return former.empty() ? "" : ", restored or recovered from " + printable(former.back());
}

std::string recovered_as(const std::string& cluster, const std::vector<Successor>& successors) {
  std::string text = "cluster " + cluster + " had lost its majority and was recovered";
  for (const auto& [name, member] : successors)
    text += " as cluster " + printable(name) + ", as " + printable(names_of({member})) + " says,";
  return text + " without this node: what only this node has is not in it. ";
}

std::string step_in_words(start_table::Step step, const std::filesystem::path& directory, bool is_stored) {
  using enum start_table::Step;
  const std::string refusal = settings::shell_word((directory / storage::verdict_files::refused).string());
  switch (step) {
    case join_empty:
      return "To join the other cluster, move " + settings::shell_word(directory.string()) +
             " aside, or replace its volume by an empty one, and start this node again. That cluster does "
             "not get the writes that only this directory has, so keep it. While a cluster runs, its nodes "
             "need no restored backup";
    case keep_own:
      return "To keep this cluster, stop the other one's nodes and move their directories aside, " +
             (is_stored ? "delete " + refusal + ", " : "") +
             "start this node, and then start them empty, with this node in --clusterip. Writes that only "
             "they have are then no longer served";
    case run_apart:
      return "To run both, remove the other cluster's addresses from --clusterip or BELLWETHER_CLUSTERIP";
    case resume_old:
      return "If the restore or recovery was a mistake and a majority of the old cluster is left, stop the "
             "new cluster's nodes and move their directories aside, delete " +
             refusal +
             " and the same file on the other old members, and start those together. Writes to the new "
             "cluster are then no longer served";
    case rejoin:
      break;
  }
  return "If it was intended, this node can follow. Start it with --rejoin to join that cluster as a new "
         "member. What is in its directory is kept aside then, and bellwetherctl inspect still shows it";
}

std::string steps_in_words(start_table::Advice advice, const std::filesystem::path& directory) {
  std::string text;
  for (const start_table::Step step : steps_of(advice))
    text += ". " + step_in_words(step, directory, advice != start_table::Advice::discard_unused_cluster);
  return text;
}

}  // namespace

std::string follows_successor(const std::string& cluster, const Successor& successor) {
  return recovered_as(cluster, {successor}) +
         "--rejoin: it joins that cluster as a new member; what is in its directory is kept aside then, and "
         "bellwetherctl inspect still shows it";
}

// A successor does not tell at which entry it began, so the node knows only an upper bound of the loss.
std::string stopped_by_successors(const RefusingMember& own, const std::vector<Successor>& successors) {
  return recovered_as(own.cluster, successors) + "--rejoin would give up as many as " +
         std::to_string(own.entries) +
         " log entries of this node: all that came after the backup or the survivor's last entry, including "
         "acknowledged writes" +
         steps_in_words(start_table::Advice::rejoin_successor, own.directory) +
         (successors.size() > 1
              ? ". These are separate clusters, so also give the --clusterip of a member of the one to join"
              : "");
}

std::string two_clusters(start_table::Advice advice, const RefusingMember& own, const Successor& other,
                         const StatusAnswer* status) {
  std::string text =
      "there are two clusters, so this node does not start. " + own.directory.string() +
      " belongs to the only member of cluster " + own.cluster + " (" + std::to_string(own.entries) +
      " log entries" + origin_of(own.former) + "), and " +
      (status == nullptr ? "at an earlier start --clusterip led to " : "--clusterip leads to ") +
      printable(other.member.address) + " of cluster " + printable(other.cluster);
  if (status == nullptr) {
    text += ", which may only be stopped";
  } else {
    const std::size_t members = status->members.size();
    text += " (" + std::to_string(members) + (members == 1 ? " member, " : " members, ") +
            std::to_string(status->decided) + " log entries" + origin_of(status->former) + ")";
  }
  if (advice == start_table::Advice::discard_unused_cluster) text += ", to which no client has written";
  return text + ". No data was changed, and this directory may be the only copy of its data" +
         steps_in_words(advice, own.directory);
}

}  // namespace bellwether::node
