#include "api/kafka/groups/partition_coverage.hpp"

#include <algorithm>
#include <cstdint>
#include <unordered_map>
#include <vector>

#include "api/kafka/shared_messages.hpp"

namespace bellwether::kafka {
namespace {

// The check runs on the I/O thread, which looks up this many names and partitions in about 2 ms (CA1).
constexpr std::size_t coverage_steps_max = 40'000;

// Every version of a subscription or assignment starts with its number and the topics, and none is flexible.
class Coverage {
 public:
  explicit Coverage(const CountPartitions& count_partitions) : count_partitions_(count_partitions) {}

  void subscribe(const Bytes& subscription) {
    Wire io = Wire::reading(subscription, {});
    io.constant(std::int16_t{0});
    const std::string_view rest = io.rest().text();
    // Usually all members subscribe to the same topics.
    if (!last_list_.empty() && rest.starts_with(last_list_)) return;
    std::vector<std::string_view> names;
    io.field(names);
    if (!io.error().empty()) return;
    last_list_ = rest.substr(0, rest.size() - io.rest().size());
    steps_ += names.size();
    for (const std::string_view name : names) {
      const auto [topic, is_new] = is_owned_.try_emplace(name);
      if (is_new) topic->second.resize(count_partitions_(name));
      // A new topic costs an allocation and a lookup in the topic table.
      if (is_new) steps_ += 2;
    }
  }

  // Returns false if the assignment is malformed. A member without partitions may have an empty one.
  bool assign(const Bytes& assignment) {
    if (assignment.empty()) return true;
    Wire io = Wire::reading(assignment, {});
    std::vector<TopicPartitions<std::int32_t>> assigned_partitions;
    io.constant(std::int16_t{0});
    io.field(assigned_partitions);
    for (const auto& [name, partitions] : assigned_partitions) {
      steps_ += 1 + partitions.size();
      const auto topic = is_owned_.find(name);
      if (topic == is_owned_.end()) continue;
      for (const std::int32_t partition : partitions) {
        const auto index = static_cast<std::size_t>(partition);
        if (index < topic->second.size()) topic->second[index] = true;
      }
    }
    return io.error().empty();
  }

  bool is_too_large() const { return steps_ > coverage_steps_max; }
  bool is_complete() const {
    return std::ranges::all_of(is_owned_, [](const auto& topic) {
      return std::find(topic.second.begin(), topic.second.end(), false) == topic.second.end();
    });
  }

 private:
  const CountPartitions& count_partitions_;
  std::unordered_map<std::string_view, std::vector<bool>> is_owned_;
  std::string_view last_list_;
  std::size_t steps_ = 0;
};

}  // namespace

bool may_leave_partitions_unowned(const GroupMetadata& metadata, const CountPartitions& count_partitions) {
  Coverage coverage(count_partitions);
  for (const MemberMetadata& member : metadata.members) {
    coverage.subscribe(member.subscription);
    if (coverage.is_too_large()) return true;
  }
  for (const MemberMetadata& member : metadata.members) {
    if (!coverage.assign(member.assignment)) return false;
    if (coverage.is_too_large()) return true;
  }
  return !coverage.is_complete();
}

}  // namespace bellwether::kafka
