// Handles Fetch: reads partitions, and long-polls if there are too few bytes (KA9).
//
//   validate ──unknown partition or offset out of range──▶ confirm (KA11) ──▶ validate
//   validate ──▶ read ──min_bytes reached, an error, or max_wait_ms over──▶ respond
//                read ──otherwise──▶ wait ──▶ validate
//
// A read waits while other reads hold all the memory (LG14). It is split in two if some partitions have
// priority (KA12).
#include <algorithm>
#include <asio/post.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <unordered_map>
#include <utility>
#include <variant>
#include <vector>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/fetch/delayed_fetches.hpp"
#include "api/kafka/fetch/fetch_fairness.hpp"
#include "api/kafka/fetch/fetch_markers.hpp"
#include "api/kafka/fetch/fetch_messages.hpp"
#include "api/kafka/fetch/fetch_pacing.hpp"
#include "api/kafka/fetch/fetch_reads.hpp"
#include "api/kafka/fetch/fetch_records.hpp"
#include "api/kafka/fetch/fetch_replicas.hpp"
#include "api/kafka/fetch/fetch_session.hpp"
#include "api/kafka/fetch/quiet_partitions.hpp"
#include "api/kafka/handlers.hpp"
#include "base/random_name.hpp"
#include "service/log_service.hpp"

namespace bellwether::kafka {

// A connection keeps this state from one Fetch to the next.
struct Consumer {
  FetchSession session;
  QuietPartitions quiet;
  // The permissions for the session's partitions were last checked against this grant.
  service::GrantPtr checked_grant;
  FetchFairness fairness;
  FetchPacing pacing;
  ReadAhead ahead;
  FetchRedirects redirects{random_number()};
};

namespace {

// Waking a fetch costs as much as this many of its partitions (CA17).
constexpr std::size_t fetch_cost = 16;
// Encoding this many partitions without records costs as much as one record.
constexpr std::size_t partitions_per_record = 8;
// A smaller response is read too quickly for reading ahead to pay.
constexpr std::size_t read_ahead_bytes_min = 256 * 1024;
// A client needs milliseconds to parse a response of this size. The next one is read in that time, so that the read
// does not compete with the sending for a core (KA16).
constexpr std::size_t sent_first_bytes_min = std::size_t{2} * 1024 * 1024;

// Keeps the read's memory lease until the socket has taken the response. The lease is attached to the last
// large chunk, because the connection copies small ones.
void keep_until_sent(Chunks& response, Reservation lease) {
  constexpr std::size_t large_chunk_bytes = 2048;
  const auto last = std::find_if(response.all.rbegin(), response.all.rend(),
                                 [](const Bytes& chunk) { return chunk.size() >= large_chunk_bytes; });
  if (last == response.all.rend()) return;
  *last = Bytes(std::make_shared<std::pair<Bytes, Reservation>>(*last, std::move(lease)), last->span());
}

std::uint64_t lag_after(const service::PartsRead& read) {
  std::uint64_t lag = 0;
  for (const service::PartRead& partition : read.parts)
    lag += partition.span.next - std::min(partition.next, partition.span.next);
  return lag;
}

// All Fetch requests of a node share this state.
struct AllFetches {
  std::shared_ptr<DelayedFetches> delayed;
  PlainBatches plain_batches;
  transport::Semaphore session_memory{limits::fetch_cache_bytes_max};
  transport::Semaphore quiet_memory{limits::fetch_cache_bytes_max};
  transport::Semaphore reads_ahead{limits::reads_ahead_max};
};

class Fetch final : public DelayedFetch, public std::enable_shared_from_this<Fetch> {
 public:
  Fetch(ContextPtr context, FetchRequest request, AllFetches& all)
      : context_(std::move(context)),
        request_(std::move(request)),
        logs_(*context_->service().logs()),
        consumer_(*context_->client().consumer),
        all_(all),
        deadline_(started_at_ + std::chrono::milliseconds(request_.max_wait_ms)) {}

