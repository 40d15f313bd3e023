// Handles OffsetCommit, TxnOffsetCommit, OffsetDelete and OffsetFetch. A committed offset is a state::CommittedOffset (LG9).
#include <algorithm>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "api/kafka/awaited_offsets.hpp"
#include "api/kafka/cluster_view.hpp"
#include "api/kafka/groups/commit_queue.hpp"
#include "api/kafka/groups/group_apis.hpp"
#include "api/kafka/groups/negative_offsets.hpp"
#include "api/kafka/groups/offset_messages.hpp"
#include "api/kafka/limits.hpp"
#include "protocol/limits.hpp"
#include "service/audit.hpp"
#include "service/store_service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

// ---- shared by OffsetCommit and OffsetDelete

template <typename Topic>
bool exceeds_cluster_size(const std::vector<Topic>& topics) {
  return topics.size() > bellwether::limits::logs_max + 1 ||
         count_partitions(topics) > bellwether::limits::parts_max + 1;
}

// Returns an error code per partition. `take(topic, partition, id)` decides for existing, readable ones.
template <typename Topic, typename Take>
TopicErrors check_partitions(const RequestContext& context, const std::vector<Topic>& topics,
                             const Take& take) {
  TopicErrors codes;
  for (const Topic& requested : topics) {
    const state::Topic* topic = find_requested_topic(context.service().logs()->logs(), requested);
    const std::string_view name = topic != nullptr ? std::string_view(topic->name) : requested.name;
    Code refusal = admits_topic(context, name) ? Code::none : Code::topic_authorization_failed;
    if (topic == nullptr && requested_id_of(requested)) refusal = Code::unknown_topic_id;
    auto& checked = codes.emplace_back(TopicPartitions<PartitionError>{requested.name}).partitions;
    for (const auto& partition : requested.partitions) {
      const auto id = find_partition(topic, partition.partition_index);
      checked.push_back({partition.partition_index, refusal != Code::none ? refusal
                                                    : !id                 ? Code::unknown_topic_or_partition
                                                                          : take(name, partition, *id)});
    }
  }
  return codes;
}

using OnRemoved = std::function<void(const std::expected<Outcome, ErrorAnswer>&)>;

// The store deletes a group without metadata along with its last offset, but Kafka keeps a group until
// DeleteGroups. So such a group first gets empty metadata. If that fails, the removal reports the error.
void remove_offsets(const ContextPtr& context, command::DeleteOffsets removal, bool needs_metadata,
                    OnRemoved done) {
  service::StoreService& store = *context->service().store();
  done = [context, what = service::describe(removal, context->service().logs()->logs()),
          done = std::move(done)](const auto& outcome) {
    context->audit(service::audit_of(what, outcome));
    done(outcome);
  };
  if (!needs_metadata) return store.run(removal, context->grant(), std::move(done));
  const command::StoreAssignment keep_group{.reader = removal.group, .terms = {0, removal.terms.epoch}};
  store.run(keep_group, service::own_work,
            [context, removal = std::move(removal), done = std::move(done)](const auto&) {
              context->service().store()->run(removal, context->grant(), done);
            });
}

bool lacks_metadata(const state::ConsumerGroup* stored) { return stored != nullptr && !stored->assignment(); }

// ---- OffsetCommit and TxnOffsetCommit

void respond_to_staging(const ContextPtr& context, TopicErrors topics, Code code) {
  fill_in(topics, code);
  const Cost cost{.records = topics.size() + count_partitions(topics), .bytes = context->request_bytes()};
  context->respond(TxnOffsetCommitRequest::Response{std::move(topics)}, cost);
}

void refuse_commit(const ContextPtr&, const MergedCommitPtr& request, Code code) {
  request->respond({}, code);
}

void refuse_commit(const ContextPtr& context, const std::shared_ptr<const TxnOffsetCommitRequest>& request,
                   Code code) {
  auto refusal = [request, code, version = context->version()] {
    TxnOffsetCommitRequest::Response response{without_errors(request->topics)};
    fill_in(response.results, code);
    return encode(response, version);
  };
  const Cost cost{.records = request->topics.size() + count_partitions(request->topics),
                  .bytes = context->request_bytes()};
  context->respond_from_worker(cost, std::move(refusal));
}

