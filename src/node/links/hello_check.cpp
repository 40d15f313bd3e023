#include "node/links/hello_check.hpp"

#include <algorithm>

#include "base/printable.hpp"
#include "node/report/floor.hpp"
#include "node/report/refusals.hpp"

namespace bellwether::node {
Hello hello_to(const OwnName& own, NodeId to) {
  Hello hello;
  hello.version_min = version_min;
  hello.version_max = version_max;
  hello.cluster = own.cluster;
  hello.epoch = own.epoch;
  hello.former = own.former;
  hello.from = own.id;
  hello.to = to;
  hello.incarnation = own.incarnation;
  hello.address = own.address;
  hello.priority = own.priority;
  hello.key = own.key;
  hello.name = own.name;
  hello.outside_address = own.outside_address;
  hello.rack = own.rack;
  hello.release = own.release;
  hello.shared_flags = own.shared_flags;
  return hello;
}

ErrorAnswer refusal_of_older_release(NodeId member, std::uint32_t level) {
  return refusal(ErrorCode::version,
                 "this cluster uses level " + std::to_string(level) + ", which the release of " +
                     name_of(member) + " does not have",
                 "install the release that the other members run");
}

std::optional<ErrorAnswer> refusal_of(const Hello& hello, const OwnName& own, const state::Tables& decided) {
  if (hello.version_max < version_min)
    return refusal(ErrorCode::version,
                   below_floor_text(name_of(hello.from) + " (" + printable(hello.address) + ")"));
  if (hello.version_min > version_max) {
    return refusal(ErrorCode::version,
                   "this node speaks versions " + std::to_string(version_min) + " to " +
                       std::to_string(version_max) + " of the members' protocol only",
                   "run the same release on all members");
  }
  if (hello.version_max < decided.level()) return refusal_of_older_release(hello.from, decided.level());
  if (std::ranges::find(decided.former(), hello.cluster) != decided.former().end()) {
    auto why = refusal(ErrorCode::wrong_cluster,
                       "cluster " + hello.cluster + " had lost its majority and was recovered as this one, " +
                           own.cluster + ", without " + name_of(hello.from),
                       "start " + name_of(hello.from) + " with --rejoin to join it as a new member");
    why.recovered_as = own.cluster;
    return why;
  }
  if (hello.cluster != own.cluster || hello.epoch != own.epoch) {
    return refusal(ErrorCode::wrong_cluster,
                   name_of(hello.from) + " (" + hello.address + ") is a member of another cluster, " +
                       hello.cluster + ", than this node, which is one of " + own.cluster +
                       ". Each stores its own messages, and they never merge",
                   "check the address and the data directory of the node that dialled");
  }
  if (hello.to != own.id) {
    return refusal(ErrorCode::wrong_node, "this is " + name_of(own.id) + ", not " + name_of(hello.to));
  }
  if (hello.key != own.key || hello.from == nobody || hello.from == own.id) {
    return refusal(ErrorCode::not_a_member, "the hello does not come from a member of this cluster",
                   "a node becomes a member by joining: start it with --clusterip");
  }
  if (decided.members().knows_removed(hello.from)) {
    return refusal(ErrorCode::removed, name_of(hello.from) + " was removed from this cluster",
                   "start it with --rejoin to join as a new member");
  }
  return std::nullopt;
}

}  // namespace bellwether::node