  void start() {
    // A pipelined request may arrive before the read ahead has begun, and then reads for itself.
    context_->client().on_output_sent = nullptr;
    const Code error = consumer_.session.on_request(request_, is_by_id(), all_.session_memory);
    if (error != Code::none) return context_->respond(FetchResponse{error});
    partition_count_ = request_.continues_session() ? consumer_.session.partition_count() : listed_count();
    // The Java consumer closes its session by an empty request, and waits for the response.
    is_due_ = partition_count_ == 0;
    context_->on_interrupt(waker());
    if (consumer_.ahead.is_running())
      return consumer_.ahead.when_done([self = shared_from_this()] { self->validate(); });
    run_step([this] { validate(); });
  }

  void wake() override {
    if (!position_) return;
    step_.begin();
    all_.delayed->remove(*std::exchange(position_, std::nullopt));
    wait_.reset();
    validate();
  }

  std::size_t cost() const override { return fetch_cost + partition_count_; }
  bool has_leader_changed() const override { return logs_.leadership().leader != leader_; }

 private:
  enum class Confirmation { none, confirmed, failed };

  bool is_by_id() const { return context_->version().number >= 13; }
  service::Isolation isolation() const {
    return request_.isolation_level == 0 ? service::Isolation::uncommitted : service::Isolation::committed;
  }

  std::size_t listed_count() const {
    std::size_t count = 0;
    for (const FetchTopic& topic : request_.topics) count += topic.partitions.size();
    return count;
  }

  // A change of a quiet partition is noticed a moment later, so a request that never waits looks at all of them.
  bool skips_quiet() const {
    return partition_count_ > 2 * QuietPartitions::block_partitions && request_.max_wait_ms > 0 &&
           request_.min_bytes > 0;
  }

  std::function<void()> waker() {
    return [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->wake();
    };
  }

  // Looks up the partitions, and sets the errors that are known without reading.
  void validate() {
    if (context_->is_gone()) return;
    from_.clear();
    requested_.clear();
    with_unread_.clear();
    redirected_.clear();
    has_error_ = false;
    role_ = confirmation_ == Confirmation::failed ? FetchRole::none : role_for(request_.rack_id, logs_);
    preferred_follower_ = role_ == FetchRole::leader
                              ? consumer_.redirects.choose(request_.rack_id, logs_, started_at_)
                              : nobody;
    const auto changed = consumer_.quiet.begin(started_at_);
    if (request_.continues_session()) request_.topics = active_topics(changed);
    has_quiet_ = listed_count() < partition_count_;
    bool needs_confirmation = false;
    for (FetchTopic& topic : request_.topics) {
      const state::NamedLog* stored_topic =
          is_by_id() ? find_topic(logs_.logs(), topic.topic_id) : logs_.logs().find(topic.topic);
      const Code error = validate_topic(stored_topic, topic);
      is_listed_.assign(stored_topic == nullptr ? 0 : stored_topic->parts.size(), false);
      for (FetchPartition& partition : topic.partitions) {
        partition.preferred_read_replica = no_broker;
        partition.is_quiet = false;
        partition.error_code = error == Code::none ? validate_partition(stored_topic, partition) : error;
        has_quiet_ = has_quiet_ || partition.is_quiet;
        if (partition.error_code == Code::none) continue;
        has_error_ = true;
        needs_confirmation = needs_confirmation || partition.error_code == Code::offset_out_of_range ||
                             partition.error_code == Code::unknown_topic_id ||
                             partition.error_code == Code::unknown_topic_or_partition;
      }
    }
    watch_quiet_and_read(needs_confirmation);
  }

  // A session leaves out its quiet partitions, unless an error or a redirect may apply to them.
  std::vector<FetchTopic> active_topics(const std::optional<std::vector<PartId>>& changed) {
    FetchSession& session = consumer_.session;
    const bool serves =
        role_ == FetchRole::follower || (role_ == FetchRole::leader && preferred_follower_ == nobody);
    const bool has_same_grant =
        std::exchange(consumer_.checked_grant, context_->grant()) == context_->grant();
    if (!changed || !serves || !has_same_grant || !skips_quiet()) {
      session.activate_all();
      return session.active_topics();
    }
    for (const PartId id : *changed) {
      const state::Part* partition = logs_.logs().find(id);
      const state::NamedLog* topic = partition == nullptr ? nullptr : logs_.logs().find(partition->log);
      if (topic != nullptr) {
        session.activate(topic->name, uuid_of(*topic), static_cast<std::int32_t>(partition->number));
      } else {
        // The name of a deleted topic is no longer known.
        session.activate_all();
      }
    }
    return session.active_topics();
  }