// The store checks the fence again when the decided entry runs, so a synced commit can still fail. If another coordinator or
// generation has taken over, the client looks for the coordinator again. Only a deletion (offset -1) can find the group absent.
Code code_of_commit(const std::expected<Outcome, ErrorAnswer>& outcome) {
  using Why = FailedOperation::Why;
  if (!outcome) return group_code_of(outcome.error());
  if (outcome->failures.empty()) return Code::none;
  switch (outcome->failures.front().why) {
    case Why::group_absent:
      return Code::none;
    case Why::has_members:
      return Code::unknown_member_id;
    case Why::other_kind:
      return Code::group_id_not_found;
    case Why::groups_full:
      return Code::invalid_commit_offset_size;
    default:
      return Code::not_coordinator;
  }
}

// HTTP consumers do not know negative offsets. They resume at the oldest record, as if nothing was committed.
Offset oldest_offset_in(const RequestContext& context, PartitionId partition) {
  const service::TopicService* topics = context.service().logs();
  return topics == nullptr ? 0 : topics->start_offset(partition, context.grant());
}

// An admin tool resets offsets by the same request with which a consumer that assigns its own partitions commits
// all day. So only a rewind is logged, and a connection's first commit for a group after a pause.
std::string describe_reset(const RequestContext& context, const command::CommitOffsets& commit,
                           const state::ConsumerGroup* stored) {
  constexpr std::chrono::seconds pause{30};
  constexpr std::size_t groups_max = 16;
  if (commit.terms.generation) return {};
  const auto now = std::chrono::steady_clock::now();
  auto& recent = context.client().commits_from_outside;
  std::erase_if(recent, [&](const auto& group) { return now - group.second > pause; });
  if (recent.size() > groups_max) recent.erase(recent.begin());
  const bool is_first = recent.insert_or_assign(std::string(commit.reader), now).second;
  if (!is_first && !service::rewinds(commit, stored)) return {};
  return service::describe(commit, stored, context.service().logs()->logs());
}

// Collects the offsets of a request. The command has views into this object and into the request.
struct CommitBuilder {
  // Kafka lets a commit move backward.
  CommitBuilder(std::string_view group_id, const command::GroupFence& fence)
      : commit{.reader = group_id, .places = {}, .may_rewind = true, .terms = fence} {}

  Code add(const RequestContext& context, PartitionId id, std::int64_t offset, std::string_view metadata) {
    if (metadata.size() > command::offset_metadata_bytes_max) return Code::offset_metadata_too_large;
    command::CommittedOffset committed{
        id, offset < 0 ? oldest_offset_in(context, id) : static_cast<Offset>(offset), metadata};
    if (auto text = encode_negative_offset({offset, metadata}))
      committed.metadata = encoded_metadata.emplace_back(*std::move(text));
    if (committed.metadata.size() > command::offset_metadata_bytes_max)
      return Code::offset_metadata_too_large;
    metadata_bytes += metadata.size();
    commit.places.push_back(committed);
    return Code::none;
  }
  // Merged requests usually repeat their partitions, and the log needs only the last offset of each.
  void drop_overwritten() {
    constexpr auto partition = &command::CommittedOffset::partition;
    std::ranges::reverse(commit.places);
    std::ranges::stable_sort(commit.places, {}, partition);
    commit.places.erase(std::ranges::unique(commit.places, {}, partition).begin(), commit.places.end());
  }
  bool is_too_large() const { return metadata_bytes > limits::commit_metadata_bytes_max; }

  command::CommitOffsets commit;
  std::deque<std::string> encoded_metadata;
  std::size_t metadata_bytes = 0;
};

// The sender's group knows these things about a commit. ConsumerProtocolGroup::Admission explains the first two.
struct Committer {
  PauseHandle pause = {};
  PartitionId known_up_to = any_partition;
  Bytes classic_subscription = {};
};

// Java and aiokafka retry the commit for a deleted topic instead of rejoining, which stops their group for minutes.
// So it succeeds, as if it had come just before the deletion, which removes the topic's offsets.
// The topic may exist again with fewer partitions, because clients create it by asking for it.
void accept_deleted_partitions(TopicErrors& codes, const Bytes& subscription) {
  const auto is_unknown = [](const PartitionError& partition) {
    return partition.error_code == Code::unknown_topic_or_partition;
  };
  const auto has_unknown = [&](const auto& topic) {
    return std::ranges::any_of(topic.partitions, is_unknown);
  };
  if (std::ranges::none_of(codes, has_unknown)) return;
  auto subscribed = subscribed_topics(subscription);
  if (!subscribed || subscribed->size() > limits::request_topics_max) return;
  std::ranges::sort(*subscribed);
  for (auto& topic : codes) {
    if (!std::ranges::binary_search(*subscribed, topic.name)) continue;
    for (PartitionError& partition : topic.partitions) {
      if (is_unknown(partition)) partition.error_code = Code::none;
    }
  }
}

