#include "state/consumer_groups.hpp"

#include <algorithm>
#include <utility>
#include <vector>

#include "protocol/entry_fields.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::state {
namespace {

ConsumerGroups::Failure refused_for(FailedOperation::Why why) { return FailedOperation{.why = why}; }

CommittedOffset stored_offset_of(const command::CommittedOffset& committed, std::uint64_t order) {
  return {committed.partition, committed.offset,
          committed.metadata.empty() ? nullptr : std::make_shared<const std::string>(committed.metadata), 0,
          order};
}

// The consumer groups come at the very end of the encoded store (state_encoding.hpp). A store without groups has none of these bytes,
// so that older releases can read it.
//
//   u32 count, not 0, then each group, ascending by name:
//     text name, u64 number of its last change, u32 epoch of its coordinator, u8 flags (1: it has an assignment,
//     2: staged offsets, 4: it is ordered, 8: it is a share group, 16: it has configs), [text configs,]
//     [u32 generation, u32 members, text protocol_type, u32 length and encoded_members,]
//     u32 committed offsets, then each, ascending by partition: u32 partition, u64 offset, text metadata, [u64 order]
//     [u32 staged offsets, not 0, then each, ascending by producer and partition: u64 producer, and the fields of a committed offset]
constexpr unsigned assignment_flag = 1;
constexpr unsigned staged_flag = 2;
constexpr unsigned ordered_flag = 4;
constexpr unsigned share_flag = 8;
constexpr unsigned group_configs_flag = 16;
constexpr unsigned all_group_flags = 2 * group_configs_flag - 1;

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

std::uint64_t ConsumerGroup::bytes() const {
  const std::uint64_t assigned =
      assignment_ ? assignment_->protocol_type.size() + assignment_->encoded_members.size() : 0;
  return name_.size() + configs().size() + offsets_.summary().metadata_bytes +
         staged_.summary().metadata_bytes + assigned;
}

// The coordinator stores only even generations, so it notices a reset even if the group was deleted in between.
void ConsumerGroup::void_locks() {
  GroupAssignment next = assignment_ ? *assignment_ : GroupAssignment{0, 0, "share", {}};
  next.generation = (next.generation + 1) | 1U;
  assignment_ = std::make_shared<const GroupAssignment>(std::move(next));
}

std::vector<PartitionId> ConsumerGroup::staged_partitions() const {
  std::vector<PartitionId> partitions;
  staged_.visit({}, [&](const StagedOrder::Item& staged) {
    partitions.push_back(staged.committed.part);
    return true;
  });
  std::ranges::sort(partitions);
  return partitions;
}

ConsumerGroups::Order::Summary ConsumerGroups::Order::summary_of(const Item& group) {
  const bool has_members = group->members() > 0;
  return {.groups = 1,
          .offsets = group->offset_count() + group->staged_count(),
          .bytes = group->bytes(),
          .last_change = group->changed_,
          .has_members = has_members,
          .first_to_evict = has_members || group->staged_count() > 0 ? nullptr : group.get()};
}

// Tools create a group with a random name each time they read a topic. Groups without committed offsets are evicted first, so that
// they do not push out a job that runs once a month (LG11).
ConsumerGroups::Order::Summary ConsumerGroups::Order::join(const Summary& left, const Summary& right) {
  const auto rank = [](const auto* group) { return std::pair(group->is_worth_keeping(), group->changed_); };
  const bool is_left_first =
      right.first_to_evict == nullptr ||
      (left.first_to_evict != nullptr && rank(left.first_to_evict) <= rank(right.first_to_evict));
  return {.groups = left.groups + right.groups,
          .offsets = left.offsets + right.offsets,
          .bytes = left.bytes + right.bytes,
          .last_change = std::max(left.last_change, right.last_change),
          .has_members = left.has_members || right.has_members,
          .first_to_evict = is_left_first ? left.first_to_evict : right.first_to_evict};
}

const ConsumerGroup* ConsumerGroups::find(std::string_view name) const {
  const GroupPtr* found = tree_.find(name);
  return found == nullptr || !(*found)->exists() ? nullptr : found->get();
}

std::string_view ConsumerGroups::configs_of(std::string_view name) const {
  const GroupPtr* found = tree_.find(name);
  return found == nullptr ? std::string_view() : (*found)->configs();
}

bool ConsumerGroups::has_room_for(std::uint64_t groups, std::uint64_t offsets, std::uint64_t bytes) const {
  const Order::Summary all = tree_.summary();
  return size() + groups <= limits_.readers_max && all.offsets + offsets <= limits_.places_max &&
         all.bytes + bytes <= limits_.bytes_max;
}

ConsumerGroup ConsumerGroups::copy_of(std::string_view name) const {
  const GroupPtr* found = tree_.find(name);
  return found == nullptr ? ConsumerGroup(name) : **found;
}

// A member passes commands on to whoever leads, so those of a deposed coordinator arrive, and may arrive late. They must not undo
// what its successor has stored.
ConsumerGroups::Failure ConsumerGroups::admit(ConsumerGroup& group, const command::GroupFence& fence) {
  if (group.exists() && group.is_share_ != fence.is_share)
    return refused_for(FailedOperation::Why::other_kind);
  if (fence.epoch && *fence.epoch < group.epoch_) return refused_for(FailedOperation::Why::deposed);
  if (fence.generation && *fence.generation != group.generation())
    return refused_for(FailedOperation::Why::other_generation);
  if (!fence.generation && group.members() > 0) return refused_for(FailedOperation::Why::has_members);
  // The commit of an open transaction would undo an operator's reset.
  if (!fence.generation && !fence.epoch && group.staged_count() > 0)
    return refused_for(FailedOperation::Why::has_members);
  group.epoch_ = fence.epoch.value_or(group.epoch_);
  group.is_share_ = fence.is_share;
  if (fence.is_share && !fence.generation) group.void_locks();
  return std::nullopt;
}

// Returns null if no group can make space for the newcomer, which is in the table already.
const ConsumerGroup* ConsumerGroups::next_to_evict(const ConsumerGroup& newcomer) const {
  const Order::Summary all = tree_.summary();
  const ConsumerGroup* oldest = all.first_to_evict;
  if (!evicts_fairly_ || oldest == nullptr || !oldest->is_worth_keeping()) return oldest;
  auto scarce = &Order::Summary::groups;
  if (all.offsets > limits_.places_max) scarce = &Order::Summary::offsets;
  if (all.bytes > limits_.bytes_max) scarce = &Order::Summary::bytes;
  const auto sample_at = [&](std::uint64_t position) {
    const GroupPtr& group = tree_.at(position, [scarce](const Order::Summary& some) { return some.*scarce; });
    return EvictionSample{group->name(), group->changed_, Order::summary_of(group).first_to_evict != nullptr};
  };
  const auto victim = choose_victim(take_samples(all.*scarce, sample_at), oldest->name(), newcomer.name());
  return victim ? tree_.find(*victim)->get() : nullptr;
}

ConsumerGroups::Failure ConsumerGroups::store(ConsumerGroup group) {
  group.changed_ = tree_.summary().last_change + 1;
  const auto stored = std::make_shared<const ConsumerGroup>(std::move(group));
  if (has_room_for(1, stored->offset_count() + stored->staged_count(), stored->bytes())) {
    tree_.put(stored);
    return std::nullopt;
  }
  Tree<Order> before = tree_;
  Evictions evictions = evictions_;
  tree_.put(stored);
  while (!has_room_for(0, 0, 0)) {
    const ConsumerGroup* going = next_to_evict(*stored);
    if (going == nullptr || going == stored.get()) {
      tree_ = std::move(before);
      return refused_for(FailedOperation::Why::groups_full);
    }
    if (going->is_worth_keeping()) evictions = {evictions.count + 1, going->name()};
    tree_.erase(std::string(going->name()));
  }
  evictions_ = std::move(evictions);
  return std::nullopt;
}

// A group with an assignment stays even without committed offsets, because its clients continue from its generation.
void ConsumerGroups::store_shrunk(ConsumerGroup group) {
  if (!group.exists() && !group.configs_) return tree_.erase(group.name());
  tree_.put(std::make_shared<const ConsumerGroup>(std::move(group)));
}

ConsumerGroups::Failure ConsumerGroups::run(const command::CommitOffsets& command) {
  ConsumerGroup group = copy_of(command.reader);
  if (auto failure = admit(group, command.terms)) return failure;
  if (command.places.empty()) return std::nullopt;
  for (std::uint32_t i = 0; i < command.places.size(); ++i) {
    const command::CommittedOffset& wanted = command.places[i];
    const CommittedOffset* old = group.find(wanted.partition);
    if (old != nullptr && wanted.offset < old->next && !command.may_rewind)
      return FailedOperation{.operation = i, .why = FailedOperation::Why::behind, .modified = old->next};
    CommittedOffset committed = stored_offset_of(wanted, group.next_order());
    committed.committed_ms = time_ms_;
    group.offsets_.put(std::move(committed));
  }
  return store(std::move(group));
}

ConsumerGroups::Failure ConsumerGroups::stage(std::uint64_t producer, const command::CommitOffsets& command,
                                              bool is_ordered) {
  ConsumerGroup group = copy_of(command.reader);
  const command::GroupFence fence{command.terms.generation.value_or(group.generation()), command.terms.epoch};
  if (auto failure = admit(group, fence)) return failure;
  if (command.places.empty()) return std::nullopt;
  group.is_ordered_ = group.is_ordered_ || is_ordered;
  const std::size_t staged_before = group.staged_count();
  for (const command::CommittedOffset& committed : command.places)
    group.staged_.put({producer, stored_offset_of(committed, group.next_order())});
  const std::size_t more = group.staged_count() - staged_before;
  if (auto failure = store(std::move(group))) return failure;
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
    ConsumerGroup group = copy_of(staging.group);
    Tree(group.staged_).visit({.first = &first_offset}, [&](const ConsumerGroup::StagedOrder::Item& staged) {
      if (staged.producer != producer) return false;
      CommittedOffset stored = staged.committed;
      stored.committed_ms = time_ms_;
      const CommittedOffset* committed = group.find(stored.part);
      if (commits && (committed == nullptr || committed->order <= stored.order))
        group.offsets_.put(std::move(stored));
      group.staged_.erase({producer, staged.committed.part});
      return true;
    });
    store_shrunk(std::move(group));
    stagings_.erase({producer, staging.group});
    return true;
  });
}

