// Handles Fetch: reads partitions at the leader, and long-polls if there are too few bytes (KA9).
//
//   validate ──unknown partition or offset out of range──▶ confirm (KA11) ──▶ validate
//   validate ──▶ read ──min_bytes reached, an error, or max_wait_ms over──▶ respond
//                read ──otherwise──▶ wait ──▶ validate
//
// A read waits while other reads hold all the memory (LG14). It is split in two if some partitions have
// priority (KA12).
#include <algorithm>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <unordered_map>
#include <unordered_set>
#include <utility>
#include <variant>
#include <vector>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/fetch_fairness.hpp"
#include "api/kafka/fetch_messages.hpp"
#include "api/kafka/fetch_records.hpp"
#include "api/kafka/handlers.hpp"
#include "service/log_service.hpp"

namespace bellwether::kafka {
namespace {

using FetchClock = std::chrono::steady_clock;

// One step wakes fetches with this many partitions in total. Each fetch adds `fetch_cost` to that (CA17).
constexpr std::size_t partitions_per_step = 1024;
constexpr std::size_t fetch_cost = 16;

// Keeps the read's memory lease until the socket has taken the response. The lease is attached to the last
// large chunk, because the connection copies small ones.
void keep_until_sent(Chunks& response, std::shared_ptr<void> lease) {
  constexpr std::size_t large_chunk_bytes = 2048;
  const auto last = std::find_if(response.all.rbegin(), response.all.rend(),
                                 [](const Bytes& chunk) { return chunk.size() >= large_chunk_bytes; });
  if (last == response.all.rend()) return;
  *last =
      Bytes(std::make_shared<std::pair<Bytes, std::shared_ptr<void>>>(*last, std::move(lease)), last->span());
}

class Fetch;

// Owns the long-polling fetches, which share one timer.
class DelayedFetches : public std::enable_shared_from_this<DelayedFetches> {
 public:
  using Queue = std::multimap<FetchClock::time_point, std::shared_ptr<Fetch>>;

  explicit DelayedFetches(const asio::any_io_executor& executor) : timer_(executor) {}

  Queue::iterator add(FetchClock::time_point deadline, std::shared_ptr<Fetch> fetch,
                      service::LogService& logs);
  void remove(Queue::iterator position) { queue_.erase(position); }

  PlainBatches plain_batches;

 private:
  void arm_timer(FetchClock::time_point time);
  void on_timer();

  Queue queue_;
  asio::steady_timer timer_;
  FetchClock::time_point timer_expiry_ = FetchClock::time_point::max();
  service::LogService* logs_ = nullptr;
  std::shared_ptr<void> leadership_watch_;
};

class Fetch : public std::enable_shared_from_this<Fetch> {
 public:
  Fetch(ContextPtr context, FetchRequest request, DelayedFetches& delayed)
      : context_(std::move(context)),
        request_(std::move(request)),
        logs_(*context_->service().logs()),
        delayed_(delayed),
        deadline_(started_at_ + std::chrono::milliseconds(request_.max_wait_ms)) {}

  void start() {
    if (request_.continues_session())
      return context_->respond(FetchResponse{Code::fetch_session_id_not_found});
    context_->on_interrupt([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->wake();
    });
    validate();
  }

  // The caller must keep the fetch alive.
  void wake() {
    if (!position_) return;
    step_.begin();
    delayed_.remove(*std::exchange(position_, std::nullopt));
    wait_.reset();
    validate();
  }

  std::size_t cost() const { return fetch_cost + partition_count_; }

 private:
  enum class Confirmation { none, confirmed, failed };

