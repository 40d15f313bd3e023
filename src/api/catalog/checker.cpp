#include "api/catalog/checker.hpp"

#include <asio/post.hpp>
#include <exception>
#include <utility>
#include <vector>

#include "api/catalog/probe.hpp"
#include "service/store_service.hpp"
#include "transport/coroutine.hpp"

namespace bellwether::catalog {
namespace {

using std::chrono::milliseconds;

constexpr milliseconds tick_every{200};
// Each removal reads and writes the store. The others have their turn at the next tick.
constexpr std::size_t removals_per_tick_max = 32;

}  // namespace

Checker::Checker(service::Service& service, asio::any_io_executor executor, transport::Reach reach)
    : service_(service),
      registry_(service),
      roll_call_(std::make_shared<RollCall>(service)),
      silent_checks_(std::make_shared<SilentChecks>(service)),
      timer_(std::move(executor)),
      duties_(std::make_shared<Duties>(reach)) {}

void Checker::start() {
  timer_.expires_after(tick_every);
  timer_.async_wait([weak = weak_from_this()](const std::error_code& error) {
    const auto self = weak.lock();
    if (error || !self) return;
    self->tick();
    self->start();
  });
}

void Checker::tick() {
  if (service_.store() == nullptr) return;
  name_.begin();
  follow();
  const auto now = Clock::now();
  roll_call_->tick(now);
  silent_checks_->tick(now);
  const bool is_beginning = !to_begin_.empty();
  std::size_t removals = 0;
  std::vector<RunPointer> waiting;
  for (const auto& [name, run] : runs_) {
    if (removals < removals_per_tick_max && remove_if_long_critical(*run, now)) ++removals;
    if (!run->is_running && run->due <= now) waiting.push_back(run);
  }
  for (const RunPointer& run : slots_.take(std::move(waiting))) {
    run->is_running = true;
    to_begin_.push_back(run);
  }
  if (!is_beginning) begin_next_probe();
}

void Checker::follow() {
  if (std::exchange(is_following_, true)) return;
  const Members members = members_of(service_);
  service_.store()->ask(
      service::StoreService::Freshness::present, service::own_work, access::Right::token,
      [duties = duties_, members](const state::Store& store) {
        return duties->size_of_update(store, members);
      },
      [duties = duties_, members](const state::Store& store) { return duties->update(store, members); },
      [weak = weak_from_this()](auto news) {
        const auto self = weak.lock();
        if (!self) return;
        self->is_following_ = false;
        if (news) self->take(*std::move(news));
      });
}

void Checker::take(Duties::News news) {
  const auto now = Clock::now();
  for (auto& [name, duty] : news) {
    if (!duty) {
      runs_.erase(name);
      continue;
    }
    RunPointer& run = runs_[name];
    if (!run || run->duty->check != duty->check) {
      run = std::make_shared<Run>();
      run->due = duty->first_after ? now + *duty->first_after : Clock::time_point::max();
    }
    if (duty->last.health != Health::critical) run->critical_since.reset();
    run->duty = std::move(duty);
  }
}

bool Checker::remove_if_long_critical(Run& run, Clock::time_point now) {
  const Duty& duty = *run.duty;
  if (duty.check->removes_after_ms == 0 || duty.last.health != Health::critical) return false;
  if (!run.critical_since) run.critical_since = now;
  if (now - *run.critical_since < milliseconds(duty.check->removes_after_ms)) return false;
  run.critical_since = now;
  service_.warn("service " + duty.place.id + " is deregistered: its check " + duty.check->id +
                " has been critical for longer than DeregisterCriticalServiceAfter");
  registry_.remove_at(duty.place, [](const auto&) {});
  return true;
}

// To open a socket takes its time, so the node's other work comes between two probes.
void Checker::begin_next_probe() {
  if (to_begin_.empty()) return;
  name_.begin();
  RunPointer run = std::move(to_begin_.front());
  to_begin_.pop_front();
  transport::start_coroutine(timer_.get_executor(), look(std::move(run)));
  if (to_begin_.empty()) return;
  asio::post(timer_.get_executor(), [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->begin_next_probe();
  });
}

asio::awaitable<void> Checker::look(RunPointer run) {
  const auto self = shared_from_this();
  name_.begin();
  const std::shared_ptr<const Duty> duty = run->duty;
  const auto began = Clock::now();
  Finding finding = co_await probe(*duty->check, duty->vantage, service_.workers());
  name_.begin();
  slots_.release(run->is_slow);
  run->is_slow = Clock::now() - began >= ProbeSlots::slow_from;
  run->is_running = false;
  run->due = Clock::now() + milliseconds(duty->check->every_ms);
  judge(*run, std::move(finding));
}

// The store is told of news only. What could not be written is still news after the next look.
void Checker::judge(Run& run, Finding finding) {
  const Duty& duty = *run.duty;
  const auto health = run.streak.add(*duty.check, duty.last, finding.health);
  if (!health) return;
  finding.health = *health;
  if (!is_news(duty.last, finding)) return;
  registry_.note(duty.place, duty.check, std::move(finding), [](const auto&) {});
}

}  // namespace bellwether::catalog