ConsumerGroups::Failure ConsumerGroups::run(const command::DeleteOffsets& command) {
  if (find(command.group) == nullptr) return refused_for(FailedOperation::Why::group_absent);
  ConsumerGroup group = copy_of(command.group);
  if (auto failure = admit(group, command.terms)) return failure;
  for (const PartitionId partition : command.partitions) group.offsets_.erase(partition);
  store_shrunk(std::move(group));
  return std::nullopt;
}

ConsumerGroups::Failure ConsumerGroups::run(const command::DeleteGroup& command) {
  const ConsumerGroup* group = find(command.group);
  if (group == nullptr) return refused_for(FailedOperation::Why::group_absent);
  if (group->members() > 0 || group->staged_count() > 0)
    return refused_for(FailedOperation::Why::has_members);
  ConsumerGroup rest(command.group);
  if (!forgets_default_configs_ || group->configs() != edits_for_http_group({}))
    rest.configs_ = group->configs_;
  rest.changed_ = group->changed_;
  store_shrunk(std::move(rest));
  return std::nullopt;
}

ConsumerGroups::Failure ConsumerGroups::run(const command::StoreAssignment& command) {
  ConsumerGroup group = copy_of(command.reader);
  if (auto failure = admit(group, command.terms)) return failure;
  group.assignment_ = std::make_shared<const GroupAssignment>(GroupAssignment{
      command.generation, command.members, std::string(command.protocol_type), std::string(command.bytes)});
  return store(std::move(group));
}

