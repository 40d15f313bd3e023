#include "state/readers.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace bellwether::state {
namespace {

ConsumerGroups::Failure refused_for(FailedOperation::Why why) { return FailedOperation{.why = why}; }

CommittedOffset stored_place_of(const command::CommittedOffset& place, std::uint64_t order) {
  return {place.part, place.next,
          place.text.empty() ? nullptr : std::make_shared<const std::string>(place.text), 0, order};
}

}  // namespace

std::uint64_t ConsumerGroup::bytes() const {
  const std::uint64_t agreed = agreement_ ? agreement_->kind.size() + agreement_->terms.size() : 0;
  return name_.size() + places_.summary().text_bytes + staged_.summary().text_bytes + agreed;
}

std::vector<PartitionId> ConsumerGroup::staged_partitions() const {
  std::vector<PartitionId> partitions;
  staged_.visit({}, [&](const StagedOrder::Item& staged) {
    partitions.push_back(staged.place.part);
    return true;
  });
  std::ranges::sort(partitions);
  return partitions;
}

ConsumerGroups::Order::Summary ConsumerGroups::Order::summary_of(const Item& reader) {
  const bool has_members = reader->members() > 0;
  return {.readers = 1,
          .places = reader->place_count() + reader->staged_count(),
          .bytes = reader->bytes(),
          .last_change = reader->changed_,
          .has_members = has_members,
          .first_to_go = has_members || reader->staged_count() > 0 ? nullptr : reader.get()};
}

// Tools make a group with a random name for each look at a log. Readers without places go first, so that these groups do not
// push out a job that runs once a month (LG11).
ConsumerGroups::Order::Summary ConsumerGroups::Order::join(const Summary& left, const Summary& right) {
  const auto rank = [](const ConsumerGroup* reader) {
    return std::pair(reader->place_count() > 0, reader->changed_);
  };
  const bool is_left_first =
      right.first_to_go == nullptr ||
      (left.first_to_go != nullptr && rank(left.first_to_go) <= rank(right.first_to_go));
  return {.readers = left.readers + right.readers,
          .places = left.places + right.places,
          .bytes = left.bytes + right.bytes,
          .last_change = std::max(left.last_change, right.last_change),
          .has_members = left.has_members || right.has_members,
          .first_to_go = is_left_first ? left.first_to_go : right.first_to_go};
}

const ConsumerGroup* ConsumerGroups::find(std::string_view name) const {
  const GroupPtr* found = tree_.find(name);
  return found == nullptr ? nullptr : found->get();
}

bool ConsumerGroups::has_room_for(std::uint64_t readers, std::uint64_t places, std::uint64_t bytes) const {
  const Order::Summary all = tree_.summary();
  return size() + readers <= limits_.readers_max && all.places + places <= limits_.places_max &&
         all.bytes + bytes <= limits_.bytes_max;
}

ConsumerGroup ConsumerGroups::copy_of(std::string_view name) const {
  const ConsumerGroup* found = find(name);
  return found == nullptr ? ConsumerGroup(name) : *found;
}

// A member passes commands on to whoever leads, so those of a deposed coordinator arrive, and may arrive late. They must not undo
// what its successor has stored.
ConsumerGroups::Failure ConsumerGroups::admit(ConsumerGroup& reader, const command::GroupFence& terms) {
  if (terms.epoch && *terms.epoch < reader.epoch_) return refused_for(FailedOperation::Why::deposed);
  if (terms.generation && *terms.generation != reader.generation())
    return refused_for(FailedOperation::Why::other_generation);
  if (!terms.generation && reader.members() > 0) return refused_for(FailedOperation::Why::has_members);
  // The commit of an open transaction would undo an operator's reset.
  if (!terms.generation && !terms.epoch && reader.staged_count() > 0)
    return refused_for(FailedOperation::Why::has_members);
  reader.epoch_ = terms.epoch.value_or(reader.epoch_);
  return std::nullopt;
}

// Returns null if no group can make space for the newcomer, which is in the table already.
const ConsumerGroup* ConsumerGroups::next_to_go(const ConsumerGroup& newcomer) const {
  const Order::Summary all = tree_.summary();
  const ConsumerGroup* oldest = all.first_to_go;
  if (!evicts_fairly_ || oldest == nullptr || oldest->place_count() == 0) return oldest;
  auto scarce = &Order::Summary::readers;
  if (all.places > limits_.places_max) scarce = &Order::Summary::places;
  if (all.bytes > limits_.bytes_max) scarce = &Order::Summary::bytes;
  const auto sample_at = [&](std::uint64_t position) {
    const GroupPtr& reader =
        tree_.at(position, [scarce](const Order::Summary& some) { return some.*scarce; });
    return EvictionSample{reader->name(), reader->changed_, Order::summary_of(reader).first_to_go != nullptr};
  };
  const auto victim = choose_victim(take_samples(all.*scarce, sample_at), oldest->name(), newcomer.name());
  return victim ? find(*victim) : nullptr;
}

ConsumerGroups::Failure ConsumerGroups::store(ConsumerGroup reader) {
  reader.changed_ = tree_.summary().last_change + 1;
  const auto stored = std::make_shared<const ConsumerGroup>(std::move(reader));
  if (has_room_for(1, stored->place_count() + stored->staged_count(), stored->bytes())) {
    tree_.put(stored);
    return std::nullopt;
  }
  Tree<Order> before = tree_;
  Evictions evictions = evictions_;
  tree_.put(stored);
  while (!has_room_for(0, 0, 0)) {
    const ConsumerGroup* going = next_to_go(*stored);
    if (going == nullptr || going == stored.get()) {
      tree_ = std::move(before);
      return refused_for(FailedOperation::Why::readers_full);
    }
    if (going->place_count() > 0) evictions = {evictions.count + 1, going->name()};
    tree_.erase(std::string(going->name()));
  }
  evictions_ = std::move(evictions);
  return std::nullopt;
}

