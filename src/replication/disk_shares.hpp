// replication/disk_shares.hpp: counts the live bytes of each topic at the leader, and decides which topics have used up their
// share of the disk (docs/internals/shares.md, SH2 to SH4). No rule of safety depends on it.
// Cost:    an append takes two hash lookups. recount() is linear in the partitions.
// Threads: none, no lock.
#pragma once

#include <algorithm>
#include <bitset>
#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <unordered_map>
#include <vector>

#include "protocol/limits.hpp"
#include "protocol/share_rule.hpp"
#include "replication/disk_survey.hpp"
#include "replication/reserve_share.hpp"
#include "state/topics.hpp"

namespace bellwether::replication {

class Log;

using BytesByTopic = std::unordered_map<TopicId, std::uint64_t>;
// Returns how many bytes were ever appended to each topic.
BytesByTopic appended_bytes_of(const state::Topics& topics);
// Returns how many of those bytes a survey that has just ended accounts for.
BytesByTopic appended_bytes_at(const DiskSurvey& survey, const Log& log);

// Every member keeps these facts, so that a new leader refuses the same topics at once.
struct DiskFacts {
  // No topic is refused before the first survey.
  std::optional<DiskSurvey> survey;
  // The survey lags. Whatever a topic has got beyond these bytes counts as live, too.
  BytesByTopic appended_at_survey;
  // Messages may take this much of the disk, if the file system tells its size.
  std::optional<std::uint64_t> message_bytes_max;
};

class DiskShares {
 public:
  // A topic that is larger than this must also leave this much, because a twentieth of a small disk is gone in a moment.
  static constexpr std::uint64_t large_topic_bytes = 64 * limits::mib;
  // Retention by size deletes whole files, so it keeps up to one file more than it is set to (RT19).
  static constexpr std::uint64_t retention_excess_bytes = 64 * limits::mib;

  struct Terms {
    std::span<const PrefixLimit> prefix_limits;
    // This is the node's --retain-bytes, or 0.
    std::uint64_t retain_bytes = 0;
    // Returns true while a majority has plenty of space. It is called only for a topic that is short of space here.
    std::function<bool()> has_majority_with_plenty;
  };

  // The limits, the facts and the topics must outlive this object.
  DiskShares(Terms terms, const DiskFacts& facts, std::function<const state::Topics&()> topics);

  // Takes new facts into account, and opens the topics that have space again.
  void recount();
  // Returns the cause if an append of this size is refused. A dead letter that passes uses up its topic's allowance.
  std::optional<std::string> refuse(TopicId topic, std::uint64_t bytes, bool is_dead_letter);
  // Returns the cause if the first append to a topic of this name would be refused.
  std::optional<std::string> refuse_new(std::string_view name);
  void on_appended(TopicId topic, std::uint64_t bytes);

  // Returns true if the topic, or a prefix whose limit binds it, was refused and has not got space since.
  bool is_refused(TopicId topic) const;
  std::vector<UsedUpShare> used_up() const;

 private:
  using Prefixes = std::bitset<prefix_limits_max>;
  struct Holder {
    std::uint64_t live_bytes = 0;
    std::uint64_t header_bytes = 0;
    bool is_compacted = false;
    // The topic's `retention.bytes` deletes beyond this size.
    std::optional<std::uint64_t> retain_bytes;
    Prefixes prefixes;
    // The disk had no share left for an append of this size.
    std::optional<std::uint64_t> refused_bytes;
    // Until the next recount smaller appends are refused as well, so that none overtakes the refused one (KA14).
    bool is_closed = false;
    ReserveShare letters;

    // Returns the live bytes without those that `retention.bytes` is going to delete.
    std::uint64_t lasting_bytes() const { return std::min(live_bytes, retain_bytes.value_or(live_bytes)); }
  };

  Holder& holder_of(TopicId topic);
  Prefixes prefixes_of(std::string_view name) const;
  void add(Holder& holder, std::uint64_t bytes);
  std::uint64_t free_bytes() const;
  bool lacks_share(const Holder& holder, std::uint64_t bytes) const;
  bool is_bounded_by_retention(const Holder& holder, std::uint64_t bytes) const;
  Prefixes limits_that_refuse(const Holder& holder) const;
  bool is_bounded_within_limit(const Holder& holder, std::size_t at) const;
  std::string refuse_by_limit(const Prefixes& reached);
  std::string cause_of_limit(std::size_t at) const;
  std::string cause_of_share(TopicId topic, const Holder& holder) const;

  const Terms terms_;
  const DiskFacts& facts_;
  const std::function<const state::Topics&()> topics_;
  std::unordered_map<TopicId, Holder> holders_;
  std::uint64_t live_bytes_ = 0;
  std::uint64_t compacted_bytes_ = 0;
  // These four follow the order of the prefix limits.
  std::vector<std::uint64_t> prefix_bytes_;
  std::vector<std::uint64_t> prefix_lasting_bytes_;
  Prefixes reached_;
  Prefixes refusing_;
};

}  // namespace bellwether::replication
