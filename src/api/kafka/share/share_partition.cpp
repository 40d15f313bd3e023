#include "api/kafka/share/share_partition.hpp"

#include <algorithm>

#include "protocol/job_calls.hpp"

namespace bellwether::kafka {

// Back-offs are not stored, so a new leader begins them again (QU12).
SharePartition::SharePartition(const ShareSettings& settings, LockLedger& ledger, Offset start,
                               std::string_view metadata)
    : settings_(settings), ledger_(ledger), start_(start) {
  const auto stored = state::ShareWindow::decode(metadata);
  totals_ = stored.totals;
  for (const auto& [record, length] : stored.runs) slots_.insert(slots_.end(), length, Slot{record});
  for (Slot& slot : slots_) back_off(slot);
}

SharePartition::Slot& SharePartition::reach(Offset offset) {
  while (window_end() <= offset) slots_.emplace_back();
  return slots_[offset - start_];
}

// The caller adds the lock to the ledger.
void SharePartition::hold(Slot& slot, const RecordLock& lock, bool is_suspect) {
  BELLWETHER_ASSERT(slot.is_unclaimed() && !slot.backs_off && lock.owner != LockOwner::none);
  slot.owner = lock.owner;
  slot.deadline = lock.deadline;
  slot.is_suspect = is_suspect;
  next_expiry_ = std::min(next_expiry_, slot.deadline);
  ++locked_.records;
  if (slot.attempts > 0) ++locked_.retries;
}

// Ends the record's lock or back-off, if it has either.
void SharePartition::vacate(Slot& slot) {
  if (std::exchange(slot.backs_off, false)) ledger_.remove_backoff();
  slot.deadline = 0;
  if (slot.owner == LockOwner::none) return;
  ledger_.remove(std::exchange(slot.owner, LockOwner::none), 1, slot.is_suspect ? 1 : 0);
  --locked_.records;
  if (slot.attempts > 0) --locked_.retries;
}

void SharePartition::set(Slot& slot, state::ShareRecord record) {
  vacate(slot);
  slot = {record, Change::unwritten};
  has_changed_ = true;
}

// The clock lags between its steps, so only the next step gives the back-off its deadline. It thus never ends early.
void SharePartition::back_off(Slot& slot) {
  if (settings_.backoff_ms == 0 || slot.state != State::unfinished ||
      settings_.backoff_after(slot.attempts) == 0)
    return;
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
  BELLWETHER_ASSERT(slots_.size() <= share_window_max);
}

void SharePartition::advance() {
  const auto open = std::ranges::find_if(slots_, [](const Slot& slot) { return slot.state != State::done; });
  start_ += static_cast<Offset>(open - slots_.begin());
  slots_.erase(slots_.begin(), open);
  if (slots_.size() < slots_.capacity() / 4) slots_.shrink_to_fit();
}

// ---- deliveries

SharePartition::Available SharePartition::available(Offset end) const {
  end = std::min(end, start_ + settings_.window);
  // The window ends before the first retained offset only while failed records keep the start back.
  const Offset fresh = std::max(window_end(), deleted_end_);
  Available found{fresh, static_cast<std::uint32_t>(end - std::min(end, fresh))};
  for (Offset offset = std::min(end, window_end()); offset-- > start_;) {
    if (slots_[offset - start_].is_available()) found = {offset, found.count + 1};
  }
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
  const Offset end = std::min(next, start_ + settings_.window);
  // Suspects travel only with equal suspects of their own batch.
  std::optional<std::uint32_t> company;
  const std::uint32_t before = delivery.records;
  for (Offset offset = std::max({first, start_, deleted_end_}); offset < end; ++offset) {
    if (!slot_at(offset).is_available()) continue;
    const auto own_company = company_max(slot_at(offset), next - first);
    if (delivery.records == 0) company = own_company;
    if ((delivery.records == 0 && !admit_first(slot_at(offset), company.has_value(), delivery)) ||
        own_company != company || delivery.records == company ||
        (delivery.is_full() && !delivery.completes_batch)) {
      delivery.records_max = delivery.records;
      break;
    }
    Slot& slot = reach(offset);
    hold(slot, delivery.lock, company.has_value());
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
  const Offset reachable = std::min(end, std::max(window_end(), start_ + settings_.window));
  for (Offset offset = std::max(first, start_); offset < reachable; ++offset) {
    if (Slot& slot = reach(offset); slot.is_unclaimed()) set(slot, {State::done});
  }
  advance();
  if (slots_.empty() && first <= start_) start_ = std::max(start_, end);
}

// Failed records keep the start back until they have their dead letters, so the caller repeats this call.
void SharePartition::lose_before(Offset first,
                                 const std::function<std::uint64_t(Offset, Offset)>& count_records) {
  if (first <= start_) return;
  deleted_end_ = first;
  const Offset end = std::min(first, window_end());
  for (Offset offset = start_; offset < end; ++offset) {
    const Offset run = offset;
    for (; offset < end && reach(offset).state == State::unfinished; ++offset)
      set(reach(offset), {State::done});
    if (offset > run) totals_.lost += count_records(run, offset);
  }
  advance();
  if (!slots_.empty() || first <= start_) return;
  totals_.lost += count_records(std::exchange(start_, first), first);
  has_changed_ = true;
}

// ---- acknowledgements

Offset SharePartition::first_open_in(const AcknowledgementBatch& batch) const {
  return std::max({batch.first(), start_, deleted_end_});
}

Code SharePartition::check(std::span<const AcknowledgementBatch> batches, LockOwner owner) const {
  for (const AcknowledgementBatch& batch : batches) {
    if (batch.end() > std::max(window_end(), deleted_end_))
      return slots_.empty() ? Code::invalid_record_state : Code::invalid_request;
    const Offset first = first_open_in(batch);
    if (first >= batch.end()) continue;
    auto slot = slots_.begin() + static_cast<std::ptrdiff_t>(first - start_);
    for (Offset offset = first; offset < batch.end(); ++offset, ++slot) {
      if (slot->owner != owner) return Code::invalid_record_state;
      if (batch.type_at(offset) == AcknowledgeType::renew && !settings_.allows_renewal)
        return Code::invalid_record_state;
    }
  }
  return Code::none;
}

// One request may acknowledge 200,000 records (CA1). So their locks leave the ledger together, and the loop is inlined.
[[gnu::flatten]] Code SharePartition::acknowledge(std::span<const AcknowledgementBatch> batches,
                                                  const RecordLock& lock) {
  if (const Code code = check(batches, lock.owner); code != Code::none) return code;
  std::uint32_t records = 0;
  std::uint32_t suspects = 0;
  for (const AcknowledgementBatch& batch : batches) {
    const Offset first = first_open_in(batch);
    if (first >= batch.end()) continue;
    auto slot = slots_.begin() + static_cast<std::ptrdiff_t>(first - start_);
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
  advance();
  return Code::none;
}

void SharePartition::apply(Slot& slot, AcknowledgeType type, const RecordLock& lock) {
  if (type == AcknowledgeType::renew) {
    slot.deadline = lock.deadline;
    next_expiry_ = std::min(next_expiry_, slot.deadline);
  } else if (type == AcknowledgeType::accept || type == AcknowledgeType::gap) {
    set(slot, {State::done});
  } else {
    end_attempt(slot, type == AcknowledgeType::reject);
  }
}

std::optional<ReceiptRefusal> SharePartition::settle(Offset offset, AcknowledgeType type,
                                                     const RecordLock& lock) {
  const bool renews = type == AcknowledgeType::renew;
  if (offset < std::max(start_, deleted_end_) || slot_at(offset).state != State::unfinished)
    return renews ? std::optional(ReceiptRefusal::finished) : std::nullopt;
  if (offset >= std::max(window_end(), start_ + settings_.window)) return ReceiptRefusal::not_delivered;
  if (renews && !settings_.allows_renewal) return ReceiptRefusal::renewal_is_off;
  const Slot found = slot_at(offset);
  // An HTTP worker has no connection, so only its late accept shows that it has outlived its lock.
  if (type == AcknowledgeType::accept && found.owner != lock.owner && found.attempts > 0) ++overruns_;
  if (found.owner != lock.owner && !found.is_unclaimed()) return ReceiptRefusal::locked_by_another;
  // The attempt has ended already, or does not count (QU6).
  if (found.is_unclaimed() && type == AcknowledgeType::release) return std::nullopt;
  Slot& slot = reach(offset);
  if (found.is_unclaimed() && renews) {
    vacate(slot);
    hold(slot, lock, false);
    ledger_.add(lock.owner, 1, false);
  }
  apply(slot, type, lock);
  advance();
  return std::nullopt;
}

void SharePartition::unlock(Offset offset, LockOwner owner) {
  if (offset >= start_ && slot_at(offset).owner == owner) vacate(reach(offset));
}

void SharePartition::end_attempt(Slot& slot, bool is_rejected) {
  const auto attempts = static_cast<std::uint8_t>(slot.attempts + 1);
  if (!is_rejected && attempts < settings_.attempts) {
    set(slot, {State::unfinished, attempts});
    return back_off(slot);
  }
  if (!settings_.dead_letter_topic.empty())
    return set(slot, {is_rejected ? State::rejected : State::exhausted, attempts});
  set(slot, {State::done});
  ++totals_.skipped;
  last_skipped_ = start_ + static_cast<Offset>(&slot - slots_.data());
}

void SharePartition::release_all(const std::set<LockOwner>& owners) {
  if (locked_.records == 0) return;
  for (Slot& slot : slots_) {
    if (owners.contains(slot.owner)) end_attempt(slot, false);
  }
  advance();
}

void SharePartition::expire(std::uint64_t now) {
  if (now < next_expiry_) return;
  std::uint64_t next = UINT64_MAX;
  for (Slot& slot : slots_) {
    if (slot.owner != LockOwner::none && slot.deadline <= now) {
      // The locks of a Kafka worker end with its connection, so this worker is still connected.
      if ((static_cast<std::uint64_t>(slot.owner) & JobReceipt::owner_mark) == 0) ++overruns_;
      end_attempt(slot, false);
    }
    if (slot.backs_off && slot.deadline == 0) slot.deadline = now + settings_.backoff_after(slot.attempts);
    if (slot.backs_off && slot.deadline <= now) vacate(slot);
    if (slot.backs_off || slot.owner != LockOwner::none) next = std::min(next, slot.deadline);
  }
  next_expiry_ = next;
  advance();
}

// ---- failed records

std::vector<FailedRecord> SharePartition::failed() const {
  std::vector<FailedRecord> records;
  for (std::size_t at = 0; at < slots_.size(); ++at) {
    const Slot& slot = slots_[at];
    if (slot.has_failed() && slot.change == Change::stored)
      records.push_back({{slot.state, slot.attempts}, start_ + at});
  }
  return records;
}

void SharePartition::finish_failed(std::span<const FailedRecord> records, bool has_letters) {
  for (const FailedRecord& record : records) {
    set(slots_[record.offset - start_], {State::done});
    if (!has_letters) last_skipped_ = record.offset;
  }
  (has_letters ? totals_.dead_letters : totals_.skipped) += records.size();
  advance();
}

// ---- writes

std::string SharePartition::begin_write() {
  check_invariants();
  state::ShareWindow window{totals_, {}};
  for (Slot& slot : slots_) {
    if (slot.change == Change::unwritten) slot.change = Change::in_flight;
    window.append({slot.state, slot.attempts});
  }
  return window.encode();
}

void SharePartition::end_write() {
  for (Slot& slot : slots_) {
    if (slot.change == Change::in_flight) slot.change = Change::stored;
  }
}

}  // namespace bellwether::kafka
