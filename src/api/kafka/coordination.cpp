#include "api/kafka/coordination.hpp"

#include <asio/post.hpp>
#include <utility>
#include <variant>

#include "api/kafka/member_ids.hpp"
#include "base/printable.hpp"
#include "base/random_name.hpp"
#include "service/log_service.hpp"
#include "service/store_service.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::chrono::milliseconds coordinator_tick{200};
constexpr std::chrono::milliseconds coordinator_turn{1};

template <typename Done>
void ask_for_readers(service::StoreService& store, service::StoreService::Freshness freshness, Done done) {
  store.ask(
      freshness, service::own_work, access::Right::token, &service::StoreService::glance,
      [](const state::Store& seen) { return seen.readers(); }, std::move(done));
}

}  // namespace

Coordination::Coordination(service::Service& service, const asio::any_io_executor& executor,
                           std::chrono::milliseconds initial_rebalance_delay)
    : service_(service), initial_rebalance_delay_(initial_rebalance_delay), timer_(executor) {}

void Coordination::start() {
  membership_ = service_.when_member([this] {
    if (service_.logs() == nullptr) return;
    leadership_ = service_.logs()->watch_leadership([this] { follow_leadership(); });
    follow_leadership();
  });
}

void Coordination::stop() {
  is_stopped_ = true;
  membership_.reset();
  leadership_.reset();
  resign();
  while (work()) {
  }
}

// Returns -1 unless this member leads a cluster that may have groups.
std::int32_t Coordination::own_epoch() const {
  const service::LogService* logs = is_stopped_ || service_.store() == nullptr ? nullptr : service_.logs();
  return logs != nullptr && logs->leadership().is_here() ? logs->leadership().epoch : -1;
}

// A glance at the present store is answered at once.
state::Readers Coordination::readers() const {
  state::Readers present;
  ask_for_readers(*service_.store(), service::StoreService::Freshness::present,
                  [&present](tl::expected<state::Readers, ErrorAnswer> seen) { present = *std::move(seen); });
  return present;
}

// ---- the beginning and the end of a leadership

void Coordination::follow_leadership() {
  const std::int32_t epoch = own_epoch();
  if (coordinator_ && std::cmp_not_equal(coordinator_->epoch(), epoch)) resign();
  if (!coordinator_ && epoch >= 0 && !is_loading_) load();
  if (!waiting_.empty() || !resigned_.empty()) go_on_soon();
}

// A new leader's store may lack what its predecessor has stored last. Once a read of the latest store has succeeded, it has all.
void Coordination::load() {
  is_loading_ = true;
  auto begin = [weak = weak_from_this(), epoch = own_epoch()](const auto& latest) {
    const auto self = weak.lock();
    if (!self || self->is_stopped_) return;
    self->is_loading_ = false;
    if (latest && self->own_epoch() == epoch) self->begin_to_coordinate(static_cast<std::uint32_t>(epoch));
    self->tick_soon();
    self->go_on_soon();
  };
  ask_for_readers(*service_.store(), service::StoreService::Freshness::latest, std::move(begin));
}

void Coordination::begin_to_coordinate(std::uint32_t epoch) {
  auto make_id = [this, epoch] { return member_id_ending(epoch, ++member_ids_made_, random_name()); };
  auto count_partitions = [this](std::string_view topic) {
    const state::NamedLog* log = service_.logs()->logs().find(topic);
    return log == nullptr ? 0 : log->parts.size();
  };
  coordinator_ = std::make_shared<Coordinator>(epoch, std::move(make_id), initial_rebalance_delay_.count(),
                                               std::move(count_partitions));
  advanced_ = Clock::now();
  take_up_groups();
}

// The first round through the stored groups does not wait for ticks, or a short leadership would never reach the last ones.
void Coordination::take_up_groups() {
  later([this](Coordinator* coordinator, const state::Readers& stored) {
    if (coordinator != nullptr && !coordinator->look_for_groups(stored)) take_up_groups();
  });
}

void Coordination::resign() {
  timer_.cancel();
  if (!coordinator_) return;
  coordinator_->resign();
  resigned_.push_back(std::exchange(coordinator_, nullptr));
}

// ---- time

