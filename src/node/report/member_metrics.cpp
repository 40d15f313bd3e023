#include "node/report/member_metrics.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <utility>
#include <vector>

#include "base/wall_clock.hpp"

namespace bellwether::node {
namespace {

using Samples = std::vector<metrics::Exposition::Sample>;

double value(std::uint64_t count) { return static_cast<double>(count); }
double value(bool is) { return is ? 1 : 0; }

void add_role(metrics::Exposition& exposition, const StatusAnswer& status) {
  constexpr std::array roles = {
      std::pair{MemberRole::leader, "leader"}, std::pair{MemberRole::candidate, "candidate"},
      std::pair{MemberRole::follower, "follower"}, std::pair{MemberRole::learner, "learner"}};
  Samples samples;
  for (const auto& [role, name] : roles) samples.push_back({{{"role", name}}, value(status.role == role)});
  exposition.gauges("bellwether_role", "1 for this member's role, 0 for the other roles.", samples);
  exposition.gauge("bellwether_leader_known", "1 while this member knows the leader.",
                   value(status.leader.has_value()));
  exposition.gauge("bellwether_ballot_round",
                   "The latest election round that this member knows, like Raft's term.",
                   value(status.ballot.round));
}

void add_members(metrics::Exposition& exposition, const StatusAnswer& status) {
  std::uint64_t voters = 0;
  std::uint64_t learners = 0;
  Samples reachable;
  Samples lags;
  Samples round_trips;
  for (const auto& member : status.members) {
    if (member.vote) ++voters;
    if (!member.vote && member.learner) ++learners;
    if (member.id == status.id) continue;
    const metrics::Exposition::Labels labels = {{"member", std::to_string(number(member.id))}};
    reachable.push_back({labels, value(member.reachable)});
    if (member.round_trip_ms) round_trips.push_back({labels, value(*member.round_trip_ms) / 1000});
    if (member.lag) lags.push_back({labels, value(*member.lag)});
  }
  const std::uint64_t joining = status.members.size() - voters - learners;
  exposition.gauges("bellwether_members", "Members of the cluster, by state: voter, learner or joining.",
                    {{{{"state", "voter"}}, value(voters)},
                     {{{"state", "learner"}}, value(learners)},
                     {{{"state", "joining"}}, value(joining)}});
  if (!reachable.empty()) {
    exposition.gauges("bellwether_member_reachable", "1 for each other member that this member can reach.",
                      reachable);
  }
  if (!round_trips.empty()) {
    exposition.gauges("bellwether_member_round_trip_seconds",
                      "Round-trip time of a heartbeat to each other member.", round_trips);
  }
  if (!lags.empty()) {
    exposition.gauges("bellwether_replication_lag_entries",
                      "Replication lag of each other member. Only the leader reports it.", lags);
  }
}

bool has_room(const StatusAnswer& status) {
  for (const auto& member : status.members) {
    if (member.id == status.id) return member.room;
  }
  return true;
}

}  // namespace

void add_member(metrics::Exposition& exposition, const StatusAnswer& status, const Holdings& holdings) {
  add_role(exposition, status);
  add_members(exposition, status);
  exposition.gauge("bellwether_log_decided_index", "Index of the last committed entry of the replicated log.",
                   value(status.decided));
  exposition.gauge("bellwether_log_first_offset", "Oldest retained offset of the built-in topic messages.",
                   value(status.first_offset));
  exposition.gauge("bellwether_log_next_offset", "Next offset of the built-in topic messages.",
                   value(status.next_offset));
  exposition.gauge("bellwether_log_bytes", "Size of the replicated log and its archive.",
                   value(holdings.log_bytes));
  exposition.gauge("bellwether_disk_room", "1 while this member's disk has space for messages.",
                   value(has_room(status)));
  exposition.gauge("bellwether_unsynced_bytes", "Bytes that are written but not yet synced.",
                   value(holdings.unsynced_bytes));
  exposition.gauge("bellwether_undecided_bytes", "Bytes of uncommitted entries in memory.",
                   value(holdings.undecided_bytes));
}

void add_store(metrics::Exposition& exposition, const state::Store& store, std::size_t watches) {
  exposition.gauge("bellwether_store_keys", "Keys in the key-value store.", value(store.key_count()));
  exposition.gauge("bellwether_store_bytes", "Size of the key-value store, as --store-bytes counts it.",
                   value(store.bytes()));
  exposition.gauge("bellwether_store_revision", "Latest revision of the key-value store.",
                   value(store.revision()));
  exposition.gauge("bellwether_store_compacted_revision", "The oldest revision that can still be read.",
                   value(store.compacted()));
  exposition.gauge("bellwether_store_watches", "Queries of this member's clients that wait for a change.",
                   value(static_cast<std::uint64_t>(watches)));
}

void add_transactions(metrics::Exposition& exposition, const state::Transactions& transactions) {
  const std::uint64_t now_ms = wall_clock_ms();
  const std::uint64_t oldest_ms =
      transactions.open_count() == 0 ? now_ms : std::min(now_ms, transactions.oldest_wall_ms());
  exposition.gauge("bellwether_transactional_ids", "Transactional ids that the cluster remembers.",
                   static_cast<double>(transactions.id_count()));
  exposition.gauge("bellwether_transactions_open", "Open Kafka transactions.",
                   static_cast<double>(transactions.open_count()));
  exposition.gauge("bellwether_transactions_oldest_seconds", "Age of the oldest open transaction, or 0.",
                   value(now_ms - oldest_ms) / 1000);
}

void add_limited_clients(metrics::Exposition& exposition, NodeId producers_for, NodeId consumers_for) {
  const auto sample = [](const char* clients, NodeId member) -> metrics::Exposition::Sample {
    return {{{"clients", clients}}, static_cast<double>(number(member))};
  };
  exposition.gauges("bellwether_clients_limited_for_member",
                    "The id of the member for whose sake this node slows clients down, or 0.",
                    {sample("producers", producers_for), sample("consumers", consumers_for)});
}

}  // namespace bellwether::node
