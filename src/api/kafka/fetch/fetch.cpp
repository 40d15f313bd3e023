// Handles Fetch: reads partitions, and long-polls if there are too few bytes (KA9).
//
//   plan ──unknown partition or offset out of range──▶ confirm (KA11) ──▶ plan
//   plan or read ──a follower would report its end──▶ confirm (KA17) ──▶ plan
//   plan ──▶ read ──min_bytes reached, an error, or max_wait_ms over──▶ respond
//            read ──otherwise──▶ wait ──▶ plan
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
#include <unordered_set>
#include <utility>
#include <vector>

#include "api/kafka/fetch/delayed_fetches.hpp"
#include "api/kafka/fetch/fetch_markers.hpp"
#include "api/kafka/fetch/fetch_pacing.hpp"
#include "api/kafka/fetch/fetch_plan.hpp"
#include "api/kafka/fetch/fetch_reads.hpp"
#include "api/kafka/fetch/fetch_records.hpp"
#include "api/kafka/handlers.hpp"

namespace bellwether::kafka {

// A connection keeps this state from one Fetch to the next.
struct Consumer : KnownPartitions {
  FetchFairness fairness;
  FetchPacing pacing;
  ReadAhead ahead;
  // Until this time, responses with a backlog leave out the partitions that would need a confirmation (KA17).
  FetchClock::time_point omits_ends_until;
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

std::uint64_t lag_after(const service::ReadResult& read) {
  std::uint64_t lag = 0;
  for (const service::PartitionResult& partition : read.partitions)
    lag += partition.bounds.end_offset - std::min(partition.next, partition.bounds.end_offset);
  return lag;
}

// All Fetch requests of a node share this state.
struct AllFetches {
  std::shared_ptr<DelayedFetches> delayed;
  PlainBatches plain_batches;
  PartitionDealer dealer;
  transport::Semaphore session_memory{limits::fetch_cache_bytes_max};
  transport::Semaphore quiet_memory{limits::fetch_cache_bytes_max};
  transport::Semaphore reads_ahead{limits::reads_ahead_max};
};

class Fetch final : public DelayedFetch, public std::enable_shared_from_this<Fetch> {
 public:
  Fetch(ContextPtr context, FetchRequest request, AllFetches& all)
      : context_(std::move(context)), request_(std::move(request)), all_(all) {}

  void start() {
    // A pipelined request may arrive before the read ahead has begun, and then reads for itself.
    context_->client().on_output_sent = nullptr;
    const Code error = consumer_.session.on_request(request_, terms_.is_by_id, all_.session_memory);
    if (error != Code::none) return context_->respond(FetchResponse{error});
    terms_.partition_count =
        request_.continues_session() ? consumer_.session.partition_count() : request_.partition_count();
    describe_client();
    // The Java consumer closes its session by an empty request, and waits for the response.
    is_due_ = terms_.partition_count == 0;
    context_->on_interrupt(waker());
    consumer_.ahead.when_idle([self = shared_from_this()] { self->run_step(&Fetch::plan); });
  }

  void wake() override {
    if (!position_) return;
    step_.begin();
    all_.delayed->remove(*std::exchange(position_, std::nullopt));
    wait_.reset();
    plan();
  }

  std::size_t cost() const override { return fetch_cost + terms_.partition_count; }
  bool has_leader_changed() const override { return topics_.leadership().leader != leader_; }

 private:
  void describe_client() {
    constexpr std::int16_t first_version_with_redirects = 11;
    if (context_->version().number < first_version_with_redirects) return;
    if (!request_.topics.empty() && !request_.topics.front().partitions.empty())
      consumer_.leader_epoch = request_.topics.front().partitions.front().current_leader_epoch;
    const Client& client = context_->client();
    terms_.client = {request_.rack_id, client.software, consumer_.leader_epoch, client.is_local,
                     client.is_inside};
    consumer_.redirects.on_request(terms_.started_at);
  }

  std::function<void()> waker() {
    return [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->wake();
    };
  }

  FetchClock::time_point deadline() const {
    return terms_.started_at + std::chrono::milliseconds(request_.max_wait_ms);
  }

  void post_step(void (Fetch::*step)()) {
    asio::post(context_->executor(), step_.bind(std::bind_front(step, shared_from_this())));
  }

