#include "state/store.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <variant>

#include "base/assert.hpp"
#include "state/command_cost.hpp"
#include "state/epochs.hpp"
#include "state/skipped_revisions.hpp"
#include "state/tables.hpp"
#include "state/transaction.hpp"

namespace bellwether::state {
namespace {

constexpr Revision revisions_lost_at_most = 1'000'000;

Outcome failed(FailedOperation::Why why) {
  Outcome outcome;
  outcome.verdict = Outcome::Verdict::failed;
  outcome.failures.push_back({.why = why});
  return outcome;
}

// The bytes were checked when the entry or the packet was read.
std::vector<command::Command> commands_in(const CommandGroup& group, std::span<const std::byte> bytes) {
  auto commands = command::read(bytes.first(group.bytes), group.count);
  BELLWETHER_ASSERT(commands.has_value());
  return *std::move(commands);
}

}  // namespace

void Store::run(Index index, const Commands& commands, std::span<const std::byte> bytes, Outcomes* outcomes) {
  CommandGroups groups;
  for (const CommandGroup& group : commands.groups) {
    groups.push_back(commands_in(group, bytes));
    bytes = bytes.subspan(group.bytes);
  }
  run_command_groups(index, commands, groups, outcomes);
}

std::optional<Cost> Store::run_within(const Cost& limit, Index index, const Commands& commands,
                                      std::span<const std::byte> bytes, Outcomes* outcomes) {
  if (bytes.size() > limit.bytes) return std::nullopt;
  CommandCost cost(*this, limit);
  CommandGroups groups;
  for (const CommandGroup& group : commands.groups) {
    groups.push_back(commands_in(group, bytes));
    bytes = bytes.subspan(group.bytes);
    estimate(group, groups.back(), cost);
    if (!cost.is_within_limit()) return std::nullopt;
  }
  run_command_groups(index, commands, groups, outcomes);
  return cost.sum();
}

void Store::estimate(const CommandGroup& group, const std::vector<command::Command>& commands,
                     CommandCost& cost) const {
  const Caller* known = callers_.find(group.caller);
  if (known == nullptr || group.sequence > known->sequence) {
    for (const command::Command& command : commands) cost.add(command);
  } else if (group.sequence == known->sequence && !known->outcomes.empty()) {
    for (const command::Command& command : commands)
      cost.add_recall(command, known->outcomes.front().revision - 1);
  }
}

void Store::run_command_groups(Index index, const Commands& commands, const CommandGroups& groups,
                               Outcomes* outcomes) {
  std::vector<Event> events;
  for (std::size_t i = 0; i < groups.size(); ++i) {
    std::vector<Outcome> of_group = run_command_group(index, commands.groups[i], groups[i], events);
    if (outcomes != nullptr) outcomes->push_back(std::move(of_group));
  }
  history_.add(std::move(events));
}

bool Store::has_run(const CommandGroup& group) const {
  const Caller* known = callers_.find(group.caller);
  return known != nullptr && group.sequence <= known->sequence;
}

std::vector<Outcome> Store::past_of(const CommandGroup& group, std::span<const std::byte> bytes) const {
  const Caller* known = callers_.find(group.caller);
  const auto commands = command::read(bytes, group.count);
  BELLWETHER_ASSERT(known != nullptr && commands.has_value());
  return group.sequence == known->sequence ? recall(*known, *commands) : forgotten(commands->size());
}

bool Store::is_past_within(const Cost& limit, const CommandGroup& group,
                           std::span<const std::byte> bytes) const {
  CommandCost cost(*this, limit);
  estimate(group, commands_in(group, bytes), cost);
  return cost.is_within_limit();
}

std::vector<Outcome> Store::forgotten(std::size_t count) const {
  Outcome outcome;
  outcome.verdict = Outcome::Verdict::forgotten;
  outcome.revision = revision_;
  return std::vector<Outcome>(count, outcome);
}

// A caller sends one batch of commands at a time, so this batch is either the next one or a retry of the last one (KV5).
std::vector<Outcome> Store::run_command_group(Index index, const CommandGroup& group,
                                              const std::vector<command::Command>& commands,
                                              std::vector<Event>& events) {
  const Caller* known = callers_.find(group.caller);
  const Sequence last = known == nullptr ? 0 : known->sequence;
  if (known != nullptr && group.sequence == last) {
    history_.add(std::exchange(events, {}));  // what is read again may have changed in this entry
    return recall(*known, commands);
  }
  if (group.caller != no_caller && group.sequence != last + 1) {
    return forgotten(commands.size());
  }
  std::vector<Outcome> outcomes;
  Caller caller{.id = group.caller, .active = index, .sequence = group.sequence, .outcomes = {}};
  for (const command::Command& command : commands) {
    const Revision before = revision_;
    outcomes.push_back(run_one(command, events));
    const Outcome& outcome = outcomes.back();
    caller.outcomes.push_back(
        {.verdict = outcome.verdict,
         .revision = outcome.revision,
         .has_changed = revision_ > before,
         .holds = outcome.holds,
         .failure = outcome.failures.empty() ? FailedOperation{} : outcome.failures.front(),
         .findings = outcome.findings});
  }
  if (group.caller != no_caller) callers_.remember(std::move(caller));
  return outcomes;
}

template <typename ForConsumerGroups>
Outcome Store::run(const ForConsumerGroups& command, std::vector<Event>&) {
  Outcome outcome;
  if (const auto failure = consumer_groups_.run(command)) {
    outcome.verdict = Outcome::Verdict::failed;
    outcome.failures.push_back(*failure);
  }
  return outcome;
}

Outcome Store::run_one(const command::Command& command, std::vector<Event>& events) {
  const std::size_t events_before = events.size();
  Outcome outcome = std::visit([&](const auto& one) { return run(one, events); }, command);
  for (std::size_t i = events_before; i < events.size(); ++i) sessions_.follow(events[i]);
  outcome.revision = revision_;
  return outcome;
}

Outcome Store::run(const command::Transaction& transaction, std::vector<Event>& events) {
  const std::size_t events_before = events.size();
  Outcome outcome = state::run(transaction, revision_ + 1, sessions_, keys_, events);
  if (events.size() > events_before) ++revision_;
  return outcome;
}

// KV1. Nobody lists leases and waits for a change, so a lease raises no revision. SC17: the member that sends the command may not
// have known yet that the name was revoked.
Outcome Store::run(const command::Open& open, std::vector<Event>&) {
  if (revoked_.has(open.bearer)) return failed(FailedOperation::Why::revoked);
  if (sessions_.find(open.session.id) != nullptr) return failed(FailedOperation::Why::exists);
  if (!is_lease(open.session.id)) sessions_index_ = ++revision_;
  Session session = open.session;
  session.created = revision_;
  sessions_.open(std::move(session));
  return {};
}

// SE7. All that depends on the session changes in one revision.
Outcome Store::run(const command::End& end, std::vector<Event>& events) {
  const Session* found = sessions_.find(end.session);
  if (found == nullptr) return failed(FailedOperation::Why::session_gone);
  const Session session = *found;
  std::vector<std::string> held;
  sessions_.visit_held(session.id, [&](const std::string& key) { held.push_back(key); });
  if (!is_lease(session.id)) {
    sessions_index_ = ++revision_;
  } else if (!held.empty()) {
    ++revision_;
  }
  for (const std::string& key : held) let_go(session, key, events);
  sessions_.end(session.id);
  return {};
}

void Store::let_go(const Session& session, const std::string& key, std::vector<Event>& events) {
  const KeyRecordPtr before = *keys_.find(key);
  // One command may end several sessions. A key that is held by one and attached to another has been deleted then.
  if (before->is_deleted()) return;
  KeyRecord record;
  if (session.deletes_keys || is_lease(session.id)) {
    record.key = key;
  } else {
    record = *before;
    record.holder = no_session;
    ++record.version;
  }
  record.modified = revision_;
  const auto after = std::make_shared<const KeyRecord>(std::move(record));
  keys_.put(after);
  events.push_back({after, before});
  if (session.lock_delay_ms > 0)
    sessions_.delay({.key = key, .ms = session.lock_delay_ms, .since = revision_});
}

Outcome Store::run(const command::Lift& lift, std::vector<Event>&) {
  sessions_.lift(lift.key, lift.since);
  return {};
}

Outcome Store::run(const command::Compact& compaction, std::vector<Event>& events) {
  using enum command::Compact::Cause;
  const auto cause = maps_deletions_ ? compaction.cause : client;
  if (cause != purge && compaction.revision <= compacted_explicitly_)
    return failed(FailedOperation::Why::compacted);
  if (compaction.revision > revision_) return failed(FailedOperation::Why::future);
  history_.add(std::exchange(events, {}));  // what is compacted may have changed in this entry
  compact(compaction.revision, cause);
  return {};
}

Outcome Store::run(const command::SkipRevisions& skip, std::vector<Event>& events) {
  if (skip.to <= revision_) return {};
  const std::string former = std::to_string(std::exchange(revision_, skip.to - 1));
  command::Transaction note;
  note.operations.emplace_back(command::Put{.key = skipped_revisions_key, .value = former, .always = true});
  return run(note, events);
}

Outcome Store::run(const command::Revoke& revocation, std::vector<Event>& events) {
  Outcome outcome;
  if (!revoked_.add(revocation)) {
    outcome.verdict = Outcome::Verdict::failed;
    outcome.failures.emplace_back();
    return outcome;
  }
  if (revocation.undoes) return outcome;
  std::vector<SessionId> owned;
  sessions_.visit_opened_after(0, [&](const Session& session) {
    if (session.owner == revocation.name) owned.push_back(session.id);
  });
  for (const SessionId& session : owned) run(command::End{session}, events);
  return outcome;
}

// A transaction that has told records runs again on the keys of that time, as long as there is a history of them.
std::vector<Outcome> Store::recall(const Caller& caller,
                                   const std::vector<command::Command>& commands) const {
  std::vector<Outcome> outcomes;
  for (std::size_t i = 0; i < commands.size(); ++i) {
    Outcome outcome;
    // The caller has reused the number of its last batch for a longer one.
    if (i >= caller.outcomes.size()) {
      outcome.verdict = Outcome::Verdict::forgotten;
      outcomes.push_back(std::move(outcome));
      continue;
    }
    const KeptOutcome& kept = caller.outcomes[i];
    outcome.verdict = kept.verdict;
    outcome.revision = kept.revision;
    outcome.holds = kept.holds;
    outcome.findings = kept.findings;
    if (kept.verdict == Outcome::Verdict::failed) outcome.failures.push_back(kept.failure);
    const auto* transaction = std::get_if<command::Transaction>(&commands[i]);
    const bool tells = transaction != nullptr && tells_records(*transaction);
    const Revision before = kept.revision - (kept.has_changed ? 1 : 0);
    if (tells && kept.verdict == Outcome::Verdict::done && before >= compacted_)
      outcome.records = records_of(*transaction, keys_at(before), before + 1);
    outcomes.push_back(std::move(outcome));
  }
  return outcomes;
}

void Store::raise_level(std::uint32_t level) {
  if (level >= fair_eviction_level) consumer_groups_.evict_fairly();
  if (level >= kept_jobs_level) consumer_groups_.forget_default_configs();
  if (level >= deletion_map_level) maps_deletions_ = true;
}

void Store::compact(Revision upto, command::Compact::Cause cause) {
  using enum command::Compact::Cause;
  if (cause != limit) compacted_explicitly_ = std::max(compacted_explicitly_, upto);
  if (cause == purge) {
    forgotten_deletion_ = last_compacted_deletion({});
    deletions_ = {};
  }
  if (upto <= compacted_) return;
  const bool forgets = !maps_deletions_ || cause == purge;
  keys_.prune([&](const KeyOrder::Summary& summary) { return summary.oldest_deletion <= upto; },
              [&](const KeyRecordPtr& record) {
                if (!record->is_deleted() || record->modified > upto) return false;
                if (forgets) forgotten_deletion_ = std::max(forgotten_deletion_, record->modified);
                return true;
              });
  // Unlike the tree, the history also has the deletions of keys that were written again.
  if (!forgets) deletions_.add(history_, upto, keys_);
  history_.drop_upto(upto);
  compacted_ = upto;
}

Revision Store::last_compacted_deletion(const KeyRange& range) const {
  return std::max(forgotten_deletion_, deletions_.last_in(range));
}

void Store::pass_over_lost_revisions(const ResetCluster& reset) {
  raise_level(reset.level);
  revision_ = revision_rate.raised(revision_, reset.epoch, revisions_lost_at_most);
  compact(revision_, command::Compact::Cause::purge);
}

Revision Store::index_of(const KeyRange& range) const {
  if (range.is_one_key()) {
    if (const KeyRecord* present = keys_.present(range.first)) return present->modified;
  }
  return std::max(keys_.summary_of_range(range).newest, last_compacted_deletion(range));
}

KeyTree Store::keys_at(Revision revision) const {
  KeyTree keys = keys_;
  history_.undo(keys, revision);
  return keys;
}

}  // namespace bellwether::state
