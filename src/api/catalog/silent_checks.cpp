#include "api/catalog/silent_checks.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "api/catalog/members.hpp"
#include "base/parse_integer.hpp"
#include "base/random_name.hpp"
#include "protocol/catalog_names.hpp"
#include "protocol/command.hpp"
#include "service/store_service.hpp"

namespace bellwether::catalog {
namespace {

// An election restarts a TTL of at most this length.
constexpr std::uint64_t restarted_ttl_ms_max = 30'000;
// A session lives for 1.25 times its TTL (SE6). So a new leader leaves each check at least 25 s, in which a client can
// retry the report that failed during the election.
constexpr std::uint64_t shortened_ttl_ms_min = 20'000;
// A report that has read the store before its session was replaced renews the former session within this time.
constexpr std::uint64_t report_in_flight_ms = 3'000;
constexpr std::uint64_t visits_apart_ms_min = 500;
constexpr std::size_t visits_per_tick_max = 128;
constexpr std::size_t new_sessions_per_tick_max = 1'000;

// A shortened session has the TTL of its check as a text. Other sessions of checks have no such text.
std::uint64_t check_ttl_of(const Session& session) {
  return parse_integer<std::uint64_t>(session.ttl).value_or(session.ttl_ms);
}

// Returns the time left below which the session is replaced, or 0 if it never is.
std::uint64_t replaced_below_ms(const Session& session) {
  const std::uint64_t check_ms = check_ttl_of(session);
  if (session.name != check_session_name || check_ms <= restarted_ttl_ms_max) return 0;
  // A replacement has to gain a tenth of the check's TTL.
  const std::uint64_t lifetime_ms = session.ttl_ms + session.ttl_ms / 4;
  if (lifetime_ms < shortened_ttl_ms_min + shortened_ttl_ms_min / 4 + check_ms / 10) return 0;
  // After half of the TTL, three quarters are left. The leader never reports more than the session's own TTL.
  return std::min({check_ms - check_ms / 4, lifetime_ms - check_ms / 10, session.ttl_ms});
}

// Returns null if the session holds no report.
const KeyRecord* report_held_by(const state::Store& store, const SessionId& session) {
  const KeyRecord* report = nullptr;
  store.sessions().visit_held_while(session, [&](const std::string& key) {
    report = store.keys().present(key);
    return false;
  });
  return report;
}

}  // namespace

void SilentChecks::tick(Clock::time_point now) {
  now_ = now;
  const bool leads = members_of(service_).leads;
  // An ended session stays listed until its visit, which may be months ahead. So a long list is made anew.
  if (!leads ||
      visits_.size() > new_sessions_per_tick_max + 4 * service_.store()->snapshot().sessions().size()) {
    visits_ = {};
    known_upto_ = 0;
    pass_at_.reset();
  }
  if (!leads) return;
  find_new_sessions();
  for (std::size_t left = visits_per_tick_max; left > 0 && !visits_.empty() && visits_.top().due <= now;
       --left) {
    const Visit visit = visits_.top();
    visits_.pop();
    ask(visit);
  }
}

void SilentChecks::find_new_sessions() {
  const state::Store store = service_.store()->snapshot();
  if (!pass_at_) pass_end_ = store.sessions().opened();
  // Leases sort before this id.
  const SessionId first = pass_at_.value_or(SessionId{1, 0});
  std::size_t left = new_sessions_per_tick_max;
  const bool is_over = store.sessions().visit_opened_after(known_upto_, first, [&](const Session& session) {
    pass_at_ = session.id;
    if (left-- == 0) return false;
    if (session.number <= pass_end_ && replaced_below_ms(session) > 0)
      visit_in(visits_apart_ms_min, {.due = {}, .session = session.id});
    return true;
  });
  if (!is_over) return;
  pass_at_.reset();
  known_upto_ = pass_end_;
}

void SilentChecks::ask(const Visit& visit) {
  auto on_reply = [weak = weak_from_this(), visit](const auto& left_ms) {
    const auto self = weak.lock();
    if (!self) return;
    if (!left_ms) return self->visit_in(visits_apart_ms_min, visit);
    if (!*left_ms) return;
    visit.successor == no_session ? self->on_time_left(visit.session, **left_ms)
                                  : self->retire(visit, **left_ms);
  };
  service_.store()->ask_time_left(visit.session, service::own_work, std::move(on_reply));
}

void SilentChecks::on_time_left(const SessionId& id, std::uint64_t left_ms) {
  const state::Store store = service_.store()->snapshot();
  const Session* session = store.sessions().find(id);
  if (session == nullptr) return;
  const std::uint64_t below_ms = replaced_below_ms(*session);
  // A check that is about to fail must not gain time.
  if (left_ms < below_ms && left_ms > shortened_ttl_ms_min && report_held_by(store, id) != nullptr)
    return replace(*session, left_ms);
  const std::uint64_t until_due_ms = left_ms - std::min(left_ms, below_ms);
  visit_in(std::max({until_due_ms, session->ttl_ms / 100, visits_apart_ms_min}), {.due = {}, .session = id});
}

void SilentChecks::replace(const Session& session, std::uint64_t left_ms) {
  Session shorter = session;
  shorter.id = session_id_of(random_number(), random_number());
  shorter.ttl = std::to_string(check_ttl_of(session));
  shorter.ttl_ms = std::max(left_ms - left_ms / 5, shortened_ttl_ms_min);
  shorter.created = shorter.number = 0;
  const Visit replaced{.due = {}, .session = session.id, .successor = shorter.id, .left_ms = left_ms};
  auto on_opened = [weak = weak_from_this(), replaced](const auto&) {
    if (const auto self = weak.lock()) self->hand_over(replaced.session, replaced.successor, replaced);
  };
  service_.store()->run(command::Open{std::move(shorter)}, service::own_work, std::move(on_opened));
}

// A report that has renewed the replaced session was acknowledged, so that session gets its record back.
void SilentChecks::retire(const Visit& visit, std::uint64_t left_ms) {
  const state::Store store = service_.store()->snapshot();
  if (report_held_by(store, visit.session) != nullptr) {
    if (report_held_by(store, visit.successor) == nullptr) end(visit.successor);
    return visit_in(visits_apart_ms_min, {.due = {}, .session = visit.session});
  }
  if (left_ms <= visit.left_ms || report_held_by(store, visit.successor) == nullptr)
    return end(visit.session);
  hand_over(visit.successor, visit.session, visit);
}

// The condition keeps a report that was written in the meantime. A transaction without a response may still have run, so
// the outcome is ignored, and the next visit looks at the store.
void SilentChecks::hand_over(const SessionId& from, const SessionId& to, const Visit& next) {
  const state::Store store = service_.store()->snapshot();
  const KeyRecord* report = report_held_by(store, from);
  if (report == nullptr) return visit_in(report_in_flight_ms, next);
  const command::Transaction transaction{{command::Check{report->key, report->modified},
                                          command::Delete{one_key(report->key)},
                                          command::Acquire{report->key, report->value, report->flags, to}}};
  service_.store()->run(transaction, service::own_work, [weak = weak_from_this(), next](const auto&) {
    if (const auto self = weak.lock()) self->visit_in(report_in_flight_ms, next);
  });
}

// If this fails, the session expires by itself.
void SilentChecks::end(const SessionId& session) {
  service_.store()->run(command::End{session}, service::own_work, [](const auto&) {});
}

void SilentChecks::visit_in(std::uint64_t delay_ms, Visit visit) {
  visit.due = now_ + std::chrono::milliseconds(delay_ms);
  visits_.push(visit);
}

}  // namespace bellwether::catalog
