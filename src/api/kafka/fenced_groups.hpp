// api/kafka/fenced_groups.hpp: the groups in which a restored cluster has fenced a connection's member (GC4). A fenced consumer
// forgets its member id and generation before its positions, which may belong to a log that the restore has lost. Its next
// commit then looks like that of a tool, so only the connection tells them apart.
// Threads: the I/O thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

#include "api/kafka/error_codes.hpp"

namespace bellwether::kafka {

class FencedGroups {
 public:
  // A consumer has one group, so only a proxy comes near this limit. Beyond it, the oldest group is forgotten.
  static constexpr std::size_t groups_max = 64;

  // Takes the code with which a restored cluster responds. A request without a member id is that of a tool or of a
  // consumer that assigns its own partitions, which may try again once the group is empty.
  void on_response(std::string_view group_id, std::string_view member_id, Code code) {
    if (code != Code::unknown_member_id || member_id.empty() || contains(group_id)) return;
    if (groups_.size() == groups_max) groups_.erase(groups_.begin());
    groups_.emplace_back(group_id);
  }
  // The consumer has joined or left the group, and has dropped its positions with that.
  void release(std::string_view group_id) { std::erase(groups_, group_id); }
  bool contains(std::string_view group_id) const { return std::ranges::count(groups_, group_id) > 0; }

 private:
  std::vector<std::string> groups_;
};

}  // namespace bellwether::kafka
