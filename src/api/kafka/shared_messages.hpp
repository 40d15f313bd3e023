// api/kafka/shared_messages.hpp: the structures that occur in the messages of several APIs.
// Threads: values.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <type_traits>
#include <utility>
#include <vector>

#include "api/kafka/wire.hpp"

namespace bellwether::kafka {

template <typename Partition, typename Name = std::string_view>
struct TopicPartitions {
  Name name;
  std::vector<Partition> partitions = {};
  void fields(Wire& io) {
    io.field(name);
    io.field(partitions);
  }
};

// A request has only the topic's name, and its response also has the id.
template <typename Partition>
struct IdentifiedTopic {
  std::string_view name;
  Uuid topic_id{};
  std::vector<Partition> partitions = {};

  void fields(Wire& io) {
    io.field(name);
    if (!io.reads()) io.field(topic_id);
    io.field(partitions);
  }
};

template <typename Topic>
std::size_t count_partitions(const std::vector<Topic>& topics) {
  std::size_t count = 0;
  for (const auto& topic : topics) count += topic.partitions.size();
  return count;
}

struct PartitionError {
  std::int32_t partition_index = 0;
  Code error_code = Code::none;

  void fields(Wire& io) {
    io.field(partition_index);
    io.field(error_code);
  }
};
using TopicErrors = std::vector<TopicPartitions<PartitionError>>;

// Lists the partitions of a request, each with Code::none.
template <typename Topic>
TopicErrors without_errors(const std::vector<Topic>& topics) {
  TopicErrors codes;
  for (const Topic& topic : topics) {
    auto& listed = codes.emplace_back(TopicPartitions<PartitionError>{topic.name}).partitions;
    for (const auto& partition : topic.partitions) listed.push_back({partition.partition_index});
  }
  return codes;
}

// Gives `code` to the partitions that have passed their checks.
inline void fill_in(TopicErrors& topics, Code code) {
  for (auto& topic : topics) {
    for (PartitionError& partition : topic.partitions)
      partition.error_code = partition.error_code == Code::none ? code : partition.error_code;
  }
}

// A response that consists of one array, which Kafka calls `results`, `responses` or `topics`.
template <typename Result, int first_version_with_throttle = 0>
struct ResultsResponse {
  std::vector<Result> results;
  void fields(Wire& io) {
    if (io.from(first_version_with_throttle)) io.constant(std::int32_t{0});  // throttle_time_ms
    io.field(results);
  }
};

// Keeps only the first topic with each key, and calls `merge(first, duplicate)` for the others in order.
template <typename Topic, typename KeyOf, typename Merge>
void merge_topics(std::vector<Topic>& topics, KeyOf key_of, Merge merge) {
  if (topics.size() < 2) return;
  std::map<std::decay_t<std::invoke_result_t<KeyOf, const Topic&>>, std::size_t> positions;
  std::vector<Topic> merged;
  for (Topic& topic : topics) {
    const auto [position, is_new] = positions.try_emplace(std::invoke(key_of, topic), merged.size());
    is_new ? merged.push_back(std::move(topic)) : merge(merged[position->second], topic);
  }
  topics = std::move(merged);
}

// The Java consumer repeats a topic whenever its partitions interleave with another topic's. Joining them
// means that each topic is looked up, authorized and counted once, and appears once in the response.
template <typename Topic, typename KeyOf>
void merge_topics(std::vector<Topic>& topics, KeyOf key_of) {
  merge_topics(topics, key_of, [](Topic& first, const Topic& duplicate) {
    first.partitions.insert(first.partitions.end(), duplicate.partitions.begin(), duplicate.partitions.end());
  });
}

}  // namespace bellwether::kafka
