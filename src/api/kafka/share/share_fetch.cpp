// Handles ShareFetch and ShareAcknowledge (QU6, QU7, QU9, QU10).
#include <algorithm>
#include <asio/post.hpp>

#include "api/kafka/fetch/fetch_reads.hpp"
#include "api/kafka/fetch/fetch_records.hpp"
#include "api/kafka/share/share_apis.hpp"
#include "api/kafka/share/share_call.hpp"

namespace bellwether::kafka {

// A connection keeps this state from one share request to the next.
struct ShareWorker {
  // These are the lifetimes of the sessions that the connection has opened, by group and member id.
  std::map<std::pair<std::string, std::string>, std::weak_ptr<void>> sessions;
  // This estimate of the worker's locks only decides how long a fetch waits.
  std::uint64_t unacknowledged = 0;
  FetchClock::time_point delivered_at;
  // A fetch that got no memory for its read keeps its position in that queue (LG14).
  std::optional<FetchClock::time_point> waits_since;
};

namespace {

// All share requests of a node have this state in common.
struct AllShareFetches : ShareCallShared {
  PlainBatches plain_batches = {};
};

// A node that stops or has lost its majority has no coordinator, so closing its connections ends no attempt (QU6).
void close_share_sessions(const RuntimePtr& runtime, const std::shared_ptr<Client>& client) {
  std::set<std::string> groups;
  for (const auto& [ids, lifetime] : client->worker->sessions) groups.insert(ids.first);
  for (const std::string& group_id : groups) {
    runtime->post([group_id, client](Coordinator* coordinator, const state::ConsumerGroups& group_store) {
      if (coordinator == nullptr) return;
      coordinator->with_share_group(group_store, group_id, Coordinator::IfAbsent::fail,
                                    [&](ShareGroup& group) { group.on_disconnect(client.get()); });
    });
  }
}

// Looks up the partitions of a sorted list, and each of their topics only once.
class SharePartitionFinder {
 public:
  // The queue is null if there is no such share group.
  SharePartitionFinder(const RequestContext& context, const ShareQueue* queue)
      : context_(context), queue_(queue) {}

  std::expected<PartitionId, Code> operator()(const NamedPartition& name) {
    if (std::exchange(topic_id_, name.topic_id) != name.topic_id) {
      topic_ = find_topic(context_.service().logs()->logs(), name.topic_id);
      may_read_ = topic_ != nullptr && admits_topic(context_, topic_->name);
    }
    if (topic_ == nullptr) return std::unexpected(Code::unknown_topic_id);
    if (!may_read_) return std::unexpected(Code::topic_authorization_failed);
    const auto id = find_partition(topic_, name.index);
    if (!id || queue_ == nullptr || !queue_->has_start(*id))
      return std::unexpected(Code::unknown_topic_or_partition);
    return *id;
  }

 private:
  const RequestContext& context_;
  const ShareQueue* queue_;
  std::optional<Uuid> topic_id_;
  const state::Topic* topic_ = nullptr;
  bool may_read_ = false;
};

class ShareFetch final : public ShareCall {
 public:
  ShareFetch(ContextPtr context, ShareRequest request, AllShareFetches& all)
      : ShareCall(all, *context->service().logs(), std::string(request.group_id),
                  std::chrono::milliseconds(request.max_wait_ms)),
        context_(std::move(context)),
        request_(std::move(request)),
        all_(all) {}

  void start() {
    if (context_->refuses(service::OfGroup{request_.group_id}))
      return refuse(Code::group_authorization_failed);
    if (!command::is_group_name(request_.group_id) || request_.member_id.empty() ||
        request_.member_id.size() > limits::identifier_bytes_max)
      return refuse(Code::invalid_request);
    if (opens() && !request_.is_fetch) return refuse(Code::invalid_share_session_epoch);
    if (opens() && request_.has_acknowledgements()) return refuse(Code::invalid_request);
    if (context_->grant()) request_.client_name = context_->grant()->name();
    all_.runtime->run(kept(std::bind_front(&ShareFetch::at_coordinator, this)));
  }

 private:
  bool opens() const { return request_.share_session_epoch == ShareRequest::opening_epoch; }

  // ---- the session and the acknowledgements

  // A restored node has a new id at its old address. Java would drop the acknowledgements of the jobs that it has
  // fetched under the old id, as soon as it learns the new one (QU9).
  bool is_meant_for_another_broker() const {
    const std::optional<NodeId> intended = context_->client().intended_broker;
    return intended && *intended != topics_.leadership().self;
  }

