#include "api/kafka/fetch/fetch_plan.hpp"

#include "api/kafka/cluster_view.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::kafka {
namespace {

class FetchPlanner {
 public:
  FetchPlanner(FetchRequest& request, const FetchTerms& terms, KnownPartitions& known,
               const service::TopicService& topics)
      : request_(request), terms_(terms), known_(known), topics_(topics) {}

  FetchPlan plan() && {
    const auto changed = known_.quiet.begin(terms_.started_at);
    if (request_.continues_session()) request_.topics = active_topics(changed);
    plan_.has_quiet = request_.partition_count() < terms_.partition_count;
    plan_.is_at_follower = role_ == FetchRole::follower;
    if (!skips_quiet()) plan_.partitions.reserve(terms_.partition_count);
    for (FetchTopic& topic : request_.topics) plan_topic(topic);
    return std::move(plan_);
  }

 private:
  FetchRole confirmed_role() const {
    const FetchRole role = role_for(terms_.client, topics_);
    if (terms_.confirmation != Confirmation::failed || role == FetchRole::none) return role;
    return role == FetchRole::leader ? FetchRole::none : FetchRole::other_follower;
  }

  void plan_topic(FetchTopic& topic) {
    const state::Topic* stored =
        terms_.is_by_id ? find_topic(topics_.logs(), topic.topic_id) : topics_.logs().find(topic.topic);
    const Code topic_error = validate_topic(stored, topic);
    is_listed_.assign(stored == nullptr ? 0 : stored->partitions.size(), false);
    followers_ = followers_for(stored);
    for (FetchPartition& partition : topic.partitions) {
      partition.preferred_read_replica = no_broker;
      partition.is_quiet = false;
      const Code error = topic_error == Code::none ? validate_partition(stored, partition) : topic_error;
      partition.error_code = error;
      plan_.has_quiet |= partition.is_quiet;
      plan_.has_error |= error != Code::none;
      plan_.needs_confirmation |= error == Code::offset_out_of_range || error == Code::unknown_topic_id ||
                                  error == Code::unknown_topic_or_partition;
    }
  }

  // Metadata lists only as many replicas as the topic was created with (Replicas::with_factor).
  std::span<const NodeId> followers_for(const state::Topic* topic) const {
    const std::span<const NodeId> all = replicas_.followers;
    if (all.empty() || topic == nullptr || !terms_.client.software.needs_listed_replica) return all;
    const std::size_t factor = policy_of(topic->configs).replication_factor;
    return factor == 0 ? all : all.first(std::min(all.size(), factor - 1));
  }

  bool moves(PartitionId id) {
    if (followers_.empty()) return false;
    const double all = replicas_.own_weight + static_cast<double>(followers_.size());
    return known_.redirects.moves(id, replicas_.own_weight / all, terms_.dealer);
  }

  // A change of a quiet partition is noticed a moment later, so a request that never waits looks at all of them.
  bool skips_quiet() const {
    return terms_.partition_count > 2 * QuietPartitions::block_partitions && request_.max_wait_ms > 0 &&
           request_.min_bytes > 0;
  }

  // A session leaves out its quiet partitions, unless an error or a redirect may apply to them.
  std::vector<FetchTopic> active_topics(const std::optional<std::vector<PartitionId>>& changed) {
    FetchSession& session = known_.session;
    const bool serves =
        role_ == FetchRole::follower ||
        (role_ == FetchRole::leader && (!replicas_.is_by_rack || replicas_.followers.empty()));
    const bool has_same_grant = std::exchange(known_.checked_grant, terms_.grant) == terms_.grant;
    if (!changed || !serves || !has_same_grant || !skips_quiet()) {
      session.activate_all();
      return session.active_topics();
    }
    for (const PartitionId id : *changed) {
      const state::Partition* partition = topics_.logs().find(id);
      const state::Topic* topic = partition == nullptr ? nullptr : topics_.logs().find(partition->topic_id);
      if (topic != nullptr) {
        session.activate(topic->name, uuid_of(*topic), static_cast<std::int32_t>(partition->number));
      } else {
        // The name of a deleted topic is no longer known.
        session.activate_all();
      }
    }
    return session.active_topics();
  }

  Code validate_topic(const state::Topic* stored, const FetchTopic& topic) {
    const bool serves = role_ != FetchRole::none;
    if (terms_.is_by_id && stored == nullptr)
      return serves ? Code::unknown_topic_id : Code::not_leader_or_follower;
    const service::OfTopic need{access::Right::view,
                                stored == nullptr ? topic.topic : std::string_view(stored->name)};
    if (auto denial = service::refuse(terms_.grant, need)) {
      if (plan_.denial.empty()) plan_.denial = std::move(denial->message);
      return Code::topic_authorization_failed;
    }
    return serves ? Code::none : Code::not_leader_or_follower;
  }

