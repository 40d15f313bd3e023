#include "node/timer_runner.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <string>
#include <utility>
#include <variant>

#include "base/random_name.hpp"
#include "base/step_name.hpp"
#include "node/report/log.hpp"
#include "protocol/timer_topics.hpp"
#include "timers/scheduler.hpp"

namespace bellwether::node {
namespace {

const StepName timers_step("timers");

}  // namespace

// Exactly one of these is pending at any time: the wait before look(), some reads, the worker, or a turn in the append queue.
class TimerRunner::TopicRun : public std::enable_shared_from_this<TopicRun> {
 public:
  TopicRun(TimerRunner& runner, const state::Topic& topic, Offset end)
      : runner_(runner),
        name_(topic.name),
        partition_(topic.partitions.front()),
        scheduler_(std::make_shared<timers::Scheduler>(partition_, end,
                                                       timers::SchedulerOptions{.seed = random_number()})),
        timer_(runner.io_) {}

  void look_after(std::chrono::milliseconds pause);
  void on_appended(StoredBatch batch) { scheduler_->on_appended(std::move(batch)); }
  std::optional<service::TimerStatus> status() const;
  void stop();

 private:
  using Clock = std::chrono::steady_clock;
  using Obstacle = service::TimerStatus::Obstacle;

  struct Reads {
    std::size_t awaited = 0;
    std::vector<timers::ReadResult> results;
    std::vector<Reservation> leases;
  };

