#include "checks/group_model.hpp"

#include <span>
#include <utility>
#include <variant>

namespace bellwether::simulation {

std::optional<FailedOperation> GroupModel::admit(ConsumerGroup& group, const command::GroupFence& fence) {
  using Why = FailedOperation::Why;
  const std::uint32_t epoch = fence.epoch.value_or(group.epoch);
  if (epoch < std::exchange(group.epoch, epoch)) return FailedOperation{.why = Why::deposed};
  if (fence.generation ? *fence.generation == group.generation : group.members == 0) return std::nullopt;
  return FailedOperation{.why = fence.generation ? Why::other_generation : Why::has_members};
}

std::optional<FailedOperation> GroupModel::change(All& all, const command::Command& command) {
  using Why = FailedOperation::Why;
  if (const auto* setting = std::get_if<command::CommitOffsets>(&command)) {
    ConsumerGroup& group = all[std::string(setting->reader)];
    if (auto failure = admit(group, setting->terms)) return failure;
    for (std::uint32_t i = 0; i < setting->places.size(); ++i) {
      const auto& [partition, offset, metadata] = setting->places[i];
      if (offset < group.offsets[partition].offset && !setting->may_rewind)
        return FailedOperation{
            .operation = i, .why = Why::behind, .modified = group.offsets[partition].offset};
      group.offsets[partition] = group.send(offset, metadata);
    }
  } else if (const auto* agreeing = std::get_if<command::StoreAssignment>(&command)) {
    ConsumerGroup& group = all[std::string(agreeing->reader)];
    if (auto failure = admit(group, agreeing->terms)) return failure;
    group.is_group = true;
    group.generation = agreeing->generation;
    group.members = agreeing->members;
  } else if (const auto* of_offsets = std::get_if<command::DeleteOffsets>(&command)) {
    const auto found = all.find(std::string(of_offsets->group));
    if (found == all.end()) return FailedOperation{.why = Why::group_absent};
    if (auto failure = admit(found->second, of_offsets->terms)) return failure;
    for (const PartitionId partition : of_offsets->partitions) found->second.offsets.erase(partition);
  } else if (const auto* of_group = std::get_if<command::DeleteGroup>(&command)) {
    const auto removed = all.extract(std::string(of_group->group));
    if (!removed) return FailedOperation{.why = Why::group_absent};
    return admit(removed.mapped(), {});
  } else {
    for (auto& [name, group] : all) {
      for (const PartitionId partition : std::get<command::ForgetPartitions>(command).partitions)
        group.offsets.erase(partition);
    }
  }
  return std::nullopt;
}

std::optional<FailedOperation> GroupModel::run(const command::Command& command) {
  All after = groups_;
  if (auto failure = change(after, command)) return failure;
  std::erase_if(after, [](const auto& one) { return !one.second.is_group && one.second.offsets.empty(); });
  groups_ = std::move(after);
  return std::nullopt;
}

void GroupModel::run(const txn::Operation& operation) {
  if (const auto* stage = std::get_if<txn::Stage>(&operation)) {
    const auto commands = command::read(std::as_bytes(std::span(stage->offsets)), 1);
    const auto& setting = std::get<command::CommitOffsets>(commands->front());
    const auto group = groups_.find(std::string(setting.reader));
    if (group == groups_.end() || admit(group->second, setting.terms)) return;
    if (stage->is_ordered) ++group->second.sent;
    for (const auto& [partition, offset, metadata] : setting.places)
      group->second.staged[{stage->producer, partition}] = group->second.send(offset, metadata);
  } else if (const auto* end = std::get_if<txn::End>(&operation)) {
    for (auto& [name, group] : groups_) {
      for (const auto& [key, committed] : group.staged) {
        if (key.first == end->producer && end->commits() && group.offsets[key.second].sent <= committed.sent)
          group.offsets[key.second] = committed;
      }
      std::erase_if(group.staged, [end](const auto& staged) { return staged.first.first == end->producer; });
    }
  }
}

std::string GroupModel::difference(const state::ConsumerGroups& groups) const {
  for (const auto& [name, right] : groups_) {
    const state::ConsumerGroup* group = groups.find(name);
    for (const auto& [partition, wanted] : right.offsets) {
      const state::CommittedOffset* committed = group == nullptr ? nullptr : group->find(partition);
      if (committed == nullptr || committed->next < wanted.offset)
        return "LG10: a place of the reader " + name + " has gone back by itself";
      if (committed->next != wanted.offset || committed->text() != wanted.metadata)
        return "one history: another place of the reader " + name;
    }
    if (group == nullptr || group->offset_count() != right.offsets.size() ||
        group->staged_count() != right.staged.size() || group->generation() != right.generation ||
        group->members() != right.members)
      return "one history: another reader " + name;
  }
  return groups.size() == groups_.size() ? "" : "one history: other readers";
}

}  // namespace bellwether::simulation
