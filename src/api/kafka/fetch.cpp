// Fetch: reads parts at the leader, and waits for messages if there are too few (KA9).
//
//   look ──a part is missing, or an offset out of range──▶ confirm (KA11) ──▶ look
//   look ──▶ read ──enough bytes, an error, or the time is over──▶ pack and answer
//            read ──otherwise──▶ wait ──▶ look
//
// A read waits while other reads hold all the memory (LG14). It is two reads when some partitions have their turn first (KA12).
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
#include "api/kafka/fetch_fields.hpp"
#include "api/kafka/fetch_turns.hpp"
#include "api/kafka/log_calls.hpp"
#include "api/kafka/packing.hpp"
#include "service/log_service.hpp"
#include "service/part_service.hpp"

namespace bellwether::kafka {
namespace {

using FetchClock = std::chrono::steady_clock;

// Fetches with so many parts together go on in one step, each of which counts for `fetch_cost` more (CA17).
constexpr std::size_t woken_parts_at_once = 1024;
constexpr std::size_t fetch_cost = 16;

// Keeps the lease of a read alive until the socket has taken the response. The connection copies small pieces, so the last large one
// gets it.
void keep_until_sent(Pieces& response, std::shared_ptr<void> lease) {
  constexpr std::size_t large_piece_bytes = 2048;
  const auto last = std::find_if(response.all.rbegin(), response.all.rend(),
                                 [](const Bytes& piece) { return piece.size() >= large_piece_bytes; });
  if (last == response.all.rend()) return;
  *last =
      Bytes(std::make_shared<std::pair<Bytes, std::shared_ptr<void>>>(*last, std::move(lease)), last->span());
}

class Fetch;

// Owns the fetches that wait, and has one timer for all of them.
class WaitingFetches : public std::enable_shared_from_this<WaitingFetches> {
 public:
  using Queue = std::multimap<FetchClock::time_point, std::shared_ptr<Fetch>>;

  explicit WaitingFetches(const asio::any_io_executor& executor) : timer_(executor) {}

  Queue::iterator add(FetchClock::time_point until, std::shared_ptr<Fetch> fetch, service::LogService& logs);
  void remove(Queue::iterator place) { queue_.erase(place); }

  asio::any_io_executor executor() { return timer_.get_executor(); }

  PlainBatches plain_batches;

 private:
  void ring_at(FetchClock::time_point time);
  void on_timer();

  Queue queue_;
  asio::steady_timer timer_;
  FetchClock::time_point rings_at_ = FetchClock::time_point::max();
  service::LogService* logs_ = nullptr;
  std::shared_ptr<void> leadership_watch_;
};

class Fetch : public std::enable_shared_from_this<Fetch> {
 public:
  Fetch(CallPtr call, FetchRequest request, WaitingFetches& waiting)
      : call_(std::move(call)),
        request_(std::move(request)),
        logs_(*call_->service().logs()),
        parts_(*call_->service().parts()),
        waiting_(waiting),
        until_(began_ + std::chrono::milliseconds(request_.wait_ms)) {}

  void start() {
    if (request_.continues_session()) return call_->answer(FetchAnswer{Code::fetch_session_id_not_found});
    call_->on_hurry([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->wake();
    });
    look();
  }

  // The caller keeps the fetch alive.
  void wake() {
    if (!place_) return;
    step_.begin();
    waiting_.remove(*std::exchange(place_, std::nullopt));
    wait_.reset();
    look();
  }

  std::size_t cost() const { return fetch_cost + parts_named_; }

 private:
  enum class Confirmation { none, given, failed };

  // Finds the parts, and the errors that need no reading.
  void look() {
    if (call_->is_gone()) return;
    from_.clear();
    behind_.clear();
    readable_.clear();
    parts_named_ = 0;
    has_error_ = false;
    const bool leads = logs_.leadership().is_here() && confirmation_ != Confirmation::failed;
    const bool is_by_id = call_->version().number >= 13;
    bool has_doubt = false;
    for (FetchedLog& log : request_.logs) {
      const state::NamedLog* named =
          is_by_id ? logs_.logs().find(log_id_of(log.id)) : logs_.logs().find(log.name);
      const service::OfLog need{access::Right::read,
                                named == nullptr ? log.name : std::string_view(named->name)};
      Code error = leads ? Code::none : Code::not_leader_or_follower;
      if (is_by_id && named == nullptr) {
        if (leads) error = Code::unknown_topic_id;
      } else if (service::refuse(call_->grant(), need)) {
        error = Code::topic_authorization_failed;
      }
      parts_named_ += log.parts.size();
      for (FetchedPart& part : log.parts) {
        part.error = error == Code::none ? look_at(part, part_of(named, part.number)) : error;
        has_error_ = has_error_ || part.error != Code::none;
        has_doubt = has_doubt || part.error == Code::offset_out_of_range ||
                    part.error == Code::unknown_topic_id || part.error == Code::unknown_topic_or_partition;
      }
    }
    if (has_doubt && confirmation_ == Confirmation::none) return confirm();
    in_turn([this] { read(); });
  }