  // Nothing announces that a disk has space again or that a clock has jumped, so a topic with timers looks this often.
  static constexpr std::chrono::milliseconds wait_max{250};
  // A topic without timers has nothing to do until it grows.
  static constexpr std::chrono::milliseconds idle_wait{60'000};
  // The timers that become due within this time share an entry, and the index reads new records as rarely.
  static constexpr std::chrono::milliseconds wait_min{2};

  template <typename Function>
  auto while_running(Function function) {
    return [weak = weak_from_this(), function = std::move(function)](auto&&... result) {
      const auto self = weak.lock();
      if (!self || !self->scheduler_) return;
      timers_step.begin();
      function(std::forward<decltype(result)>(result)...);
    };
  }

  service::TopicService& topics() const { return runner_.topics_; }
  const replication::Replica& replica() const { return runner_.engine_.replica(); }
  Obstacle obstacle_to_jobs() const;
  bool is_enabled_at_tail() const;
  void look();
  void follow_status();
  void wait(const service::PartitionBounds& bounds, std::optional<std::uint64_t> until_ms);
  void wake();
  void read(const std::vector<timers::Read>& wanted);
  void work(const std::shared_ptr<Reads>& reads);
  void fire_in_turn();
  void fire();

  TimerRunner& runner_;
  const std::string name_;
  const PartitionId partition_;
  // This is null once the run has stopped.
  std::shared_ptr<timers::Scheduler> scheduler_;
  asio::steady_timer timer_;
  Subscription growth_;
  bool is_waiting_ = false;
  bool is_unreadable_ = false;
  PauseHandle append_pause_;
  // The core's response may come while the scheduler works, and then waits here.
  std::optional<bool> has_fired_;
  Clock::time_point fires_again_at_;
  std::size_t counted_ = 0;
  std::uint64_t logged_invalid_ = 0;
  Clock::time_point warns_at_;
};

// Freeing the index would hold up the I/O thread. The worker has finished any earlier job of the scheduler by then.
void TimerRunner::TopicRun::stop() {
  runner_.count_pending(std::exchange(counted_, 0), 0);
  append_pause_.reset();
  runner_.thread_.put_aside(
      [scheduler = std::exchange(scheduler_, nullptr)]() mutable { return scheduler.reset(), true; },
      [](bool) {});
}

TimerRunner::TopicRun::Obstacle TimerRunner::TopicRun::obstacle_to_jobs() const {
  const state::Topic* target = replica().tail_state().logs().find(target_of_timers(name_));
  if (target == nullptr) return Obstacle::missing_topic;
  const bool is_full = replica().lacks_room_for_messages() || replica().refuses_share_of(target->id);
  return is_full ? Obstacle::full_disk : Obstacle::none;
}

bool TimerRunner::TopicRun::is_enabled_at_tail() const {
  const state::Topic* topic = replica().tail_state().logs().find(name_);
  return topic != nullptr && topic->partitions.front() == partition_ && enables_timers(topic->configs);
}

std::optional<service::TimerStatus> TimerRunner::TopicRun::status() const {
  const timers::Scheduler::Status& known = scheduler_->status();
  if (!known.is_loaded && !is_unreadable_) return std::nullopt;
  const std::uint64_t now_ms = replica().reached_ms();
  service::TimerStatus status{name_, known.pending,
                              now_ms - std::min(now_ms, known.earliest_ms.value_or(now_ms)),
                              is_unreadable_ ? Obstacle::unreadable : obstacle_to_jobs()};
  const state::Partition* partition = topics().logs().find(partition_);
  if (status.obstacle == Obstacle::none && partition != nullptr && partition->held_from)
    status.obstacle = Obstacle::open_transaction;
  return status;
}

void TimerRunner::TopicRun::look_after(std::chrono::milliseconds pause) {
  timer_.expires_after(pause);
  timer_.async_wait(while_running([this](const std::error_code& error) {
    if (error) return;
    is_waiting_ = false;
    growth_.reset();
    // The step advances the core's clock, and may end this leadership.
    runner_.engine_.step();
    if (scheduler_) look();
  }));
}

void TimerRunner::TopicRun::look() {
  using Action = timers::Scheduler::Plan::Action;
  const auto bounds = topics().span(partition_, service::own_work);
  if (!bounds || runner_.engine_.is_stopped()) return;
  if (const auto is_decided = std::exchange(has_fired_, std::nullopt)) scheduler_->on_fired(*is_decided);
  const bool may_fire = replica().is_established() && Clock::now() >= fires_again_at_ &&
                        obstacle_to_jobs() == Obstacle::none && is_enabled_at_tail();
  const auto plan = scheduler_->plan(
      {bounds->first, bounds->last_stable_offset(), bounds->end_offset, replica().reached_ms(), may_fire});
  if (!scheduler_->has_due_timers()) append_pause_.reset();
  follow_status();
  if (plan.action == Action::work) return read(plan.reads);
  plan.action == Action::fire ? fire_in_turn() : wait(*bounds, plan.until_ms);
}

void TimerRunner::TopicRun::follow_status() {
  const timers::Scheduler::Status& status = scheduler_->status();
  runner_.count_pending(std::exchange(counted_, status.pending), status.pending);
  if (status.invalid == logged_invalid_ || !status.is_loaded || Clock::now() < warns_at_) return;
  warns_at_ = Clock::now() + std::chrono::minutes(1);
  log::warn("records of " + name_ + " that are no valid timers, and will never fire: " +
            std::to_string(status.invalid - std::exchange(logged_invalid_, status.invalid)) +
            ", the last at offset " + std::to_string(status.last_invalid));
}

void TimerRunner::TopicRun::wait(const service::PartitionBounds& bounds,
                                 std::optional<std::uint64_t> until_ms) {
  const std::uint64_t now_ms = replica().reached_ms();
  const std::chrono::milliseconds left(until_ms ? static_cast<std::int64_t>(*until_ms - now_ms)
                                                : wait_max.count());
  look_after(scheduler_->status().pending == 0 ? idle_wait : std::clamp(left, wait_min, wait_max));
  is_waiting_ = true;
  growth_ = topics().wait(
      {{.partition = partition_, .offset = bounds.end_offset, .isolation = service::Isolation::uncommitted}},
      service::own_work, while_running([this] { wake(); }));
}

// A wait that has already expired cannot be cancelled, and its handler will look soon enough.
void TimerRunner::TopicRun::wake() {
  if (!std::exchange(is_waiting_, false) || timer_.cancel() == 0) return;
  look_after(scheduler_->has_due_timers() ? std::chrono::milliseconds(0) : wait_min);
}

void TimerRunner::TopicRun::read(const std::vector<timers::Read>& wanted) {
  const auto reads = std::make_shared<Reads>();
  reads->awaited = wanted.size();
  if (wanted.empty()) return work(reads);
  for (const timers::Read& one : wanted) {
    auto on_read = [this, reads, from = one.offset](service::Reply<service::ReadResult> result) {
      const service::PartitionResult* partition = result ? &result->partitions.front() : nullptr;
      is_unreadable_ = partition != nullptr && partition->error == service::ReadError::unreadable;
      if (partition != nullptr && partition->error == service::ReadError::none && partition->next > from) {
        reads->results.push_back({from, partition->next, std::move(result->batches)});
        reads->leases.push_back(std::move(result->lease));
      }
      if (--reads->awaited > 0) return;
      reads->results.empty() ? look_after(wait_max) : work(reads);
    };
    // The earlier reads keep their memory until all are done, so the later ones must not wait for any (LG14).
    topics().read({{.partition = partition_, .offset = one.offset, .bytes_max = one.bytes_max}},
                  {.bytes_max = one.bytes_max, .is_follow_up = &one != &wanted.front()}, service::own_work,
                  while_running(std::move(on_read)));
  }
}

void TimerRunner::TopicRun::work(const std::shared_ptr<Reads>& reads) {
  scheduler_->prepare(std::move(reads->results));
  // The job gives up its reference on the worker, so that the index is never freed on the I/O thread.
  runner_.thread_.put_aside(
      [scheduler = scheduler_]() mutable { return std::exchange(scheduler, nullptr)->work(), true; },
      while_running([this, reads](bool) {
        reads->leases.clear();
        look();
      }));
}

void TimerRunner::TopicRun::fire_in_turn() {
  constexpr std::size_t bytes = timers::SchedulerOptions{}.entry_bytes;
  if (append_pause_ || topics().has_capacity_for(bytes)) return fire();
  topics().wait_for_capacity(bytes, while_running([this] { fire(); }),
                             [weak = weak_from_this()] { return weak.expired(); });
}

// The first step shows the open entry to the scheduler. If the scheduler then has to hash a large batch, other appends wait
// for that, since a steady stream of such batches would otherwise keep all timers from firing.
void TimerRunner::TopicRun::fire() {
  Engine& engine = runner_.engine_;
  engine.step()->seal();
  const auto step = engine.step();
  if (!scheduler_) return;
  const bool leads = replica().is_established() && replica().promised() == runner_.ballot_;
  auto firing = leads ? scheduler_->fire(replica().tail_state().logs(),
                                         std::max(replica().stamp_ms(), replica().reached_ms()))
                      : std::nullopt;
  append_pause_ = leads && scheduler_->has_due_timers() ? engine.pause_appends() : nullptr;
  asio::post(runner_.io_, while_running([this] { look(); }));
  if (!firing) return;
  Asker asker;
  asker.callback = while_running([this](const replication::Answer& answer) {
    has_fired_ = std::holds_alternative<replication::AdminDone>(answer);
    if (!*has_fired_) fires_again_at_ = Clock::now() + wait_max;
    wake();
  });
  engine.fire(std::move(asker), *std::move(firing));
}

// ---- all topics

void TimerRunner::on_appended(const Entry& entry) {
  const auto* batch = runs_.empty() ? nullptr : std::get_if<Batch>(&entry.content);
  if (batch == nullptr || batch->step) return;
  auto chunk = entry.encoded.begin();
  std::size_t position = messages_position(*batch);
  for (const Group& group : batch->groups) {
    for (; chunk != entry.encoded.end() && position >= chunk->size(); ++chunk) position -= chunk->size();
    const auto run = runs_.find(group.part);
    // A leader never splits a batch between two chunks. If it did, the batch would count as unknown (TM6).
    if (run != runs_.end() && chunk != entry.encoded.end() && position + group.bytes <= chunk->size()) {
      StoredBatch stored = stored_group_of(group, group.offset, 0, entry);
      stored.bytes = chunk->slice(position, group.bytes);
      run->second->on_appended(std::move(stored));
    }
    position += group.bytes;
  }
}

void TimerRunner::on_decided(const Entry& entry) {
  if (!ballot_) return;
  if (const auto* change = std::get_if<SetLog>(&entry.content)) {
    if (const state::Topic* topic = topics_.logs().find(change->name)) follow_topic(*topic);
  } else if (std::holds_alternative<RemoveLog>(entry.content)) {
    for (auto run = runs_.begin(); run != runs_.end();) {
      const PartitionId partition = (run++)->first;
      if (topics_.logs().find(partition) == nullptr) stop(partition);
    }
  }
}

// A leader begins once its first entry is decided, because committed reads then show all that former leaders have left.
void TimerRunner::on_step() {
  const replication::Replica& replica = engine_.replica();
  const bool leads = replica.role() == replication::Role::leader;
  if (ballot_ && (!leads || replica.promised() != *ballot_)) {
    ballot_.reset();
    while (!runs_.empty()) stop(runs_.begin()->first);
  }
  if (ballot_ || !leads || replica.ballot_at(replica.decided()) != replica.promised()) return;
  ballot_ = replica.promised();
  for (const auto& [name, topic] : topics_.logs().all()) follow_topic(topic);
}

void TimerRunner::follow_topic(const state::Topic& topic) {
  const PartitionId partition = topic.partitions.front();
  if (!is_timer_topic(topic.name, topic.configs)) return stop(partition);
  const state::Partition* at_tail = engine_.replica().tail_state().logs().find(partition);
  if (at_tail == nullptr || runs_.contains(partition)) return;
  const auto run = std::make_shared<TopicRun>(*this, topic, at_tail->next);
  runs_.emplace(partition, run);
  run->look_after({});
}

void TimerRunner::stop(PartitionId partition) {
  if (const auto run = runs_.extract(partition)) run.mapped()->stop();
}

void TimerRunner::count_pending(std::size_t before, std::size_t now) {
  pending_ = pending_ - before + now;
  engine_.refuse_new_timers(pending_ >= pending_timers_max);
}

std::vector<service::TimerStatus> TimerRunner::status() const {
  std::vector<service::TimerStatus> all;
  for (const auto& [partition, run] : runs_) {
    if (auto status = run->status()) all.push_back(*std::move(status));
  }
  std::ranges::sort(all, {}, &service::TimerStatus::topic);
  return all;
}

}  // namespace bellwether::node
