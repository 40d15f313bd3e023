#include "api/kafka/share/share_partition.hpp"

#include <algorithm>

namespace bellwether::kafka {

// Back-offs are not stored, so each lasts its full length again, less the time that has certainly passed (QU12).
SharePartition::SharePartition(const ShareSettings& settings, LockLedger& ledger, Offset start,
                               std::string_view metadata, std::uint64_t waited_ms)
    : settings_(settings), ledger_(ledger), end_(start) {
  const auto stored = state::ShareWindow::decode(metadata);
  totals_ = stored.totals;
  for (const auto& [record, length] : stored.runs) {
    if (record.state == State::done) {
      end_ += length;
      continue;
    }
    const std::uint64_t backoff_ms = settings_.backoff_after(record.attempts);
    for (std::uint64_t count = 0; count < length; ++count) {
      Slot& slot = reach(end_);
      static_cast<state::ShareRecord&>(slot) = record;
      back_off(slot, static_cast<std::uint32_t>(backoff_ms - std::min(backoff_ms, waited_ms)));
    }
  }
  if (settings_.orders_by_key) await_former_workers(waited_ms);
}

// ---- the window

std::size_t SharePartition::position_of(Offset offset) const {
  return static_cast<std::size_t>(std::ranges::lower_bound(slots_, offset, {}, &Slot::offset) -
                                  slots_.begin());
}

SharePartition::Slot* SharePartition::find(Offset offset) {
  const std::size_t at = position_of(offset);
  return at < slots_.size() && slots_[at].offset == offset ? &slots_[at] : nullptr;
}

SharePartition::Slot& SharePartition::reach(Offset offset) {
  BELLWETHER_ASSERT(offset >= end_ && offset - end_ < share_window_max);
  while (end_ <= offset) slots_.emplace_back().offset = end_++;
  return slots_.back();
}

void SharePartition::pass_over(Offset end) {
  if (slots_.empty()) {
    has_changed_ = has_changed_ || end > end_;
    end_ = std::max(end_, end);
    return;
  }
  if (!settings_.counts_unfinished) end = std::min(end, start() + settings_.window);
  if (end <= end_ || (settings_.counts_unfinished && weight() >= share_window_max)) return;
  if (done_weight_) {
    const Offset run = slots_.back().offset + 1;
    *done_weight_ += state::ShareWindow::weight_of_done_run(end - run) -
                     state::ShareWindow::weight_of_done_run(end_ - run);
  }
  end_ = end;
  has_changed_ = true;
}

std::uint32_t SharePartition::weight() const {
  if (!done_weight_) {
    std::uint32_t sum = 0;
    for (std::size_t at = 0; at < slots_.size(); ++at) {
      const Offset next = at + 1 < slots_.size() ? slots_[at + 1].offset : end_;
      if (const Offset run = next - slots_[at].offset - 1; run > 0)
        sum += state::ShareWindow::weight_of_done_run(run);
    }
    done_weight_ = sum;
  }
  return static_cast<std::uint32_t>(slots_.size()) + *done_weight_;
}

// Deleted records are never delivered, so the range has to pass them before it grows (QU8).
Offset SharePartition::delivery_limit() const {
  const auto spare = [](std::size_t limit, std::size_t used) { return limit - std::min(limit, used); };
  const Offset limit = settings_.counts_unfinished ? end_ + std::min(spare(settings_.window, slots_.size()),
                                                                     spare(share_window_max, weight()))
                                                   : start() + settings_.window;
  return end_ < deleted_end_ ? std::min(limit, end_) : limit;
}

void SharePartition::drop_done() {
  if (!std::exchange(has_done_slots_, false)) return;
  std::erase_if(slots_, [](const Slot& slot) { return slot.state == State::done; });
  done_weight_.reset();
  are_heads_stale_ = true;
  if (slots_.empty()) order_ = {};
  if (slots_.size() < slots_.capacity() / 4) slots_.shrink_to_fit();
}

// ---- slots

// The caller adds the lock to the ledger.
void SharePartition::hold(Slot& slot, const RecordLock& lock, bool is_suspect) {
  BELLWETHER_ASSERT(slot.is_unclaimed() && !slot.backs_off && lock.owner != LockOwner::none);
  slot.owner = lock.owner;
  slot.deadline = lock.deadline;
  slot.since = static_cast<std::uint32_t>(lock.since);
  slot.is_suspect = is_suspect;
  next_expiry_ = std::min(next_expiry_, slot.deadline);
  ++locked_.records;
  if (slot.attempts > 0) ++locked_.retries;
  store_lock(slot);
}

// Ends the record's lock or back-off, if it has either.
void SharePartition::vacate(Slot& slot) {
  if (std::exchange(slot.backs_off, false)) ledger_.remove_backoff();
  slot.deadline = 0;
  slot.is_unattended = false;
  if (slot.owner == LockOwner::none) return;
  ledger_.remove(std::exchange(slot.owner, LockOwner::none), 1, slot.is_suspect ? 1 : 0);
  --locked_.records;
  if (slot.attempts > 0) --locked_.retries;
}

void SharePartition::set(Slot& slot, state::ShareRecord record) {
  vacate(slot);
  static_cast<state::ShareRecord&>(slot) = record;
  slot.change = Change::unwritten;
  has_done_slots_ = has_done_slots_ || record.state == State::done;
  has_changed_ = true;
}

// The clock lags between its steps, so only the next step gives the back-off its deadline. It thus never ends early.
void SharePartition::back_off(Slot& slot, std::optional<std::uint32_t> delay_ms) {
  if (slot.state != State::unfinished || delay_ms.value_or(settings_.backoff_after(slot.attempts)) == 0)
    return;
  slot.delay_ms = delay_ms.value_or(0);
  slot.backs_off = true;
  ledger_.add_backoff();
  next_expiry_ = 0;
}

void SharePartition::abandon() {
  for (Slot& slot : slots_) vacate(slot);
}

void SharePartition::check_invariants() const {
  state::LockCount counted;
  for (const Slot& slot : slots_) {
    const bool is_locked = slot.owner != LockOwner::none;
    if (!is_locked && !slot.backs_off) continue;
    BELLWETHER_ASSERT(slot.state == State::unfinished && is_locked != slot.backs_off);
    BELLWETHER_ASSERT(next_expiry_ <= slot.deadline);
    counted.records += is_locked ? 1 : 0;
    counted.retries += is_locked && slot.attempts > 0 ? 1 : 0;
  }
  BELLWETHER_ASSERT(counted.records == locked_.records && counted.retries == locked_.retries);
  BELLWETHER_ASSERT(slots_.size() <= share_window_max && !has_done_slots_);
}

// ---- deliveries

// Otherwise the oldest record goes first, so a few jobs that fail without end would take all the workers' time.
void SharePartition::plan_repeats(Offset end) {
  first_repeat_ = 0;
  if (next_repeat_ == 0) return;
  end = std::min(end, delivery_limit());
  bool has_others = end > (settings_.orders_by_key ? first_unread() : end_);
  for (const Slot& slot : slots_) {
    if (slot.offset >= end || !is_deliverable(slot)) continue;
    has_others = has_others || !is_repeat(slot);
    if (is_repeat(slot) && slot.offset >= next_repeat_) first_repeat_ = next_repeat_;
  }
  if (was_repeat_last_ && has_others) first_repeat_ = UINT64_MAX;
}

SharePartition::Available SharePartition::available(Offset end, std::uint32_t wanted) const {
  end = std::min(end, delivery_limit());
  if (settings_.orders_by_key) return available_in_order(end, wanted);
  const auto oldest = std::ranges::find_if(slots_, [this](const Slot& slot) { return has_turn(slot); });
  Available found{oldest == slots_.end() ? end_ : oldest->offset};
  end = std::min(end, found.first + share_window_max);
  for (auto slot = oldest; slot != slots_.end() && slot->offset < end; ++slot) {
    if (has_turn(*slot) && ++found.count <= wanted)
      found.stretch = static_cast<std::uint32_t>(slot->offset - found.first + 1);
  }
  if (end <= end_) return found;
  const auto fresh = static_cast<std::uint32_t>(end - end_);
  if (found.count < wanted)
    found.stretch = static_cast<std::uint32_t>(end_ - found.first) + std::min(fresh, wanted - found.count);
  found.count += fresh;
  return found;
}

// Returns how many records a delivery with this record may have, or nullopt if the record is not suspected of
// crashing its workers.
std::optional<std::uint32_t> SharePartition::company_max(const Slot& slot, Offset batch_size) const {
  const int suspected_from = std::max(2, (settings_.attempts + 1) / 2);
  if (slot.attempts < suspected_from) return std::nullopt;
  if (slot.attempts + 1 >= settings_.attempts) return 1;
  const auto size = static_cast<std::uint32_t>(std::min<Offset>(batch_size, settings_.window));
  return std::max(1U, size >> static_cast<unsigned>(slot.attempts - suspected_from + 1));
}

// Returns false if the delivery cannot begin with this record. Otherwise fits the delivery to the worker limit (QU13).
bool SharePartition::admit_first(const Slot& slot, bool is_suspect, Delivery& delivery) const {
  const std::uint32_t allowance = ledger_.allowance(delivery.lock.owner, settings_.worker_locks_max);
  if (allowance != LockLedger::unlimited) {
    delivery.records_max = std::min(delivery.records_max, allowance);
    delivery.completes_batch = false;
  }
  // A worker that fetches ahead may crash at an earlier record, and would fail this one without running it.
  delivery.needs_idle_worker =
      is_suspect && slot.attempts + 1 >= settings_.attempts && ledger_.holds_any(delivery.lock.owner);
  return allowance > 0 && !delivery.needs_idle_worker;
}

void SharePartition::lock(Offset first, Offset next, Delivery& delivery,
                          std::vector<AcquiredRecords>& acquired) {
  if (delivery.is_full()) return;
  const Offset end = std::min(next, delivery_limit());
  // Suspects travel only with equal suspects of their own batch.
  std::optional<std::uint32_t> company;
  const std::uint32_t before = delivery.records;
  const Slot fresh;
  for (std::size_t at = position_of(first);; ++at) {
    // The records after the last slot get theirs only when they are locked.
    const bool is_fresh = at >= slots_.size();
    const Offset offset = is_fresh ? std::max(first, end_) : slots_[at].offset;
    if (offset >= end || (is_fresh && settings_.orders_by_key)) break;
    const Slot& found = is_fresh ? fresh : slots_[at];
    if (!has_turn(found)) continue;
    const auto own_company = company_max(found, next - first);
    if (delivery.records == 0) company = own_company;
    if ((delivery.records == 0 && !admit_first(found, company.has_value(), delivery)) ||
        own_company != company || delivery.records == company ||
        (delivery.is_full() && !delivery.completes_batch)) {
      delivery.records_max = delivery.records;
      break;
    }
    Slot& slot = is_fresh ? reach(offset) : slots_[at];
    if (is_fresh) at = slots_.size() - 1;
    hold(slot, delivery.lock, company.has_value());
    was_repeat_last_ = is_repeat(slot);
    if (was_repeat_last_) next_repeat_ = offset + 1;
    ++delivery.records;
    const auto shown = static_cast<std::int64_t>(offset);
    const auto count = static_cast<std::int16_t>(slot.attempts + 1);
    if (acquired.empty() || acquired.back().last_offset + 1 != shown ||
        acquired.back().delivery_count != count)
      acquired.push_back({shown, shown, count});
    acquired.back().last_offset = shown;
  }
  if (delivery.records > before)
    ledger_.add(delivery.lock.owner, delivery.records - before, company.has_value());
  if (company) delivery.records_max = delivery.records;
}

// A worker may still have a record that compaction has removed, so its lock stays.
void SharePartition::skip(Offset first, Offset end) {
  if (first >= end) return;
  for (std::size_t at = position_of(first); at < slots_.size() && slots_[at].offset < end; ++at) {
    if (slots_[at].is_unclaimed() && !slots_[at].is_unattended) set(slots_[at], {State::done});
  }
  drop_done();
  if (settings_.orders_by_key) learn_removed(first, end);
  // A gap after undelivered records is found again by the read that delivers them.
  if (first <= end_) pass_over(end);
}

// Failed records may keep the window from passing all deleted offsets, so the caller repeats this call.
void SharePartition::lose_before(Offset first,
                                 const std::function<std::uint64_t(Offset, Offset)>& count_records) {
  if (first <= start()) return;
  deleted_end_ = first;
  const std::size_t deleted = position_of(first);
  for (std::size_t at = 0; at < deleted;) {
    const Offset run = slots_[at].offset;
    Offset next = run;
    for (; at < deleted && slots_[at].offset == next && slots_[at].state == State::unfinished; ++at, ++next)
      set(slots_[at], {State::done});
    if (next > run) {
      totals_.lost += count_records(run, next);
    } else {
      ++at;
    }
  }
  drop_done();
  const Offset undelivered = end_;
  pass_over(first);
  if (end_ > undelivered) totals_.lost += count_records(undelivered, end_);
}

// ---- acknowledgements

Offset SharePartition::first_open_in(const AcknowledgementBatch& batch) const {
  return std::max({batch.first(), start(), deleted_end_});
}

Code SharePartition::check(std::span<const AcknowledgementBatch> batches, LockOwner owner) const {
  for (const AcknowledgementBatch& batch : batches) {
    if (batch.end() > std::max(window_end(), deleted_end_))
      return slots_.empty() ? Code::invalid_record_state : Code::invalid_request;
    const Offset first = first_open_in(batch);
    if (first >= batch.end()) continue;
    auto slot = slots_.begin() + static_cast<std::ptrdiff_t>(position_of(first));
    for (Offset offset = first; offset < batch.end(); ++offset, ++slot) {
      if (slot == slots_.end() || slot->offset != offset || slot->owner != owner)
        return Code::invalid_record_state;
      if (batch.type_at(offset) == AcknowledgeType::renew && !settings_.allows_renewal)
        return Code::invalid_record_state;
    }
  }
  return Code::none;
}

// One step may acknowledge 80,000 records (CA1). So their locks leave the ledger together, and the loop is inlined.
[[gnu::flatten]] Code SharePartition::acknowledge(std::span<const AcknowledgementBatch> batches,
                                                  const RecordLock& lock) {
  if (const Code code = check(batches, lock.owner); code != Code::none) return code;
  std::uint32_t records = 0;
  std::uint32_t suspects = 0;
  for (const AcknowledgementBatch& batch : batches) {
    const Offset first = first_open_in(batch);
    if (first >= batch.end()) continue;
    auto slot = slots_.begin() + static_cast<std::ptrdiff_t>(position_of(first));
    for (Offset offset = first; offset < batch.end(); ++offset, ++slot) {
      const AcknowledgeType type = batch.type_at(offset);
      if (type != AcknowledgeType::renew && std::exchange(slot->owner, LockOwner::none) != LockOwner::none) {
        ++records;
        suspects += slot->is_suspect ? 1U : 0U;
        locked_.retries -= slot->attempts > 0 ? 1U : 0U;
      }
      apply(*slot, type, lock);
    }
  }
  locked_.records -= records;
  if (records > 0) ledger_.remove(lock.owner, records, suspects);
  drop_done();
  return Code::none;
}

void SharePartition::apply(Slot& slot, AcknowledgeType type, const RecordLock& lock,
                           std::optional<std::uint32_t> delay_ms) {
  if (type == AcknowledgeType::renew) {
    slot.deadline = lock.deadline;
    next_expiry_ = std::min(next_expiry_, slot.deadline);
  } else if (type == AcknowledgeType::accept || type == AcknowledgeType::gap) {
    if (type == AcknowledgeType::accept) ledger_.outcomes().note_accept();
    set(slot, {State::done});
  } else {
    end_attempt(slot, type == AcknowledgeType::reject, delay_ms);
  }
}

std::optional<ReceiptRefusal> SharePartition::settle(Offset offset, AcknowledgeType type,
                                                     const RecordLock& lock,
                                                     std::optional<std::uint32_t> delay_ms) {
  const bool renews = type == AcknowledgeType::renew;
  Slot* const known = find(offset);
  if (offset < deleted_end_ || (offset < end_ && (known == nullptr || known->state != State::unfinished)))
    return renews ? std::optional(ReceiptRefusal::finished) : std::nullopt;
  // A former leader may have delivered as much as the window allows, without storing that (QU6).
  if (offset >= std::max(end_, delivery_limit())) return ReceiptRefusal::not_delivered;
  if (renews && !settings_.allows_renewal) return ReceiptRefusal::renewal_is_off;
  const Slot found = known != nullptr ? *known : Slot();
  // An HTTP worker has no connection, so only its late accept shows that it has outlived its lock.
  if (type == AcknowledgeType::accept && found.owner != lock.owner && found.attempts > 0) ++overruns_;
  if (found.owner != lock.owner && !found.is_unclaimed()) return ReceiptRefusal::locked_by_another;
  // The attempt has ended already, or does not count (QU6).
  if (found.is_unclaimed() && type == AcknowledgeType::release) return std::nullopt;
  if (found.is_unclaimed() && renews && !may_lock_again(known)) return ReceiptRefusal::not_delivered;
  Slot& slot = known != nullptr ? *known : reach(offset);
  if (found.is_unclaimed() && renews) {
    vacate(slot);
    hold(slot, lock, false);
    ledger_.add(lock.owner, 1, false);
  }
  apply(slot, type, lock, delay_ms);
  drop_done();
  return std::nullopt;
}

void SharePartition::unlock(Offset offset, LockOwner owner, std::uint32_t delay_ms) {
  Slot* const slot = find(offset);
  if (slot == nullptr || slot->owner != owner) return;
  vacate(*slot);
  store_lock(*slot);
  back_off(*slot, delay_ms);
}

void SharePartition::end_attempt(Slot& slot, bool is_rejected, std::optional<std::uint32_t> delay_ms) {
  // A worker that names a delay puts the job off on purpose.
  if (!delay_ms) ledger_.outcomes().note_failure(slot.attempts == 0);
  const auto attempts = static_cast<std::uint8_t>(slot.attempts + 1);
  if (!is_rejected && attempts < settings_.attempts) return retry(slot, attempts, delay_ms);
  const state::ShareRecord failure{is_rejected ? State::rejected : State::exhausted, attempts};
  settings_.dead_letter_topic.empty() ? skip_failed(slot, failure, delay_ms) : set(slot, failure);
}

void SharePartition::retry(Slot& slot, std::uint8_t attempts, std::optional<std::uint32_t> delay_ms) {
  set(slot, {State::unfinished, attempts});
  back_off(slot, delay_ms);
}

// The record has failed, and gets no dead letter. In a group that retries, its last attempt does not count (QU23).
void SharePartition::skip_failed(Slot& slot, state::ShareRecord failure,
                                 std::optional<std::uint32_t> delay_ms) {
  if (settings_.retries_failed && failure.state == State::exhausted) {
    // Without a back-off, the repeats would keep a worker and the log busy for ever.
    constexpr std::uint32_t repeat_backoff_ms_min = 1'000;
    const auto attempts = static_cast<std::uint8_t>(failure.attempts - 1);
    return retry(slot, attempts,
                 delay_ms.value_or(std::max(settings_.backoff_after(attempts), repeat_backoff_ms_min)));
  }
  set(slot, {State::done});
  ++totals_.skipped;
  last_skipped_ = slot.offset;
}

void SharePartition::release_all(const std::set<LockOwner>& owners) {
  if (locked_.records == 0) return;
  for (Slot& slot : slots_) {
    if (owners.contains(slot.owner)) end_attempt(slot, false);
  }
  drop_done();
}

void SharePartition::expire(std::uint64_t now) {
  if (now < next_expiry_) return;
  std::uint64_t next = UINT64_MAX;
  for (Slot& slot : slots_) {
    // A worker gets its record only when the delivery is stored, however long that takes (OR3).
    const bool is_unsent = settings_.orders_by_key && slot.change != Change::stored;
    if (slot.owner != LockOwner::none && slot.deadline <= now && !is_unsent) {
      // A Kafka worker whose connection has closed has no locks, or only unattended ones.
      if (!is_http_worker(slot.owner) && !slot.is_unattended) ++overruns_;
      end_attempt(slot, false);
    }
    if (slot.backs_off && slot.deadline == 0) {
      slot.deadline = now + (slot.delay_ms > 0 ? slot.delay_ms : settings_.backoff_after(slot.attempts));
      slot.since = static_cast<std::uint32_t>(now);
    }
    if (slot.backs_off && slot.deadline <= now) vacate(slot);
    if (slot.backs_off || slot.owner != LockOwner::none) next = std::min(next, slot.deadline);
  }
  next_expiry_ = next;
  drop_done();
}

std::vector<SharePartition::Pending> SharePartition::pending(std::uint64_t now, std::size_t count_max) const {
  std::vector<Pending> records;
  for (const Slot& slot : slots_) {
    if (records.size() >= count_max) break;
    const bool is_locked = slot.owner != LockOwner::none;
    if (!is_locked && !slot.backs_off) continue;
    const std::uint32_t age_ms = slot.deadline == 0 ? 0 : static_cast<std::uint32_t>(now) - slot.since;
    records.push_back({slot.offset, is_locked, slot.attempts, age_ms});
  }
  return records;
}

// ---- failed records

std::vector<FailedRecord> SharePartition::failed() const {
  std::vector<FailedRecord> records;
  for (const Slot& slot : slots_) {
    if (!records.empty() && slot.offset - records.front().offset >= share_window_max) break;
    if (slot.has_failed() && slot.change == Change::stored)
      records.push_back({{slot.state, slot.attempts}, slot.offset});
  }
  return records;
}

bool SharePartition::awaits_letter(Offset offset) const {
  const std::size_t at = position_of(offset);
  return at < slots_.size() && slots_[at].offset == offset && slots_[at].has_failed();
}

void SharePartition::finish_failed(std::span<const FailedRecord> records, bool has_letters) {
  for (const FailedRecord& record : records) {
    Slot& slot = slots_.at(position_of(record.offset));
    has_letters ? set(slot, {State::done}) : skip_failed(slot, record);
  }
  if (has_letters) totals_.dead_letters += records.size();
  drop_done();
}

// ---- writes

std::string SharePartition::begin_write() {
  check_invariants();
  state::ShareWindow window{totals_, {}};
  Offset next = start();
  for (Slot& slot : slots_) {
    if (slot.change == Change::unwritten) slot.change = Change::in_flight;
    if (slot.offset > next) window.append({State::done}, slot.offset - next);
    // The attempt tells the next leader that a worker may be running the record (OR3).
    const bool is_first_lock = settings_.orders_by_key && slot.owner != LockOwner::none && slot.attempts == 0;
    window.append({slot.state, is_first_lock ? std::uint8_t{1} : slot.attempts});
    next = slot.offset + 1;
  }
  if (end_ > next) window.append({State::done}, end_ - next);
  return window.encode();
}

void SharePartition::end_write(std::uint64_t lock_deadline) {
  for (Slot& slot : slots_) {
    if (slot.change != Change::in_flight) continue;
    slot.change = Change::stored;
    if (settings_.orders_by_key && slot.owner != LockOwner::none)
      slot.deadline = std::max(slot.deadline, lock_deadline);
  }
}

}  // namespace bellwether::kafka