  void run_step(void (Fetch::*step)()) {
    terms_.partition_count <= partitions_per_step ? (this->*step)() : post_step(step);
  }

  void plan() {
    if (context_->is_gone()) return;
    plan_ = plan_fetch(request_, terms_, consumer_, topics_);
    if (!plan_.denial.empty()) context_->note_denial(plan_.denial);
    carry_out_plan();
  }

  void carry_out_plan() {
    if (consumer_.quiet.has_unwatched()) return run_step(&Fetch::watch_quiet);
    if (plan_.needs_confirmation && terms_.confirmation == Confirmation::none) {
      // A consumer whose offset is out of range is about to commit a later one, which would hide its loss.
      if (const auto monitor = context_->service().problems()) monitor->look_soon();
      return confirm();
    }
    if (has_unconfirmed_end() && std::ranges::none_of(plan_.partitions, &PlannedPartition::has_unread))
      return confirm();
    run_step(&Fetch::read);
  }

  bool has_unconfirmed_end() const {
    return plan_.is_at_follower && terms_.confirmation == Confirmation::none;
  }

  void confirm() {
    topics_.confirm([self = shared_from_this(), began = FetchClock::now()](const auto& reply) {
      // A backlog waits for confirmations for at most a fifth of its time.
      self->consumer_.omits_ends_until = FetchClock::now() + 4 * (FetchClock::now() - began);
      self->on_confirmed(reply.has_value());
    });
  }

  void watch_quiet() {
    consumer_.quiet.watch(topics_, context_->grant());
    carry_out_plan();
  }

  void on_confirmed(bool has_succeeded) {
    step_.begin();
    terms_.confirmation = has_succeeded ? Confirmation::confirmed : Confirmation::failed;
    plan();
  }

  std::size_t bytes_min() const { return static_cast<std::size_t>(std::max(request_.min_bytes, 0)); }

  // The output share is what may still be unsent when the next request starts. A response may be twice that.
  std::size_t bytes_max(std::size_t share_bytes_min = 0) const {
    return std::min({static_cast<std::size_t>(std::max(request_.max_bytes, 1)), limits::fetch_bytes_max,
                     2 * std::max(context_->output_share(), share_bytes_min)});
  }

  FetchRead plan_read(std::vector<PlannedPartition> from) const {
    const service::ReadLimits bounds{
        .bytes_max = std::min(bytes_max(), std::max(consumer_.pacing.bytes_max(), bytes_min())),
        .wait_until = std::max(deadline(), terms_.started_at + limits::fetch_memory_timeout),
        .waits_since = waits_since(),
        .is_gone = context_->requester().is_gone};
    auto first = consumer_.fairness.first_read(from, bounds.bytes_max);
    return {topics_, context_->executor(), context_->grant(), std::move(from), std::move(first), bounds};
  }

  FetchClock::time_point waits_since() const {
    return consumer_.fairness.waits_since.value_or(terms_.started_at);
  }

  void read() {
    if (plan_.partitions.empty() && !plan_.has_quiet) return on_read({});
    if (auto ahead = consumer_.ahead.take(plan_.partitions); ahead && add_bounds(*ahead))
      return on_read(*std::move(ahead));
    run_read(plan_read(plan_.partitions), [self = shared_from_this()](auto read) {
      if (read) return self->on_read(*std::move(read));
      // The permissions were checked before, so a failed read means that this node is stopping.
      self->on_confirmed(false);
    });
  }

  // Returns false if a partition was deleted or truncated since the validation.
  bool add_bounds(service::ReadResult& read) const {
    for (std::size_t at = 0; at < plan_.partitions.size(); ++at) {
      const auto bounds = topics_.span(plan_.partitions[at].partition, context_->grant());
      if (!bounds || plan_.partitions[at].offset < bounds->first) return false;
      read.partitions[at].bounds = *bounds;
    }
    return true;
  }

  void read_ahead(const service::ReadResult& current) {
    if (plan_.partitions.size() > partitions_per_step || bytes_read(current) < read_ahead_bytes_min) return;
    std::vector<PlannedPartition> next;
    for (std::size_t at = 0; at < plan_.partitions.size(); ++at) {
      service::ReadPosition from = plan_.partitions[at];
      from.offset = current.partitions[at].next;
      if (from.offset < current.partitions[at].bounds.end(from.isolation)) next.push_back({from, true});
    }
    if (next.empty() || !consumer_.ahead.is_worthwhile()) return;
    auto begin = [&ahead = consumer_.ahead, &quota = all_.reads_ahead,
                  read = plan_read(std::move(next))]() mutable {
      if (auto share = quota.try_acquire(1)) ahead.start(std::move(read), std::move(share));
    };
    if (bytes_read(current) < sent_first_bytes_min) return begin();
    context_->client().on_output_sent = std::move(begin);
  }

