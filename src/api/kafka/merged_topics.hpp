// api/kafka/merged_topics.hpp: Java's consumer names a topic again whenever the partition before was of another one. A request is merged
// as it is read, so that each topic is looked up, judged and counted once, and stands once in the response.
// Threads: any.
#pragma once

#include <cstddef>
#include <map>
#include <type_traits>
#include <utility>
#include <vector>

namespace bellwether::kafka {

// Moves the `parts` of all topics with the same key to the first of them, in their order.
template <typename Topic, typename KeyOf>
void merge_topics(std::vector<Topic>& topics, KeyOf key_of) {
  if (topics.size() < 2) return;
  std::map<std::invoke_result_t<KeyOf, const Topic&>, std::size_t> positions;
  std::vector<Topic> merged;
  for (Topic& topic : topics) {
    const auto [position, is_new] = positions.try_emplace(key_of(topic), merged.size());
    if (is_new) {
      merged.push_back(std::move(topic));
    } else {
      auto& parts = merged[position->second].parts;
      parts.insert(parts.end(), topic.parts.begin(), topic.parts.end());
    }
  }
  topics = std::move(merged);
}

}  // namespace bellwether::kafka