  Code redirect(FetchPartition& partition, NodeId node) {
    partition.preferred_read_replica = static_cast<std::int32_t>(number(node));
    plan_.has_error = true;
    return Code::none;
  }

  Code validate_partition(const state::Topic* topic, FetchPartition& partition) {
    if (role_ == FetchRole::other_follower) {
      // An earlier plan of this request may have set an end that was then not confirmed.
      partition.high_watermark = partition.last_stable_offset = -1;
      return redirect(partition, topics_.leadership().leader);
    }
    const auto id = find_partition(topic, partition.partition_index);
    if (!id) return Code::unknown_topic_or_partition;
    const bool redirects = replicas_.is_by_rack && moves(*id);
    partition.is_quiet =
        !redirects && skips_quiet() && !has_grown(*id, partition) && known_.quiet.fill(*id, partition);
    return partition.is_quiet ? Code::none : look_up(*id, partition, redirects);
  }

  // A follower's confirmation arrives together with the entries that it covers, before their partitions stop being quiet.
  bool has_grown(PartitionId id, const FetchPartition& partition) const {
    return role_ == FetchRole::follower &&
           std::cmp_not_equal(topics_.logs().find(id)->next, partition.fetch_offset);
  }

  Code look_up(PartitionId id, FetchPartition& partition, bool redirects) {
    const auto bounds = topics_.span(id, terms_.grant);
    if (!bounds) return Code::unknown_topic_or_partition;
    set_offsets(partition, id, *bounds, topics_.logs());
    const Offset offset = topics_.logs().find(id)->gaps.highest(static_cast<Offset>(partition.fetch_offset));
    if (offset < bounds->first || offset > bounds->end_offset) {
      // The leader may still have what this node's retention has dropped, so only the leader lets a consumer skip.
      const bool asks_leader = role_ == FetchRole::follower && terms_.confirmation == Confirmation::confirmed;
      return asks_leader ? redirect(partition, topics_.leadership().leader) : Code::offset_out_of_range;
    }
    if (redirects || (!replicas_.is_by_rack && offset < bounds->end_offset && moves(id))) {
      plan_.redirected.push_back(id);
      return redirect(partition, terms_.dealer.next_of(followers_));
    }
    partition.is_quiet = skips_quiet() && std::cmp_equal(partition.fetch_offset, bounds->end_offset) &&
                         bounds->last_stable_offset() == bounds->end_offset &&
                         known_.quiet.add(id, partition, terms_.quiet_memory);
    if (partition.is_quiet) return Code::none;
    // If a partition is listed twice, only its first entry gets records.
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (is_listed_[index]) return Code::none;
    is_listed_[index] = true;
    const auto isolation =
        request_.isolation_level == 0 ? service::Isolation::uncommitted : service::Isolation::committed;
    const auto bytes_max = static_cast<std::size_t>(std::max(partition.partition_max_bytes, 0));
    const service::ReadPosition from{id, resumed_at(id, offset), bytes_max, isolation};
    plan_.partitions.push_back({from, from.offset < bounds->end(isolation), &partition});
    return Code::none;
  }

  Offset resumed_at(PartitionId id, Offset requested) const {
    if (const auto counted = terms_.counted_upto.find(id); counted != terms_.counted_upto.end())
      return counted->second;
    const auto passed = terms_.markers_upto.find(id);
    return passed == terms_.markers_upto.end() ? requested : passed->second;
  }

  FetchRequest& request_;
  const FetchTerms& terms_;
  KnownPartitions& known_;
  const service::TopicService& topics_;
  const FetchRole role_ = confirmed_role();
  const ReadReplicas replicas_ =
      role_ == FetchRole::leader ? replicas_for(terms_.client, topics_) : ReadReplicas();
  // The current topic's partitions can move to these followers.
  std::span<const NodeId> followers_;
  // These partitions of the current topic are in the plan. The request has each topic only once.
  std::vector<bool> is_listed_;
  FetchPlan plan_;
};

}  // namespace

FetchPlan plan_fetch(FetchRequest& request, const FetchTerms& terms, KnownPartitions& known,
                     const service::TopicService& topics) {
  return FetchPlanner(request, terms, known, topics).plan();
}

void set_offsets(FetchPartition& partition, PartitionId id, const service::PartitionBounds& bounds,
                 const state::Topics& topics) {
  partition.log_start_offset = static_cast<std::int64_t>(bounds.first);
  // A consumer within a gap at the end has read everything, which it concludes from equal offsets.
  const auto shown_end = [&](service::Isolation of) {
    return std::max(shown_offset(topics, id, bounds.end(of), of),
                    std::min(partition.fetch_offset, static_cast<std::int64_t>(bounds.end(of))));
  };
  partition.high_watermark = shown_end(service::Isolation::uncommitted);
  partition.last_stable_offset = bounds.last_stable_offset() == bounds.end_offset
                                     ? partition.high_watermark
                                     : shown_end(service::Isolation::committed);
}

}  // namespace bellwether::kafka