  void at_coordinator(Coordinator* coordinator, const state::ConsumerGroups& group_store) {
    if (coordinator == nullptr || is_meant_for_another_broker()) {
      // A request without partitions has no place for error 6, but the first request of a new session has.
      if (!opens() && request_.partitions.empty()) return refuse(Code::share_session_not_found);
      return fail(Code::not_leader_or_follower);
    }
    // No later event would end a session that a closed connection opens.
    if (opens() && context_->is_gone()) return;
    const auto absent = opens() ? Coordinator::IfAbsent::load : Coordinator::IfAbsent::fail;
    if (coordinator->with_share_group(group_store, request_.group_id, absent,
                                      [this](ShareGroup& group) { enter_session(group); }))
      return;
    if (!opens()) return refuse(Code::share_session_not_found);
    SharePartitionFinder find(*context_, nullptr);
    for (auto& [name, data] : request_.partitions) data.fetch_error = find(name).error();
    respond({});
  }

  std::pair<std::string, std::string> session_key() const {
    return {std::string(request_.group_id), std::string(request_.member_id)};
  }

  // A client that leaks sessions must not take those of all other workers.
  bool has_room_for_session() {
    std::erase_if(worker_.sessions, [](const auto& session) { return session.second.expired(); });
    return worker_.sessions.size() < limits::connection_share_sessions_max ||
           worker_.sessions.contains(session_key());
  }

  void enter_session(ShareGroup& group) {
    if (!group.is_open()) {
      return group.when_open(
          kept([this](bool is_open) { is_open ? start() : fail(Code::not_leader_or_follower); }));
    }
    if (opens() && !has_room_for_session()) return refuse(Code::share_session_limit_reached);
    Client& client = context_->client();
    const auto session = group.sessions().enter(request_, &client);
    if (!session) return refuse(session.error());
    if (opens()) {
      worker_.sessions[session_key()] = (*session)->lifetime.watch();
      worker_.unacknowledged = 0;
      client.on_closed = std::bind_front(&close_share_sessions, all_.runtime);
    }
    enter(group, (*session)->owner);
    session_ = (*session)->lifetime.watch();
    fetches_ = (*session)->fetches.watch();
    if (request_.is_renew_ack) keep_connection(group);
    lock_ms_ = group.settings().lock_ms;
    if (request_.wants_records()) named_ = (*session)->partitions;
    changes_before_ = group.queue().changes();
    acknowledge(group, request_.partitions.begin());
  }

  // An acknowledgement costs as much as its partition's window, so a request for many full windows takes several steps (CA1).
  void acknowledge(ShareGroup& group, SharePartitions::iterator next) {
    constexpr std::size_t records_per_step = 80'000;
    SharePartitionFinder find(*context_, &group.queue());
    for (std::size_t records = 0; next != request_.partitions.end(); ++next) {
      auto& [name, data] = *next;
      if (data.acknowledgements.empty() || data.acknowledge_error != Code::none) continue;
      if (records >= records_per_step) {
        return asio::post(context_->executor(), step_.bind([this, self = shared_from_this(), next] {
          in_group([this, next](ShareGroup& same) { acknowledge(same, next); });
        }));
      }
      for (const AcknowledgementBatch& batch : data.acknowledgements)
        worker_.unacknowledged -= std::min(worker_.unacknowledged, batch.end() - batch.first());
      const auto id = find(name);
      if (id) records += group.queue().open_records(*id);
      data.acknowledge_error =
          id ? group.queue().acknowledge(*id, data.acknowledgements, group.lock_for(owner_)) : id.error();
    }
    after_acknowledging(group);
  }

  void after_acknowledging(ShareGroup& group) {
    ShareQueue& queue = group.queue();
    shorten_wait(queue);
    if (request_.wants_records()) {
      table_ = all_.runtime->topics();
      choose_partitions(queue);
    }
    // The session may have ended, or been replaced, between two steps.
    if (request_.share_session_epoch == ShareRequest::closing_epoch && !session_.expired())
      group.close_session(request_.member_id);
    confirm(queue, changes_before_, request_.has_acknowledgements());
  }