void store_commit(const ContextPtr& context, const MergedCommit& request, const command::GroupFence& fence,
                  const state::ConsumerGroup* stored, Committer committer) {
  CommitBuilder builder(request.group_id, fence);
  command::DeleteOffsets removal{.group = request.group_id, .partitions = {}, .terms = fence};
  const auto take = [&](std::string_view, const auto& partition, PartitionId id) {
    if (id > committer.known_up_to && !request.topics.front().topic_id)
      return Code::unknown_topic_or_partition;
    if (partition.is_deletion()) return removal.partitions.push_back(id), Code::none;
    return builder.add(*context, id, partition.committed_offset, partition.committed_metadata);
  };
  auto codes = check_partitions(*context, request.topics, take);
  accept_deleted_partitions(codes, committer.classic_subscription);
  if (builder.is_too_large()) return request.respond(std::move(codes), Code::invalid_commit_offset_size);
  if (request.request_count > 1) builder.drop_overwritten();
  const command::CommitOffsets& commit = builder.commit;
  const bool needs_metadata =
      commit.places.empty() && !fence.generation && (stored == nullptr || lacks_metadata(stored));
  auto finish = [context, respond = request.respond, codes = std::move(codes), removal = std::move(removal),
                 needs_metadata, pause = std::move(committer.pause)](Code code) mutable {
    if (code != Code::none || removal.partitions.empty()) return respond(std::move(codes), code);
    remove_offsets(context, std::move(removal), needs_metadata,
                   [respond, codes = std::move(codes), pause](const auto& outcome) mutable {
                     respond(std::move(codes), code_of_commit(outcome));
                   });
  };
  if (commit.places.empty()) return finish(Code::none);
  context->service().store()->run(commit, context->grant(),
                                  [context, what = describe_reset(*context, commit, stored),
                                   finish = std::move(finish)](const auto& outcome) mutable {
                                    context->audit(service::audit_of(what, outcome));
                                    finish(code_of_commit(outcome));
                                  });
}

// The offsets are staged, and count once the transaction commits (TX7).
void store_commit(const ContextPtr& context, const TxnOffsetCommitRequest& request,
                  const command::GroupFence& fence, const state::ConsumerGroup*, Committer committer) {
  CommitBuilder builder(request.group_id, fence);
  auto codes = check_partitions(
      *context, request.topics, [&](std::string_view, const auto& partition, PartitionId id) {
        // A producer would retry after UNKNOWN_TOPIC_OR_PARTITION, but this error makes it abort.
        if (id > committer.known_up_to) return Code::illegal_generation;
        return builder.add(*context, id, partition.committed_offset, partition.committed_metadata);
      });
  if (builder.is_too_large())
    return respond_to_staging(context, std::move(codes), Code::invalid_commit_offset_size);
  txn::Request staging = request.producer.request_to(txn::Request::Action::stage, *context);
  staging.is_version_2 = context->version().number >= 5;
  auto respond = [context, codes = std::move(codes),
                  pause = std::move(committer.pause)](const Transacted& result) mutable {
    const Code code = transaction_code_of(result, false);
    respond_to_staging(context, std::move(codes),
                       code == Code::none ? code_of_commit(result->staging) : code);
  };
  context->service().logs()->stage(std::move(staging), builder.commit, context->grant(), std::move(respond));
}

using Admitted = std::expected<command::GroupFence, Code>;

Admitted admit(const OffsetCommitRequest& request, Coordinator& coordinator,
               const state::ConsumerGroups& groups) {
  return coordinator.admit_commit(groups, request.group_id, request.generation_id, request.member);
}

// A producer from before KIP-447 names no member, even if the group has members.
Admitted admit(const TxnOffsetCommitRequest& request, Coordinator& coordinator,
               const state::ConsumerGroups& groups) {
  if (request.generation_id < 0 && request.member.member_id.empty() && !request.member.group_instance_id)
    return command::GroupFence{.epoch = coordinator.epoch()};
  auto fence = coordinator.admit_commit(groups, request.group_id, request.generation_id, request.member);
  if (!fence && fence.error() == Code::rebalance_in_progress) return std::unexpected(Code::not_coordinator);
  return fence;
}

