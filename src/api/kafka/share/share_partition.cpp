#include "api/kafka/share/share_partition.hpp"

#include <algorithm>

namespace bellwether::kafka {

SharePartition::SharePartition(const ShareSettings& settings, Offset start, std::string_view metadata)
    : settings_(settings), start_(start) {
  const auto stored = state::ShareWindow::decode(metadata);
  totals_ = stored.totals;
  for (const auto& [record, length] : stored.runs) slots_.insert(slots_.end(), length, Slot{record});
}

SharePartition::Slot& SharePartition::reach(Offset offset) {
  while (window_end() <= offset) slots_.emplace_back();
  return slots_[offset - start_];
}

void SharePartition::set(Slot& slot, state::ShareRecord record) {
  if (slot.owner != LockOwner::none) --locked_;
  slot = {record, Change::unwritten};
  has_changed_ = true;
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

void SharePartition::lock(Offset first, Offset next, Delivery& delivery,
                          std::vector<AcquiredRecords>& acquired) {
  if (delivery.is_full()) return;
  const Offset end = std::min(next, start_ + settings_.window);
  // Suspects travel only with equal suspects of their own batch.
  std::optional<std::uint32_t> company;
  for (Offset offset = std::max({first, start_, deleted_end_}); offset < end; ++offset) {
    if (!slot_at(offset).is_available()) continue;
    const auto own_company = company_max(slot_at(offset), next - first);
    if (delivery.records == 0) company = own_company;
    if (own_company != company || delivery.records == company ||
        (delivery.is_full() && !delivery.completes_batch)) {
      delivery.records_max = delivery.records;
      return;
    }
    Slot& slot = reach(offset);
    slot.owner = delivery.lock.owner;
    slot.deadline = delivery.lock.deadline;
    next_expiry_ = std::min(next_expiry_, slot.deadline);
    ++locked_;
    ++delivery.records;
    const auto shown = static_cast<std::int64_t>(offset);
    const auto count = static_cast<std::int16_t>(slot.attempts + 1);
    if (acquired.empty() || acquired.back().last_offset + 1 != shown ||
        acquired.back().delivery_count != count)
      acquired.push_back({shown, shown, count});
    acquired.back().last_offset = shown;
  }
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
    for (Offset offset = first_open_in(batch); offset < batch.end(); ++offset) {
      if (slots_[offset - start_].owner != owner) return Code::invalid_record_state;
      if (batch.type_at(offset) == AcknowledgeType::renew && !settings_.allows_renewal)
        return Code::invalid_record_state;
    }
  }
  return Code::none;
}

Code SharePartition::acknowledge(std::span<const AcknowledgementBatch> batches, const RecordLock& lock) {
  if (const Code code = check(batches, lock.owner); code != Code::none) return code;
  for (const AcknowledgementBatch& batch : batches) {
    for (Offset offset = first_open_in(batch); offset < batch.end(); ++offset) {
      Slot& slot = slots_[offset - start_];
      const AcknowledgeType type = batch.type_at(offset);
      if (type == AcknowledgeType::renew) {
        slot.deadline = lock.deadline;
        next_expiry_ = std::min(next_expiry_, slot.deadline);
      } else if (type == AcknowledgeType::accept || type == AcknowledgeType::gap) {
        set(slot, {State::done});
      } else {
        end_attempt(slot, type == AcknowledgeType::reject);
      }
    }
  }
  advance();
  return Code::none;
}

void SharePartition::end_attempt(Slot& slot, bool is_rejected) {
  const auto attempts = static_cast<std::uint8_t>(slot.attempts + 1);
  if (!is_rejected && attempts < settings_.attempts) return set(slot, {State::unfinished, attempts});
  if (!settings_.dead_letter_topic.empty())
    return set(slot, {is_rejected ? State::rejected : State::exhausted, attempts});
  set(slot, {State::done});
  ++totals_.skipped;
  last_skipped_ = start_ + static_cast<Offset>(&slot - slots_.data());
}

void SharePartition::release_all(const std::set<LockOwner>& owners) {
  if (locked_ == 0) return;
  for (Slot& slot : slots_) {
    if (owners.contains(slot.owner)) end_attempt(slot, false);
  }
  advance();
}

void SharePartition::expire(std::uint64_t now) {
  if (now < next_expiry_) return;
  next_expiry_ = UINT64_MAX;
  for (Slot& slot : slots_) {
    if (slot.owner == LockOwner::none) continue;
    if (slot.deadline <= now) {
      end_attempt(slot, false);
    } else {
      next_expiry_ = std::min(next_expiry_, slot.deadline);
    }
  }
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