  // Each call takes the next part of the session's partitions (CA1).
  void choose_partitions(const ShareQueue& queue) {
    SharePartitionFinder find(*context_, &queue);
    const auto sorted = static_cast<std::ptrdiff_t>(wanted_.size());
    for (const std::size_t end = std::min(named_.size(), chosen_ + partitions_per_step); chosen_ < end;
         ++chosen_) {
      const auto id = find(named_[chosen_]);
      if (!id) request_.partitions[named_[chosen_]].fetch_error = id.error();
      if (id && *id <= table_->newest_partition()) wanted_.push_back(*id);
    }
    std::sort(wanted_.begin() + sorted, wanted_.end());
    std::inplace_merge(wanted_.begin(), wanted_.begin() + sorted, wanted_.end());
  }

  void on_confirmed() override {
    is_acknowledged_ = true;
    if (chosen_ < named_.size()) {
      return asio::post(context_->executor(), step_.bind([this, self = shared_from_this()] {
        in_group([this](ShareGroup& group) { choose_partitions(group.queue()); }, [this] { on_confirmed(); });
      }));
    }
    if (wanted_.empty()) return respond({});
    context_->on_interrupt([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->wake();
    });
    fetch();
  }

  // franz-go fetches ahead, and sends no acknowledgement until that fetch returns. A full window, or a worker at its
  // limit, would stay so for the whole wait. So a worker with locks waits only as long as it has had them, which doubles with each fetch.
  void shorten_wait(const ShareQueue& queue) {
    if (worker_.unacknowledged == 0 || !queue.awaits_acknowledgements(owner_)) return;
    const auto now = FetchClock::now();
    wait_at_most_until(now + (now - worker_.delivered_at));
  }

  // ---- the records

  bool is_abandoned() const override { return has_responded_ || context_->is_gone() || fetches_.expired(); }
  FetchClock::time_point next_wake() const override {
    return context_->is_interrupted() ? FetchClock::time_point::min() : FetchClock::time_point::max();
  }
  std::uint32_t records_max() const override {
    return std::min(static_cast<std::uint32_t>(request_.max_records), limits::share_fetch_records_max);
  }

  void read(const Claim& claim, service::TopicService::OnRead done) override {
    if (!worker_.waits_since) worker_.waits_since = FetchClock::now();
    const service::ReadLimits bounds{
        .bytes_max = std::min({static_cast<std::size_t>(std::max(request_.max_bytes, 1)),
                               limits::share_fetch_bytes_max, 2 * context_->output_share() + 1}),
        .wait_until = FetchClock::now() + limits::fetch_memory_timeout,
        .waits_since = worker_.waits_since};
    topics_.read(claim, bounds, context_->grant(), std::move(done));
  }

  bool wants_more_bytes(const Claim& claim, const service::ReadResult& result) override {
    if (!result.batches.empty()) worker_.waits_since.reset();
    const auto is_at_end = [&claim](const service::PartitionResult& partition) {
      return partition.error == service::ReadError::none &&
             partition.next >= partition.bounds.end(claim.front().isolation);
    };
    const std::size_t bytes = bytes_read(result);
    if (is_due_ || bytes == 0 || std::cmp_greater_equal(bytes, request_.min_bytes)) return false;
    // A claim that has reached one of its limits would not grow by waiting.
    Offset records = 0;
    for (std::size_t at = 0; at < claim.size(); ++at)
      records += result.partitions[at].next - claim[at].offset;
    return records < records_max() && claim.size() < ShareQueue::claimed_partitions_max &&
           std::ranges::all_of(result.partitions, is_at_end);
  }

  service::WorkService& workers() override { return context_->service().workers(); }
  bool completes_batches() const override { return request_.share_acquire_mode == 0; }

  void on_locked(ShareGroup& group, const Claim& claim, const service::ReadResult& result) override {
    result.batches.empty() ? shorten_wait(group.queue()) : keep_connection(group);
    for (std::size_t at = 0; at < claim.size(); ++at) {
      if (result.partitions[at].error != service::ReadError::unreadable) continue;
      if (!acquired_.contains(claim[at].partition))
        data_of(claim[at].partition).fetch_error = Code::kafka_storage_error;
      is_due_ = true;
    }
  }

  void keep_connection(const ShareGroup& group) {
    lock_ms_ = group.settings().lock_ms;
    worker_.delivered_at = FetchClock::now();
    auto& until = context_->client().holds_locks_until;
    until = std::max(until, worker_.delivered_at + std::chrono::milliseconds(lock_ms_));
  }

  // ---- responses