// A consumer may learn from a commit that it is fenced. A transaction's commit comes over the producer's connection.
template <typename Request>
void note_refusal(const ContextPtr& context, const Request& request, Code code, bool is_restored) {
  if (is_restored && std::is_same_v<Request, MergedCommit> && request.generation_id >= 0)
    context->client().fenced_groups.on_response(request.group_id, request.member.member_id, code);
}

// The commit of a member of the consumer protocol takes turns with the group's writes (GC4, GC5).
template <typename Request>
void commit_in_turn(const ContextPtr& context, const std::shared_ptr<const Request>& request,
                    ConsumerProtocolGroup& group, const Coordinator& coordinator) {
  auto then = [context, request, epoch = coordinator.epoch(),
               is_restored =
                   coordinator.is_of_restored_cluster()](ConsumerProtocolGroup::Admission admission) {
    Code code = admission.code;
    note_refusal(context, *request, code, is_restored);
    if constexpr (std::is_same_v<Request, TxnOffsetCommitRequest>) {
      if (code == Code::stale_member_epoch) code = Code::illegal_generation;
    } else if (context->version().number < 9 && (code == Code::none || code == Code::stale_member_epoch)) {
      code = Code::unsupported_version;
    }
    if (code != Code::none) return refuse_commit(context, request, code);
    const command::GroupFence fence{admission.generation, epoch};
    store_commit(context, *request, fence, nullptr, {std::move(admission.pause), admission.known_up_to});
  };
  std::vector<PartitionId> partitions;
  check_partitions(*context, request->topics, [&](std::string_view, const auto&, PartitionId id) {
    return partitions.push_back(id), Code::none;
  });
  group.admit({std::string(request->member.member_id), request->generation_id, std::move(partitions),
               std::move(then)});
}

template <typename Request>
void commit_offsets(const RuntimePtr& runtime, const ContextPtr& context,
                    const std::shared_ptr<const Request>& request) {
  // The node may have left its cluster while the commit was queued.
  if (context->service().logs() == nullptr) return refuse_commit(context, request, Code::not_coordinator);
  confirm_partitions(context, request->topics, [runtime, context, request](Code known) {
    if (known != Code::none) return refuse_commit(context, request, known);
    runtime->run([context, request](Coordinator* coordinator, const state::ConsumerGroups& groups) {
      // A transaction needs no membership, so its offset of a foreign topic could lock a group's consumers out.
      const bool is_from_outside =
          std::is_same_v<Request, TxnOffsetCommitRequest> && request->generation_id < 0;
      const Code code = is_from_outside ? check_group_access(*context, request->group_id, coordinator, groups)
                                        : check_group_request(*context, request->group_id, coordinator);
      if (code != Code::none) return refuse_commit(context, request, code);
      if (coordinator->kind_of(groups, request->group_id) == GroupKind::share)
        return refuse_commit(context, request, Code::group_id_not_found);
      ConsumerProtocolGroup* group = coordinator->find_consumer_group(groups, request->group_id);
      if (group != nullptr && request->generation_id >= 0)
        return commit_in_turn(context, request, *group, *coordinator);
      const auto fence = admit(*request, *coordinator, groups);
      if (!fence) {
        note_refusal(context, *request, fence.error(), coordinator->is_of_restored_cluster());
        return refuse_commit(
            context, request,
            context->client().last_static_join.error_for(sender_of(*request), fence.error()));
      }
      Committer committer;
      if (const auto* classic =
              dynamic_cast<const ClassicGroup*>(coordinator->find_loaded(request->group_id)))
        committer.classic_subscription = classic->subscription_of(request->member.member_id);
      store_commit(context, *request, *fence, groups.find(request->group_id), std::move(committer));
    });
  });
}

void queue_commit(const RuntimePtr& runtime, const ContextPtr& context, OffsetCommitRequest request) {
  if (exceeds_cluster_size(request.topics))
    return respond_to_commit(context, std::move(request), {}, Code::invalid_commit_offset_size);
  // The positions of a fenced consumer may belong to a log that a restore has lost. The group itself checks a commit
  // that has a generation, whose member may have joined again over another connection, as that of franz-go does.
  if (request.generation_id < 0 && context->client().fenced_groups.contains(request.group_id))
    return respond_to_commit(context, std::move(request), {}, Code::unknown_member_id);
  auto queue = context->client().commits.lock();
  if (!queue) queue = std::make_shared<CommitQueue>(std::bind_front(&commit_offsets<MergedCommit>, runtime));
  context->client().commits = queue;
  queue->add(context, std::move(request));
}

