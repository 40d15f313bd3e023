#include "api/kafka/fetch_session.hpp"

#include <algorithm>
#include <limits>

#include "base/random_name.hpp"
#include "protocol/limits.hpp"

namespace bellwether::kafka {

Code FetchSession::on_request(FetchRequest& request, bool is_by_id, Quota& memory) {
  constexpr std::int32_t greatest = std::numeric_limits<std::int32_t>::max();
  if (!request.continues_session()) {
    close();
    if (request.session_epoch != 0) return Code::none;
    id_ = static_cast<std::int32_t>(random_number() % greatest) + 1;
    is_by_id_ = is_by_id;
    request.forgotten_topics_data.clear();
    if (request.topics.empty() || !update(request) || !reserve(memory)) close();
    return Code::none;
  }
  if (request.session_id != id_ || is_by_id != is_by_id_) return Code::fetch_session_id_not_found;
  if (request.session_epoch != epoch_ % greatest + 1) return Code::invalid_fetch_session_epoch;
  epoch_ = request.session_epoch;
  if (!update(request) || !reserve(memory)) {
    close();
    return Code::fetch_session_id_not_found;
  }
  request.topics = all_topics();
  return Code::none;
}

bool FetchSession::update(const FetchRequest& request) {
  for (const FetchTopic& topic : request.topics) {
    std::vector<Partition>& known = topics_[TopicKey(topic.topic, topic.topic_id)];
    for (const FetchPartition& requested : topic.partitions) {
      auto partition = std::ranges::lower_bound(known, requested.partition_index, {}, &Partition::index);
      if (partition == known.end() || partition->index != requested.partition_index)
        partition = known.insert(partition, {.index = requested.partition_index});
      partition->fetch_offset = requested.fetch_offset;
      partition->max_bytes = requested.partition_max_bytes;
      if (known.size() > bellwether::limits::log_parts_max) return false;
    }
  }
  for (const ForgottenTopic& topic : request.forgotten_topics_data) {
    const auto found = topics_.find(TopicKey(topic.topic, topic.topic_id));
    if (found == topics_.end()) continue;
    std::vector<Partition>& known = found->second;
    for (const std::int32_t index : topic.partitions) {
      const auto forgotten = std::ranges::equal_range(known, index, {}, &Partition::index);
      known.erase(forgotten.begin(), forgotten.end());
    }
    if (known.empty()) topics_.erase(found);
  }
  return true;
}

// A session may not outgrow what one request could list, since each request works through all of it (CA1).
bool FetchSession::reserve(Quota& memory) {
  constexpr std::size_t topic_bytes = 160;
  std::size_t partitions = 0;
  std::size_t bytes = 0;
  for (const auto& [key, known] : topics_) {
    if (key.first.size() > limits::identifier_bytes_max) return false;
    partitions += known.size();
    bytes += topic_bytes + key.first.size() + known.capacity() * sizeof(Partition);
  }
  memory_.reset();
  memory_ = memory.take(bytes);
  return memory_ && topics_.size() <= limits::request_topics_max &&
         partitions <= limits::request_elements_max;
}

std::vector<FetchTopic> FetchSession::all_topics() const {
  std::vector<FetchTopic> all;
  all.reserve(topics_.size());
  for (const auto& [key, known] : topics_) {
    all.push_back({key.first, key.second, {}});
    all.back().partitions.reserve(known.size());
    for (const Partition& partition : known)
      all.back().partitions.push_back({partition.index, partition.fetch_offset, partition.max_bytes});
  }
  return all;
}

void FetchSession::mark_unchanged(std::vector<FetchTopic>& topics) {
  if (id_ == 0) return;
  const bool is_full = epoch_ == 0;
  auto next = topics_.begin();
  for (FetchTopic& topic : topics) {
    // Only a full request has an order of its own.
    std::vector<Partition>& known =
        is_full ? topics_.at(TopicKey(topic.topic, topic.topic_id)) : (next++)->second;
    for (std::size_t at = 0; at < topic.partitions.size(); ++at) {
      FetchPartition& result = topic.partitions[at];
      Partition& told = is_full
                            ? *std::ranges::lower_bound(known, result.partition_index, {}, &Partition::index)
                            : known[at];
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
  }
}

void remove_unchanged(std::vector<FetchTopic>& topics) {
  for (FetchTopic& topic : topics) {
    std::erase_if(topic.partitions, [](const FetchPartition& partition) {
      return partition.is_unchanged && partition.records.all.empty();
    });
  }
  std::erase_if(topics, [](const FetchTopic& topic) { return topic.partitions.empty(); });
}

}  // namespace bellwether::kafka
