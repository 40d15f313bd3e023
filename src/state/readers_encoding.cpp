// The readers as bytes, at the very end of the encoded store (state_encoding.hpp). A store without readers has none of these
// bytes, so that older releases read it.
//
//   u32 count, not 0, then each reader, ascending by name:
//     text name, u64 number of its last change, u32 epoch of its coordinator, u8 flags (1: it has an agreement,
//     2: staged offsets, 4: it is ordered),
//     [u32 generation, u32 members, text kind, u32 length and terms,]
//     u32 places, then each, ascending by part: u32 part, u64 next offset, text, [u64 order]
//     [u32 staged offsets, not 0, then each, ascending by producer and part: u64 producer, and the fields of a place]
#include <utility>
#include <vector>

#include "protocol/entry_fields.hpp"
#include "state/readers.hpp"

namespace bellwether::state {
namespace {

constexpr unsigned assignment_flag = 1;
constexpr unsigned staged_flag = 2;
constexpr unsigned ordered_flag = 4;

std::shared_ptr<const GroupAssignment> read_assignment(FieldReader& in) {
  GroupAssignment assignment;
  assignment.generation = in.take<std::uint32_t>();
  assignment.members = in.take<std::uint32_t>();
  assignment.protocol_type = in.take_text();
  assignment.encoded_members = in.take_long_view();
  return std::make_shared<const GroupAssignment>(std::move(assignment));
}

void write_offset(FieldWriter& out, const CommittedOffset& committed, bool is_ordered) {
  out.put_all(number(committed.part), committed.next);
  out.put(committed.text());
  if (is_ordered) out.put(committed.order);
}

std::optional<CommittedOffset> read_offset(FieldReader& in, bool is_ordered) {
  CommittedOffset committed;
  committed.part = PartitionId{in.take<std::uint32_t>()};
  committed.next = in.take<std::uint64_t>();
  if (std::string text = in.take_text(); !text.empty())
    committed.shared_metadata = std::make_shared<const std::string>(std::move(text));
  if (is_ordered) committed.order = in.take<std::uint64_t>();
  if (committed.text().size() > command::offset_metadata_bytes_max || in.has_run_over()) return std::nullopt;
  return committed;
}

std::optional<std::vector<CommittedOffset>> read_offsets(FieldReader& in, bool is_ordered) {
  std::vector<CommittedOffset> offsets;
  for (auto left = in.take<std::uint32_t>(); left > 0; --left) {
    auto committed = read_offset(in, is_ordered);
    if (!committed || (!offsets.empty() && offsets.back().part >= committed->part)) return std::nullopt;
    offsets.push_back(*std::move(committed));
  }
  return offsets;
}

}  // namespace

void ConsumerGroups::encode(FieldWriter& out) const {
  if (size() == 0) return;
  out.put(static_cast<std::uint32_t>(size()));
  visit([&](const ConsumerGroup& group) {
    out.put(std::string_view(group.name_));
    const unsigned flags = (group.assignment_ ? assignment_flag : 0) |
                           (group.staged_count() > 0 ? staged_flag : 0) |
                           (group.is_ordered_ ? ordered_flag : 0);
    out.put_all(group.changed_, group.epoch_, static_cast<std::uint8_t>(flags));
    if (const auto& assignment = group.assignment_) {
      out.put_all(assignment->generation, assignment->members);
      out.put(std::string_view(assignment->protocol_type));
      out.put_long(assignment->encoded_members);
    }
    out.put(static_cast<std::uint32_t>(group.offset_count()));
    group.visit_places(
        [&](const CommittedOffset& committed) { write_offset(out, committed, group.is_ordered_); });
    if (group.staged_count() > 0) out.put(static_cast<std::uint32_t>(group.staged_count()));
    group.staged_.visit({}, [&](const ConsumerGroup::StagedOrder::Item& staged) {
      out.put(staged.producer);
      write_offset(out, staged.committed, group.is_ordered_);
      return true;
    });
  });
}

bool ConsumerGroups::decode_staged(FieldReader& in, ConsumerGroup& group) {
  ConsumerGroup::StagedOrder::Key before{};
  for (auto left = in.take<std::uint32_t>(); left > 0; --left) {
    const auto producer = in.take<std::uint64_t>();
    auto committed = read_offset(in, group.is_ordered_);
    if (!committed || std::pair(producer, committed->part) <= before) return false;
    before = {producer, committed->part};
    group.staged_.put({producer, *std::move(committed)});
    count_staged(producer, group.name_, 1);
  }
  return group.staged_count() > 0;
}

bool ConsumerGroups::decode(FieldReader& in) {
  if (in.left() == 0) return true;
  const auto count = in.take<std::uint32_t>();
  if (count == 0 || count > limits_.readers_max) return false;
  std::vector<GroupPtr> groups;
  for (std::uint32_t i = 0; i < count; ++i) {
    ConsumerGroup group(in.take_text());
    group.changed_ = in.take<std::uint64_t>();
    group.epoch_ = in.take<std::uint32_t>();
    const auto flags = in.take<std::uint8_t>();
    if ((flags & assignment_flag) != 0) group.assignment_ = read_assignment(in);
    group.is_ordered_ = (flags & ordered_flag) != 0;
    const auto offsets = read_offsets(in, group.is_ordered_);
    const bool follows = groups.empty() || groups.back()->name_ < group.name_;
    if (!offsets || !follows || flags > (assignment_flag | staged_flag | ordered_flag) ||
        !command::is_group_name(group.name_))
      return false;
    if ((flags & staged_flag) != 0 && !decode_staged(in, group)) return false;
    group.offsets_ = Tree<ConsumerGroup::Order>::of(*offsets);
    groups.push_back(std::make_shared<const ConsumerGroup>(std::move(group)));
  }
  tree_ = Tree<Order>::of(groups);
  return has_room_for(0, 0, 0);
}

}  // namespace bellwether::state
