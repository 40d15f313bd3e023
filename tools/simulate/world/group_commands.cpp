#include "world/group_commands.hpp"

#include <cstdint>
#include <string_view>

#include "protocol/command.hpp"

namespace bellwether::simulation {
namespace {

// The first topics of a life get these partitions, so deleting those topics affects committed offsets.
PartitionId some_read_partition(Random& random) {
  return PartitionId{static_cast<std::uint32_t>(random.below(4))};
}

command::CommitOffsets some_offsets(Random& random, std::string_view name,
                                    const state::ConsumerGroup* group) {
  command::CommitOffsets setting{.reader = name, .places = {}, .may_rewind = random.chance(0.2)};
  for (std::uint64_t left = 1 + random.below(2); left > 0; --left) {
    const PartitionId partition = some_read_partition(random);
    const state::CommittedOffset* committed = group == nullptr ? nullptr : group->find(partition);
    const Offset seen = committed == nullptr ? 0 : committed->next;
    const Offset next = random.chance(0.2) ? random.below(seen + 1) : seen + random.below(5);
    setting.places.push_back({partition, next, random.chance(0.2) ? "text" : ""});
  }
  return setting;
}

command::Command some_change_of_group(Random& random, const state::ConsumerGroups& seen) {
  const bool is_group = random.chance(0.5);
  const std::string_view name = is_group ? "group" : "worker";
  const state::ConsumerGroup* group = seen.find(name);
  const std::uint32_t generation = group == nullptr ? 0 : group->generation();
  command::GroupFence fence;
  if (is_group && random.chance(0.8)) fence = {generation, generation + (random.chance(0.9) ? 1 : 0)};
  const double kind = random.real();
  if (kind < 0.03) return command::DeleteGroup{name};
  if (kind < 0.08) return command::DeleteOffsets{name, {some_read_partition(random)}, fence};
  if (kind < 0.3 && is_group) {
    const auto members = static_cast<std::uint32_t>(random.below(3));
    return command::StoreAssignment{name, fence, generation + 1, members, "consumer", "terms"};
  }
  command::CommitOffsets setting = some_offsets(random, name, group);
  setting.terms = fence;
  return setting;
}

}  // namespace

std::string some_group_command(Random& random, const state::ConsumerGroups& seen) {
  std::string bytes;
  command::write(bytes, some_change_of_group(random, seen));
  return bytes;
}

}  // namespace bellwether::simulation