void Coordination::tick_soon() {
  timer_.expires_after(coordinator_tick);
  timer_.async_wait([weak = weak_from_this()](const std::error_code& error) {
    const auto self = weak.lock();
    if (self && !error && !self->is_stopped_) self->tick();
  });
}

// Members could not reach a leader that had no majority, so only time counts at whose end a majority has confirmed it (SE2).
void Coordination::tick() {
  step_.begin();
  follow_leadership();
  if (!coordinator_) return;
  coordinator_->look_for_groups(readers());
  if (!coordinator_->has_groups()) {
    // This time must not count for the next group, whose first rebalance would end too early.
    advanced_ = Clock::now();
    return tick_soon();
  }
  service_.logs()->confirm(
      [weak = weak_from_this(), asked = std::weak_ptr(coordinator_)](const Packet& answer) {
        const auto self = weak.lock();
        if (!self || !self->coordinator_ || self->coordinator_ != asked.lock()) return;
        if (std::holds_alternative<Done>(answer)) {
          const auto elapsed = std::chrono::floor<std::chrono::milliseconds>(Clock::now() - self->advanced_);
          self->advanced_ += elapsed;
          self->coordinator_->advance(static_cast<std::uint64_t>(elapsed.count()));
        } else {
          self->resign();
        }
        self->tick_soon();
        self->go_on_soon();
      });
}

// ---- work

void Coordination::with(Use use) {
  follow_leadership();
  if (is_loading_ && own_epoch() >= 0) return waiting_.push_back(std::move(use));
  const auto began = Clock::now();
  use(coordinator_.get(), coordinator_ ? readers() : state::Readers());
  if (!goes_on_soon_) go_on(began);
}

void Coordination::later(Use use) {
  if (is_stopped_) return;
  waiting_.push_back(std::move(use));
  go_on_soon();
}

void Coordination::go_on(Clock::time_point began) {
  if (std::exchange(is_working_, true)) return;
  bool has_more = true;
  while (has_more && Clock::now() < began + coordinator_turn) has_more = work();
  is_working_ = false;
  if (has_more) go_on_soon();
}

void Coordination::go_on_soon() {
  if (is_stopped_ || std::exchange(goes_on_soon_, true)) return;
  asio::post(timer_.get_executor(), [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || self->is_stopped_) return;
    self->goes_on_soon_ = false;
    self->step_.begin();
    self->go_on(Clock::now());
  });
}

// Does one piece of work, and returns false if there was none. A piece may begin another call, and that may end the leadership.
bool Coordination::work() {
  if (!resigned_.empty()) {
    if (const auto first = resigned_.front(); !first->work()) resigned_.pop_front();
    return true;
  }
  if (const auto coordinator = coordinator_) {
    if (const auto write = coordinator->take_write()) return store(*write), true;
    if (coordinator->work()) return true;
  }
  if (waiting_.empty() || (is_loading_ && own_epoch() >= 0)) return false;
  const Use use = std::move(waiting_.front());
  waiting_.pop_front();
  use(coordinator_.get(), coordinator_ ? readers() : state::Readers());
  return true;
}

void Coordination::store(const Coordinator::Write& write) {
  auto done = [weak = weak_from_this(), writer = std::weak_ptr(coordinator_),
               group = write.group](const tl::expected<Outcome, ErrorAnswer>& outcome) {
    const auto self = weak.lock();
    if (!self || !self->coordinator_ || self->coordinator_ != writer.lock()) return;
    const bool is_stored = outcome && outcome->failures.empty();
    std::string trouble = outcome ? "" : outcome.error().message;
    if (outcome && !is_stored && outcome->failures.front().why == FailedOperation::Why::readers_full)
      trouble = "groups with members take all the room that readers have (docs/limits.md)";
    // Clients hear no reason, and try again at once.
    if (!trouble.empty() && trouble != self->trouble_)
      self->service_.warn("the group " + printable(group) + " cannot store its rebalance: " + trouble);
    self->trouble_ = std::move(trouble);
    self->coordinator_->on_written(group, is_stored);
    self->go_on_soon();
  };
  service_.store()->run(write.command(), service::own_work, std::move(done));
}

}  // namespace bellwether::kafka
