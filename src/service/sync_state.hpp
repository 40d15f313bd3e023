// service/sync_state.hpp: whether this member's copy is recent enough to answer from. DNS, Kafka, HTTP and /readyz
// all follow this one verdict (docs/internals/front-ends.md, "A member that is behind").
#pragma once

namespace bellwether::service {

enum class SyncState {
  in_sync,
  // Other members have newer data, so clients should ask them.
  behind,
  // The member hears no leader. Either its copy is the best that is left, or a majority goes on without it.
  unknown,
  // So many voters are known to be down that no majority can go on.
  no_majority,
};

}  // namespace bellwether::service