  void watch_quiet_and_read(bool needs_confirmation) {
    if (consumer_.quiet.has_unwatched()) {
      return run_step([this, needs_confirmation] {
        consumer_.quiet.watch(logs_, context_->grant());
        watch_quiet_and_read(needs_confirmation);
      });
    }
    if (needs_confirmation && confirmation_ == Confirmation::none) return confirm();
    run_step([this] { read(); });
  }

  template <typename Work>
  void run_step(Work work) {
    if (partition_count_ <= partitions_per_step) return work();
    asio::post(context_->executor(), [self = shared_from_this(), work = std::move(work)]() mutable {
      self->step_.begin();
      work();
    });
  }

  Code validate_topic(const state::NamedLog* stored, const FetchTopic& topic) const {
    const bool serves = role_ != FetchRole::none;
    if (is_by_id() && stored == nullptr)
      return serves ? Code::unknown_topic_id : Code::not_leader_or_follower;
    const service::OfLog need{access::Right::read,
                              stored == nullptr ? topic.topic : std::string_view(stored->name)};
    if (service::refuse(context_->grant(), need)) return Code::topic_authorization_failed;
    return serves ? Code::none : Code::not_leader_or_follower;
  }

  Code redirect(FetchPartition& partition, NodeId node) {
    partition.preferred_read_replica = static_cast<std::int32_t>(number(node));
    has_error_ = true;
    return Code::none;
  }

  Code validate_partition(const state::NamedLog* topic, FetchPartition& partition) {
    if (role_ == FetchRole::other_follower) return redirect(partition, logs_.leadership().leader);
    const auto id = find_partition(topic, partition.partition_index);
    if (!id) return Code::unknown_topic_or_partition;
    const bool redirects = preferred_follower_ != nobody && !consumer_.redirects.was_redirected(*id);
    partition.is_quiet = !redirects && skips_quiet() && consumer_.quiet.fill(*id, partition);
    return partition.is_quiet ? Code::none : look_up(*id, partition, redirects);
  }

  Code look_up(PartId id, FetchPartition& partition, bool redirects) {
    const auto span = logs_.span(id, context_->grant());
    if (!span) return Code::unknown_topic_or_partition;
    set_offsets(partition, id, *span);
    const Offset offset = logs_.logs().find(id)->gaps.highest(static_cast<Offset>(partition.fetch_offset));
    if (offset < span->first || offset > span->next) {
      // The leader may still have what this node's retention has dropped, so only the leader lets a consumer skip.
      const bool asks_leader = role_ == FetchRole::follower && confirmation_ == Confirmation::confirmed;
      return asks_leader ? redirect(partition, logs_.leadership().leader) : Code::offset_out_of_range;
    }
    if (redirects) {
      redirected_.push_back(id);
      return redirect(partition, preferred_follower_);
    }
    partition.is_quiet = skips_quiet() && std::cmp_equal(partition.fetch_offset, span->next) &&
                         span->stable() == span->next &&
                         consumer_.quiet.add(id, partition, all_.quiet_memory);
    if (partition.is_quiet) return Code::none;
    // If a partition is listed twice, only its first entry gets records.
    const auto index = static_cast<std::size_t>(partition.partition_index);
    if (is_listed_[index]) return Code::none;
    is_listed_[index] = true;
    requested_.push_back(&partition);
    from_.push_back({id, resumed_at(id, offset),
                     static_cast<std::size_t>(std::max(partition.partition_max_bytes, 0)), isolation()});
    if (from_.back().offset < span->end(isolation())) with_unread_.push_back(from_.size() - 1);
    return Code::none;
  }

  Offset resumed_at(PartId id, Offset requested) const {
    if (const auto counted = counted_upto_.find(id); counted != counted_upto_.end()) return counted->second;
    const auto passed = markers_upto_.find(id);
    return passed == markers_upto_.end() ? requested : passed->second;
  }