  // To find thousands of parts, to read them and to wait for them takes a millisecond each, so these are steps of their own (CA1).
  template <typename Work>
  void in_turn(Work work) {
    if (parts_named_ <= woken_parts_at_once) return work();
    asio::post(waiting_.executor(), [self = shared_from_this(), work = std::move(work)]() mutable {
      self->step_.begin();
      work();
    });
  }

  Code look_at(FetchedPart& part, std::optional<PartId> id) {
    const auto span = id ? parts_.span(*id, call_->grant()) : std::nullopt;
    if (!span) return Code::unknown_topic_or_partition;
    tell(part, *span);
    if (part.offset < part.first_offset || part.offset > part.next_offset) return Code::offset_out_of_range;
    // A part that is named again gets no messages there.
    if (!readable_.emplace(*id, &part).second) return Code::none;
    const auto counted = counted_upto_.find(*id);
    from_.push_back({*id, counted == counted_upto_.end() ? static_cast<Offset>(part.offset) : counted->second,
                     static_cast<std::size_t>(std::max(part.bytes_max, 0))});
    if (from_.back().offset < span->next) behind_.push_back(from_.size() - 1);
    return Code::none;
  }

  static void tell(FetchedPart& part, const service::PartSpan& span) {
    part.first_offset = static_cast<std::int64_t>(span.first);
    part.next_offset = static_cast<std::int64_t>(span.next);
  }

  void confirm() {
    logs_.confirm([self = shared_from_this()](const Packet& answer) {
      self->step_.begin();
      self->confirmation_ = std::holds_alternative<Done>(answer) ? Confirmation::given : Confirmation::failed;
      self->look();
    });
  }

  // A connection's share is what may still wait for its socket when its next call begins. A response may have twice as much.
  std::size_t bytes_max(std::size_t share_bytes_min = 0) const {
    return std::min({static_cast<std::size_t>(std::max(request_.bytes_max, 1)), limits::fetch_bytes_max,
                     2 * std::max(call_->output_share(), share_bytes_min)});
  }

  void read() {
    if (from_.empty()) return on_read({});
    const std::size_t bytes = bytes_max();
    auto first = call_->client().fetch_turns.first_read(from_, behind_, bytes);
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
    return call_->client().fetch_turns.waits_since.value_or(began_);
  }

  void read_then(PlannedRead planned, bool is_follow_up, std::function<void(service::PartsRead)> then) {
    const service::ReadLimits bounds{.bytes_max = planned.bytes_max,
                                     .wait_until = std::max(until_, began_ + limits::fetch_memory_within),
                                     .waits_since = waits_since(),
                                     .is_follow_up = is_follow_up,
                                     .is_gone = call_->requester().is_gone};
    auto done = [self = shared_from_this(), then = std::move(then)](auto read) mutable {
      self->step_.begin();
      if (read)
        return self->in_turn(
            [then = std::move(then), parts = *std::move(read)]() mutable { then(std::move(parts)); });
      // The grant was judged before, so this member is stopping.
      self->confirmation_ = Confirmation::failed;
      self->look();
    };
    parts_.read(std::move(planned.parts), bounds, call_->grant(), std::move(done));
  }

  void on_read(service::PartsRead read) {
    if (call_->is_gone()) return;
    const std::size_t bytes = counted_bytes_ + bytes_read(read);
    bool has_more = false;
    std::vector<service::PartFrom> awaited;
    for (std::size_t at = 0; at < from_.size(); ++at) {
      const service::PartRead& part = read.parts[at];
      // A part that was removed or trimmed meanwhile gets its error from the client's next request.
      has_more =
          has_more || part.fault == service::PartFault::unknown || part.fault == service::PartFault::dropped;
      if (part.fault != service::PartFault::none) continue;
      has_more = has_more || part.next < part.span.next;
      awaited.push_back({from_[at].part, part.next});
    }
    const bool has_enough = bytes >= static_cast<std::size_t>(std::max(request_.bytes_min, 0));
    is_due_ = is_due_ || has_enough || has_more || has_error_ || !logs_.leadership().is_here() ||
              call_->is_hurried() || FetchClock::now() >= until_;
    if (!is_due_) return wait(awaited, bytes);
    if (counted_bytes_ == 0) return answer(std::move(read));
    counted_bytes_ = 0;
    counted_upto_.clear();
    look();
  }

  // A fetch that waits holds no messages. It only counts them, and reads all of them again when there are enough.
  void wait(const std::vector<service::PartFrom>& awaited, std::size_t bytes) {
    counted_bytes_ = bytes;
    if (bytes > 0)
      for (const service::PartFrom& part : awaited) counted_upto_[part.part] = part.offset;
    place_ = waiting_.add(until_, shared_from_this(), logs_);
    wait_ = parts_.wait(awaited, call_->grant(), [weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->wake();
    });
  }

