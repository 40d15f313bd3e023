#include "replication/log.hpp"

#include <algorithm>
#include <utility>

#include "base/assert.hpp"

namespace bellwether::replication {
namespace {

constexpr std::size_t sizes_kept_max = 65'536;  // of decided entries: more than any window spans, 512 KiB

}  // namespace

Log::Log(const StableState& stable, Journal& journal)
    : journal_(journal),
      base_(without_state(stable.base())),
      ballots_(stable.ballots()),
      decided_(stable.decided()),
      durable_(stable.last()),
      lost_(stable.lost()),
      decided_state_(stable.decided_state()),
      undecided_(stable.undecided()),
      commands_(stable.decided_state().store()),
      sizes_before_(stable.decided()) {
  for (const EntryPtr& entry : undecided_) add_size(*entry);
  rebuild_tail();
}

bool Log::is_ahead_of(Ballot last_ballot, Index last) const {
  return std::pair(this->last_ballot(), this->last()) > std::pair(last_ballot, last);
}

bool Log::is_behind(Ballot last_ballot, Index last) const {
  return std::pair(this->last_ballot(), this->last()) < std::pair(last_ballot, last);
}

void Log::append(const EntryPtr& entry) {
  const RecordNumber record = journal_.write(AppendRecord{.first = last() + 1, .entries = {entry}});
  remember(entry, record);
  apply_to_tail(entry);
}

void Log::apply_to_tail(const EntryPtr& entry) {
  const Index index = tail_state_.applied() + 1;
  tail_state_.apply(index, *entry);
  commands_.add(index, entry);
}

void Log::append_batch(const EntryPtr& entry) {
  const RecordNumber record = journal_.write(AppendRecord{.first = last() + 1, .entries = {entry}});
  remember(entry, record);
  tail_state_.close_batch();
  commands_.add(last(), entry);
  BELLWETHER_ASSERT(tail_state_.applied() == last());
}

void Log::remember(const EntryPtr& entry, RecordNumber record) {
  ballots_.append(entry->ballot);
  undecided_.push_back(entry);
  not_durable_.push_back(record);
  add_size(*entry);
}

void Log::add_size(const Entry& entry) {
  sizes_.push_back((sizes_.empty() ? bytes_before_ : sizes_.back()) + entry.encoded_bytes);
}

// Two logs with entries of one ballot agree as far as both have them, because both have copied that ballot's leader.
Index Log::shared_with(Index last, Ballot last_ballot, Index decided) const {
  if (has(last, last_ballot)) return last;
  const auto later = std::ranges::upper_bound(ballots_.runs(), last_ballot, {}, &BallotRuns::Run::ballot);
  const Index end = later == ballots_.runs().end() ? this->last() : later->first - 1;
  return end > decided && end < last && has(end, last_ballot) ? end : std::min(decided, this->last());
}

Missing Log::missing(Index last, Ballot last_ballot, Index decided, const ChunkLimits& limits) const {
  const Index shared = shared_with(last, last_ballot, decided);
  if (shared >= base_index()) return {.base = std::nullopt, .entries = range(shared, limits)};
  return {.base = name_of(*base_), .entries = range(base_index(), {.entries_max = 0, .bytes_max = 0})};  // K2
}

EntryRange Log::range(Index previous, const ChunkLimits& limits) const {
  EntryRange range;
  range.previous = previous;
  range.previous_ballot = ballot_at(previous);
  Index upto = std::min(last(), previous + limits.entries_max);
  while (upto > previous + 1 && bytes_between(previous, upto) > limits.bytes_max) {
    upto = previous + (upto - previous) / 2;
  }
  range.end = upto + 1;
  return range;
}

void Log::compact(const SnapshotPtr& base) {
  BELLWETHER_ASSERT(base->index > base_index());
  BELLWETHER_ASSERT(base->index <= decided_);
  BELLWETHER_ASSERT(base->index <= durable());
  BELLWETHER_ASSERT(base->ballot == ballot_at(base->index));
  journal_.write(CompactRecord{.base = base});
  base_ = without_state(base);
  ballots_.drop_upto(base->index);
}

void Log::install(const SnapshotPtr& base, state::State state) {
  BELLWETHER_ASSERT(base->index > decided_);
  BELLWETHER_ASSERT(base->index == state.applied());
  install_record_ = journal_.write(InstallRecord{.base = base});
  base_ = without_state(base);
  ballots_ = BallotRuns({.index = base->index, .ballot = base->ballot});
  decided_ = base->index;
  durable_ = base->index;
  commands_.install(state.store());
  decided_state_ = std::move(state);
  undecided_.clear();
  not_durable_.clear();
  sizes_before_ = base->index;
  sizes_.clear();
  bytes_before_ = 0;
  rebuild_tail();
}

// The last one of `entries`, or the one before them, that this log has decided. Equal entries have equal logs before them, so
// this one tells of all.
std::optional<EntryName> Log::shared_decided(const EntryRange& entries) const {
  const Index index = std::min(decided_, entries.previous + entries.items.size());
  if (index < entries.previous) return std::nullopt;
  const bool is_previous = index == entries.previous;
  return EntryName{
      .index = index,
      .ballot = is_previous ? entries.previous_ballot : entries.items[index - entries.previous - 1]->ballot};
}

// Returns the first of the entries that cannot stand in this log from `index` on, where it has others.
std::optional<Index> Log::first_misfit(Index index, const std::vector<EntryPtr>& fresh) const {
  state::Tables tables = decided_state_;
  for (Index kept = decided_ + 1; kept < index; ++kept) tables.apply(kept, *undecided_[kept - decided_ - 1]);
  for (const EntryPtr& entry : fresh) {
    if (!tables.follow(index, *entry)) return index;
    ++index;
  }
  return std::nullopt;
}

// Section 6. Truncates on a conflict only; entries behind the last of `entries` are kept.
Grafted Log::graft(const EntryRange& entries, Room room) {
  using enum Grafted::Verdict;
  const Index previous = entries.previous;
  if (const auto shared = shared_decided(entries); shared && contradicts(*shared))
    return {.verdict = another_history, .index = shared->index};
  if (previous > decided_ && !has(previous, entries.previous_ballot)) return {};
  std::size_t at = previous < decided_ ? std::min<std::size_t>(decided_ - previous, entries.items.size()) : 0;
  Index index = previous + 1 + at;
  while (at < entries.items.size() && index <= last() && ballot_at(index) == entries.items[at]->ballot) {
    ++at;
    ++index;
  }
  const auto begin = entries.items.begin() + static_cast<std::ptrdiff_t>(at);
  const auto end = room == Room::none
                       ? std::find_if(begin, entries.items.end(),
                                      [](const EntryPtr& entry) { return fills_disks(*entry); })
                       : entries.items.end();
  // Nothing is dropped for what could not be taken.
  if (begin == end) return {.verdict = taken, .index = index - 1};
  std::vector<EntryPtr> fresh(begin, end);
  if (index <= last()) {
    if (const auto misfit = first_misfit(index, fresh)) return {.verdict = another_history, .index = *misfit};
    truncate(index);
  }
  for (const EntryPtr& entry : fresh) {
    const Index next = tail_state_.applied() + 1;
    if (tail_state_.follow(next, *entry)) continue;
    rebuild_tail();
    return {.verdict = another_history, .index = next};
  }
  const RecordNumber record = journal_.write(AppendRecord{.first = index, .entries = fresh});
  for (const EntryPtr& entry : fresh) {
    remember(entry, record);
    commands_.add(last(), entry);
  }
  return {.verdict = taken, .index = last()};
}

void Log::truncate(Index from) {
  BELLWETHER_ASSERT(from > decided_);  // L11
  journal_.write(TruncateRecord{.from = from});
  ballots_.truncate(from);
  undecided_.resize(from - decided_ - 1);
  sizes_.resize(from - sizes_before_ - 1);
  if (from <= durable_) {  // S3: at once
    durable_ = from - 1;
    not_durable_.clear();
  } else {
    not_durable_.resize(from - durable_ - 1);
  }
  rebuild_tail();
}

void Log::rebuild_tail() {
  tail_state_ = decided_state_;
  commands_.drop_undecided();
  for (const EntryPtr& entry : undecided_) apply_to_tail(entry);
}

std::uint64_t Log::bytes_between(Index after, Index upto) const {
  const auto total_at = [this](Index index) {
    return index > sizes_before_ ? sizes_[index - sizes_before_ - 1] : bytes_before_;
  };
  return total_at(upto) - total_at(std::min(after, upto));
}

std::uint64_t Log::estimated_bytes(Index after, Index upto) const {
  if (upto <= after || sizes_.empty()) return 0;
  const std::uint64_t unknown = std::min(upto, sizes_before_) - std::min(after, sizes_before_);
  return bytes_between(after, upto) + unknown * (bytes_between(sizes_before_, last()) / sizes_.size());
}

Index Log::start_of_last(std::uint64_t bytes) const {
  if (bytes_between(sizes_before_, last()) <= bytes) return sizes_before_;
  const auto start = std::ranges::lower_bound(sizes_, sizes_.back() - bytes);
  return sizes_before_ + 1 + static_cast<Index>(start - sizes_.begin());
}

std::vector<DecidedEntry> Log::advance(Index upto) {
  BELLWETHER_ASSERT(upto >= decided_);
  BELLWETHER_ASSERT(upto <= last());
  std::vector<DecidedEntry> decisions;
  decisions.reserve(upto - decided_);
  while (decided_ < upto) {
    ++decided_;
    decisions.push_back(
        {.index = decided_, .offset = decided_state_.next_offset(), .entry = std::move(undecided_.front())});
    undecided_.pop_front();
    decided_state_.apply(decided_, *decisions.back().entry);
    commands_.on_decided(decided_, decisions.back().entry, decided_state_.has_store());
  }
  journal_.write(DecidedRecord{.decided = decided_});
  forget_old_sizes();
  return decisions;
}

void Log::forget_old_sizes() {
  while (sizes_.size() > sizes_kept_max && sizes_before_ < decided_) {
    bytes_before_ = sizes_.front();
    sizes_.pop_front();
    ++sizes_before_;
  }
}

// Of two logs the more up to date one has whatever was decided in the other's ballots (section 6): what is still
// missing then was never decided, and never will be.
bool Log::become_whole() {
  if (is_whole() || durable() < base_index()) return false;
  if (LogEnd{ballot_at(durable()), durable()} < lost_) return false;
  lost_ = {};
  journal_.write(LostRecord{});
  return true;
}

void Log::lose(const LogEnd& end) {
  lost_ = end;
  journal_.write(LostRecord{.end = end});
  become_whole();
}

std::optional<LogEnd> Log::durable_end() const {
  const Index index = durable();
  if (index < base_index()) return std::nullopt;
  return LogEnd{.ballot = ballot_at(index), .index = index};
}

std::optional<EntryName> Log::sure() const {
  const Index index = std::min(decided_, durable());
  if (index == 0 || index < base_index()) return std::nullopt;
  return EntryName{.index = index, .ballot = ballot_at(index)};
}

// A crash takes nothing that was durable.
bool Log::has_forgotten(const EntryName& entry) const {
  const bool knows_why = lost_ >= LogEnd{.ballot = entry.ballot, .index = entry.index};
  return entry.index > base_index() && !has(entry.index, entry.ballot) && !knows_why;
}

bool Log::contradicts(const EntryName& entry) const {
  return entry.index >= base_index() && entry.index <= decided_ && ballot_at(entry.index) != entry.ballot;
}

void Log::on_durable() {
  while (!not_durable_.empty() && journal_.is_durable(not_durable_.front())) {
    not_durable_.pop_front();
    ++durable_;
  }
}

}  // namespace bellwether::replication