ConsumerGroups::Failure ConsumerGroups::run(const command::ForgetPartitions& command) {
  std::vector<PartitionId> partitions = command.partitions;
  std::ranges::sort(partitions);
  std::vector<ConsumerGroup> shrunk;
  visit([&](const ConsumerGroup& group) {
    ConsumerGroup rest = group;
    group.visit_places([&](const CommittedOffset& committed) {
      if (std::ranges::binary_search(partitions, committed.part)) rest.offsets_.erase(committed.part);
    });
    if (rest.offset_count() < group.offset_count()) shrunk.push_back(std::move(rest));
  });
  for (ConsumerGroup& group : shrunk) store_shrunk(std::move(group));
  return std::nullopt;
}

ConsumerGroups::Failure ConsumerGroups::run(const command::ConfigureGroup& command) {
  ConsumerGroup group = copy_of(command.group);
  std::string configs = edit_configs(group.configs(), command.edits);
  if (configs == group.configs()) return std::nullopt;
  if (configs.size() > command::group_configs_bytes_max)
    return refused_for(FailedOperation::Why::groups_full);
  group.configs_ = configs.empty() ? nullptr : std::make_shared<const std::string>(std::move(configs));
  if (group.configs_) return store(std::move(group));
  store_shrunk(std::move(group));
  return std::nullopt;
}

