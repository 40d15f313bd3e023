#include "storage/cleaner/cleaner_view.hpp"

#include <algorithm>

namespace bellwether::storage {

CleanerView view_for_cleaner(const replication::Replica& replica, NodeId self, std::uint64_t now_ms) {
  const auto [awaited, sender] = replica.awaited_archive();
  CleanerView view{.now_ms = now_ms,
                   .agreed_ms = replica.agreed_ms(),
                   .table = state::live_table_of(replica.decided_state()),
                   .settled = std::min(replica.decided(), replica.durable()),
                   .base = replica.base_snapshot(),
                   .keeps_archive = replica.keeps_archive(),
                   .is_full = replica.room() != replication::Room::enough,
                   .awaited = awaited,
                   .sender = sender,
                   .peers = replica.answering_peers()};
  if (awaited == 0 && replica.promised().id != self) view.sender = replica.promised().id;
  return view;
}

}  // namespace bellwether::storage
