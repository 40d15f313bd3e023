// api/kafka/groups/subscription_size.hpp: bounds the subscriptions of a share group, or of a group of the consumer protocol.
// Threads: values.
#pragma once

#include <algorithm>
#include <map>
#include <set>

#include "api/kafka/groups/consumer_record.hpp"
#include "api/kafka/limits.hpp"

namespace bellwether::kafka {

// Adds up what counts for limits::group_bytes_max. Partitions do not, so new topics cannot make a group too large.
class SubscriptionSize {
 public:
  void add(const MemberRecord& member) {
    constexpr std::size_t overhead_bytes = 128;
    const auto [names, is_new] = names_bytes_.try_emplace(member.names.get(), 0);
    if (is_new) {
      for (const std::string& name : *member.names) names->second += name.size();
      bytes_ += names->second + member.names->size() * sizeof(std::string);
    }
    listed_bytes_ += names->second;
    bytes_ += overhead_bytes + member.member_id.size() +
              (member.instance_id ? member.instance_id->size() : 0) + member.rack_id.size() +
              member.client_id.size() + member.regex.size();
  }

  std::size_t bytes() const { return bytes_; }
  bool is_allowed() const {
    return bytes_ <= limits::group_bytes_max && listed_bytes_ <= limits::described_bytes_max;
  }

 private:
  std::map<const void*, std::size_t> names_bytes_;
  std::size_t bytes_ = 0;
  // A description of the group repeats the shared names for each member.
  std::size_t listed_bytes_ = 0;
};

// Returns the names of a member with the same subscription, if there is one, so that they are kept only once.
template <typename Members>
SubscribedNames share_equal_names(const Members& members, const std::vector<std::string_view>& names) {
  std::set<const void*> compared;
  for (const auto& [id, member] : members) {
    const SubscribedNames& known = member.record->names;
    if (compared.insert(known.get()).second && std::ranges::equal(*known, names)) return known;
  }
  return std::make_shared<const std::vector<std::string>>(names.begin(), names.end());
}

}  // namespace bellwether::kafka
