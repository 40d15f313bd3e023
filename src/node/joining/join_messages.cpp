#include "node/joining/join_messages.hpp"

#include <chrono>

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

}  // namespace bellwether::node
