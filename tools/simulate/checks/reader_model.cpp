#include "checks/reader_model.hpp"

#include <span>
#include <utility>
#include <variant>

namespace bellwether::simulation {

std::optional<FailedOperation> GroupModel::admit(ConsumerGroup& reader, const command::GroupFence& terms) {
  using Why = FailedOperation::Why;
  const std::uint32_t epoch = terms.epoch.value_or(reader.epoch);
  if (epoch < std::exchange(reader.epoch, epoch)) return FailedOperation{.why = Why::deposed};
  if (terms.generation ? *terms.generation == reader.generation : reader.members == 0) return std::nullopt;
  return FailedOperation{.why = terms.generation ? Why::other_generation : Why::has_members};
}

std::optional<FailedOperation> GroupModel::change(All& all, const command::Command& command) {
  using Why = FailedOperation::Why;
  if (const auto* setting = std::get_if<command::CommitOffsets>(&command)) {
    ConsumerGroup& reader = all[std::string(setting->reader)];
    if (auto failure = admit(reader, setting->terms)) return failure;
    for (std::uint32_t i = 0; i < setting->places.size(); ++i) {
      const auto& [part, next, text] = setting->places[i];
      if (next < reader.places[part].next && !setting->back)
        return FailedOperation{.operation = i, .why = Why::behind, .modified = reader.places[part].next};
      reader.places[part] = reader.send(next, text);
    }
  } else if (const auto* agreeing = std::get_if<command::StoreAssignment>(&command)) {
    ConsumerGroup& reader = all[std::string(agreeing->reader)];
    if (auto failure = admit(reader, agreeing->terms)) return failure;
    reader.is_group = true;
    reader.generation = agreeing->generation;
    reader.members = agreeing->members;
  } else if (const auto* of_places = std::get_if<command::DeleteOffsets>(&command)) {
    const auto found = all.find(std::string(of_places->reader));
    if (found == all.end()) return FailedOperation{.why = Why::reader_absent};
    if (auto failure = admit(found->second, of_places->terms)) return failure;
    for (const PartitionId part : of_places->parts) found->second.places.erase(part);
  } else if (const auto* of_reader = std::get_if<command::DeleteGroup>(&command)) {
    const auto removed = all.extract(std::string(of_reader->reader));
    if (!removed) return FailedOperation{.why = Why::reader_absent};
    return admit(removed.mapped(), {});
  } else {
    for (auto& [name, reader] : all) {
      for (const PartitionId part : std::get<command::ForgetPartitions>(command).parts) reader.places.erase(part);
    }
  }
  return std::nullopt;
}

std::optional<FailedOperation> GroupModel::run(const command::Command& command) {
  All after = readers_;
  if (auto failure = change(after, command)) return failure;
  std::erase_if(after, [](const auto& one) { return !one.second.is_group && one.second.places.empty(); });
  readers_ = std::move(after);
  return std::nullopt;
}

void GroupModel::run(const txn::Operation& operation) {
  if (const auto* stage = std::get_if<txn::Stage>(&operation)) {
    const auto commands = command::read(std::as_bytes(std::span(stage->offsets)), 1);
    const auto& setting = std::get<command::CommitOffsets>(commands->front());
    const auto group = readers_.find(std::string(setting.reader));
    if (group == readers_.end() || admit(group->second, setting.terms)) return;
    if (stage->is_ordered) ++group->second.sent;
    for (const auto& [part, next, text] : setting.places)
      group->second.staged[{stage->producer, part}] = group->second.send(next, text);
  } else if (const auto* end = std::get_if<txn::End>(&operation)) {
    for (auto& [name, group] : readers_) {
      for (const auto& [key, place] : group.staged) {
        if (key.first == end->producer && end->commits() && group.places[key.second].sent <= place.sent)
          group.places[key.second] = place;
      }
      std::erase_if(group.staged, [end](const auto& staged) { return staged.first.first == end->producer; });
    }
  }
}

std::string GroupModel::difference(const state::ConsumerGroups& readers) const {
  for (const auto& [name, right] : readers_) {
    const state::ConsumerGroup* reader = readers.find(name);
    for (const auto& [part, wanted] : right.places) {
      const state::CommittedOffset* place = reader == nullptr ? nullptr : reader->find(part);
      if (place == nullptr || place->next < wanted.next)
        return "LG10: a place of the reader " + name + " has gone back by itself";
      if (place->next != wanted.next || place->text() != wanted.text)
        return "one history: another place of the reader " + name;
    }
    if (reader == nullptr || reader->place_count() != right.places.size() ||
        reader->staged_count() != right.staged.size() || reader->generation() != right.generation ||
        reader->members() != right.members)
      return "one history: another reader " + name;
  }
  return readers.size() == readers_.size() ? "" : "one history: other readers";
}

}  // namespace bellwether::simulation
