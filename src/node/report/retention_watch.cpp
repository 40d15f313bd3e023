#include "node/report/retention_watch.hpp"

#include <algorithm>

#include "node/report/log.hpp"

namespace bellwether::node {
namespace {

std::string warning_about_cut(const std::string& topics) {
  return "--retain-bytes or --retain-age has deleted messages within the retention of " + topics +
         "; raise the flag, or shorten the topics' retentions";
}

}  // namespace

void RetentionWatch::add_to(StatusAnswer& status) const {
  if (cut_.empty()) return;
  // In a secured cluster, tokens that may not learn a topic's name can ask for the status, too.
  status.changes.push_back(
      warning_about_cut(status.secrets.empty() ? names_ : "the topics that this node's log names"));
}

void RetentionWatch::look() {
  constexpr std::size_t named_max = 5;
  const state::Topics& topics = topics_.logs();
  const auto is_cut = [&](PartitionId partition) {
    return topics_.start_offset(partition, service::own_work) > topics.find(partition)->first;
  };
  cut_.clear();
  names_.clear();
  std::erase_if(warned_, [&](TopicId id) { return topics.find(id) == nullptr; });
  for (const auto& [name, topic] : topics.all()) {
    const bool has_retention = topic.retain_ms > 0 || topic.policy.retain_bytes;
    if (!has_retention || topic.policy.compacts || std::ranges::none_of(topic.partitions, is_cut)) continue;
    if (cut_.size() < named_max) names_ += (cut_.empty() ? "the topic " : ", ") + name;
    cut_.insert(topic.id);
    if (warned_.insert(topic.id).second) log::warn(warning_about_cut("the topic " + name));
  }
  if (cut_.size() > named_max) names_ += " and " + std::to_string(cut_.size() - named_max) + " more";
}

}  // namespace bellwether::node
