// api/kafka/fetch/fetch_plan.hpp: validates the partitions of a Fetch request, and says which of them to read.
// Threads: the I/O thread.
#pragma once

#include <string>

#include "api/kafka/fetch/fetch_fairness.hpp"
#include "api/kafka/fetch/fetch_replicas.hpp"
#include "api/kafka/fetch/fetch_session.hpp"
#include "api/kafka/fetch/quiet_partitions.hpp"

namespace bellwether::kafka {

// A connection remembers this about its partitions from one Fetch to the next.
struct KnownPartitions {
  FetchSession session;
  QuietPartitions quiet;
  // The permissions for the session's partitions were last checked against this grant.
  service::GrantPtr checked_grant;
  FetchRedirects redirects;
  // A request of a session lists only the partitions that have changed, so it may name no epoch.
  std::int32_t leader_epoch = -1;
};

enum class Confirmation { none, confirmed, failed };

// A request keeps these terms from one plan to the next.
struct FetchTerms {
  const service::GrantPtr& grant;
  transport::Semaphore& quiet_memory;
  PartitionDealer& dealer;
  bool is_by_id = false;
  FetchingClient client = {};
  std::chrono::steady_clock::time_point started_at = std::chrono::steady_clock::now();
  // This includes the quiet partitions that a session leaves out of the request.
  std::size_t partition_count = 0;
  Confirmation confirmation = Confirmation::none;
  // A waiting request has counted the bytes of these partitions up to this offset.
  std::unordered_map<PartitionId, Offset> counted_upto = {};
  // These partitions have only markers from their fetch_offset up to this offset.
  std::unordered_map<PartitionId, Offset> markers_upto = {};
};

struct FetchPlan {
  std::vector<PlannedPartition> partitions;
  std::vector<PartitionId> redirected;
  bool has_quiet = false;
  // A redirect counts as an error here, because it is not delayed either.
  bool has_error = false;
  // An error may be due to outdated state, so a majority has to confirm it first (KA11).
  bool needs_confirmation = false;
  // This node's end of a partition may lack acknowledged messages until the leader has confirmed it (KA17).
  bool is_at_follower = false;
  // This text names the first permission that the client lacks.
  std::string denial;
};

// Also sets the errors and offsets in `request` that are known without reading.
FetchPlan plan_fetch(FetchRequest& request, const FetchTerms& terms, KnownPartitions& known,
                     const service::TopicService& topics);

void set_offsets(FetchPartition& partition, PartitionId id, const service::PartitionBounds& bounds,
                 const state::Topics& topics);

}  // namespace bellwether::kafka
