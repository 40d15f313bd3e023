#include "replication/disk_shares.hpp"

#include <algorithm>
#include <ranges>
#include <utility>
#include <variant>

#include "base/assert.hpp"
#include "base/size_text.hpp"
#include "replication/log.hpp"

namespace bellwether::replication {
namespace {

// At worst a retention by size keeps this much more. It does not count a packed file that overlaps the oldest segment, and a
// file ends only with the entry that makes it full.
constexpr std::uint64_t worst_retention_excess_bytes =
    2 * DiskShares::retention_excess_bytes + 16 * limits::mib;

std::uint64_t disk_bytes_to_leave(std::uint64_t live_bytes) {
  const bool is_large = live_bytes > DiskShares::large_topic_bytes;
  return std::max(share_to_leave(live_bytes), is_large ? DiskShares::large_topic_bytes : 0);
}

// Returns true if a retention by size keeps no more than it may while it works.
bool is_within_retention(std::uint64_t counted_bytes, std::uint64_t retain_bytes) {
  return left_after(counted_bytes, retain_bytes) <= worst_retention_excess_bytes;
}

// Returns the size of the whole topic beyond which its `retention.bytes` deletes, if it has one.
std::optional<std::uint64_t> retain_bytes_of(const state::Topic& topic, const state::Topics& topics) {
  if (!topic.policy.deletes || !topic.policy.retain_bytes) return std::nullopt;
  // A producer with one key, or with none, may leave partitions empty.
  const auto is_used = [&topics](PartitionId id) { return topics.find(id)->bytes > 0; };
  const auto used = static_cast<std::size_t>(std::ranges::count_if(topic.partitions, is_used));
  const __uint128_t bytes =
      __uint128_t{*topic.policy.retain_bytes} * (used > 0 ? used : topic.partitions.size());
  return static_cast<std::uint64_t>(std::min<__uint128_t>(bytes, UINT64_MAX));
}

template <typename Map>
Map::mapped_type value_or_default(const Map& map, TopicId topic) {
  const auto found = map.find(topic);
  return found == map.end() ? typename Map::mapped_type() : found->second;
}

}  // namespace

BytesByTopic appended_bytes_of(const state::Topics& topics) {
  BytesByTopic appended{{messages_log, topics.messages().bytes}};
  for (const state::PartitionTable::Run& run : topics.partitions().runs()) {
    std::uint64_t& bytes = appended[run.partitions.front().topic_id];
    for (const state::Partition& partition : run.partitions) bytes += partition.bytes;
  }
  return appended;
}

// The cleaner has read about as far as the log is decided. What it has read beyond that would otherwise count twice.
BytesByTopic appended_bytes_at(const DiskSurvey& survey, const Log& log) {
  const state::Topics& topics = log.decided_state().logs();
  BytesByTopic appended = appended_bytes_of(topics);
  const Index last = std::min(survey.newest_to, log.last());
  for (Index index = std::max(survey.newest_from, log.decided()) + 1; index <= last; ++index) {
    const auto* batch = std::get_if<Batch>(&log.undecided_at(index).content);
    // Compaction's copies are no appends.
    if (batch == nullptr || batch->step) continue;
    for (const Group& group : batch->groups) {
      if (const state::Partition* partition = topics.find(group.part))
        appended[partition->topic_id] += group.bytes;
    }
  }
  return appended;
}

DiskShares::DiskShares(Terms terms, const DiskFacts& facts, std::function<const state::Topics&()> topics)
    : terms_(std::move(terms)),
      facts_(facts),
      topics_(std::move(topics)),
      prefix_bytes_(terms_.prefix_limits.size()),
      prefix_lasting_bytes_(terms_.prefix_limits.size()) {
  BELLWETHER_ASSERT(terms_.prefix_limits.size() <= prefix_limits_max);
  recount();
}

void DiskShares::recount() {
  if (!facts_.survey) return;
  const state::Topics& topics = topics_();
  const BytesByTopic appended = appended_bytes_of(topics);
  std::erase_if(holders_, [&appended](const auto& known) { return !appended.contains(known.first); });
  live_bytes_ = compacted_bytes_ = 0;
  std::ranges::fill(prefix_bytes_, 0);
  std::ranges::fill(prefix_lasting_bytes_, 0);
  reached_.reset();
  for (const auto& [name, topic] : topics.all()) {
    const DiskSurvey::Topic surveyed = value_or_default(facts_.survey->topics, topic.id);
    Holder& holder = holder_of(topic.id);
    holder.live_bytes = 0;
    holder.header_bytes = surveyed.header_bytes;
    holder.is_compacted = topic.policy.compacts;
    holder.retain_bytes = retain_bytes_of(topic, topics);
    add(holder, surveyed.live_bytes + left_after(value_or_default(appended, topic.id),
                                                 value_or_default(facts_.appended_at_survey, topic.id)));
  }
  refusing_ &= reached_;
  for (Holder& holder : holders_ | std::views::values) {
    holder.is_closed = false;
    if (lacks_share(holder, holder.refused_bytes.value_or(0))) continue;
    holder.refused_bytes.reset();
    if (limits_that_refuse(holder).none()) holder.letters.renew();
  }
}

std::optional<std::string> DiskShares::refuse(TopicId topic, std::uint64_t bytes, bool is_dead_letter) {
  if (!facts_.survey) return std::nullopt;
  Holder& holder = holder_of(topic);
  const Prefixes reached = limits_that_refuse(holder);
  if (reached.none() && !holder.is_closed && !lacks_share(holder, bytes)) return std::nullopt;
  // A job that waits for its letter holds back its topic's retention (QU24), which may be all that can free the share.
  if (is_dead_letter && holder.letters.has(0)) {
    holder.letters.use(bytes);
    return std::nullopt;
  }
  if (reached.any()) return refuse_by_limit(reached);
  if (!std::exchange(holder.is_closed, true)) holder.refused_bytes = bytes;
  return cause_of_share(topic, holder);
}

std::optional<std::string> DiskShares::refuse_new(std::string_view name) {
  const Prefixes reached = prefixes_of(name) & reached_;
  return reached.any() ? std::optional(refuse_by_limit(reached)) : std::nullopt;
}

void DiskShares::on_appended(TopicId topic, std::uint64_t bytes) {
  if (facts_.survey) add(holder_of(topic), bytes);
}

bool DiskShares::is_refused(TopicId topic) const {
  const auto found = holders_.find(topic);
  if (found == holders_.end()) return false;
  const Holder& holder = found->second;
  // Even if a limit spares a compacted topic, its compaction may free the prefix for the other topics.
  const Prefixes binding = holder.is_compacted ? holder.prefixes : limits_that_refuse(holder);
  return holder.refused_bytes || (binding & refusing_).any();
}

std::vector<UsedUpShare> DiskShares::used_up() const {
  std::vector<UsedUpShare> shares;
  for (const auto& [id, holder] : holders_) {
    const state::Topic* topic = holder.refused_bytes ? topics_().find(id) : nullptr;
    if (topic != nullptr) shares.push_back({UsedUpShare::Of::disk, topic->name, cause_of_share(id, holder)});
  }
  std::ranges::sort(shares, {}, &UsedUpShare::holder);
  for (std::size_t at = 0; at < prefix_bytes_.size(); ++at) {
    if (refusing_[at])
      shares.push_back({UsedUpShare::Of::prefix_limit, terms_.prefix_limits[at].prefix, cause_of_limit(at)});
  }
  return shares;
}

DiskShares::Holder& DiskShares::holder_of(TopicId topic) {
  const auto [found, is_new] = holders_.try_emplace(topic);
  if (is_new) found->second.prefixes = prefixes_of(topics_().find(topic)->name);
  return found->second;
}

DiskShares::Prefixes DiskShares::prefixes_of(std::string_view name) const {
  Prefixes prefixes;
  for (std::size_t at = 0; at < prefix_bytes_.size(); ++at)
    prefixes[at] = name.starts_with(terms_.prefix_limits[at].prefix);
  return prefixes;
}

void DiskShares::add(Holder& holder, std::uint64_t bytes) {
  const std::uint64_t lasting_before = holder.lasting_bytes();
  holder.live_bytes += bytes;
  live_bytes_ += bytes;
  if (holder.is_compacted) compacted_bytes_ += bytes;
  if (holder.prefixes.none()) return;
  for (std::size_t at = 0; at < prefix_bytes_.size(); ++at) {
    if (!holder.prefixes[at]) continue;
    prefix_bytes_[at] += bytes;
    prefix_lasting_bytes_[at] += holder.lasting_bytes() - lasting_before;
    reached_[at] = prefix_bytes_[at] >= terms_.prefix_limits[at].bytes;
  }
}

// Dead data counts as free, because the cleaner frees it by itself.
std::uint64_t DiskShares::free_bytes() const {
  if (!facts_.message_bytes_max || !facts_.survey) return UINT64_MAX;
  return left_after(*facts_.message_bytes_max, live_bytes_ + facts_.survey->index_bytes);
}

// A leader with a much smaller disk than the majority has to fill it, since only that makes it hand over (H3).
bool DiskShares::lacks_share(const Holder& holder, std::uint64_t bytes) const {
  return left_after(free_bytes(), bytes) < disk_bytes_to_leave(holder.live_bytes) &&
         !is_bounded_by_retention(holder, bytes) && !terms_.has_majority_with_plenty();
}

// Retention by size deletes only when the topic grows. A topic that was refused just below that size would be refused for
// good (SH4). The topic leaves nothing free for the others, because its last bytes may be the ones that start a deletion.
bool DiskShares::is_bounded_by_retention(const Holder& holder, std::uint64_t bytes) const {
  // The excess is not known beforehand, because topics share files. So the configured size alone has to fit.
  const auto stops_in_time = [&](std::uint64_t retain_bytes, std::uint64_t counted_bytes) {
    return left_after(retain_bytes, counted_bytes) <= free_bytes() &&
           is_within_retention(counted_bytes + bytes, retain_bytes);
  };
  if (holder.retain_bytes &&
      stops_in_time(*holder.retain_bytes, left_after(holder.live_bytes, holder.header_bytes)))
    return true;
  return terms_.retain_bytes > 0 && !holder.is_compacted &&
         stops_in_time(terms_.retain_bytes, live_bytes_ - compacted_bytes_);
}

// The result does not depend on the append's size, so that no small append overtakes a refused one (KA14).
DiskShares::Prefixes DiskShares::limits_that_refuse(const Holder& holder) const {
  Prefixes reached = holder.prefixes & reached_;
  for (std::size_t at = 0; reached.any() && at < prefix_bytes_.size(); ++at) {
    if (reached[at] && is_bounded_within_limit(holder, at)) reached.reset(at);
  }
  return reached;
}

// A limit spares a retention that fits it, as the disk does (SH4). What the prefix's other topics hold beyond their own
// retentions counts as free, because an idle topic keeps that excess for good.
bool DiskShares::is_bounded_within_limit(const Holder& holder, std::size_t at) const {
  const std::uint64_t limit_bytes = terms_.prefix_limits[at].bytes;
  if (holder.retain_bytes &&
      *holder.retain_bytes - holder.lasting_bytes() <= left_after(limit_bytes, prefix_lasting_bytes_[at]) &&
      *holder.retain_bytes <= limit_bytes &&
      is_within_retention(left_after(holder.live_bytes, holder.header_bytes), *holder.retain_bytes))
    return true;
  return terms_.retain_bytes > 0 && terms_.retain_bytes <= limit_bytes && !holder.is_compacted &&
         is_within_retention(live_bytes_ - compacted_bytes_, terms_.retain_bytes);
}

std::string DiskShares::refuse_by_limit(const Prefixes& reached) {
  refusing_ |= reached;
  std::size_t first = 0;
  while (!reached[first]) ++first;
  return cause_of_limit(first);
}

std::string DiskShares::cause_of_limit(std::size_t at) const {
  const PrefixLimit& limit = terms_.prefix_limits[at];
  return "the topics with the prefix " + limit.prefix + " hold " + size_in_words(prefix_bytes_[at]) +
         ", and --prefix-limit allows them " + size_in_words(limit.bytes);
}

std::string DiskShares::cause_of_share(TopicId topic, const Holder& holder) const {
  return "the topic " + topics_().find(topic)->name + " holds " + size_in_words(holder.live_bytes) +
         ", and the last " + size_in_words(disk_bytes_to_leave(holder.live_bytes)) +
         " of the disk are kept for smaller topics";
}

}  // namespace bellwether::replication