  void set_offsets(FetchPartition& partition, PartId id, const service::PartSpan& span) const {
    partition.log_start_offset = static_cast<std::int64_t>(span.first);
    // A consumer within a gap at the end has read everything, which it concludes from equal offsets.
    const auto shown_end = [&](service::Isolation of) {
      return std::max(shown_offset(logs_.logs(), id, span.end(of), of),
                      std::min(partition.fetch_offset, static_cast<std::int64_t>(span.end(of))));
    };
    partition.high_watermark = shown_end(service::Isolation::uncommitted);
    partition.last_stable_offset =
        span.stable() == span.next ? partition.high_watermark : shown_end(service::Isolation::committed);
  }

  void confirm() {
    logs_.confirm([self = shared_from_this()](const auto& response) {
      self->step_.begin();
      self->confirmation_ = response.has_value() ? Confirmation::confirmed : Confirmation::failed;
      self->validate();
    });
  }

  std::size_t bytes_min() const { return static_cast<std::size_t>(std::max(request_.min_bytes, 0)); }

  // The output share is what may still be unsent when the next request starts. A response may be twice that.
  std::size_t bytes_max(std::size_t share_bytes_min = 0) const {
    return std::min({static_cast<std::size_t>(std::max(request_.max_bytes, 1)), limits::fetch_bytes_max,
                     2 * std::max(context_->output_share(), share_bytes_min)});
  }

  FetchRead plan_read(std::vector<service::PartFrom> from, std::span<const std::size_t> with_unread) const {
    const service::ReadLimits bounds{
        .bytes_max = std::min(bytes_max(), std::max(consumer_.pacing.bytes_max(), bytes_min())),
        .wait_until = std::max(deadline_, started_at_ + limits::fetch_memory_timeout),
        .waits_since = waits_since(),
        .is_gone = context_->requester().is_gone};
    auto first = consumer_.fairness.first_read(from, with_unread, bounds.bytes_max);
    return {logs_, context_->executor(), context_->grant(), std::move(from), std::move(first), bounds};
  }

  FetchClock::time_point waits_since() const { return consumer_.fairness.waits_since.value_or(started_at_); }

  void read() {
    if (from_.empty() && !has_quiet_) return on_read({});
    if (auto ahead = consumer_.ahead.take(from_); ahead && add_spans(*ahead))
      return on_read(*std::move(ahead));
    run_read(plan_read(from_, with_unread_), [self = shared_from_this()](auto read) {
      if (read) return self->on_read(*std::move(read));
      // The permissions were checked before, so a failed read means that this node is stopping.
      self->confirmation_ = Confirmation::failed;
      self->validate();
    });
  }

  // Returns false if a partition was deleted or truncated since the validation.
  bool add_spans(service::PartsRead& read) const {
    for (std::size_t at = 0; at < from_.size(); ++at) {
      const auto span = logs_.span(from_[at].part, context_->grant());
      if (!span || from_[at].offset < span->first) return false;
      read.parts[at].span = *span;
    }
    return true;
  }

  void read_ahead(const service::PartsRead& current) {
    if (from_.size() > partitions_per_step || bytes_read(current) < read_ahead_bytes_min) return;
    std::vector<service::PartFrom> next;
    std::vector<std::size_t> all;
    for (std::size_t at = 0; at < from_.size(); ++at) {
      if (current.parts[at].next >= current.parts[at].span.end(isolation())) continue;
      all.push_back(next.size());
      next.push_back({from_[at].part, current.parts[at].next, from_[at].bytes_max, isolation()});
    }
    if (next.empty() || !consumer_.ahead.is_worthwhile()) return;
    auto begin = [&ahead = consumer_.ahead, &quota = all_.reads_ahead,
                  read = plan_read(std::move(next), all)]() mutable {
      if (auto share = quota.try_acquire(1)) ahead.start(std::move(read), std::move(share));
    };
    if (bytes_read(current) < sent_first_bytes_min) return begin();
    context_->client().on_output_sent = std::move(begin);
  }

