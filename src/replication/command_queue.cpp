#include "replication/command_queue.hpp"

#include <algorithm>
#include <variant>

#include "base/assert.hpp"
#include "protocol/outcome.hpp"

namespace bellwether::replication {
namespace {

// A queued entry has commands or the offsets of transactions, raises the level, or is a forced recovery.
std::optional<Cost> run_entry(state::Store& store, const std::optional<Cost>& limit, Index index,
                              const Entry& entry, state::Store::Outcomes* outcomes) {
  store.set_commit_time(entry.time_ms);
  if (const auto* commands = std::get_if<Commands>(&entry.content)) {
    const Bytes bytes = commands_of(entry);
    if (limit) return store.run_within(*limit, index, *commands, bytes.span(), outcomes);
    store.run(index, *commands, bytes.span(), outcomes);
    return Cost{};
  }
  if (const auto* batch = std::get_if<Batch>(&entry.content)) {
    const auto cost = limit ? store.cost_within(*limit, *batch) : Cost{};
    if (cost) store.run(*batch, outcomes);
    return cost;
  }
  if (const auto* raise = std::get_if<RaiseLevel>(&entry.content)) {
    store.raise_level(raise->level);
    return Cost{};
  }
  const Cost cost = store.history().cost_upto(store.revision());
  if (limit && !cost.is_within(*limit)) return std::nullopt;
  store.pass_over_lost_revisions(std::get<ResetCluster>(entry.content));
  return cost;
}

EntryOutcomes encoded(Index index, const Entry& entry, const state::Store::Outcomes& outcomes) {
  EntryOutcomes told{.index = index, .ballot = entry.ballot, .of_groups = {}};
  told.of_groups.reserve(outcomes.size());
  for (const auto& of_group : outcomes) told.of_groups.push_back(Bytes::of(write_outcomes(of_group)));
  return told;
}

}  // namespace

void OffloadedCommands::run() {
  state::Store::Outcomes outcomes;
  run_entry(store_, std::nullopt, index_, *entry_, with_outcomes_ ? &outcomes : nullptr);
  outcomes_ = encoded(index_, *entry_, outcomes);
}

// ---- what happens to the log

void CommandQueue::add(Index index, const EntryPtr& entry) {
  if (!state::runs_on_store(entry->content)) return;
  entries_.push_back({index, entry});
  bytes_ += entry->encoded_bytes;
}

void CommandQueue::drop_undecided() {
  entries_.resize(decided_);
  bytes_ = decided_bytes_;
  tail_.reset();
}

void CommandQueue::on_decided(Index index, const EntryPtr& entry, bool has_store) {
  if (has_store && std::holds_alternative<ResetCluster>(entry->content)) {
    entries_.insert(entries_.begin() + static_cast<std::ptrdiff_t>(decided_), {index, entry});
    bytes_ += entry->encoded_bytes;
    tail_.reset();
  } else if (!state::runs_on_store(entry->content)) {
    return;
  }
  BELLWETHER_ASSERT(decided_ < entries_.size() && entries_[decided_].index == index);
  ++decided_;
  decided_bytes_ += entry->encoded_bytes;
}

void CommandQueue::install(state::Store store) { *this = CommandQueue(std::move(store)); }

// ---- running

std::optional<Index> CommandQueue::next() const {
  return decided_ == 0 ? std::nullopt : std::optional(entries_.front().index);
}

std::optional<CommandQueue::SmallRun> CommandQueue::run_small(const Cost& small, bool with_outcomes) {
  const Queued& queued = entries_.front();
  state::Store::Outcomes outcomes;
  const auto cost =
      run_entry(store_, small, queued.index, *queued.entry, with_outcomes ? &outcomes : nullptr);
  if (!cost) return std::nullopt;
  SmallRun run{.cost = *cost, .outcomes = encoded(queued.index, *queued.entry, outcomes)};
  pop();
  return run;
}

std::shared_ptr<OffloadedCommands> CommandQueue::begin_large_run(bool with_outcomes) {
  Queued& queued = entries_.front();
  queued.is_large = true;
  large_ = std::make_shared<OffloadedCommands>(store_, queued.index, queued.entry, with_outcomes);
  return large_;
}

std::optional<EntryOutcomes> CommandQueue::end_large_run(OffloadedCommands& run) {
  if (&run != large_.get()) return std::nullopt;
  store_ = std::move(run.store_);
  EntryOutcomes outcomes = std::move(run.outcomes_);
  large_.reset();
  pop();
  return outcomes;
}

void CommandQueue::pop() {
  bytes_ -= entries_.front().entry->encoded_bytes;
  decided_bytes_ -= entries_.front().entry->encoded_bytes;
  entries_.pop_front();
  --decided_;
  if (in_tail_ > 0) --in_tail_;
  if (in_tail_ == 0) tail_.reset();
}

// ---- questions

const state::Store* CommandQueue::tail_store(const Cost& small) {
  if (entries_.empty()) return &store_;
  if (!tail_) {
    tail_ = store_;
    in_tail_ = 0;
  }
  for (Cost spent; in_tail_ < entries_.size(); ++in_tail_) {
    Queued& queued = entries_[in_tail_];
    if (queued.is_large || !spent.is_within(small)) return nullptr;
    const auto cost = run_entry(*tail_, small, queued.index, *queued.entry, nullptr);
    queued.is_large = !cost;
    if (!cost) return nullptr;
    spent += *cost;
  }
  return &*tail_;
}

std::optional<CommandQueue::Place> CommandQueue::find(const CommandGroup& group) const {
  if (group.caller == no_caller) return std::nullopt;
  for (const Queued& queued : entries_) {
    const auto* commands = std::get_if<Commands>(&queued.entry->content);
    if (commands == nullptr) continue;
    const auto& groups = commands->groups;
    const auto found = std::ranges::find_if(groups, [&](const CommandGroup& one) {
      return one.caller == group.caller && one.sequence == group.sequence;
    });
    if (found != groups.end())
      return Place{queued.index, queued.entry->ballot, static_cast<std::size_t>(found - groups.begin())};
  }
  return std::nullopt;
}

}  // namespace bellwether::replication
