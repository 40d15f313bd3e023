#include "api/catalog/origin.hpp"

#include <algorithm>
#include <set>
#include <span>
#include <string>

#include "base/ascii.hpp"
#include "base/checksum.hpp"
#include "base/parse_integer.hpp"

namespace bellwether::catalog {
namespace {

bool names_no_other_machine(std::string_view host) {
  return host.empty() || host.starts_with("127.") || host.starts_with("::ffff:127.") || host == "::1" ||
         host == "[::1]" || ascii::lower_case(host) == "localhost";
}

Origin origin_at(NodeId member, std::string_view client, const Members& members) {
  if (names_no_other_machine(client) || members.learners.contains(member)) return Origin::none;
  return Origin{Checksum::of(std::as_bytes(std::span(client)), 0) | 1};
}

// Containers on different hosts often share an address, and the name is the default of the id.
bool identifies_its_program(const Service& service) {
  return service.id != service.name && !names_no_other_machine(service.address);
}

// Docker numbers the bridges of every host from 172.17 on, and Podman uses 10.88. Such an address names no machine.
bool is_on_container_bridge(std::string_view ip) {
  if (!ip.starts_with("172.")) return ip.starts_with("10.88.");
  const auto network = parse_integer<unsigned>(ip.substr(4, ip.find('.', 4) - 4)).value_or(0);
  return network >= 17 && network <= 30;
}

// Older releases store the client's address only in the checks.
bool comes_from(const Instance& instance, Origin origin, const Members& members) {
  if (instance.origin != Origin::none) return instance.origin == origin;
  return identifies_its_program(instance.service) &&
         std::ranges::any_of(instance.service.checks, [&](const Check& check) {
           return origin_at(instance.member, check.client, members) == origin;
         });
}

// Two services without an address of their own may still run on one machine, beside two members.
std::string host_of_instance(const Instance& instance, const Members& members) {
  return instance.service.address.empty() ? members.host_of(instance.member) : instance.service.address;
}

}  // namespace

Origin origin_of(std::string_view client, const Members& members) {
  return origin_at(members.self, client, members);
}

Origin origin_of(const Service& service, std::string_view client, const Members& members) {
  const bool is_local_container = client == service.address && is_on_container_bridge(client);
  return identifies_its_program(service) && !is_local_container ? origin_of(client, members) : Origin::none;
}

bool replaces(const Instance& next, const Instance& known, const Members& members) {
  if (known.member == next.member) return true;
  if (known.service.port != next.service.port ||
      host_of_instance(known, members) != host_of_instance(next, members))
    return false;
  return members.is_absent(known.member) ||
         (next.origin != Origin::none && comes_from(known, next.origin, members));
}

void inherit_members(Instance& next, const Instance& known, const Members& members) {
  if (known.service.address != next.service.address || known.service.port != next.service.port) return;
  // The program may repeat its registration from the member's own machine, where it has no origin.
  if (next.origin == Origin::none && !known.service.also_at.empty()) next.origin = known.origin;
  if (next.origin == Origin::none) return;
  std::set<NodeId> all(next.service.also_at.begin(), next.service.also_at.end());
  all.insert(known.service.also_at.begin(), known.service.also_at.end());
  all.insert(known.member);
  std::erase_if(all, [&](NodeId member) { return member == next.member || !members.hosts.contains(member); });
  next.service.also_at.assign(all.begin(), all.end());
}

}  // namespace bellwether::catalog