void stage_offsets(const RuntimePtr& runtime, const std::shared_ptr<AwaitedOffsets>& awaited,
                   const ContextPtr& context, TxnOffsetCommitRequest decoded) {
  const auto request = std::make_shared<const TxnOffsetCommitRequest>(std::move(decoded));
  if (why_id_is_refused(context->grant(), request->producer.transactional_id))
    return refuse_commit(context, request, Code::transactional_id_authorization_failed);
  awaited->forget(request->producer.transactional_id);
  if (exceeds_cluster_size(request->topics))
    return refuse_commit(context, request, Code::invalid_commit_offset_size);
  commit_offsets(runtime, context, request);
}

// ---- OffsetDelete

using DeletionPtr = std::shared_ptr<const OffsetDeleteRequest>;
using TopicNames = std::set<std::string_view>;

// Returns the requested topics that a member subscribes to. A malformed subscription counts as all topics.
TopicNames subscribed_among(const OffsetDeleteRequest& request, const GroupMetadata& metadata) {
  TopicNames requested, subscribed;
  for (const auto& topic : request.topics) requested.insert(topic.name);
  for (const MemberMetadata& member : metadata.members) {
    const auto names = subscribed_topics(member.subscription);
    if (!names) return requested;
    for (const std::string_view name : *names) subscribed.insert(requested.extract(name));
  }
  return subscribed;
}

// A topic that a regex matches has its partitions in some member's target.
TopicNames subscribed_among(const OffsetDeleteRequest& request, const GroupRecord& group,
                            const TopicTable& topics) {
  TopicNames requested, subscribed;
  for (const auto& topic : request.topics) requested.insert(topic.name);
  for (const MemberRecordPtr& member : group.members) {
    for (const std::string& name : *member->names) subscribed.insert(requested.extract(name));
    for (const auto& target : topics.by_topic(member->target))
      subscribed.insert(requested.extract(target.topic->name));
  }
  return subscribed;
}

void delete_unsubscribed(const ContextPtr& context, const OffsetDeleteRequest& request,
                         const command::GroupFence& fence, const TopicNames& subscribed,
                         bool needs_metadata) {
  command::DeleteOffsets removal{.group = request.group_id, .partitions = {}, .terms = fence};
  auto codes =
      check_partitions(*context, request.topics, [&](std::string_view topic, const auto&, PartitionId id) {
        if (subscribed.contains(topic)) return Code::group_subscribed_to_topic;
        removal.partitions.push_back(id);
        return Code::none;
      });
  const bool may_empty_the_group = needs_metadata && !removal.partitions.empty();
  auto respond = [context, codes = std::move(codes)](const auto& outcome) mutable {
    if (!outcome) return context->respond(OffsetDeleteResponse{group_code_of(outcome.error())});
    if (!outcome->failures.empty()) {
      const bool is_absent = outcome->failures.front().why == FailedOperation::Why::group_absent;
      return context->respond(
          OffsetDeleteResponse{is_absent ? Code::group_id_not_found : Code::not_coordinator});
    }
    const Cost cost{.records = codes.size() + count_partitions(codes), .bytes = context->request_bytes()};
    context->respond(OffsetDeleteResponse{.topics = std::move(codes)}, cost);
  };
  remove_offsets(context, std::move(removal), may_empty_the_group, std::move(respond));
}

