// api/kafka/groups/topic_regex.hpp: finds the topics that a consumer's regular expression selects (GC7).
// Threads: any. Compiling takes milliseconds, so a worker does it.
#pragma once

#include <expected>
#include <functional>

#include "api/kafka/groups/topic_table.hpp"

namespace bellwether::kafka {

struct RegexMatch {
  std::string regex;
  std::uint64_t table_version = 0;
  // Topics with newer partitions than this one were created after the match.
  PartitionId newest_partition{};
  // Each topic is represented by its first partition, whose id is small and is never used again.
  std::vector<PartitionId> topics = {};
  // A reauthentication may change the member's permissions, and with them the topics that match.
  std::size_t permissions_hash = 0;
};
using RegexMatchPtr = std::shared_ptr<const RegexMatch>;

// The error says what is wrong with the expression.
std::expected<RegexMatchPtr, std::string> match_topics(const std::string& regex, const TopicTable& table,
                                                       const std::function<bool(std::string_view)>& may_read,
                                                       std::size_t permissions_hash = 0);

}  // namespace bellwether::kafka