  // An old consumer would ask for the same offset for ever if a partition's response had room only for markers.
  // Returns true if the read is repeated after them.
  bool reads_past_markers(service::PartsRead& read) {
    const std::vector<std::size_t> passed = remove_markers(from_, read);
    if (passed.empty() || counted_bytes_ > 0) return false;
    for (const std::size_t at : passed) markers_upto_[from_[at].part] = read.parts[at].next;
    asio::post(context_->executor(), [self = shared_from_this()] {
      self->step_.begin();
      self->validate();
    });
    return true;
  }

  void on_read(service::PartsRead read) {
    if (context_->is_gone()) return;
    if (context_->version().number >= first_version_with_batches) {
      gaps_ = bridge_omitted(from_, logs_.logs(), read);
    } else if (reads_past_markers(read)) {
      return;
    }
    const std::size_t bytes = counted_bytes_ + bytes_read(read);
    bool has_more = false;
    std::vector<service::PartFrom> awaited;
    for (std::size_t at = 0; at < from_.size(); ++at) {
      const service::PartRead& partition = read.parts[at];
      // If a partition was deleted or truncated meanwhile, the client's next request gets the error.
      has_more = has_more || partition.fault == service::PartFault::unknown ||
                 partition.fault == service::PartFault::dropped;
      if (partition.fault != service::PartFault::none) continue;
      has_more = has_more || partition.next < partition.span.end(isolation());
      awaited.push_back({.part = from_[at].part, .offset = partition.next, .isolation = isolation()});
    }
    const bool has_enough = bytes >= bytes_min();
    is_due_ = is_due_ || has_enough || has_more || has_error_ || has_leader_changed() ||
              context_->is_interrupted() || FetchClock::now() >= deadline_;
    if (!is_due_) return wait(awaited, bytes);
    if (counted_bytes_ == 0) return respond(std::move(read));
    counted_bytes_ = 0;
    counted_upto_.clear();
    validate();
  }

  // A waiting fetch holds no records. It only counts their bytes, and reads them again once there are enough.
  void wait(const std::vector<service::PartFrom>& awaited, std::size_t bytes) {
    counted_bytes_ = bytes;
    if (bytes > 0)
      for (const service::PartFrom& from : awaited) counted_upto_[from.part] = from.offset;
    position_ = all_.delayed->add(deadline_, shared_from_this(), logs_);
    wait_ = logs_.wait(awaited, context_->grant(), waker());
    if (!has_quiet_) return;
    consumer_.quiet.wait([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->wake_soon();
    });
  }

  // The entry that has changed one quiet partition may have changed others, which are noticed first this way.
  void wake_soon() {
    if (!position_) return;
    all_.delayed->remove(*position_);
    position_ = all_.delayed->add(started_at_, shared_from_this(), logs_);
  }

  // A partition may end in a gap that an older release has left unrecorded (LG13). Only an empty batch across
  // the gap lets a consumer reach the end.
  void skip_gaps(const service::PartsRead& read) {
    for (const std::size_t at : gaps_)
      requested_[at]->records.all = {empty_batch(from_[at].offset, read.parts[at].next)};
  }

  // The hash table has only the partitions with batches, since an allocation for each of thousands of others would
  // take milliseconds (CA1).
  void add_batches(std::vector<StoredGroup> batches, RecordsBuilder& builder) {
    std::unordered_map<PartId, FetchPartition*> partitions;
    for (const StoredGroup& batch : batches) partitions.try_emplace(batch.part);
    for (std::size_t at = 0; at < from_.size(); ++at) {
      if (const auto found = partitions.find(from_[at].part); found != partitions.end())
        found->second = requested_[at];
    }
    for (StoredGroup& batch : batches) {
      FetchPartition& partition = *partitions.at(batch.part);
      // The records before a damaged entry are delivered first.
      partition.error_code = Code::none;
      builder.add(std::move(batch), partition, all_.plain_batches);
    }
  }