void delete_at_coordinator(const RuntimePtr& runtime, const ContextPtr& context, const DeletionPtr& request,
                           Coordinator* coordinator, const state::ConsumerGroups& groups) {
  const Code code = check_group_request(*context, request->group_id, coordinator);
  if (code != Code::none) return context->respond(OffsetDeleteResponse{code});
  if (coordinator->kind_of(groups, request->group_id) == GroupKind::share)
    return context->respond(OffsetDeleteResponse{Code::group_id_not_found});
  const CoordinatedGroup* group = coordinator->find_with_members(groups, request->group_id);
  if (group == nullptr)
    return delete_unsubscribed(context, *request, {.epoch = coordinator->epoch()}, {},
                               lacks_metadata(groups.find(request->group_id)));
  if (group->protocol_type() != "consumer")
    return context->respond(OffsetDeleteResponse{Code::non_empty_group});
  const command::GroupFence fence{group->stored_generation(), coordinator->epoch()};
  auto then = [context, request, fence](const TopicNames& subscribed) {
    delete_unsubscribed(context, *request, fence, subscribed, false);
  };
  service::WorkService& workers = context->service().workers();
  if (const auto* classic = dynamic_cast<const ClassicGroup*>(group)) {
    auto find = [request, metadata = classic->metadata()] { return subscribed_among(*request, metadata); };
    return workers.run({.records = classic->size() + request->topics.size(), .bytes = group->bytes()},
                       std::move(find), std::move(then), context->requester());
  }
  auto find = [request, groups, topics = runtime->topics()] {
    const state::ConsumerGroup* stored = groups.find(request->group_id);
    if (!uses_consumer_protocol(stored)) return TopicNames();
    return subscribed_among(*request, decode_group_record(stored->assignment()->encoded_members), *topics);
  };
  workers.put_aside(std::move(find), std::move(then), context->requester());
}

void delete_offsets(const RuntimePtr& runtime, const ContextPtr& context, OffsetDeleteRequest decoded) {
  const auto request = std::make_shared<const OffsetDeleteRequest>(std::move(decoded));
  if (exceeds_cluster_size(request->topics))
    return context->respond(OffsetDeleteResponse{Code::invalid_request});
  confirm_partitions(context, request->topics, [runtime, context, request](Code known) {
    if (known != Code::none) return context->respond(OffsetDeleteResponse{known});
    runtime->run(std::bind_front(&delete_at_coordinator, runtime, context, request));
  });
}

// ---- OffsetFetch

using FetchedOffsets = std::vector<TopicPartitions<OffsetFetchResponse::Partition>>;

OffsetFetchResponse::Partition fetched_offset(std::int32_t index, const state::CommittedOffset& stored,
                                              const state::Topics& topics) {
  const SignedOffset committed = committed_offset_in(stored);
  const std::int64_t offset =
      committed.offset < 0 ? committed.offset : shown_offset(topics, stored.part, stored.next);
  return {index, offset, committed.metadata};
}

FetchedOffsets all_offsets_of(const state::ConsumerGroup& stored, const state::Topics& topics,
                              const service::GrantPtr& grant) {
  std::map<std::string_view, std::vector<OffsetFetchResponse::Partition>> by_topic;
  stored.visit_places([&](const state::CommittedOffset& committed) {
    if (const state::Partition* partition = topics.find(committed.part))
      by_topic[topics.find(partition->topic_id)->name].push_back(
          fetched_offset(static_cast<std::int32_t>(partition->number), committed, topics));
  });
  FetchedOffsets offsets;
  for (auto& [name, partitions] : by_topic) {
    if (may_monitor_topic(grant, name)) offsets.push_back({name, std::move(partitions)});
  }
  return offsets;
}

// As in Kafka, an unknown partition has no offset. Version 1 has no error_code for the group, so partitions
// get it too. A repeated partition is returned once, or a short request could ask for gigabytes of metadata.
FetchedOffsets requested_offsets_of(const OffsetFetchRequest::Group& group, Code code,
                                    const state::ConsumerGroup* stored, const state::Topics& topics,
                                    const service::GrantPtr& grant) {
  FetchedOffsets offsets;
  std::set<PartitionId> seen;
  for (const auto& [name, partition_indexes] : *group.topics) {
    const Code topic_error =
        code != Code::none || may_monitor_topic(grant, name) ? code : Code::topic_authorization_failed;
    const state::Topic* topic = topic_error == Code::none && stored != nullptr ? topics.find(name) : nullptr;
    auto& partitions = offsets.emplace_back(FetchedOffsets::value_type{name}).partitions;
    for (const std::int32_t index : partition_indexes) {
      const auto id = find_partition(topic, index);
      const state::CommittedOffset* committed = id ? stored->find(*id) : nullptr;
      if (committed == nullptr) partitions.push_back({.partition_index = index, .error_code = topic_error});
      if (committed != nullptr && seen.insert(*id).second)
        partitions.push_back(fetched_offset(index, *committed, topics));
    }
  }
  return offsets;
}