  // An old consumer would ask for the same offset for ever if a partition's response had room only for markers.
  // Returns true if the read is repeated after them.
  bool reads_past_markers(service::ReadResult& read) {
    const std::vector<std::size_t> passed = remove_markers(plan_.partitions, read);
    if (passed.empty() || counted_bytes_ > 0) return false;
    for (const std::size_t at : passed)
      terms_.markers_upto[plan_.partitions[at].partition] = read.partitions[at].next;
    post_step(&Fetch::plan);
    return true;
  }

  void on_read(service::ReadResult read) {
    if (context_->is_gone()) return;
    std::vector<std::size_t> gaps;
    if (context_->version().number >= first_version_with_batches) {
      gaps = bridge_omitted(plan_.partitions, topics_.logs(), read);
    } else if (reads_past_markers(read)) {
      return;
    }
    if (has_unconfirmed_end() && !omit_ends(read)) return confirm();
    const std::size_t bytes = counted_bytes_ + bytes_read(read);
    is_due_ = is_due_ || bytes >= bytes_min() || has_more(read) || plan_.has_error || has_leader_changed() ||
              context_->is_interrupted() || FetchClock::now() >= deadline();
    if (!is_due_) return wait(read, bytes);
    if (counted_bytes_ == 0) return respond(std::move(read), gaps);
    counted_bytes_ = 0;
    terms_.counted_upto.clear();
    plan();
  }

  // Returns true if the response shows no partition's end, for which it may leave partitions out.
  bool omit_ends(service::ReadResult& read) {
    const auto is_at_end = [this](const service::PartitionResult& result) {
      return result.next >= result.bounds.end(plan_.partitions.front().isolation);
    };
    if (!plan_.has_quiet && std::ranges::none_of(read.partitions, is_at_end)) return true;
    if (std::ranges::all_of(read.partitions, is_at_end) || plan_.has_error || counted_bytes_ > 0 ||
        FetchClock::now() >= consumer_.omits_ends_until ||
        !(request_.continues_session() || terms_.client.software.accepts_omitted_partitions))
      return false;
    for (FetchTopic& topic : request_.topics)
      for (FetchPartition& partition : topic.partitions) partition.is_omitted = true;
    std::unordered_set<PartitionId> shown;
    for (std::size_t at = 0; at < plan_.partitions.size(); ++at) {
      const PlannedPartition& planned = plan_.partitions[at];
      planned.entry->is_omitted = is_at_end(read.partitions[at]);
      if (!planned.entry->is_omitted) shown.insert(planned.partition);
    }
    std::erase_if(read.batches, [&shown](const StoredBatch& batch) { return !shown.contains(batch.part); });
    return is_due_ = true;
  }

  // If a partition was deleted or truncated meanwhile, the client's next request gets the error.
  bool has_more(const service::ReadResult& read) const {
    return std::ranges::any_of(read.partitions, [this](const service::PartitionResult& result) {
      if (result.error != service::ReadError::none) return result.error != service::ReadError::unreadable;
      return result.next < result.bounds.end(plan_.partitions.front().isolation);
    });
  }

  // A waiting fetch holds no records. It only counts their bytes, and reads them again once there are enough.
  void wait(const service::ReadResult& read, std::size_t bytes) {
    counted_bytes_ = bytes;
    std::vector<service::ReadPosition> awaited;
    for (std::size_t at = 0; at < plan_.partitions.size(); ++at) {
      if (read.partitions[at].error != service::ReadError::none) continue;
      awaited.emplace_back(plan_.partitions[at]).offset = read.partitions[at].next;
      if (bytes > 0) terms_.counted_upto[awaited.back().partition] = awaited.back().offset;
    }
    position_ = all_.delayed->add(deadline(), shared_from_this(), topics_);
    wait_ = topics_.wait(awaited, context_->grant(), waker());
    if (!plan_.has_quiet) return;
    consumer_.quiet.wait([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->wake_soon();
    });
  }