  // Looks up the partitions, and sets the errors that are known without reading.
  void validate() {
    if (context_->is_gone()) return;
    from_.clear();
    with_unread_.clear();
    readable_.clear();
    partition_count_ = 0;
    has_error_ = false;
    const bool leads = logs_.leadership().is_here() && confirmation_ != Confirmation::failed;
    const bool is_by_id = context_->version().number >= 13;
    bool needs_confirmation = false;
    for (FetchTopic& topic : request_.topics) {
      const state::NamedLog* stored_topic =
          is_by_id ? find_topic(logs_.logs(), topic.topic_id) : logs_.logs().find(topic.topic);
      const service::OfLog need{access::Right::read,
                                stored_topic == nullptr ? topic.topic : std::string_view(stored_topic->name)};
      Code error = leads ? Code::none : Code::not_leader_or_follower;
      if (is_by_id && stored_topic == nullptr) {
        if (leads) error = Code::unknown_topic_id;
      } else if (service::refuse(context_->grant(), need)) {
        error = Code::topic_authorization_failed;
      }
      partition_count_ += topic.partitions.size();
      for (FetchPartition& partition : topic.partitions) {
        partition.error_code = error == Code::none ? validate_partition(stored_topic, partition) : error;
        has_error_ = has_error_ || partition.error_code != Code::none;
        needs_confirmation = needs_confirmation || partition.error_code == Code::offset_out_of_range ||
                             partition.error_code == Code::unknown_topic_id ||
                             partition.error_code == Code::unknown_topic_or_partition;
      }
    }
    if (needs_confirmation && confirmation_ == Confirmation::none) return confirm();
    run_step([this] { read(); });
  }

  // Validating, reading and watching thousands of partitions take 1 ms each, so each gets its own step (CA1).
  template <typename Work>
  void run_step(Work work) {
    if (partition_count_ <= partitions_per_step) return work();
    asio::post(context_->executor(), [self = shared_from_this(), work = std::move(work)]() mutable {
      self->step_.begin();
      work();
    });
  }

  Code validate_partition(const state::NamedLog* topic, FetchPartition& partition) {
    const auto id = find_partition(topic, partition.partition_index);
    const auto span = id ? logs_.span(*id, context_->grant()) : std::nullopt;
    if (!span) return Code::unknown_topic_or_partition;
    set_offsets(partition, *id, *span);
    const Offset offset = logs_.logs().find(*id)->gaps.highest(static_cast<Offset>(partition.fetch_offset));
    if (offset < span->first || offset > span->next) return Code::offset_out_of_range;
    // If a partition is listed twice, only its first entry gets records.
    if (!readable_.emplace(*id, &partition).second) return Code::none;
    const auto counted = counted_upto_.find(*id);
    from_.push_back({*id, counted == counted_upto_.end() ? offset : counted->second,
                     static_cast<std::size_t>(std::max(partition.partition_max_bytes, 0))});
    if (from_.back().offset < span->next) with_unread_.push_back(from_.size() - 1);
    return Code::none;
  }

  void set_offsets(FetchPartition& partition, PartId id, const service::PartSpan& span) const {
    partition.log_start_offset = static_cast<std::int64_t>(span.first);
    // A consumer within a gap at the end has read everything, which it concludes from equal offsets.
    partition.high_watermark =
        std::max(shown_offset(logs_.logs(), id, span.next),
                 std::min(partition.fetch_offset, static_cast<std::int64_t>(span.next)));
  }

  void confirm() {
    logs_.confirm([self = shared_from_this()](const Packet& response) {
      self->step_.begin();
      self->confirmation_ =
          std::holds_alternative<Done>(response) ? Confirmation::confirmed : Confirmation::failed;
      self->validate();
    });
  }

  // The output share is what may still be unsent when the next request starts. A response may be twice that.
  std::size_t bytes_max(std::size_t share_bytes_min = 0) const {
    return std::min({static_cast<std::size_t>(std::max(request_.max_bytes, 1)), limits::fetch_bytes_max,
                     2 * std::max(context_->output_share(), share_bytes_min)});
  }

  void read() {
    if (from_.empty()) return on_read({});
    const std::size_t bytes = bytes_max();
    auto first = context_->client().fetch_fairness.first_read(from_, with_unread_, bytes);
    if (!first)
      return read_then({from_, bytes}, false, [this](service::PartsRead all) { on_read(std::move(all)); });
    read_then(*std::move(first), false,
              [this, bytes](service::PartsRead read) { read_others(std::move(read), bytes); });
  }

