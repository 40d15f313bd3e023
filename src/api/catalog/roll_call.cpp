#include "api/catalog/roll_call.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "service/store_service.hpp"

namespace bellwether::catalog {
namespace {

// A client can open a session for a member that is dead already, and the service of a removed member can fail.
constexpr std::chrono::seconds search_every{10};

}  // namespace

void RollCall::tick(Clock::time_point now) {
  const Packet answer = service_.status();
  const auto* status = std::get_if<StatusAnswer>(&answer);
  if (status == nullptr) return leads_since_.reset();
  // A node that still catches up sees the members of the past.
  if (std::ranges::any_of(status->members,
                          [&](const auto& one) { return one.id == status->id && one.vote; })) {
    for (const MemberStatus& member : status->members) fellows_.insert(member.id);
  }
  if (!leads_majority(*status)) return leads_since_.reset();
  if (!leads_since_) {
    leads_since_ = now;
    critical_since_.clear();
  }
  Roll roll =
      roll_of(*status, std::chrono::duration_cast<std::chrono::milliseconds>(now - *leads_since_), fellows_);
  const Revision nodes_index = service_.store()->snapshot().index_of(range_of_members());
  if (is_searching_ || (roll == roll_ && nodes_index == nodes_index_ && now < next_search_)) return;
  nodes_index_ = nodes_index;
  is_searching_ = true;
  roll_ = roll;
  next_search_ = now + search_every;
  auto go_on = [weak = weak_from_this(), since = leads_since_, now](const auto& chores) {
    const auto self = weak.lock();
    if (!self) return;
    self->is_searching_ = false;
    if (chores && self->leads_since_ == since) self->remove_dead_hosts(chores->critical_hosts, now);
    if (!chores || chores->is_empty()) return;
    self->next_search_ = {};
    if (self->leads_since_ == since) self->carry_out(*chores);
  };
  service_.store()->ask(
      service::StoreService::Freshness::present, service::own_work, access::Right::token, size_of_chores,
      [roll = std::move(roll)](const state::Store& store) { return chores_in(store, roll); },
      std::move(go_on));
}

void RollCall::remove_dead_hosts(const std::set<NodeId>& critical_hosts, Clock::time_point now) {
  std::erase_if(critical_since_, [&](const auto& known) { return !critical_hosts.contains(known.first); });
  std::size_t removals = 0;
  for (const NodeId host : critical_hosts) {
    const Clock::time_point since = critical_since_.try_emplace(host, now).first->second;
    if (now - since >= host_removed_after && removals++ < Chores::of_a_kind_max)
      registry_.remove_external_node(host, service::Actor(), [](const auto&) {});
  }
}

// A chore that fails here is found again by the next search.
void RollCall::carry_out(const Chores& chores) {
  service::StoreService& store = *service_.store();
  const auto ignore = [](const auto&) {};
  for (const NodeId member : chores.to_mark_failed) {
    const std::string key = key_of_failure(member);
    store.run(command::Transaction{{command::Put{key}}}, service::own_work, ignore);
  }
  for (const NodeId member : chores.to_unmark)
    store.run(command::Transaction{{command::Delete{one_key(key_of_failure(member))}}}, service::own_work,
              ignore);
  for (const SessionId& session : chores.to_end) {
    store.run(command::End{session}, service::own_work, [&service = service_, session](const auto& outcome) {
      if (outcome && outcome->verdict == Outcome::Verdict::done)
        service.warn("session " + to_string(session) +
                     " is invalidated: it has no TTL, and its member or host is dead or removed");
    });
  }
  for (const Place& place : chores.to_hand_over) registry_.hand_over(place, roll_.members, ignore);
  for (const Place& place : chores.to_remove) registry_.remove_at(place, ignore);
}

}  // namespace bellwether::catalog
