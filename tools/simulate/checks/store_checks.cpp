#include "checks/store_checks.hpp"

#include <algorithm>
#include <string>
#include <variant>

#include "checks/failing.hpp"
#include "client/verdict.hpp"
#include "protocol/login_revocation.hpp"
#include "state/store_encoding.hpp"

namespace bellwether::simulation {

using replication::RunDone;

namespace {

std::string name_of(const CommandGroup& group) {
  return "group " + std::to_string(group.sequence) + " of caller " + std::to_string(number(group.caller));
}

std::uint64_t sum_of(const state::Store& store) {
  std::uint64_t sum = 14695981039346656037ULL;
  state::StoreEncoder encoder(store);
  for (std::string piece = encoder.next(); !piece.empty(); piece = encoder.next()) {
    for (const char one : piece) sum = (sum ^ static_cast<unsigned char>(one)) * 1099511628211ULL;
  }
  return sum;
}

}  // namespace

// ---- logs

void StoreChecks::on_entry(Index index, Ballot previous, const Entry& entry) {
  const VersionPtr before = index == 1 ? std::make_shared<const Version>() : version(index - 1, previous);
  VersionPtr& after = versions_[{index, entry.ballot}];
  after = before;
  const auto* raise = std::get_if<RaiseLevel>(&entry.content);
  const bool is_reset = std::holds_alternative<ResetCluster>(entry.content);
  const bool has_commands = std::holds_alternative<Commands>(entry.content);
  const auto* batch = std::get_if<Batch>(&entry.content);
  const bool has_operations = batch != nullptr && !batch->operations.empty();
  if (raise == nullptr && !is_reset && !has_commands && !has_operations) return;
  if ((has_commands || has_operations) && before->level < state::floor_level)
    throw Violation("KV11: commands stand in the log before its level is raised" + at(index));
  auto next = std::make_shared<Version>(*before);
  next->sum.reset();
  next->results.clear();
  next->level = std::max(next->level, level_raised_by(entry.content));
  if (next->level >= state::deletion_map_level) next->store.map_deletions();
  if (is_reset && next->level >= state::store_level)
    next->store.pass_over_lost_revisions(std::get<ResetCluster>(entry.content));
  if (has_commands) next->results = next->store.run(entry);
  if (has_operations) next->store.run(*batch);
  check_growth(before->store, next->store);
  after = std::move(next);
}

// KV7. It holds for the model, and so for each store that has the same indexes.
void StoreChecks::check_growth(const StoreModel& before, const StoreModel& after) {
  for (const KeyRange& range : watched_ranges()) {
    const Revision then = before.index_of(range), now = after.index_of(range);
    if (now < then) throw Violation("index only grows: it went back");
    if (now == then && after.has_changed_since(before.revision(), range))
      throw Violation("index only grows: a change did not move it");
  }
}

void StoreChecks::check_version(const Machine& machine, const Version& version, Index index,
                                const state::Store& store) {
  if (const std::string differs = version.store.difference(store); !differs.empty())
    fail(machine, differs + at(index));
  const std::uint64_t sum = sum_of(store);
  if (!version.sum) version.sum = sum;
  if (*version.sum != sum) fail(machine, "one history: equal stores have other bytes" + at(index));
}

void StoreChecks::check_level(const Machine& machine, Ballot ballot, const state::Tables& tables) const {
  const Index index = tables.applied();
  if (index > 0 && tables.level() != version(index, ballot)->level)
    fail(machine, "KV11: another level" + at(index));
}

void StoreChecks::check(const Machine& machine, Ballot ballot, const state::State& state) const {
  check_level(machine, ballot, state);
  if (state.applied() > 0)
    check_version(machine, *version(state.applied(), ballot), state.applied(), state.store());
}

void StoreChecks::check_store(const Machine& machine, Ballot ballot, VersionPtr& seen) {
  const auto& replica = *machine.replica;
  const Index ran = replica.ran();
  if (ran == 0) return;
  const VersionPtr& now = version(ran, ballot);
  if (replica.store().revision() != now->store.revision() || seen != now)
    check_version(machine, *now, ran, replica.store());
  seen = now;
}

void StoreChecks::after_step(const Machine& machine, Ballot ballot) {
  const auto& replica = *machine.replica;
  Seen& seen = seen_[machine.id];
  if (seen.incarnation != machine.incarnation) seen = {machine.incarnation, nullptr};
  check_store(machine, ballot, seen.ran);
  check_level(machine, replica.ballot_at(replica.decided()), replica.decided_state());
  check_level(machine, replica.ballot_at(replica.last()), replica.tail_state());
}

void StoreChecks::on_decided(const Machine& machine, Index index, const Entry& entry) {
  decided_ = version(index, entry.ballot);
  const auto* commands = std::get_if<Commands>(&entry.content);
  if (commands == nullptr) return;
  for (std::size_t i = 0; i < commands->groups.size(); ++i) {
    const CommandGroup& group = commands->groups[i];
    if (group.caller == no_caller) continue;
    const StoreModel::Result& result = decided_->results[i];
    Sent& sent = sent_[{group.caller, group.sequence}];
    ++sent.stored;
    check_count(machine, group, sent);
    if (result.fate == StoreModel::Fate::forgotten) sent.is_forgotten = true;
    if (result.fate != StoreModel::Fate::ran) continue;
    if (sent.ran_in > 0) fail(machine, "once: " + name_of(group) + " runs twice" + at(index));
    sent.ran_in = index;
    sent.outcomes = result.outcomes;
  }
}

// Each request brings its group into the log once at most, and not at all if the answer says so.
void StoreChecks::check_count(const Machine& machine, const CommandGroup& group, const Sent& sent) const {
  if (sent.stored + sent.refused > sent.asked)
    fail(machine, "once: " + name_of(group) + " is in the log although its sender was told that it is not");
}

// ---- clients

void StoreChecks::on_asked(const CommandGroup& group) {
  Sent& sent = sent_[{group.caller, group.sequence}];
  if (sent.asked++ == 0) sent.floor = answered_;
}

void StoreChecks::on_refused(const Machine& machine, const CommandGroup& group, ErrorCode code) {
  if (client::verdict_on(code) == client::Verdict::maybe_stored) return;
  Sent& sent = sent_[{group.caller, group.sequence}];
  ++sent.refused;
  check_count(machine, group, sent);
}

// A group that came again is told the same, but of its failures the first, and no records if they are compacted.
void StoreChecks::check_outcome(const Machine& machine, const Outcome& told, const Outcome& right) const {
  if (told.verdict != right.verdict || told.revision != right.revision)
    fail(machine, "once: tells another outcome than that of revision " + std::to_string(right.revision));
  const bool has_first =
      told.failures.size() == 1 && !right.failures.empty() && told.failures.front() == right.failures.front();
  if (told.failures != right.failures && !has_first) fail(machine, "KV4: tells other failures");
  if (told.holds != right.holds || told.findings != right.findings)
    fail(machine, "once: tells of another branch of a transaction, or other numbers");
  Outcome with_records = right;
  if (told.records.empty()) with_records.records.clear();
  with_records.failures = told.failures;
  if (write_outcomes({told}) != write_outcomes({with_records}))
    fail(machine, "once: tells other records than the first time");
}

Index StoreChecks::on_ran(const Machine& machine, const CommandGroup& group, const RunDone& done) {
  const Sent& sent = sent_[{group.caller, group.sequence}];
  const auto outcomes = read_outcomes(done.outcomes.span(), done.count);
  if (!outcomes || outcomes->size() != group.count)
    fail(machine, "KV3: tells no outcome of " + name_of(group));
  if (outcomes->front().verdict == Outcome::Verdict::forgotten) {
    if (!sent.is_forgotten && decided_->store.last_of(group.caller) <= group.sequence)
      fail(machine, "once: has forgotten the caller of " + name_of(group));
    return 0;
  }
  if (sent.ran_in == 0) fail(machine, "once: answers " + name_of(group) + ", which is not decided");
  if (sent.outcomes.size() != group.count)
    fail(machine, "once: other commands have run as " + name_of(group));
  if (sent.asked == 1 && write_outcomes(*outcomes) != write_outcomes(sent.outcomes))
    fail(machine, "KV4: tells something other than what " + name_of(group) + " has found");
  for (std::size_t i = 0; i < outcomes->size(); ++i) {
    check_outcome(machine, (*outcomes)[i], sent.outcomes[i]);
    if ((*outcomes)[i].revision < sent.floor)
      fail(machine, "each command takes effect after its call: not " + name_of(group));
    answered_ = std::max(answered_, (*outcomes)[i].revision);
  }
  return sent.ran_in;
}

// A node shows its store to the reader once the commands up to `index` have run. That it is the model's then is checked in each step.
void StoreChecks::on_read(const Machine& machine, Index index, Ballot ballot, Revision floor) {
  const auto& replica = *machine.replica;
  const Revision seen =
      index <= replica.ran() ? replica.store().revision() : behind(index, ballot).revision();
  if (seen < floor)
    fail(machine, "reads see what was answered: not revision " + std::to_string(floor) + " at " +
                      std::to_string(seen));
  answered_ = std::max(answered_, seen);
}

}  // namespace bellwether::simulation