  void read_others(service::PartsRead first, std::size_t bytes) {
    PlannedRead others = second_read(from_, first, bytes);
    if (others.bytes_max == 0) return on_read(join_reads(from_, std::move(first), std::nullopt, bytes));
    const bool is_follow_up = !first.groups.empty();
    read_then(std::move(others), is_follow_up,
              [this, first = std::move(first), bytes](service::PartsRead second) mutable {
                on_read(join_reads(from_, std::move(first), std::move(second), bytes));
              });
  }

  FetchClock::time_point waits_since() const {
    return context_->client().fetch_fairness.waits_since.value_or(started_at_);
  }

  void read_then(PlannedRead planned, bool is_follow_up, std::function<void(service::PartsRead)> then) {
    const service::ReadLimits bounds{
        .bytes_max = planned.bytes_max,
        .wait_until = std::max(deadline_, started_at_ + limits::fetch_memory_timeout),
        .waits_since = waits_since(),
        .is_follow_up = is_follow_up,
        .is_gone = context_->requester().is_gone};
    auto done = [self = shared_from_this(), then = std::move(then)](auto read) mutable {
      self->step_.begin();
      if (read)
        return self->run_step([then = std::move(then), partitions = *std::move(read)]() mutable {
          then(std::move(partitions));
        });
      // The permissions were checked before, so a failed read means that this node is stopping.
      self->confirmation_ = Confirmation::failed;
      self->validate();
    };
    logs_.read(std::move(planned.partitions), bounds, context_->grant(), std::move(done));
  }

  void on_read(service::PartsRead read) {
    if (context_->is_gone()) return;
    const std::size_t bytes = counted_bytes_ + bytes_read(read);
    bool has_more = false;
    std::vector<service::PartFrom> awaited;
    for (std::size_t at = 0; at < from_.size(); ++at) {
      const service::PartRead& partition = read.parts[at];
      // If a partition was deleted or truncated meanwhile, the client's next request gets the error.
      has_more = has_more || partition.fault == service::PartFault::unknown ||
                 partition.fault == service::PartFault::dropped;
      if (partition.fault != service::PartFault::none) continue;
      has_more = has_more || partition.next < partition.span.next;
      awaited.push_back({from_[at].part, partition.next});
    }
    const bool has_enough = bytes >= static_cast<std::size_t>(std::max(request_.min_bytes, 0));
    is_due_ = is_due_ || has_enough || has_more || has_error_ || !logs_.leadership().is_here() ||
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
    position_ = delayed_.add(deadline_, shared_from_this(), logs_);
    wait_ = logs_.wait(awaited, context_->grant(), [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->wake();
    });
  }

  // A partition may end in a gap that an older release has left unrecorded (LG13). Only an empty batch across
  // the gap lets a consumer reach the end.
  void skip_gaps(const service::PartsRead& read) {
    std::unordered_set<PartId> with_batches;
    for (const StoredGroup& batch : read.groups) with_batches.insert(batch.part);
    for (std::size_t at = 0; at < from_.size(); ++at) {
      const service::PartFrom& from = from_[at];
      const service::PartRead& partition = read.parts[at];
      if (partition.fault == service::PartFault::none && partition.next > from.offset &&
          !with_batches.contains(from.part))
        readable_.at(from.part)->records.all = {empty_batch(from.offset, partition.next)};
    }
  }

