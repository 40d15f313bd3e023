#include "node/joining/contact.hpp"

#include <algorithm>
#include <set>
#include <string_view>

#include "base/join.hpp"
#include "base/printable.hpp"
#include "base/random_name.hpp"

namespace bellwether::node {
namespace {

constexpr std::string_view temporary_id_suffix = "000000000de7";

}  // namespace

std::string temporary_cluster_id() {
  std::string id = random_name();
  id.resize(id.size() - temporary_id_suffix.size());
  return id.append(temporary_id_suffix);
}

bool is_temporary(const std::string& cluster) { return cluster.ends_with(temporary_id_suffix); }

Relation relation_of(const std::string& cluster, const std::vector<std::string>& former,
                     const std::string& other, const std::vector<std::string>& others_former) {
  if (other == cluster) return Relation::same;
  if (std::ranges::count(former, other) > 0) return Relation::former;
  return std::ranges::count(others_former, cluster) > 0 ? Relation::successor : Relation::unrelated;
}

Reaction on_contact(Relation relation, Encounter encounter, bool is_young_founder) {
  if (relation == Relation::same) return {};
  const bool is_successor = relation == Relation::successor;
  // A rehearsal on a member's machine finds the original at the default address, although nobody has named it.
  if (encounter == Encounter::at_default_clusterip && relation != Relation::unrelated)
    return {.notes_successor = is_successor};
  if (encounter == Encounter::claim && relation == Relation::unrelated && is_young_founder)
    return {.gives_way = true};
  return {.reports = true, .greets = encounter != Encounter::greeting, .notes_successor = is_successor};
}

bool RecentContacts::add(const Contact& contact, Clock::time_point now) {
  std::erase_if(contacts_, [&](const Dated& known) { return known.until <= now; });
  const bool is_new = std::ranges::none_of(
      contacts_, [&](const Dated& known) { return known.contact.cluster == contact.cluster; });
  std::erase_if(contacts_, [&](const Dated& known) {
    return known.contact.address == contact.address && known.contact.cluster == contact.cluster;
  });
  if (contacts_.size() == contacts_max) contacts_.erase(contacts_.begin());
  contacts_.push_back({contact, now + reported_for});
  return is_new;
}

void RecentContacts::on_member_at(const std::string& address) {
  std::erase_if(contacts_, [&](const Dated& known) {
    return known.contact.address == address || known.contact.advertised == address;
  });
}

std::string RecentContacts::addresses(Clock::time_point now) const {
  std::set<std::string> recent;
  for (const auto& [contact, until] : contacts_) {
    if (now < until) recent.insert(printable(contact.address));
  }
  return join(recent);
}

}  // namespace bellwether::node
