#include "state/command_cost.hpp"

#include <algorithm>
#include <variant>

#include "state/transaction.hpp"

namespace bellwether::state {

void CommandCost::add(const command::Command& command) {
  if (is_within_limit()) std::visit([this](const auto& one) { count(one); }, command);
}

void CommandCost::add_recall(const command::Command& command, Revision earlier) {
  const auto* transaction = std::get_if<command::Transaction>(&command);
  if (transaction == nullptr || !tells_records(*transaction)) return;
  const History& history = store_.history();
  const Cost then = history.cost_upto(earlier);
  const Cost all = history.cost_upto(store_.revision());
  // The events that were changed in one entry with `earlier` are not counted. They are few, or a block of the history at most.
  sum_ += {.records = records_per_change * (all.records - then.records), .bytes = all.bytes - then.bytes};
  add(command);
}

// Unlike a committed offset, a staged one is always new.
void CommandCost::add_staging(const command::CommitOffsets& offsets) {
  new_offsets_.records += offsets.places.size();
  count(offsets);
}

void CommandCost::add_settling(std::uint64_t producer) {
  sum_.records += 2 * records_per_change * store_.readers().staged_by(producer);
}

void CommandCost::count(const command::Transaction& transaction) {
  for (const command::Compare& compare : transaction.compares) {
    if (!is_within_limit()) return;
    sum_.records += compare.keys.is_one_key() ? 1 : content_of(compare.keys).records;
  }
  for (const auto* branch : {&transaction.operations, &transaction.otherwise}) {
    for (const command::Operation& operation : *branch) {
      if (is_within_limit()) std::visit([this](const auto& one) { count(one); }, operation);
    }
  }
}

// A key that is let go of gets a new record with the same value, and perhaps a lock delay.
void CommandCost::count(const command::End& end) {
  sum_.records += records_per_change;
  store_.sessions().visit_held_while(end.session, [&](const std::string& key) {
    sum_.records += 2 * records_per_change;
    if (!is_lease(end.session)) sum_ += content_of_key(key);
    return is_within_limit();
  });
}

void CommandCost::count(const command::Compact& compaction) {
  sum_ += store_.history().cost_upto(compaction.revision);
  if (is_within_limit()) sum_ += store_.deletions().cost_of_adding(store_.history(), compaction.revision);
}

// Which sessions the name has is found out by looking at all of them.
void CommandCost::count(const command::Revoke&) {
  sum_.records += records_per_change * (1 + store_.sessions().size() + 2 * store_.sessions().held());
}

void CommandCost::count(const command::CommitOffsets& setting) {
  const ConsumerGroup* group = store_.readers().find(setting.reader);
  if (group == nullptr) ++new_groups_;
  sum_.records += records_per_change * setting.places.size();
  if (!is_within_limit()) return;
  Cost added{.bytes = setting.reader.size()};
  for (const command::CommittedOffset& committed : setting.places)
    added += {.records = group == nullptr || group->find(committed.partition) == nullptr,
              .bytes = committed.metadata.size()};
  count_for_group(added.records, added.bytes);
}

void CommandCost::count(const command::DeleteOffsets& removal) {
  sum_.records += records_per_change * (1 + removal.partitions.size());
}

void CommandCost::count(const command::StoreAssignment& setting) {
  if (store_.readers().find(setting.reader) == nullptr) ++new_groups_;
  count_for_group(0, setting.reader.size() + setting.protocol_type.size() + setting.bytes.size());
}

void CommandCost::count(const command::ConfigureGroup& change) {
  if (store_.readers().find(change.group) == nullptr) ++new_groups_;
  count_for_group(0, change.group.size() + change.edits.size());
}

// The number of consumer groups that have to be evicted is not known in advance (LG11).
void CommandCost::count_for_group(std::uint64_t offsets, std::uint64_t bytes) {
  sum_ += {.records = records_per_change, .bytes = bytes};
  new_offsets_ += {.records = offsets, .bytes = bytes};
  if (!store_.readers().has_room_for(new_groups_, new_offsets_.records, new_offsets_.bytes))
    count_all_groups();
}

void CommandCost::count_all_groups() {
  const ConsumerGroups& groups = store_.readers();
  sum_.records +=
      records_per_change * (1 + groups.size() + new_groups_ + groups.offset_count() + new_offsets_.records);
}

void CommandCost::count(const command::Put& put) {
  if (put.with_previous || put.keeps_value) sum_ += content_of_key(put.key);
  count_write(put.value);
}

void CommandCost::count(const command::Delete& removal) {
  const bool is_plain = removal.keys.is_one_key() && !removal.with_previous;
  const Cost content = is_plain ? Cost{.records = 1} : content_of(removal.keys);
  sum_ +=
      {.records = records_per_change * content.records, .bytes = removal.with_previous ? content.bytes : 0};
}

void CommandCost::count_write(std::string_view value) {
  sum_ += {.records = records_per_change, .bytes = value.size()};
  written_ += {.records = 1, .bytes = value.size()};
  longest_value_ = std::max<std::uint64_t>(longest_value_, value.size());
}

// Beside the key, a lock looks up its session and changes the list of what that session holds.
void CommandCost::count_locking(std::string_view value) {
  count_write(value);
  sum_.records += 2 * records_per_change;
}

Cost CommandCost::content_of(const KeyRange& range) const {
  if (range.is_one_key()) return content_of_key(range.first);
  const KeyOrder::Summary summary = store_.keys().summary_of_range(range);
  return Cost{.records = 1 + summary.keys, .bytes = summary.bytes} + written_;
}

Cost CommandCost::content_of_key(std::string_view key) const {
  const KeyRecord* present = store_.keys().present(key);
  return {.records = 1,
          .bytes = std::max<std::uint64_t>(longest_value_, present ? present->value.size() : 0)};
}

}  // namespace bellwether::state
