#include "checks/store_model.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <variant>

#include "checks/epoch_model.hpp"
#include "state/skipped_revisions.hpp"
#include "world/violation.hpp"

namespace bellwether::simulation {

namespace {}  // namespace

const std::vector<KeyRange>& watched_ranges() {
  static const std::vector<KeyRange> ranges = {
      one_key("a"), one_key("b"), one_key("b/1"), keys_with_prefix("b"), keys_with_prefix("never"), {}};
  return ranges;
}

// ---- transactions

namespace {

bool is_true(const KeyRecord& record, const command::Compare& compare) {
  using Target = command::Compare::Target;
  using Relation = command::Compare::Relation;
  int order = 0;  // of what the record has and what it is compared with
  if (compare.target == Target::value) {
    order = record.value.compare(compare.value);
  } else {
    const std::map<Target, std::uint64_t> numbers = {{Target::version, record.version},
                                                     {Target::created, record.created},
                                                     {Target::modified, record.modified},
                                                     {Target::lease, record.lease}};
    const auto number = static_cast<std::int64_t>(numbers.at(compare.target));
    order = number < compare.number ? -1 : number > compare.number ? 1 : 0;
  }
  if (compare.relation == Relation::equal) return order == 0;
  if (compare.relation == Relation::not_equal) return order != 0;
  return compare.relation == Relation::less ? order < 0 : order > 0;
}

bool is_true(const std::map<std::string, KeyRecord>& records, const command::Compare& compare) {
  std::vector<KeyRecord> found;
  for (const auto& [key, record] : records) {
    if (compare.keys.has(key)) found.push_back(record);
  }
  if (found.empty() && compare.target == command::Compare::Target::value) return false;
  if (found.empty()) found.emplace_back();
  return std::ranges::all_of(found, [&](const KeyRecord& record) { return is_true(record, compare); });
}

Outcome failed_outcome(FailedOperation::Why why) {
  Outcome outcome;
  outcome.verdict = Outcome::Verdict::failed;
  outcome.failures.push_back({.why = why});
  return outcome;
}

}  // namespace

// Works on the records that were there, and is dropped if an operation fails.
class StoreModel::Transaction {
 public:
  explicit Transaction(const StoreModel& store)
      : store_(store), now_(store.present_), next_(store.revision_ + 1) {}

  // Returns whether all compares hold, on what was there before the outermost transaction.
  bool run(const command::Transaction& asked) {
    const bool holds = std::ranges::all_of(
        asked.compares, [&](const command::Compare& compare) { return is_true(store_.present_, compare); });
    const bool told = std::exchange(tells_, asked.with_records);
    for (const bool branch : {true, false}) {
      for (const command::Operation& one : branch ? asked.operations : asked.otherwise) {
        operation_ = next_operation_++;
        if (branch == holds) {
          std::visit(*this, one);
        } else if (const auto* nested = std::get_if<command::Nested>(&one)) {
          next_operation_ += size_of(*nested->transaction);
        }
      }
    }
    tells_ = told;
    return holds;
  }
  void operator()(const command::Nested& nested) {
    const std::size_t place = outcome.findings.size();
    outcome.findings.push_back({operation_, 0});
    outcome.findings[place].number = run(*nested.transaction) ? 1 : 0;
  }