  // A part may end with a gap (LG13). Without a batch that leads over it, a consumer would never see that it is at the end.
  void pass_over_gaps(const service::PartsRead& read) {
    std::unordered_set<PartId> with_groups;
    for (const StoredGroup& group : read.groups) with_groups.insert(group.part);
    for (std::size_t at = 0; at < from_.size(); ++at) {
      const service::PartFrom& from = from_[at];
      const service::PartRead& part = read.parts[at];
      if (part.fault == service::PartFault::none && part.next > from.offset &&
          !with_groups.contains(from.part))
        readable_.at(from.part)->batches.all = {empty_batch(from.offset, part.next)};
    }
  }

  void answer(service::PartsRead read) {
    const Version version = call_->version();
    for (std::size_t at = 0; at < from_.size(); ++at) {
      FetchedPart& part = *readable_.at(from_[at].part);
      if (read.parts[at].fault == service::PartFault::none) tell(part, read.parts[at].span);
      // The consumer asks again until the damage is repaired (S6). Clients know error 56 from version 6 on.
      if (read.parts[at].fault == service::PartFault::unreadable)
        part.error = version.number >= 6 ? Code::kafka_storage_error : Code::not_leader_or_follower;
    }
    FetchTurns& turns = call_->client().fetch_turns;
    turns.on_response(from_, read);
    turns.waits_since = read.groups.empty() && !behind_.empty() ? std::optional(waits_since()) : std::nullopt;
    if (version.number >= first_version_with_empty_batches) pass_over_gaps(read);
    // What was read is sent even if the share has shrunk since. Plain messages grow when they become batches.
    Packing packing(version.number, bytes_max(bytes_read(read)));
    for (StoredGroup& group : read.groups) {
      FetchedPart& part = *readable_.at(group.part);
      // The messages before a damaged entry come first.
      part.error = Code::none;
      packing.add(std::move(group), part, waiting_.plain_batches);
    }
    const Cost cost = packing.cost() + Cost{.records = request_.logs.size() + parts_named_};
    // The parts stay where they are when their vectors are moved.
    auto pack = [packing = std::move(packing), version, lease = std::move(read.lease),
                 fields = FetchAnswer{Code::none, std::move(request_.logs)}]() mutable {
      packing.pack();
      Encoded encoded = encode(fields, version);
      keep_until_sent(encoded.body, std::move(lease));
      return encoded;
    };
    call_->service().workers().run(
        cost, std::move(pack), [call = call_](Encoded encoded) { call->send(std::move(encoded)); },
        call_->requester());
  }

  const CallPtr call_;
  FetchRequest request_;
  service::LogService& logs_;
  service::PartService& parts_;
  WaitingFetches& waiting_;
  const FetchClock::time_point began_ = FetchClock::now();
  const FetchClock::time_point until_;
  const StepName step_ = StepName::current();
  Confirmation confirmation_ = Confirmation::none;

  // These five are what look() has found.
  std::vector<service::PartFrom> from_;
  // The positions in `from_` of the partitions that have something to read.
  std::vector<std::size_t> behind_;
  std::unordered_map<PartId, FetchedPart*> readable_;
  std::size_t parts_named_ = 0;
  bool has_error_ = false;

  std::size_t counted_bytes_ = 0;
  std::unordered_map<PartId, Offset> counted_upto_;
  bool is_due_ = false;
  // These two are set while the fetch waits.
  std::optional<WaitingFetches::Queue::iterator> place_;
  std::shared_ptr<void> wait_;
};

WaitingFetches::Queue::iterator WaitingFetches::add(FetchClock::time_point until,
                                                    std::shared_ptr<Fetch> fetch, service::LogService& logs) {
  if (std::exchange(logs_, &logs) == nullptr) {
    leadership_watch_ = logs.watch_leadership([weak = weak_from_this()] {
      if (const auto self = weak.lock()) self->ring_at(FetchClock::now());
    });
  }
  ring_at(until);
  return queue_.emplace(until, std::move(fetch));
}

void WaitingFetches::ring_at(FetchClock::time_point time) {
  if (time >= rings_at_) return;
  rings_at_ = time;
  timer_.expires_at(time);
  timer_.async_wait([weak = weak_from_this()](std::error_code error) {
    const auto self = weak.lock();
    if (self && !error) self->on_timer();
  });
}

// When this member leads no more, all fetches are answered, so that their consumers go to the new leader.
void WaitingFetches::on_timer() {
  rings_at_ = FetchClock::time_point::max();
  const auto now = FetchClock::now();
  const bool leads = logs_->leadership().is_here();
  for (std::size_t cost = 0; !queue_.empty();) {
    const auto [until, fetch] = *queue_.begin();
    if (leads && until > now) return ring_at(until);
    if (cost >= woken_parts_at_once) return ring_at(now);
    cost += fetch->cost();
    fetch->wake();
  }
}

}  // namespace

void add_fetch(Calls& calls, const asio::any_io_executor& executor) {
  calls.add<FetchRequest>(
      {.key = 1, .name = "Fetch", .last = 13, .flexible_from = 12},
      [waiting = std::make_shared<WaitingFetches>(executor)](const CallPtr& call, FetchRequest request) {
        std::make_shared<Fetch>(call, std::move(request), *waiting)->start();
      });
}

}  // namespace bellwether::kafka