void ConsumerGroups::encode(FieldWriter& out) const {
  if (size() == 0) return;
  out.put(static_cast<std::uint32_t>(size()));
  visit_rows([&](const ConsumerGroup& group) {
    out.put(std::string_view(group.name_));
    const unsigned flags = (group.assignment_ ? assignment_flag : 0) |
                           (group.staged_count() > 0 ? staged_flag : 0) |
                           (group.is_ordered_ ? ordered_flag : 0) | (group.is_share_ ? share_flag : 0) |
                           (group.configs_ ? group_configs_flag : 0);
    out.put_all(group.changed_, group.epoch_, static_cast<std::uint8_t>(flags));
    if (group.configs_) out.put(group.configs());
    if (const auto& assignment = group.assignment_) {
      out.put_all(assignment->generation, assignment->members);
      out.put(std::string_view(assignment->protocol_type));
      out.put_long(assignment->encoded_members);
    }
    out.put(static_cast<std::uint32_t>(group.offset_count()));
    group.visit_places([&](const CommittedOffset& offset) { write_offset(out, offset, group.is_ordered_); });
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
    group.is_share_ = (flags & share_flag) != 0;
    if ((flags & group_configs_flag) != 0)
      group.configs_ = std::make_shared<const std::string>(in.take_text());
    if ((flags & assignment_flag) != 0) group.assignment_ = read_assignment(in);
    group.is_ordered_ = (flags & ordered_flag) != 0;
    const auto offsets = read_offsets(in, group.is_ordered_);
    const bool follows = groups.empty() || groups.back()->name_ < group.name_;
    if (!offsets || !follows || flags > all_group_flags || !command::is_group_name(group.name_)) return false;
    if ((flags & staged_flag) != 0 && !decode_staged(in, group)) return false;
    group.offsets_ = Tree<ConsumerGroup::Order>::of(*offsets);
    groups.push_back(std::make_shared<const ConsumerGroup>(std::move(group)));
  }
  tree_ = Tree<Order>::of(groups);
  return has_room_for(0, 0, 0);
}

}  // namespace bellwether::state
