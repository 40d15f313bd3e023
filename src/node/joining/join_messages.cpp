#include "node/joining/join_messages.hpp"

#include <chrono>

#include "base/printable.hpp"
#include "node/joining/founding_note.hpp"
#include "node/report/refusals.hpp"

namespace bellwether::node {
namespace {

std::string listed(const std::vector<std::string>& addresses, const std::string& last_separator) {
  std::string text;
  for (std::size_t i = 0; i < addresses.size(); ++i) {
    if (i > 0) text += i + 1 == addresses.size() ? last_separator : ", ";
    text += addresses[i];
  }
  return text;
}

std::string joins(const Options& options, const Inquiry::Finding& member) {
  std::string text = "this node joins cluster " + member.status.cluster + " through " + member.own_address();
  if (options.seeds_are_given) return text;
  text += ", the default of --clusterip";
  if (!options.make_master_on_error) return text;
  return text + ". For a cluster of its own, stop it and start it with a new --data-dir and --clusterip " +
         options.advertise;
}

std::string looks_around(const Joiner::Search& search) {
  if (search.seeds.empty())
    return search.starts_cluster_otherwise ? "this node starts a new cluster"
                                           : "this node has no member to contact";
  std::string text = "this node looks for a member at " + listed(search.seeds, " and ");
  if (!search.starts_cluster_otherwise) return text;
  const auto seconds = std::chrono::duration_cast<std::chrono::seconds>(search.timeout).count();
  return text + ", and starts a new cluster if none answers within " + std::to_string(seconds) + " s";
}

}  // namespace

std::string introduction(const Options& options, const std::filesystem::path& directory,
                         const Joiner::Search& search, const std::vector<Inquiry::Finding>& findings) {
  return "no data in " + directory.string() +
         " yet: " + (findings.empty() ? looks_around(search) : joins(options, findings.front()));
}

std::string nobody_to_join(const Joiner::Search& search, const std::string& tried, bool is_service) {
  const std::string first_node = is_service ? "makeMasterOnError = true" : "--makeMasterOnError";
  if (search.seeds.empty()) {
    return "this node has no cluster to join. Name a member of the cluster" +
           std::string(is_service ? " in its configuration: clusterip = HOST:PORT. "
                                  : " by --clusterip HOST:PORT. ") +
           "Or, if it is the first node of a new cluster, start it with " + first_node;
  }
  return "no member of a cluster could be reached: " + tried + ". Start the node at " +
         listed(search.seeds, " or ") +
         " first, and then this one again. Only the first node of a new cluster is started with " +
         first_node;
}

std::string describe_claim(const Options& options, const Successor& claimant) {
  return "the address " + options.advertise + " belongs to a member of cluster " +
         printable(claimant.cluster) + ", as " + printable(names_of({claimant.member})) + " says";
}

std::string claimant_is_not_named(const Options& options, const Successor& claimant,
                                  const std::filesystem::path& founded_in) {
  const std::string member = printable(claimant.member.address);
  return describe_claim(options, claimant) +
         ", and --clusterip leads to no member of it. If that member's disk is not mounted, mount it. To "
         "join that "
         "cluster, start this node with --clusterip " +
         member + ". For a separate cluster, use another address, or first run bellwetherctl remove " +
         options.advertise + " --clusterip " + member +
         (founded_in.empty() ? " and wait ten seconds"
                             : " and delete " + (founded_in / FoundingNote::file_name).string());
}

std::string claim_needs_operator(const Options& options, const Successor& claimant,
                                 const std::string& cluster, const std::filesystem::path& directory) {
  const std::string own_flag = options.seeds_are_given ? ", without that cluster in --clusterip" : "";
  return describe_claim(options, claimant) +
         ". This node started without data while that cluster was away, and created cluster " + cluster +
         ", which it no longer serves. Nothing is deleted: what clients have written since is only in " +
         directory.string() + ", and a node with that --data-dir serves it on any other --myport" + own_flag +
         ". If the member's disk is not mounted, mount it and start the node. Otherwise start it once with "
         "--rejoin --clusterip " +
         printable(claimant.member.address) +
         ", which keeps this data aside and joins the older cluster. To keep the new cluster instead, "
         "delete " +
         (directory / FoundingNote::file_name).string() + " and start the node" + own_flag;
}

}  // namespace bellwether::node