  void respond(service::PartsRead read) {
    const Version version = context_->version();
    for (std::size_t at = 0; at < from_.size(); ++at) {
      FetchPartition& partition = *requested_[at];
      if (read.parts[at].fault == service::PartFault::none)
        set_offsets(partition, from_[at].part, read.parts[at].span);
      // The consumer retries until the damage is repaired (S6). Clients know error 56 from version 6 on.
      if (read.parts[at].fault == service::PartFault::unreadable)
        partition.error_code = version.number >= 6 ? Code::kafka_storage_error : Code::not_leader_or_follower;
    }
    for (const PartId id : redirected_) consumer_.redirects.on_redirected(id);
    FetchFairness& fairness = consumer_.fairness;
    fairness.on_response(from_, read);
    fairness.waits_since =
        read.groups.empty() && !with_unread_.empty() ? std::optional(waits_since()) : std::nullopt;
    if (version.number >= first_version_with_empty_batches) skip_gaps(read);
    consumer_.pacing.on_response(FetchClock::now(), logs_.decided(), lag_after(read));
    read_ahead(read);
    // What was read is sent even if the share has shrunk since. Plain messages grow when they become batches.
    RecordsBuilder builder(version.number, bytes_max(bytes_read(read)));
    add_batches(std::move(read.groups), builder);
    consumer_.session.on_response(request_.topics);
    const Cost cost =
        builder.cost() + Cost{.records = request_.topics.size() + listed_count() / partitions_per_record};
    // Moving the vector of topics does not move the partitions, so the builder's pointers stay valid.
    auto build =
        [builder = std::move(builder), version, lease = std::move(read.lease),
         response = FetchResponse{Code::none, std::move(request_.topics), consumer_.session.id()}]() mutable {
          builder.build();
          if (response.session_id != 0) remove_unchanged(response.responses);
          Encoded encoded = encode(response, version);
          keep_until_sent(encoded.body, std::move(lease));
          return encoded;
        };
    context_->respond_from_worker(cost, std::move(build));
  }

  const ContextPtr context_;
  FetchRequest request_;
  service::LogService& logs_;
  Consumer& consumer_;
  AllFetches& all_;
  const NodeId leader_ = logs_.leadership().leader;
  const FetchClock::time_point started_at_ = FetchClock::now();
  const FetchClock::time_point deadline_;
  const StepName step_ = StepName::current();
  Confirmation confirmation_ = Confirmation::none;
  // This includes the quiet partitions that a session leaves out of `request_.topics`.
  std::size_t partition_count_ = 0;

  // validate() sets the members of this block.
  FetchRole role_ = FetchRole::none;
  NodeId preferred_follower_ = nobody;
  std::vector<PartId> redirected_;
  bool has_quiet_ = false;
  std::vector<service::PartFrom> from_;
  // Each element of `from_` has its entry of the request at the same index here.
  std::vector<FetchPartition*> requested_;
  // These partitions of the current topic are in `from_`. The request has each topic only once.
  std::vector<bool> is_listed_;
  // The indexes into `from_` of the partitions with unread records.
  std::vector<std::size_t> with_unread_;
  // A redirect counts as an error here, because it is not delayed either.
  bool has_error_ = false;

  std::size_t counted_bytes_ = 0;
  std::unordered_map<PartId, Offset> counted_upto_;
  // These partitions have only markers from their fetch_offset up to this offset.
  std::unordered_map<PartId, Offset> markers_upto_;
  // The indexes into `from_` of the partitions in which the last read has found only a gap.
  std::vector<std::size_t> gaps_;
  bool is_due_ = false;
  // These two are set while the fetch waits.
  std::optional<DelayedFetches::Queue::iterator> position_;
  Subscription wait_;
};

}  // namespace

void add_fetch(ApiTable& apis, const asio::any_io_executor& executor) {
  const auto all = std::make_shared<AllFetches>();
  all->delayed = std::make_shared<DelayedFetches>(executor);
  apis.add<FetchRequest>({.api_key = 1, .name = "Fetch", .max_version = 13, .flexible_from = 12},
                         [all](const ContextPtr& context, FetchRequest request) {
                           auto& consumer = context->client().consumer;
                           if (!consumer) consumer = std::make_shared<Consumer>();
                           std::make_shared<Fetch>(context, std::move(request), *all)->start();
                         });
}

}  // namespace bellwether::kafka
