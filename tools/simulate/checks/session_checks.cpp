#include "checks/session_checks.hpp"

#include <algorithm>
#include <span>
#include <string>
#include <variant>

#include "checks/failing.hpp"

namespace bellwether::simulation {

using replication::AppendRecord;
using replication::Output;
using replication::Refused;
using replication::RenewDone;
using replication::RequestId;

namespace {

std::vector<command::Command> commands_in(const CommandGroup& group, std::span<const std::byte> bytes) {
  auto commands = command::read(bytes.first(group.bytes), group.count);
  if (!commands) throw Violation("KV3: an entry has commands that nobody can read");
  return *std::move(commands);
}

template <typename Visit>
void visit_commands(const Entry& entry, const Visit& visit) {
  const auto* commands = std::get_if<Commands>(&entry.content);
  if (commands == nullptr) return;
  const Bytes all = commands_of(entry);
  std::span<const std::byte> bytes = all.span();
  for (const CommandGroup& group : commands->groups) {
    for (const command::Command& one : commands_in(group, bytes)) visit(one);
    bytes = bytes.subspan(group.bytes);
  }
}

std::string ms(Ticks time) { return std::to_string(time) + " ms"; }

struct Locks {  // all that a store knows of sessions
  std::vector<Session> sessions;
  std::vector<std::pair<std::string, Revision>> delays;
  std::vector<std::pair<std::string, SessionId>> holders;
  friend bool operator==(const Locks&, const Locks&) = default;
};

Locks locks_of(const state::Store& store) {
  Locks locks;
  store.sessions().visit_opened_after(0, [&](const Session& one) { locks.sessions.push_back(one); });
  store.sessions().visit_delayed_after(
      0, [&](const state::LockDelay& one) { locks.delays.emplace_back(one.key, one.since); });
  store.keys().visit_present({}, [&](const KeyRecordPtr& record) {
    if (record->holder != no_session) locks.holders.emplace_back(record->key, record->holder);
    if (record->lease != no_lease) locks.holders.emplace_back(record->key, session_of(record->lease));
    return true;
  });
  return locks;
}

}  // namespace

void SessionChecks::after_step(const Machine& machine, const Output& output, Ticks now) {
  count_service(machine, now);
  look_at_records(machine, output, now);
  while (applied_ < history_.last()) {
    ++applied_;
    apply(applied_, history_.entry(applied_));
  }
  compare(machine);
  check_answers(machine, output);
}

// ---- what a leader ends

void SessionChecks::count_service(const Machine& machine, Ticks now) {
  Service& service = services_[machine.id];
  if (!machine.leads) {
    service = {};
    return;
  }
  if (service.ballot != *machine.leads || service.incarnation != machine.incarnation)
    service = {.incarnation = machine.incarnation, .ballot = *machine.leads, .last_step = now, .heard = {}};
  const auto round = static_cast<Ticks>(static_cast<double>(heartbeat) * machine.rate);
  if (service.serves) service.served += std::min(now - service.last_step, round);
  service.last_step = now;
  const auto& replica = *machine.replica;
  service.serves = !replica.is_suspended() && !replica.is_handing_over() &&
                   replica.ballot_at(replica.decided()) == *machine.leads;
}

void SessionChecks::look_at_records(const Machine& machine, const Output& output, Ticks now) {
  for (const auto& [number, record] : output.records) {
    const auto* append = std::get_if<AppendRecord>(&record);
    if (append == nullptr) continue;
    Index index = append->first;
    for (const EntryPtr& entry : append->entries) {
      if (std::holds_alternative<Commands>(entry->content))
        placed_.emplace(std::pair{index, entry->ballot}, now);
      ++index;
      const bool is_own = machine.leads && entry->ballot == *machine.leads;
      visit_commands(*entry, [&](const command::Command& one) {
        if (const auto* open = std::get_if<command::Open>(&one)) {
          opened_.emplace(open->session.id, open->session);
          if (is_own) services_[machine.id].heard[open->session.id] = services_[machine.id].served;
        }
        if (const auto* end = std::get_if<command::End>(&one); end != nullptr && is_own)
          look_at_own_end(machine, end->session);
      });
    }
  }
}

void SessionChecks::look_at_own_end(const Machine& machine, const SessionId& session) {
  const auto opened = opened_.find(session);
  if (destroyed_.contains(session) || opened == opened_.end()) return;
  const Service& service = services_[machine.id];
  const auto heard = service.heard.find(session);
  const Ticks unheard = service.served - (heard == service.heard.end() ? 0 : heard->second);
  if (opened->second.ttl_ms == 0) fail(machine, "SE6: ends a session that has no TTL");
  if (unheard < opened->second.ttl_ms)
    fail(machine, "no unjust end: it served for " + ms(unheard) + " since the last renewal of a session of " +
                      ms(opened->second.ttl_ms));
}

// ---- what the decided commands do

void SessionChecks::apply(Index index, const Entry& entry) {
  const auto* commands = std::get_if<Commands>(&entry.content);
  level_ = std::max(level_, level_raised_by(entry.content));
  if (std::holds_alternative<ResetCluster>(entry.content) && level_ >= state::store_level)
    store_.pass_over_lost_revisions(std::get<ResetCluster>(entry.content));
  check_fenced(index, entry);
  if (commands == nullptr) return;
  const auto placed = placed_.find({index, entry.ballot});
  run(index, *commands, commands_of(entry), placed == placed_.end() ? 0 : placed->second);
  ++changes_;
}

void SessionChecks::run(Index index, const Commands& commands, const Bytes& bytes, Ticks placed) {
  std::span<const std::byte> rest = bytes.span();
  for (const CommandGroup& group : commands.groups) {
    const Revision before = store_.revision();
    store_.run(index, Commands{{group}}, rest.first(group.bytes));
    follow(index, commands_in(group, rest), before, placed);
    rest = rest.subspan(group.bytes);
  }
}

void SessionChecks::follow(Index index, const std::vector<command::Command>& commands, Revision before,
                           Ticks placed) {
  SessionId ended;
  for (const command::Command& one : commands) {
    if (const auto* open = std::get_if<command::Open>(&one)) {
      opened_.emplace(open->session.id, open->session);
      alive_.insert(open->session.id);
    }
    if (const auto* end = std::get_if<command::End>(&one); end != nullptr && alive_.contains(end->session))
      ended = end->session;
  }
  store_.history().visit_after(before, [&](const state::Event& event) {
    follow_holder(index, event, ended, placed);
    return true;
  });
  if (is_lease(ended) && commands.size() == 1 && store_.revision() > before + 1)
    throw Violation("SE7: the keys of a lease are deleted in several revisions" + at(index));
  if (ended != no_session) end(ended, placed);
}

void SessionChecks::follow_holder(Index index, const state::Event& event, const SessionId& ended,
                                  Ticks placed) {
  const std::string& key = event.after->key;
  if (event.after->lease != no_lease && !alive_.contains(session_of(event.after->lease)))
    throw Violation("SE7: '" + key + "' is attached to a lease that is not alive" + at(index));
  const SessionId before = holder_of(key);
  const SessionId after = event.after->is_deleted() ? no_session : event.after->holder;
  if (before == after) return;
  const auto refuse = [&](const std::string& what) { throw Violation(what + " '" + key + "'" + at(index)); };
  if (ended != no_session && before != ended && !is_lease(ended))
    refuse("one holder: the end of another session changes who holds");
  if (after != no_session) {
    if (before != no_session) refuse("one holder: a session takes from another one");
    if (!alive_.contains(after)) refuse("one holder: a session that is not alive acquires");
    const auto delay = delays_.find(key);
    if (delay != delays_.end() && placed > 0 && placed < delay->second.since + delay->second.length)
      refuse("delay is kept: " + ms(placed - delay->second.since) + " of " + ms(delay->second.length) +
             " after the end of its holder a session acquires");
  }
  holders_[key].emplace_back(index, after);
  if (ended != no_session) begin_delay(key, ended, placed);
}

void SessionChecks::begin_delay(const std::string& key, const SessionId& ended, Ticks placed) {
  delays_[key] = {.since = placed, .length = opened_.at(ended).lock_delay_ms};
}

void SessionChecks::end(const SessionId& session, Ticks placed) {
  for (const auto& [key, holders] : holders_) {
    if (holders.back().second == session)
      throw Violation("one holder: a session that has ended holds '" + key + "'");
  }
  store_.keys().visit_present({}, [&](const KeyRecordPtr& record) {
    if (is_lease(session) && session_of(record->lease) == session)
      throw Violation("SE7: '" + record->key + "' outlives its lease");
    return true;
  });
  alive_.erase(session);
  ended_.emplace(session, placed);
  if (const auto relied = relied_on_.find(session); relied != relied_on_.end())
    on_alive(session, relied->second);
}

void SessionChecks::check_fenced(Index index, const Entry& entry) const {
  for (const Tag tag : tags_of(entry)) {
    const auto fenced = fenced_.find(tag);
    if (fenced != fenced_.end() && holder_of(fenced->second.key) != fenced->second.session)
      throw Violation("fenced: a message stands where its lock is not held" + at(index));
  }
}

// `one history`, for snapshots and checkpoints too.
void SessionChecks::compare(const Machine& machine) {
  if (machine.replica->ran() != applied_) return;
  Seen& seen = compared_[machine.id];
  if (seen.incarnation == machine.incarnation && seen.changes == changes_) return;
  seen = {machine.incarnation, changes_};
  if (!(locks_of(machine.replica->store()) == locks_of(store_)))
    fail(machine, "one history: other sessions, locks or lock delays" + at(applied_));
}

// ---- clients

void SessionChecks::on_renewal(const Machine& machine, RequestId request, const SessionId& session) {
  renewals_[request] = session;
  Service& service = services_[machine.id];
  if (machine.replica->is_established()) service.heard[session] = service.served;
}

void SessionChecks::on_fenced_append(RequestId request, Tag tag, const HeldLock& lock) {
  fenced_[tag] = lock;
  asked_with_lock_[request] = {lock, applied_};
}

void SessionChecks::on_alive(const SessionId& session, Ticks until) {
  Ticks& relied = relied_on_[session];
  relied = std::max(relied, until);
  const auto ended = ended_.find(session);
  if (ended != ended_.end() && !destroyed_.contains(session) && ended->second < relied)
    throw Violation("no early end: a session ended at " + ms(ended->second) +
                    ", and its client relied on it until " + ms(relied));
}

void SessionChecks::check_answers(const Machine& machine, const Output& output) const {
  for (const auto& [request, answer] : output.answers) {
    const auto* refused = std::get_if<Refused>(&answer);
    if (const auto asked = asked_with_lock_.find(request);
        asked != asked_with_lock_.end() && refused != nullptr) {
      const auto& [lock, floor] = asked->second;
      if (refused->code == ErrorCode::lock_lost && !was_lost_since(lock, floor))
        fail(machine, "fenced: says that '" + lock.key + "' is lost, which is held all the time");
    }
    const auto* renewed = std::get_if<RenewDone>(&answer);
    if (renewed == nullptr || !renewals_.contains(request)) continue;
    // A leader that was held up may say so late that the session is alive, which counts from the moment of asking: on_alive().
    if (!renewed->are_alive.front() && alive_.contains(renewals_.at(request)))
      fail(machine, "SE5: says that a session is gone, whose end nobody has decided");
  }
}

bool SessionChecks::was_lost_since(const HeldLock& lock, Index floor) const {
  const auto known = holders_.find(lock.key);
  if (known == holders_.end()) return true;
  SessionId then;  // who held it at `floor`
  for (const auto& [index, holder] : known->second) {
    if (index <= floor) then = holder;
    if (index > floor && holder != lock.session) return true;
  }
  return then != lock.session;
}

SessionId SessionChecks::holder_of(const std::string& key) const {
  const auto known = holders_.find(key);
  return known == holders_.end() ? no_session : known->second.back().second;
}

std::optional<Ticks> SessionChecks::ended_at(const SessionId& session) const {
  const auto ended = ended_.find(session);
  return ended == ended_.end() ? std::nullopt : std::optional(ended->second);
}

bool SessionChecks::has_deadlines() const {
  return std::ranges::any_of(alive_, [&](const SessionId& id) { return opened_.at(id).ttl_ms > 0; }) ||
         !locks_of(store_).delays.empty();
}

}  // namespace bellwether::simulation
