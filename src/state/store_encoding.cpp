// The store as bytes (state_encoding.hpp has the format). The records as they were at the compacted revision are written, and
// the events since then, which decoding runs again: so there is one way only in which the present ones come about.
#include "state/store_encoding.hpp"

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "protocol/entry_fields.hpp"
#include "state/store.hpp"

namespace bellwether::state {
namespace {

constexpr std::size_t piece_bytes = 1024 * 1024;

void write_rest(FieldWriter& out, const KeyRecord& record) {
  out.put_long(record.value);
  out.put_all(record.created, record.version, record.flags, record.holder.high, record.holder.low,
              record.lock_index, record.lease);
}

void read_rest(FieldReader& in, KeyRecord& record) {
  record.value = in.take_long_view();
  record.created = in.take<std::uint64_t>();
  record.version = in.take<std::uint64_t>();
  record.flags = in.take<std::uint64_t>();
  record.holder.high = in.take<std::uint64_t>();
  record.holder.low = in.take<std::uint64_t>();
  record.lock_index = in.take<std::uint64_t>();
  record.lease = in.take<std::uint64_t>();
}

bool is_possible(const KeyRecord& record) {
  return !record.key.empty() && record.version > 0 && record.created > 1 && record.created <= record.modified;
}

}  // namespace

std::string StoreEncoder::next() {
  FieldWriter out;
  const auto has_room = [&] { return out.bytes().size() < piece_bytes; };
  if (section_ == Section::front) {
    const KeyTree base = store_.keys_at(store_.compacted());
    base.visit_present({}, [this](const KeyRecordPtr& record) {
      records_.push_back(record);
      return true;
    });
    store_.history().visit_after(0, [this](const Event& event) {
      events_.push_back(event.after);
      return true;
    });
    store_.encode_front(out);
    out.put(static_cast<std::uint64_t>(records_.size()));
    section_ = Section::records;
  }
  if (section_ == Section::records) {
    for (; done_ < records_.size() && has_room(); ++done_) {
      out.put(std::string_view(records_[done_]->key));
      out.put(records_[done_]->modified);
      write_rest(out, *records_[done_]);
    }
    if (done_ < records_.size()) return out.bytes();
    out.put(static_cast<std::uint64_t>(events_.size()));
    section_ = Section::events;
    done_ = 0;
  }
  if (section_ == Section::events) {
    for (; done_ < events_.size() && has_room(); ++done_) {
      const KeyRecord& after = *events_[done_];
      out.put(after.modified);
      out.put(std::string_view(after.key));
      out.put(static_cast<std::uint8_t>(after.is_deleted()));
      if (!after.is_deleted()) write_rest(out, after);
    }
    if (done_ < events_.size()) return out.bytes();
    section_ = Section::rest;
  }
  if (section_ == Section::rest) {
    store_.encode_rest(out);
    section_ = Section::end;
  }
  return out.bytes();
}

// A record has 70 bytes beside its key and its value, where the limit of the store counts key_record_overhead_bytes. The keys
// that the history has added are counted twice.
std::uint64_t estimate_encoded_bytes(const Store& store) {
  constexpr std::uint64_t only_in_memory = key_record_overhead_bytes - 70;
  return store.bytes() - store.keys().summary().keys * only_in_memory + store.history().bytes() +
         store.readers().bytes() + store.deletions().size() * DeletionMap::prefix_bytes_max;
}

void Store::encode_front(FieldWriter& out) const {
  out.put_all(revision_, compacted_, forgotten_deletion_);
  if (!maps_deletions_) return;
  out.put(compacted_explicitly_);
  deletions_.encode(out);
}

void Store::encode_rest(FieldWriter& out) const {
  out.put(sessions_index_);
  sessions_.encode(out);
  callers_.encode(out);
  revoked_.encode(out);
  consumer_groups_.encode(out);
}

bool Store::decode(FieldReader& in, Index applied) {
  revision_ = in.take<std::uint64_t>();
  compacted_ = in.take<std::uint64_t>();
  forgotten_deletion_ = in.take<std::uint64_t>();
  if (compacted_ < 1 || compacted_ > revision_ || forgotten_deletion_ < 1 || forgotten_deletion_ > compacted_)
    return false;
  compacted_explicitly_ = maps_deletions_ ? in.take<std::uint64_t>() : compacted_;
  if (compacted_explicitly_ < forgotten_deletion_ || compacted_explicitly_ > compacted_) return false;
  if (maps_deletions_ && !deletions_.decode(in, compacted_)) return false;

  std::vector<KeyRecordPtr> records;
  const auto count = in.take<std::uint64_t>();
  for (std::uint64_t i = 0; i < count; ++i) {
    KeyRecord record;
    record.key = in.take_text();
    record.modified = in.take<std::uint64_t>();
    read_rest(in, record);
    const bool follows = records.empty() || records.back()->key < record.key;
    if (!follows || record.modified > compacted_ || !is_possible(record)) return false;
    records.push_back(std::make_shared<const KeyRecord>(std::move(record)));
  }
  keys_ = KeyTree(KeyTree::of(records));
  if (!decode_events(in)) return false;
  sessions_index_ = in.take<std::uint64_t>();
  if (sessions_index_ < 1 || sessions_index_ > revision_ || !sessions_.decode(in, revision_)) return false;
  return has_sound_locks() && callers_.decode(in, applied, revision_) && revoked_.decode(in) &&
         consumer_groups_.decode(in);
}

// Finds out which keys each session holds, and which are attached to each lease. Returns false if one of them is not there.
bool Store::has_sound_locks() {
  bool are_sound = true;
  keys_.visit_present({}, [&](const KeyRecordPtr& record) {
    if (record->holder == no_session && record->lease == no_lease) return true;
    sessions_.follow({.after = record, .before = nullptr});
    are_sound = (record->holder == no_session || sessions_.find(record->holder) != nullptr) &&
                (record->lease == no_lease || sessions_.find(session_of(record->lease)) != nullptr);
    return are_sound;
  });
  return are_sound;
}

bool Store::decode_events(FieldReader& in) {
  const auto count = in.take<std::uint64_t>();
  std::vector<Event> events;
  Revision last = compacted_;
  for (std::uint64_t i = 0; i < count; ++i) {
    KeyRecord record;
    record.modified = in.take<std::uint64_t>();
    record.key = in.take_text();
    const auto is_deletion = in.take<std::uint8_t>();
    if (is_deletion == 0) read_rest(in, record);
    const KeyRecordPtr* slot = keys_.find(record.key);
    KeyRecordPtr before = slot == nullptr ? nullptr : *slot;
    const bool follows = record.modified > compacted_ && record.modified >= last &&
                         record.modified <= revision_ && (!before || before->modified < record.modified);
    const bool fits = is_deletion == 1 ? before && !before->is_deleted() : is_possible(record);
    if (!follows || !fits || is_deletion > 1) return false;
    if (record.modified != last) history_.add(std::exchange(events, {}));
    last = record.modified;
    auto after = std::make_shared<const KeyRecord>(std::move(record));
    keys_.put(after);
    events.push_back({std::move(after), std::move(before)});
  }
  history_.add(std::move(events));
  return true;
}

}  // namespace bellwether::state