// A group stays without places, because its clients go on from its generation.
void ConsumerGroups::store_shrunk(ConsumerGroup reader) {
  if (reader.place_count() + reader.staged_count() == 0 && !reader.agreement_)
    return tree_.erase(reader.name());
  tree_.put(std::make_shared<const ConsumerGroup>(std::move(reader)));
}

ConsumerGroups::Failure ConsumerGroups::run(const command::CommitOffsets& command) {
  ConsumerGroup reader = copy_of(command.reader);
  if (auto failure = admit(reader, command.terms)) return failure;
  if (command.places.empty()) return std::nullopt;
  for (std::uint32_t i = 0; i < command.places.size(); ++i) {
    const command::CommittedOffset& place = command.places[i];
    const CommittedOffset* old = reader.find(place.part);
    if (old != nullptr && place.next < old->next && !command.back)
      return FailedOperation{.operation = i, .why = FailedOperation::Why::behind, .modified = old->next};
    CommittedOffset committed = stored_place_of(place, reader.next_order());
    committed.committed_ms = time_ms_;
    reader.places_.put(std::move(committed));
  }
  return store(std::move(reader));
}

ConsumerGroups::Failure ConsumerGroups::stage(std::uint64_t producer, const command::CommitOffsets& command, bool is_ordered) {
  ConsumerGroup reader = copy_of(command.reader);
  const command::GroupFence terms{command.terms.generation.value_or(reader.generation()),
                                   command.terms.epoch};
  if (auto failure = admit(reader, terms)) return failure;
  if (command.places.empty()) return std::nullopt;
  reader.is_ordered_ = reader.is_ordered_ || is_ordered;
  const std::size_t staged_before = reader.staged_count();
  for (const command::CommittedOffset& place : command.places)
    reader.staged_.put({producer, stored_place_of(place, reader.next_order())});
  const std::size_t more = reader.staged_count() - staged_before;
  if (auto failure = store(std::move(reader))) return failure;
  count_staged(producer, command.reader, more);
  return std::nullopt;
}

void ConsumerGroups::count_staged(std::uint64_t producer, std::string_view group, std::uint64_t more) {
  const auto* known = stagings_.find({producer, group});
  stagings_.put({producer, std::string(group), more + (known == nullptr ? 0 : known->offsets)});
}

std::uint64_t ConsumerGroups::staged_by(std::uint64_t producer) const {
  const StagingOrder::Key first{producer, {}};
  const StagingOrder::Key end{producer + 1, {}};
  return stagings_.summary({&first, &end});
}

// Both walks are over copies, because they change the trees.
void ConsumerGroups::settle(std::uint64_t producer, bool commits) {
  const StagingOrder::Key first_group{producer, {}};
  const ConsumerGroup::StagedOrder::Key first_offset{producer, {}};
  Tree(stagings_).visit({.first = &first_group}, [&](const StagingOrder::Item& staging) {
    if (staging.producer != producer) return false;
    ConsumerGroup reader = copy_of(staging.group);
    Tree(reader.staged_).visit({.first = &first_offset}, [&](const ConsumerGroup::StagedOrder::Item& staged) {
      if (staged.producer != producer) return false;
      CommittedOffset place = staged.place;
      place.committed_ms = time_ms_;
      const CommittedOffset* committed = reader.find(place.part);
      if (commits && (committed == nullptr || committed->order <= place.order))
        reader.places_.put(std::move(place));
      reader.staged_.erase({producer, staged.place.part});
      return true;
    });
    store_shrunk(std::move(reader));
    stagings_.erase({producer, staging.group});
    return true;
  });
}

ConsumerGroups::Failure ConsumerGroups::run(const command::DeleteOffsets& command) {
  if (find(command.reader) == nullptr) return refused_for(FailedOperation::Why::reader_absent);
  ConsumerGroup reader = copy_of(command.reader);
  if (auto failure = admit(reader, command.terms)) return failure;
  for (const PartitionId part : command.parts) reader.places_.erase(part);
  store_shrunk(std::move(reader));
  return std::nullopt;
}

ConsumerGroups::Failure ConsumerGroups::run(const command::DeleteGroup& command) {
  const ConsumerGroup* reader = find(command.reader);
  if (reader == nullptr) return refused_for(FailedOperation::Why::reader_absent);
  if (reader->members() > 0 || reader->staged_count() > 0)
    return refused_for(FailedOperation::Why::has_members);
  tree_.erase(command.reader);
  return std::nullopt;
}

ConsumerGroups::Failure ConsumerGroups::run(const command::StoreAssignment& command) {
  ConsumerGroup reader = copy_of(command.reader);
  if (auto failure = admit(reader, command.terms)) return failure;
  reader.agreement_ = std::make_shared<const GroupAssignment>(
      GroupAssignment{command.generation, command.members, std::string(command.kind), std::string(command.bytes)});
  return store(std::move(reader));
}

ConsumerGroups::Failure ConsumerGroups::run(const command::ForgetPartitions& command) {
  std::vector<PartitionId> parts = command.parts;
  std::ranges::sort(parts);
  std::vector<ConsumerGroup> shrunk;
  visit([&](const ConsumerGroup& reader) {
    ConsumerGroup rest = reader;
    reader.visit_places([&](const CommittedOffset& place) {
      if (std::ranges::binary_search(parts, place.part)) rest.places_.erase(place.part);
    });
    if (rest.place_count() < reader.place_count()) shrunk.push_back(std::move(rest));
  });
  for (ConsumerGroup& reader : shrunk) store_shrunk(std::move(reader));
  return std::nullopt;
}

}  // namespace bellwether::state