  void operator()(const command::Put& put) {
    using Why = FailedOperation::Why;
    const KeyRecord* present = find(put.key);
    if (put.expected && *put.expected != (present == nullptr ? 0 : present->modified)) return fail(put.key);
    if (present == nullptr && (put.must_exist || put.keeps_value)) return fail(put.key, Why::key_absent);
    if (put.lease && *put.lease != no_lease && !store_.sessions_.contains(session_of(*put.lease)))
      return fail(put.key, Why::lease_gone);
    std::optional<KeyRecord> before;
    if (present != nullptr) before = *present;
    KeyRecord record = changed(put);
    if (put.keeps_value) record.value = before->value;
    if (put.lease) record.lease = *put.lease;
    keep(std::move(record), put.always);
    if (!put.with_previous) return tell(*find(put.key), false);
    if (before) always_tell(*before);
  }
  void operator()(const command::Acquire& acquire) {  // LO1
    using Why = FailedOperation::Why;
    const bool is_there = store_.sessions_.contains(acquire.session);
    if (!is_there || is_lease(acquire.session)) return fail(acquire.key, Why::session_gone);
    if (store_.delays_.contains(std::string(acquire.key))) return fail(acquire.key, Why::lock_delay);
    KeyRecord record = changed(acquire);
    if (record.holder != no_session && record.holder != acquire.session) return fail(acquire.key);
    if (record.holder == no_session) ++record.lock_index;
    record.holder = acquire.session;
    keep(std::move(record));
    tell(*find(acquire.key), false);
  }
  void operator()(const command::Release& release) {  // LO2
    if (!is_held(release)) return fail(release.key);
    KeyRecord record = changed(release);
    record.holder = no_session;
    keep(std::move(record));
    tell(*find(release.key), false);
  }
  void operator()(const command::CheckHolder& check) {
    if (!is_held(check)) return fail(check.key);
    tell(*find(check.key), false);
  }
  void operator()(const command::Delete& removal) {
    const auto first = now_.find(removal.keys.first);
    if (removal.expected && first != now_.end() && first->second.modified != *removal.expected)
      return fail(removal.keys.first);
    std::uint32_t count = 0;
    std::erase_if(now_, [&](const auto& known) {
      if (!removal.keys.has(known.first)) return false;
      if (removal.with_previous) always_tell(known.second);
      touch(known.first);
      ++count;
      return true;
    });
    if (tells_) outcome.findings.push_back({operation_, count});
  }
  void operator()(const command::Read& read) {
    bool is_there = false;
    for (const auto& [key, record] : now_) {
      if (!read.keys.has(key)) continue;
      is_there = true;
      tell(record, true);
    }
    if (!is_there && read.must_exist) outcome.failures.push_back({.operation = operation_});
  }
  void operator()(const command::Check& check) {
    const auto found = now_.find(std::string(check.key));
    const bool is_there = found != now_.end();
    if (check.revision != (is_there ? found->second.modified : 0)) return fail(check.key);
    if (is_there) tell(found->second, false);
  }

  const Records& now() const { return now_; }
  const std::vector<std::string>& touched() const { return touched_; }

  Outcome outcome;

 private:
  static std::uint32_t size_of(const command::Transaction& transaction) {
    std::uint32_t size = 0;
    for (const auto* operations : {&transaction.operations, &transaction.otherwise}) {
      for (const command::Operation& one : *operations) {
        const auto* nested = std::get_if<command::Nested>(&one);
        size += 1 + (nested == nullptr ? 0 : size_of(*nested->transaction));
      }
    }
    return size;
  }
  const KeyRecord* find(std::string_view key) const {
    const auto found = now_.find(std::string(key));
    return found == now_.end() ? nullptr : &found->second;
  }
  bool is_held(const auto& by) const {
    const KeyRecord* present = find(by.key);
    return present != nullptr && by.session != no_session && present->holder == by.session;
  }
  // Returns the record that the key has, with the value and the flags of the change.
  KeyRecord changed(const auto& change) const {
    const KeyRecord* present = find(change.key);
    KeyRecord record;
    if (present != nullptr) record = *present;
    record.key = change.key;
    record.value = change.value;
    record.flags = change.flags;
    return record;
  }
  void keep(KeyRecord record, bool always = false) {
    const KeyRecord* present = find(record.key);
    if (present != nullptr && *present == record && !always) return;
    if (present == nullptr) record.created = next_;
    if (record.modified != next_) ++record.version;
    record.modified = next_;
    now_[record.key] = record;
    touch(record.key);
  }
  void fail(std::string_view key, FailedOperation::Why why = FailedOperation::Why::key) {
    const KeyRecord* present = find(key);
    outcome.failures.push_back({.operation = operation_,
                                .why = why,
                                .modified = present == nullptr ? 0 : present->modified,
                                .holder = present == nullptr ? no_session : present->holder});
  }
  void tell(const KeyRecord& record, bool has_value) {
    if (tells_) outcome.records.push_back({operation_, std::make_shared<const KeyRecord>(record), has_value});
  }
  void always_tell(const KeyRecord& record) {
    outcome.records.push_back({operation_, std::make_shared<const KeyRecord>(record), true});
  }
  void touch(const std::string& key) {
    if (std::ranges::find(touched_, key) == touched_.end()) touched_.push_back(key);
  }