  void respond(service::PartsRead read) {
    const Version version = context_->version();
    for (std::size_t at = 0; at < from_.size(); ++at) {
      FetchPartition& partition = *readable_.at(from_[at].part);
      if (read.parts[at].fault == service::PartFault::none)
        set_offsets(partition, from_[at].part, read.parts[at].span);
      // The consumer retries until the damage is repaired (S6). Clients know error 56 from version 6 on.
      if (read.parts[at].fault == service::PartFault::unreadable)
        partition.error_code = version.number >= 6 ? Code::kafka_storage_error : Code::not_leader_or_follower;
    }
    FetchFairness& fairness = context_->client().fetch_fairness;
    fairness.on_response(from_, read);
    fairness.waits_since =
        read.groups.empty() && !with_unread_.empty() ? std::optional(waits_since()) : std::nullopt;
    if (version.number >= first_version_with_empty_batches) skip_gaps(read);
    // What was read is sent even if the share has shrunk since. Plain messages grow when they become batches.
    RecordsBuilder builder(version.number, bytes_max(bytes_read(read)));
    for (StoredGroup& batch : read.groups) {
      FetchPartition& partition = *readable_.at(batch.part);
      // The records before a damaged entry are delivered first.
      partition.error_code = Code::none;
      builder.add(std::move(batch), partition, delayed_.plain_batches);
    }
    const Cost cost = builder.cost() + Cost{.records = request_.topics.size() + partition_count_};
    // Moving the vector of topics does not move the partitions, so the builder's pointers stay valid.
    auto build = [builder = std::move(builder), version, lease = std::move(read.lease),
                  response = FetchResponse{Code::none, std::move(request_.topics)}]() mutable {
      builder.build();
      Encoded encoded = encode(response, version);
      keep_until_sent(encoded.body, std::move(lease));
      return encoded;
    };
    context_->respond_from_worker(cost, std::move(build));
  }

  const ContextPtr context_;
  FetchRequest request_;
  service::LogService& logs_;
  DelayedFetches& delayed_;
  const FetchClock::time_point started_at_ = FetchClock::now();
  const FetchClock::time_point deadline_;
  const StepName step_ = StepName::current();
  Confirmation confirmation_ = Confirmation::none;

  // validate() sets these five members.
  std::vector<service::PartFrom> from_;
  // The indexes into `from_` of the partitions with unread records.
  std::vector<std::size_t> with_unread_;
  std::unordered_map<PartId, FetchPartition*> readable_;
  std::size_t partition_count_ = 0;
  bool has_error_ = false;

  std::size_t counted_bytes_ = 0;
  std::unordered_map<PartId, Offset> counted_upto_;
  bool is_due_ = false;
  // These two are set while the fetch waits.
  std::optional<DelayedFetches::Queue::iterator> position_;
  std::shared_ptr<void> wait_;
};

DelayedFetches::Queue::iterator DelayedFetches::add(FetchClock::time_point deadline,
                                                    std::shared_ptr<Fetch> fetch, service::LogService& logs) {
  if (std::exchange(logs_, &logs) == nullptr) {
    leadership_watch_ = logs.watch_leadership([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->arm_timer(FetchClock::now());
    });
  }
  arm_timer(deadline);
  return queue_.emplace(deadline, std::move(fetch));
}

void DelayedFetches::arm_timer(FetchClock::time_point time) {
  if (time >= timer_expiry_) return;
  timer_expiry_ = time;
  timer_.expires_at(time);
  timer_.async_wait([weak = weak_from_this()](std::error_code error) {
    const auto self = weak.lock();
    if (self && !error) self->on_timer();
  });
}

// When this node loses the leadership, all fetches complete, so that their consumers move to the new leader.
void DelayedFetches::on_timer() {
  timer_expiry_ = FetchClock::time_point::max();
  const auto now = FetchClock::now();
  const bool leads = logs_->leadership().is_here();
  for (std::size_t cost = 0; !queue_.empty();) {
    const auto [deadline, fetch] = *queue_.begin();
    if (leads && deadline > now) return arm_timer(deadline);
    if (cost >= partitions_per_step) return arm_timer(now);
    cost += fetch->cost();
    fetch->wake();
  }
}

}  // namespace

void add_fetch(ApiTable& apis, const asio::any_io_executor& executor) {
  const auto delayed = std::make_shared<DelayedFetches>(executor);
  apis.add<FetchRequest>({.api_key = 1, .name = "Fetch", .max_version = 13, .flexible_from = 12},
                         [delayed](const ContextPtr& context, FetchRequest request) {
                           std::make_shared<Fetch>(context, std::move(request), *delayed)->start();
                         });
}

}  // namespace bellwether::kafka
