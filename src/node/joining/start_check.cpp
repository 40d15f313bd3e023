#include "node/joining/start_check.hpp"

#include <algorithm>

#include "node/report/floor.hpp"
#include "protocol/ids.hpp"
#include "settings/shell_word.hpp"
#include "transport/address.hpp"

namespace bellwether::node {
namespace {

bool is_bound_address(const Options& options) {
  return options.advertise == transport::to_string(Address{options.bind, options.port});
}

std::string other_process_at(const Inquiry::Finding& finding) {
  return "--advertise " + finding.address +
         " is the address of another process: " + name_of(finding.status.id) + " of cluster " +
         finding.status.cluster + " answers there. Name an address at which others reach this node";
}

bool is_loopback_address(const std::string& address) {
  const auto parsed = transport::parse_address(address);
  return parsed && is_loopback(parsed->host);
}

}  // namespace

std::vector<std::string> given_clusterip(const Options& options) {
  std::vector<std::string> addresses;
  if (!options.seeds_are_given) return addresses;
  for (const auto& seed : options.seeds) addresses.push_back(transport::to_string(seed));
  return addresses;
}

std::vector<std::string> addresses_to_ask(const Options& options,
                                          const std::optional<std::vector<std::string>>& members) {
  std::vector<std::string> addresses = members ? given_clusterip(options) : std::vector<std::string>();
  if (!is_bound_address(options)) addresses.push_back(options.advertise);
  // Any of the members may be the survivor of a recovery.
  if (members && options.rejoin) addresses.insert(addresses.end(), members->begin(), members->end());
  return addresses;
}

std::optional<std::string> why_not_to_start(const Options& options,
                                            const std::vector<Inquiry::Finding>& findings) {
  for (const auto& finding : findings) {
    if (finding.address == options.advertise) return other_process_at(finding);
  }
  return std::nullopt;
}

std::optional<std::string> why_not_to_join(const std::vector<Inquiry::Finding>& findings) {
  for (const auto& finding : findings) {
    const auto& first = findings.front();
    if (finding.status.cluster == first.status.cluster) continue;
    return "there are two clusters at the addresses to join: " + first.own_address() + " is a member of " +
           first.status.cluster + ", and " + finding.own_address() + " of " + finding.status.cluster +
           ". Name members of one of them by --clusterip";
  }
  return std::nullopt;
}

std::optional<std::string> why_not_to_follow(const std::string& cluster, Ballot promised,
                                             const std::vector<Inquiry::Finding>& findings) {
  std::optional<std::string> why;
  for (const auto& finding : findings) {
    const StatusAnswer& status = finding.status;
    if (status.cluster != cluster || status.role != MemberRole::leader) continue;
    // The upgraded members refuse an old node, so it may not know yet that they have elected another leader.
    if (!is_below_floor(status)) return std::nullopt;
    if (!status.leader && status.ballot < promised) continue;
    why = below_floor_text("the leader, " + name_of(status.id) + " (" + finding.own_address() + "),") +
          ". This node exits, and the leader's release can still start on its data directory";
  }
  return why;
}

bool is_reached_from_here_only(const Options& options, const std::string& listens_on) {
  return is_loopback_address(options.advertise) || (is_bound_address(options) && is_loopback(listens_on));
}

std::string listening_warning(const Options& options, const std::string& listens_on) {
  if (is_loopback(options.bind)) return {};
  if (is_loopback(listens_on)) {
    return "--bind " + options.bind + " resolves to the loopback address " + listens_on +
           " on this machine, so no other machine can connect. Use --bind 0.0.0.0 --advertise " +
           options.bind + ", or correct /etc/hosts";
  }
  if (options.keyring) return {};
  return "listening on " + options.bind +
         ", which other machines may reach: there is no authentication, so whoever can connect can read, "
         "write and join. To secure this cluster, make a file with bellwetherctl secret and start each node "
         "with it by --secret; docs/security.md has the steps for a running cluster";
}

// The others may have moved to this machine, which --clusterip then tells. That flag never keeps a local cluster from starting.
std::vector<std::string> likely_addresses(const Options& options, std::vector<std::string> members) {
  if (!options.seeds_are_given || std::ranges::all_of(members, is_loopback_address)) return members;
  return given_clusterip(options);
}

std::vector<std::string> addresses_of_members(std::vector<std::string> known,
                                              const std::vector<Inquiry::Finding>& findings) {
  for (const auto& finding : findings) {
    for (const auto& member : finding.status.members) {
      if (std::ranges::find(known, member.address) == known.end()) known.push_back(member.address);
    }
  }
  return known;
}

std::string out_of_reach(const Options& options, const std::string& listens_on,
                         const std::vector<std::string>& elsewhere) {
  const std::string secret = options.keyring ? " --secret " + settings::shell_word(options.secret_file) : "";
  const std::string why = is_loopback(listens_on)
                              ? "this node listens on " + listens_on + " only, where they do not reach it"
                              : "this node would tell them the address " + options.advertise +
                                    ", at which each machine finds itself";
  const std::string text = "the cluster has members on other machines, such as " + elsewhere.front() +
                           ", and " + why + ". Start it with --bind 0.0.0.0 --advertise HOST" + secret +
                           ", where HOST is the name or the address of this machine that they can use";
  if (options.seeds_are_given || !options.make_master_on_error) return text;
  return text + ". Or, for a cluster of its own, with --clusterip " + options.advertise;
}

}  // namespace bellwether::node