  // The entry that has changed one quiet partition may have changed others, which are noticed first this way.
  void wake_soon() {
    if (!position_) return;
    all_.delayed->remove(*position_);
    position_ = all_.delayed->add(terms_.started_at, shared_from_this(), topics_);
  }

  // A partition may end in a gap that an older release has left unrecorded (LG13). Only an empty batch across
  // the gap lets a consumer reach the end.
  void skip_gaps(const service::ReadResult& read, std::span<const std::size_t> gaps) {
    for (const std::size_t at : gaps)
      plan_.partitions[at].entry->records.all = {
          empty_batch(plan_.partitions[at].offset, read.partitions[at].next)};
  }

  // The hash table has only the partitions with batches, since an allocation for each of thousands of others would
  // take milliseconds (CA1).
  void add_batches(std::vector<StoredBatch> batches, RecordsBuilder& builder) {
    std::unordered_map<PartitionId, FetchPartition*> partitions;
    for (const StoredBatch& batch : batches) partitions.try_emplace(batch.part);
    for (const PlannedPartition& planned : plan_.partitions) {
      if (const auto found = partitions.find(planned.partition); found != partitions.end())
        found->second = planned.entry;
    }
    for (StoredBatch& batch : batches) {
      FetchPartition& partition = *partitions.at(batch.part);
      // The records before a damaged entry are delivered first.
      partition.error_code = Code::none;
      builder.add(std::move(batch), partition, all_.plain_batches);
    }
  }

  void respond(service::ReadResult read, std::span<const std::size_t> gaps) {
    const Version version = context_->version();
    for (std::size_t at = 0; at < plan_.partitions.size(); ++at) {
      FetchPartition& partition = *plan_.partitions[at].entry;
      if (read.partitions[at].error == service::ReadError::none)
        set_offsets(partition, plan_.partitions[at].partition, read.partitions[at].bounds, topics_.logs());
      // The consumer retries until the damage is repaired (S6). Clients know error 56 from version 6 on.
      if (read.partitions[at].error == service::ReadError::unreadable)
        partition.error_code = version.number >= 6 ? Code::kafka_storage_error : Code::not_leader_or_follower;
    }
    for (const PartitionId id : plan_.redirected) consumer_.redirects.on_redirected(id, terms_.started_at);
    FetchFairness& fairness = consumer_.fairness;
    fairness.on_response(plan_.partitions, read);
    const bool lacked_memory =
        read.batches.empty() && std::ranges::any_of(plan_.partitions, &PlannedPartition::has_unread);
    fairness.waits_since = lacked_memory ? std::optional(waits_since()) : std::nullopt;
    if (version.number >= first_version_with_empty_batches) skip_gaps(read, gaps);
    consumer_.pacing.on_response(FetchClock::now(), topics_.decided(), lag_after(read));
    read_ahead(read);
    // What was read is sent even if the share has shrunk since. Plain messages grow when they become batches.
    RecordsBuilder builder(version.number, bytes_max(bytes_read(read)));
    add_batches(std::move(read.batches), builder);
    consumer_.session.on_response(request_.topics);
    const Cost cost = builder.cost() + Cost{.records = request_.topics.size() +
                                                       request_.partition_count() / partitions_per_record};
    // Moving the vector of topics does not move the partitions, so the builder's pointers stay valid.
    auto build =
        [builder = std::move(builder), version, may_omit = has_unconfirmed_end(),
         lease = std::move(read.lease),
         response = FetchResponse{Code::none, std::move(request_.topics), consumer_.session.id()}]() mutable {
          builder.build();
          if (response.session_id != 0 || may_omit) remove_unchanged(response.responses);
          Encoded encoded = encode(response, version);
          keep_until_sent(encoded.body, std::move(lease));
          return encoded;
        };
    context_->respond_from_worker(cost, std::move(build));
  }

  const ContextPtr context_;
  FetchRequest request_;
  AllFetches& all_;
  service::TopicService& topics_ = *context_->service().logs();
  Consumer& consumer_ = *context_->client().consumer;
  const NodeId leader_ = topics_.leadership().leader;
  const StepName step_ = StepName::current();
  FetchTerms terms_{context_->grant(), all_.quiet_memory, all_.dealer, context_->version().number >= 13};
  FetchPlan plan_;
  std::size_t counted_bytes_ = 0;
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