  const StoreModel& store_;
  Records now_;
  Revision next_;
  bool tells_ = false;
  std::uint32_t operation_ = 0;
  std::uint32_t next_operation_ = 0;
  std::vector<std::string> touched_;
};

Outcome StoreModel::run_one(const command::Command& command) {
  if (const auto* asked = std::get_if<command::Transaction>(&command)) return run(*asked);
  Outcome outcome;
  if (const auto* compaction = std::get_if<command::Compact>(&command)) {
    if (compaction->revision <= compacted_explicitly_ && compaction->cause != command::Compact::Cause::purge)
      outcome = failed_outcome(FailedOperation::Why::compacted);
    if (compaction->revision > revision_) outcome = failed_outcome(FailedOperation::Why::future);
    compact(compaction->revision, compaction->cause);
  } else if (const auto* open = std::get_if<command::Open>(&command)) {
    if (revoked_.contains(open->bearer)) {
      outcome = failed_outcome(FailedOperation::Why::revoked);
    } else if (sessions_.contains(open->session.id)) {
      outcome = failed_outcome(FailedOperation::Why::exists);
    } else {
      Session& session = sessions_[open->session.id] = open->session;
      if (!is_lease(session.id)) ++revision_;  // KV1
      session.created = revision_;
      session.number = ++opened_;
    }
  } else if (const auto* ending = std::get_if<command::End>(&command)) {
    if (!sessions_.contains(ending->session)) outcome = failed_outcome(FailedOperation::Why::session_gone);
    end(ending->session);
  } else if (const auto* lift = std::get_if<command::Lift>(&command)) {
    const auto delay = delays_.find(std::string(lift->key));
    if (delay != delays_.end() && delay->second == lift->since) delays_.erase(delay);
  } else if (const auto* skip = std::get_if<command::SkipRevisions>(&command)) {
    const std::string former = std::to_string(revision_);
    if (skip->to > revision_) {
      revision_ = skip->to - 1;
      outcome = run({.operations = {command::Put{
                         .key = state::skipped_revisions_key, .value = former, .always = true}}});
    }
  } else if (const auto* revocation = std::get_if<command::Revoke>(&command)) {
    revoke(*revocation);
  } else if (const auto failed = consumer_groups_.run(command)) {
    outcome.verdict = Outcome::Verdict::failed;
    outcome.failures = {*failed};
  }
  outcome.revision = revision_;
  return outcome;
}

// SC17. No session of these clients belongs to a name.
void StoreModel::revoke(const command::Revoke& revocation) {
  const auto is_in_use = [&](const std::string& name) {
    return std::ranges::any_of(revocation.secrets,
                               [&](std::string_view secret) { return name.starts_with(secret); });
  };
  // A login stays revoked whichever secrets are in use, until it is lifted (LI10).
  const auto is_login = [](std::string_view name) { return name.find(':') != std::string_view::npos; };
  if (revocation.drops_others)
    std::erase_if(revoked_, [&](const std::string& name) { return !is_in_use(name) && !is_login(name); });
  const std::string name = " " + std::string(revocation.name);
  const std::string zeros(32, '0');
  if (revocation.undoes) {
    revoked_.erase(zeros + name);
  } else if (is_login(name)) {
    revoked_.insert(zeros + name);
  } else {
    for (const std::string_view secret : revocation.secrets) revoked_.insert(std::string(secret) + name);
  }
}

// SE7
void StoreModel::end(const SessionId& id) {
  const auto found = sessions_.find(id);
  if (found == sessions_.end()) return;
  const Session session = found->second;
  sessions_.erase(found);
  const bool deletes_keys = session.deletes_keys || is_lease(id);
  const std::vector<std::string> held = keys_of(id);
  if (!is_lease(id) || !held.empty()) ++revision_;
  for (const std::string& key : held) {
    KeyRecord after;
    after.key = key;
    if (!deletes_keys) {
      after = present_.at(key);
      after.holder = no_session;
      ++after.version;
    }
    after.modified = revision_;
    events_.push_back(after);
    if (deletes_keys) {
      present_.erase(key);
      deleted_[key] = after;
    } else {
      present_[key] = after;
    }
    if (session.lock_delay_ms > 0) delays_[key] = revision_;
  }
}

std::vector<std::string> StoreModel::keys_of(const SessionId& id) const {
  std::vector<std::string> keys;
  for (const auto& [key, record] : present_) {
    if (is_lease(id) ? session_of(record.lease) == id : record.holder == id) keys.push_back(key);
  }
  return keys;
}

Outcome StoreModel::run(const command::Transaction& asked) {
  Transaction transaction(*this);
  const bool holds = transaction.run(asked);
  Outcome outcome = std::move(transaction.outcome);
  outcome.holds = holds;
  outcome.revision = revision_;
  if (!outcome.failures.empty()) {
    outcome.verdict = Outcome::Verdict::failed;
    outcome.records.clear();
    outcome.findings.clear();
    return outcome;
  }
  const Revision next = revision_ + 1;
  for (const std::string& key : transaction.touched()) {
    const auto after = transaction.now().find(key);
    const bool is_there = after != transaction.now().end();
    if (!is_there && !present_.contains(key)) continue;  // it came and went within the transaction
    revision_ = next;
    KeyRecord event;
    event.key = key;
    event.modified = next;
    if (is_there) event = after->second;
    events_.push_back(event);
    is_there ? void(deleted_.erase(key)) : void(deleted_[key] = event);
  }
  if (revision_ == next) present_ = transaction.now();
  outcome.revision = revision_;
  return outcome;
}

void StoreModel::compact(Revision upto, command::Compact::Cause cause) {
  using enum command::Compact::Cause;
  if (upto > revision_) return;
  if (cause != limit) compacted_explicitly_ = std::max(compacted_explicitly_, upto);
  if (cause == purge) {
    for (const auto& [key, record] : std::exchange(compacted_deletions_, {}))
      forgotten_deletion_ = std::max(forgotten_deletion_, record.modified);
  }
  if (upto <= compacted_) return;
  const bool maps = maps_deletions_ && cause != purge;
  std::erase_if(events_, [&](const KeyRecord& event) {
    if (event.modified > upto) return false;
    if (maps && event.is_deleted()) compacted_deletions_[event.key] = event;
    event.is_deleted() ? void(compacted_state_.erase(event.key)) : void(compacted_state_[event.key] = event);
    return true;
  });
  std::erase_if(deleted_, [&](const auto& known) {
    if (known.second.modified > upto) return false;
    if (!maps) forgotten_deletion_ = std::max(forgotten_deletion_, known.second.modified);
    return true;
  });
  compacted_ = upto;
}

void StoreModel::pass_over_lost_revisions(const ResetCluster& reset) {
  revision_ = EpochModel(reset.epoch).revision_after(revision_);
  compact(revision_, command::Compact::Cause::purge);
}

// ---- groups

std::vector<StoreModel::Result> StoreModel::run(const Entry& entry) {
  std::vector<Result> results;
  const Bytes all = commands_of(entry);
  std::size_t at = 0;
  for (const CommandGroup& group : std::get<Commands>(entry.content).groups) {
    const auto commands = command::read(all.span().subspan(at, group.bytes), group.count);
    if (!commands) throw Violation("KV3: an entry has commands that nobody can read");
    at += group.bytes;
    Result& result = results.emplace_back();
    const Sequence last = last_of(group.caller);
    if (group.caller != no_caller && last > 0 && group.sequence == last) {
      result = {Fate::repeated, callers_[group.caller].outcomes};
    } else if (group.caller != no_caller && group.sequence != last + 1) {
      result.fate = Fate::forgotten;
    } else {
      for (const command::Command& command : *commands) result.outcomes.push_back(run_one(command));
      if (group.caller != no_caller) callers_[group.caller] = {group.sequence, result.outcomes};
    }
  }
  return results;
}

Sequence StoreModel::last_of(CallerId caller) const {
  const auto found = callers_.find(caller);
  return found == callers_.end() ? 0 : found->second.sequence;
}

// ---- questions

Revision StoreModel::index_of(const KeyRange& range) const {
  if (range.is_one_key() && present_.contains(range.first)) return present_.at(range.first).modified;
  Revision index = forgotten_deletion_;
  for (const Records* records : {&present_, &deleted_, &compacted_deletions_}) {
    for (const auto& [key, record] : *records) {
      if (range.has(key)) index = std::max(index, record.modified);
    }
  }
  return index;
}

bool StoreModel::has_changed_since(Revision revision, const KeyRange& range) const {
  return std::ranges::any_of(
      events_, [&](const KeyRecord& event) { return event.modified > revision && range.has(event.key); });
}

namespace {

std::map<std::string, KeyRecord> all_of(const state::KeyTree& keys) {
  std::map<std::string, KeyRecord> records;
  keys.visit_present({}, [&](const KeyRecordPtr& record) {
    records.emplace(record->key, *record);
    return true;
  });
  return records;
}

}  // namespace

std::string StoreModel::difference_of_keys(const state::Store& store) const {
  if (all_of(store.keys()) != present_) return "one history: other records";
  std::uint64_t bytes = sessions_.size() * session_overhead_bytes;
  for (const auto& [key, record] : present_) bytes += counted_bytes(record);
  const std::size_t own_keys = present_.count(std::string(state::skipped_revisions_key));
  if (store.key_count() != present_.size() - own_keys || store.bytes() != bytes)
    return "one history: the store counts its records wrongly";
  if (all_of(store.keys_at(compacted_)) != compacted_state_)
    return "compaction keeps the present: other records at the compacted revision";
  std::vector<KeyRecord> events;
  store.history().visit_after(0, [&](const state::Event& event) {
    events.push_back(*event.after);
    return true;
  });
  return events == events_ ? "" : "one history: other events";
}

std::string StoreModel::difference(const state::Store& store) const {
  if (store.revision() != revision_)
    return "one history: revision " + std::to_string(store.revision()) + " instead of " +
           std::to_string(revision_);
  if (store.compacted() != compacted_ || store.compacted_explicitly() != compacted_explicitly_)
    return "one history: another compacted revision";
  if (std::string keys = difference_of_keys(store); !keys.empty()) return keys;
  if (std::string readers = consumer_groups_.difference(store.readers()); !readers.empty()) return readers;
  if (store.sessions().size() != sessions_.size()) return "one history: other sessions";
  for (const auto& [id, session] : sessions_) {
    const Session* known = store.sessions().find(id);
    if (known == nullptr || *known != session) return "one history: another session";
    std::vector<std::string> keys;
    store.sessions().visit_held(id, [&](const std::string& key) { keys.push_back(key); });
    if (keys != keys_of(id)) return "one history: other keys of a session or a lease";
  }
  if (*store.revoked().names() != revoked_) return "one history: other revoked names";
  for (const auto& [key, since] : delays_) {
    const state::LockDelay* delay = store.sessions().find_delay(key);
    if (delay == nullptr || delay->since != since) return "one history: another lock delay of " + key;
  }
  for (const KeyRange& range : watched_ranges()) {
    if (store.index_of(range) != index_of(range))
      return "index only grows: " + std::to_string(store.index_of(range)) + " instead of " +
             std::to_string(index_of(range)) + " for the keys from '" + range.first + "' on";
  }
  for (const auto& [id, caller] : callers_) {
    const CommandGroup last{.caller = id, .sequence = caller.sequence};
    const CommandGroup next{.caller = id, .sequence = caller.sequence + 1};
    if (!store.has_run(last) || store.has_run(next))
      return "once: the store does not know the last group of caller " + std::to_string(number(id));
  }
  return {};
}

}  // namespace bellwether::simulation