  // The table is that of the request's beginning, so it has every wanted partition even if its topic is deleted.
  SharePartitionData& data_of(PartitionId id) {
    const TopicTable::Partition& partition = *table_->find(id);
    return request_.partitions[{partition.topic->id, partition.index}];
  }

  void refuse(Code code) { context_->respond(ShareResponse{request_.is_fetch, code}); }

  void fail(Code code) override {
    for (const PartitionId id : wanted_) data_of(id);
    for (auto& [name, data] : request_.partitions) {
      if (data.fetch_error == Code::none) data.fetch_error = code;
      if (!is_acknowledged_ && !data.acknowledgements.empty() && data.acknowledge_error == Code::none)
        data.acknowledge_error = code;
    }
    respond({});
  }

  void respond_without_records() override {
    const state::Topics& topics = topics_.logs();
    if (topics.partition_changes() == table_->version()) return respond({});
    for (const PartitionId id : wanted_) {
      if (topics.find(id) == nullptr) data_of(id).fetch_error = Code::unknown_topic_id;
    }
    respond({});
  }

  void respond(service::ReadResult result) override {
    if (std::exchange(has_responded_, true)) return;
    stop_waiting();
    for (auto& [id, acquired] : acquired_) {
      for (const AcquiredRecords& range : acquired)
        worker_.unacknowledged += static_cast<Offset>(range.last_offset - range.first_offset) + 1;
      data_of(id).acquired = std::move(acquired);
    }
    // The builder gets no limits, because each locked record has to be in the response.
    RecordsBuilder builder(first_version_with_batches, INT32_MAX);
    for (StoredBatch& batch : result.batches) {
      SharePartitionData& data = data_of(batch.part);
      data.fetched.fetch_offset = data.acquired.front().first_offset;
      data.fetched.partition_max_bytes = INT32_MAX;
      builder.add(std::move(batch), data.fetched, all_.plain_batches);
    }
    const Cost cost = builder.cost() + Cost{.records = request_.partitions.size()};
    // Moving the map does not move its elements, so the builder's pointers stay valid.
    auto build = [builder = std::move(builder), version = context_->version(),
                  lease = std::move(result.lease),
                  response = ShareResponse{request_.is_fetch, Code::none, lock_ms_,
                                           std::exchange(request_.partitions, {})}]() mutable {
      builder.build();
      Encoded encoded = encode(response, version);
      response.partitions.clear();
      keep_until_sent(encoded.body, std::move(lease));
      return encoded;
    };
    context_->respond_from_worker(cost, std::move(build));
  }

  const ContextPtr context_;
  ShareRequest request_;
  AllShareFetches& all_;
  ShareWorker& worker_ = *context_->client().worker;

  std::weak_ptr<void> session_;
  std::weak_ptr<void> fetches_;
  std::uint64_t changes_before_ = 0;
  std::int32_t lock_ms_ = 0;
  TopicTablePtr table_;
  // choose_partitions() has taken the first `chosen_` of the session's partitions.
  std::vector<NamedPartition> named_;
  std::size_t chosen_ = 0;

  bool is_acknowledged_ = false;
  bool has_responded_ = false;
};

}  // namespace

void add_share_fetch(ApiTable& apis, const RuntimePtr& runtime, const asio::any_io_executor& executor) {
  const auto all = std::make_shared<AllShareFetches>(
      AllShareFetches{{runtime, std::make_shared<DelayedFetches>(executor), executor}});
  const auto handle = [all](const ContextPtr& context, ShareRequest request) {
    if (!context->client().worker) context->client().worker = std::make_shared<ShareWorker>();
    const Cost cost{
        .records = count_partitions(request.topics) + count_partitions(request.forgotten_topics_data),
        .bytes = context->request_bytes()};
    auto sort = [request = std::move(request)]() mutable {
      return request.sort_partitions(), std::move(request);
    };
    auto start = [all, context](ShareRequest sorted) {
      if (context->service().logs() != nullptr)
        std::make_shared<ShareFetch>(context, std::move(sorted), *all)->start();
    };
    context->service().workers().run(cost, std::move(sort), std::move(start), context->requester());
  };
  apis.add<ShareRequest>(
      {.api_key = 78, .name = "ShareFetch", .min_version = 1, .max_version = 2, .flexible_from = 0}, handle);
  apis.add<ShareAcknowledgeRequest>(
      {.api_key = 79, .name = "ShareAcknowledge", .min_version = 1, .max_version = 2, .flexible_from = 0},
      handle);
}

}  // namespace bellwether::kafka
