#include "world/reader_commands.hpp"

#include <cstdint>
#include <string_view>

#include "protocol/command.hpp"

namespace bellwether::simulation {
namespace {

// The first logs of a life get these parts, so their removal meets places.
PartitionId some_read_part(Random& random) { return PartitionId{static_cast<std::uint32_t>(random.below(4))}; }

command::CommitOffsets some_places(Random& random, std::string_view name, const state::ConsumerGroup* reader) {
  command::CommitOffsets setting{.reader = name, .places = {}, .back = random.chance(0.2)};
  for (std::uint64_t left = 1 + random.below(2); left > 0; --left) {
    const PartitionId part = some_read_part(random);
    const state::CommittedOffset* place = reader == nullptr ? nullptr : reader->find(part);
    const Offset seen = place == nullptr ? 0 : place->next;
    const Offset next = random.chance(0.2) ? random.below(seen + 1) : seen + random.below(5);
    setting.places.push_back({part, next, random.chance(0.2) ? "text" : ""});
  }
  return setting;
}

command::Command some_change_of_reader(Random& random, const state::ConsumerGroups& seen) {
  const bool is_group = random.chance(0.5);
  const std::string_view name = is_group ? "group" : "worker";
  const state::ConsumerGroup* reader = seen.find(name);
  const std::uint32_t generation = reader == nullptr ? 0 : reader->generation();
  command::GroupFence terms;
  if (is_group && random.chance(0.8)) terms = {generation, generation + (random.chance(0.9) ? 1 : 0)};
  const double kind = random.real();
  if (kind < 0.03) return command::DeleteGroup{name};
  if (kind < 0.08) return command::DeleteOffsets{name, {some_read_part(random)}, terms};
  if (kind < 0.3 && is_group) {
    const auto members = static_cast<std::uint32_t>(random.below(3));
    return command::StoreAssignment{name, terms, generation + 1, members, "consumer", "terms"};
  }
  command::CommitOffsets setting = some_places(random, name, reader);
  setting.terms = terms;
  return setting;
}

}  // namespace

std::string some_reader_command(Random& random, const state::ConsumerGroups& seen) {
  std::string bytes;
  command::write(bytes, some_change_of_reader(random, seen));
  return bytes;
}

}  // namespace bellwether::simulation
