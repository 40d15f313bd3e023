#include "api/kafka/fetch/fetch_session.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <span>

#include "base/random_name.hpp"
#include "protocol/limits.hpp"

namespace bellwether::kafka {

Code FetchSession::on_request(FetchRequest& request, bool is_by_id, transport::Semaphore& memory) {
  constexpr std::int32_t greatest = std::numeric_limits<std::int32_t>::max();
  if (!request.continues_session()) {
    close();
    if (request.session_epoch != 0) return Code::none;
    id_ = static_cast<std::int32_t>(random_number() % greatest) + 1;
    is_by_id_ = is_by_id;
    request.forgotten_topics_data.clear();
    if (request.topics.empty() || !update(request, memory)) close();
    return Code::none;
  }
  if (request.session_id != id_ || is_by_id != is_by_id_) return Code::fetch_session_id_not_found;
  if (request.session_epoch != epoch_ % greatest + 1) return Code::invalid_fetch_session_epoch;
  epoch_ = request.session_epoch;
  if (!update(request, memory)) {
    close();
    return Code::fetch_session_id_not_found;
  }
  return Code::none;
}

bool FetchSession::update(const FetchRequest& request, transport::Semaphore& memory) {
  bool is_resized = !request.forgotten_topics_data.empty();
  for (const FetchTopic& topic : request.topics) {
    if (topic.partitions.empty()) continue;
    const TopicKey key = key_of(topic.topic, topic.topic_id);
    std::vector<Partition>& known = topics_[key];
    std::vector<std::int32_t>& active = active_[key];
    for (const FetchPartition& requested : topic.partitions) {
      auto partition = std::ranges::lower_bound(known, requested.partition_index, {}, &Partition::index);
      if (partition == known.end() || partition->index != requested.partition_index) {
        partition = known.insert(partition, {.index = requested.partition_index});
        is_resized = true;
      }
      partition->fetch_offset = requested.fetch_offset;
      partition->max_bytes = requested.partition_max_bytes;
      active.push_back(requested.partition_index);
      if (known.size() > bellwether::limits::log_parts_max) return false;
    }
  }
  for (const ForgottenTopic& topic : request.forgotten_topics_data) {
    const auto found = topics_.find(key_of(topic.topic, topic.topic_id));
    if (found == topics_.end()) continue;
    std::vector<Partition>& known = found->second;
    for (const std::int32_t index : topic.partitions) {
      const auto forgotten = std::ranges::equal_range(known, index, {}, &Partition::index);
      known.erase(forgotten.begin(), forgotten.end());
    }
    if (known.empty()) topics_.erase(found);
  }
  return !is_resized || reserve(memory);
}

// A session may not outgrow what one request could list, since all of its partitions can be active (CA1).
bool FetchSession::reserve(transport::Semaphore& memory) {
  // Both sizes include the entry in `active_`.
  constexpr std::size_t topic_bytes = 320;
  constexpr std::size_t partition_bytes = sizeof(Partition) + 2 * sizeof(std::int32_t);
  partition_count_ = 0;
  std::size_t bytes = 0;
  for (const auto& [key, known] : topics_) {
    if (key.first.size() > limits::identifier_bytes_max) return false;
    partition_count_ += known.size();
    bytes += topic_bytes + 2 * key.first.size() + known.capacity() * partition_bytes;
  }
  memory_.reset();
  memory_ = memory.try_acquire(bytes);
  return memory_ && topics_.size() <= limits::request_topics_max &&
         partition_count_ <= limits::request_elements_max;
}

void FetchSession::activate(std::string_view topic, const Uuid& topic_id, std::int32_t index) {
  if (!are_all_active_) active_[key_of(topic, topic_id)].push_back(index);
}

std::vector<FetchTopic> FetchSession::active_topics() {
  std::vector<FetchTopic> listed;
  const auto list = [&listed](std::span<const Partition> partitions) {
    for (const Partition& partition : partitions)
      listed.back().partitions.push_back({partition.index, partition.fetch_offset, partition.max_bytes});
  };
  if (are_all_active_) {
    for (const auto& [key, known] : topics_) {
      listed.emplace_back(FetchTopic{key.first, key.second, {}}).partitions.reserve(known.size());
      list(known);
    }
    return listed;
  }
  for (auto& [key, indexes] : active_) {
    const auto topic = topics_.find(key);
    if (topic == topics_.end()) continue;
    std::ranges::sort(indexes);
    indexes.erase(std::ranges::unique(indexes).begin(), indexes.end());
    listed.emplace_back(FetchTopic{topic->first.first, key.second, {}}).partitions.reserve(indexes.size());
    for (const std::int32_t index : indexes)
      list(std::ranges::equal_range(topic->second, index, {}, &Partition::index));
    if (listed.back().partitions.empty()) listed.pop_back();
  }
  return listed;
}

void FetchSession::on_response(std::vector<FetchTopic>& topics) {
  if (id_ == 0) return;
  const bool is_full = epoch_ == 0;
  active_.clear();
  are_all_active_ = false;
  for (FetchTopic& topic : topics) {
    if (topic.partitions.empty()) continue;
    TopicKey key = key_of(topic.topic, topic.topic_id);
    std::vector<Partition>& known = topics_.at(key);
    std::vector<std::int32_t> active;
    for (FetchPartition& result : topic.partitions) {
      if (!result.is_quiet) active.push_back(result.partition_index);
      if (result.is_omitted) continue;
      Partition& told = *std::ranges::lower_bound(known, result.partition_index, {}, &Partition::index);
      const bool has_error = result.error_code != Code::none;
      result.is_unchanged = !is_full && !has_error && result.preferred_read_replica < 0 &&
                            result.high_watermark == told.high_watermark &&
                            result.last_stable_offset == told.last_stable_offset &&
                            result.log_start_offset == told.log_start_offset;
      // The client also has to learn when an error is over.
      told.high_watermark = has_error ? -1 : result.high_watermark;
      told.last_stable_offset = result.last_stable_offset;
      told.log_start_offset = result.log_start_offset;
    }
    if (!active.empty()) active_.emplace(std::move(key), std::move(active));
  }
}

void remove_unchanged(std::vector<FetchTopic>& topics) {
  for (FetchTopic& topic : topics) {
    std::erase_if(topic.partitions, [](const FetchPartition& partition) {
      return partition.is_omitted || (partition.is_unchanged && partition.records.all.empty());
    });
  }
  std::erase_if(topics, [](const FetchTopic& topic) { return topic.partitions.empty(); });
}

}  // namespace bellwether::kafka