// A partition's new owner has to wait for a staged offset, or it would repeat the transaction's input (TX7).
void withhold_unstable(FetchedOffsets& offsets, const state::ConsumerGroup& stored,
                       const state::Topics& topics) {
  const std::vector<PartitionId> staged = stored.staged_partitions();
  for (auto& [name, partitions] : offsets) {
    const state::Topic* topic = topics.find(name);
    for (OffsetFetchResponse::Partition& partition : partitions) {
      const auto id = find_partition(topic, partition.partition_index);
      if (partition.error_code == Code::none && id && std::ranges::binary_search(staged, *id))
        partition = {.partition_index = partition.partition_index,
                     .error_code = Code::unstable_offset_commit};
    }
  }
}

Cost cost_to_fetch(const OffsetFetchRequest& request, const state::ConsumerGroups& groups) {
  constexpr std::size_t looked_up_max = 100;
  if (request.groups.size() > looked_up_max)
    return {.records = limits::request_elements_max, .bytes = groups.bytes()};
  Cost cost;
  for (const auto& [name, topics] : request.groups) {
    const state::ConsumerGroup* stored = groups.find(name);
    const std::size_t offsets = stored == nullptr ? 0 : stored->offset_count();
    cost += {.records = 1 + (topics ? topics->size() + count_partitions(*topics) : offsets),
             .bytes = stored == nullptr ? 0 : stored->bytes()};
    if (request.require_stable && stored != nullptr) cost.records += stored->staged_count();
  }
  return cost;
}

// `groups` was confirmed by a majority (KA11). It is empty if `code` reports that this has failed.
void respond_with_offsets(const ContextPtr& context, OffsetFetchRequest request, Code code,
                          state::ConsumerGroups groups) {
  const Cost cost = cost_to_fetch(request, groups) + Cost{.bytes = context->request_bytes()};
  auto encode_response = [request = std::move(request), code, groups = std::move(groups),
                          grant = context->grant(),
                          version = context->version()](const state::Topics& topics) {
    OffsetFetchResponse response;
    std::set<std::string_view> seen;
    for (const auto& group : request.groups) {
      if (!seen.insert(group.group_id).second) continue;
      const Code group_error = command::is_group_name(group.group_id) ? code : Code::invalid_group_id;
      const state::ConsumerGroup* stored = groups.find(group.group_id);
      if (stored != nullptr && stored->is_share()) stored = nullptr;
      FetchedOffsets offsets = group.topics ? requested_offsets_of(group, group_error, stored, topics, grant)
                               : stored     ? all_offsets_of(*stored, topics, grant)
                                            : FetchedOffsets();
      if (request.require_stable && stored != nullptr) withhold_unstable(offsets, *stored, topics);
      response.groups.push_back({group.group_id, std::move(offsets), group_error});
    }
    return encode(response, version);
  };
  respond_from_topics(context, context->service().logs()->logs(), cost, std::move(encode_response));
}

// Every node can read the latest store, so OffsetFetch needs no coordinator.
void fetch_offsets(const ContextPtr& context, OffsetFetchRequest request) {
  context->service().store()->ask(
      service::StoreService::Freshness::latest, context->grant(), access::Right::monitor,
      &service::StoreService::glance, [](const state::Store& store) { return store.readers(); },
      [context, request = std::move(request)](const auto& groups) mutable {
        const Code code = groups ? Code::none : group_code_of(groups.error());
        respond_with_offsets(context, std::move(request), code, groups.value_or(state::ConsumerGroups()));
      },
      context->requester());
}

}  // namespace

void add_offset_apis(ApiTable& apis, const RuntimePtr& runtime,
                     const std::shared_ptr<AwaitedOffsets>& awaited) {
  apis.add<OffsetCommitRequest>({.api_key = 8,
                                 .name = "OffsetCommit",
                                 .min_version = 1,
                                 .max_version = 10,
                                 .flexible_from = 8,
                                 .is_pipelined = true},
                                std::bind_front(&queue_commit, runtime));
  apis.add<TxnOffsetCommitRequest>(
      {.api_key = 28, .name = "TxnOffsetCommit", .max_version = 5, .flexible_from = 3, .updates_seen = true},
      std::bind_front(&stage_offsets, runtime, awaited));
  apis.add<OffsetFetchRequest>(
      {.api_key = 9, .name = "OffsetFetch", .min_version = 1, .max_version = 9, .flexible_from = 6},
      &fetch_offsets);
  apis.add<OffsetDeleteRequest>({.api_key = 47, .name = "OffsetDelete"},
                                std::bind_front(&delete_offsets, runtime));
}

}  // namespace bellwether::kafka
