#include "backup/restore_point.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "base/utc_text.hpp"
#include "protocol/topic_name.hpp"

namespace bellwether::backup {
namespace {

// A limit's two measures, after some entry.
struct Moment {
  // There is no offset once the topic has been deleted.
  std::optional<Offset> offset = 0;
  // A snapshot has no time of its own.
  std::optional<std::uint64_t> time_ms = {};
};

// The first and last moment of a stretch that can be restored.
struct Window {
  Stretch stretch;
  Moment first = {};
  Moment last = {};
};

std::uint64_t second_after(std::uint64_t time_ms) { return time_ms / 1000 + 1; }

std::string flags_for(const Moment& moment) {
  const std::string offset = moment.offset ? "--to-offset " + std::to_string(*moment.offset) : "";
  if (!moment.time_ms) return offset.empty() ? "the end of a run" : offset;
  return offset + (offset.empty() ? "" : ", or ") + "--to-time " +
         utc_text(second_after(*moment.time_ms) * 1000, "%Y-%m-%dT%H:%M:%SZ");
}

// Nothing can be left out of a snapshot, so an earlier limit would bring back what it was to leave out.
bool reaches(const LogLimit& limit, const Window& window) {
  if (window.stretch.base == 0) return true;
  const Moment& first = window.first;
  return (!limit.offset || (first.offset && *limit.offset >= *first.offset)) &&
         (!limit.time_ms || (first.time_ms && *limit.time_ms > *first.time_ms));
}

// A window may be shorter than a second, so the next full second still names its end.
bool passes(const LogLimit& limit, const Window& window) {
  const Moment& last = window.last;
  return (!limit.offset || (last.offset && *limit.offset > *last.offset)) &&
         (!limit.time_ms || *limit.time_ms > second_after(last.time_ms.value_or(0)) * 1000);
}

class WindowSearch {
 public:
  explicit WindowSearch(const LogLimit& limit)
      : limit_(limit), topic_(limit.log.empty() ? std::string(messages_log_name) : limit.log) {}

  Result<void> add(Reader& from, const Stretch& stretch) {
    const auto state = from.snapshot(stretch.base).and_then(state_of);
    if (!state) return std::unexpected(state.error());
    state::Tables tables = *state;
    Window& window = windows_.emplace_back(Window{stretch});
    window.last.offset = follow_topic(tables);
    window.first.offset = before_gap(window.last.offset, tables);
    return from.for_each_entry(stretch, [&](Index index, const EntryPtr& entry) -> Result<void> {
      tables.apply(index, *entry);
      window.last = {follow_topic(tables), std::max(window.last.time_ms.value_or(0), entry->time_ms)};
      if (index <= stretch.usable_at)
        window.first = {before_gap(window.last.offset, tables), window.last.time_ms};
      // Only a limit after the time of the first entry is surely after the snapshot, too.
      if (!window.first.time_ms) window.first.time_ms = entry->time_ms;
      return {};
    });
  }

  Result<RestorePoint> choose() const {
    if (partitions_.empty()) return refused("the backup has no topic " + topic_);
    if (limit_.partition >= partitions_.size()) {
      return refused("the topic " + topic_ + " has no partition " + std::to_string(limit_.partition) +
                     ": its last one is " + std::to_string(partitions_.size() - 1));
    }
    const auto is_reached = [this](const Window& window) { return reaches(limit_, window); };
    const auto after = std::find_if(windows_.rbegin(), windows_.rend(), is_reached).base();
    if (after == windows_.begin()) {
      return refused(
          "the backup does not reach back so far: the cluster had dropped older messages when it was "
          "begun. The earliest that can be restored is " +
          flags_for(after->first));
    }
    const Window& window = *std::prev(after);
    if (after != windows_.end() && passes(limit_, window)) {
      return refused(
          "the backup has a gap there, because the cluster cleaned its log between two runs. The last "
          "point before the gap is " +
          flags_for(window.last) + "; the first one after it is " + flags_for(after->first));
    }
    return RestorePoint{window.stretch, partitions_[limit_.partition]};
  }

 private:
  static std::unexpected<Error> refused(const std::string& why) {
    return failure(std::errc::invalid_argument, why);
  }

  // All limits within a gap (LG13) keep the same messages.
  std::optional<Offset> before_gap(std::optional<Offset> next, const state::Tables& tables) const {
    if (!next || *next == 0) return next;
    return tables.logs().find(partitions_.at(limit_.partition))->gaps.lowest(*next);
  }

  // Returns the partition's next offset. A name may have belonged to several topics, of which the last one is meant.
  std::optional<Offset> follow_topic(const state::Tables& tables) {
    const state::Topic* topic = tables.logs().find(topic_);
    if (topic == nullptr) return partitions_.empty() ? std::optional<Offset>(0) : std::nullopt;
    if (!partitions_.empty() && partitions_.front() != topic->partitions.front()) {
      for (Window& window : windows_) window.first.offset = window.last.offset = 0;
    }
    partitions_ = topic->partitions;
    return limit_.partition < partitions_.size() ? tables.logs().find(partitions_[limit_.partition])->next
                                                 : 0;
  }

  const LogLimit& limit_;
  const std::string topic_;
  std::vector<PartitionId> partitions_;
  std::vector<Window> windows_;
};

}  // namespace

Result<RestorePoint> find_restore_point(Reader& from, const LogLimit& limit) {
  auto usable = usable_stretches(from.contents());
  if (!usable) return std::unexpected(usable.error());
  while (limit.last_entry && usable->back().base > *limit.last_entry) usable->pop_back();
  const bool needs_no_search = usable->back().base == 0 && limit.log.empty() && limit.partition == 0;
  if (needs_no_search || (!limit.offset && !limit.time_ms)) return RestorePoint{usable->back()};
  WindowSearch search(limit);
  for (const Stretch& stretch : *usable) {
    if (auto added = search.add(from, stretch); !added) return std::unexpected(std::move(added.error()));
  }
  return search.choose();
}

Result<LastSeen> find_last_seen(Reader& from, const std::string& name, std::uint32_t partition) {
  const auto usable = usable_stretches(from.contents());
  if (!usable) return std::unexpected(usable.error());
  LastSeen seen;
  for (const Stretch& stretch : *usable) {
    const auto base = from.snapshot(stretch.base).and_then(state_of);
    if (!base) return std::unexpected(base.error());
    state::Tables tables = *base;
    const auto look = [&](Index index, std::uint64_t time_ms) {
      const state::Topic* topic = tables.logs().find(name);
      // A deletion may share its millisecond with the entry before it.
      if (topic == nullptr && index == seen.index + 1) seen.until_ms = std::min(seen.until_ms, time_ms);
      if (topic == nullptr || index < stretch.usable_at) return;
      seen = {topic->id, index, time_ms + 1, topic->id == seen.id ? seen.namesake_ms : seen.until_ms};
      if (partition < topic->partitions.size())
        seen.end = tables.logs().find(topic->partitions[partition])->next;
    };
    look(stretch.base, seen.until_ms);
    const auto read = from.for_each_entry(stretch, [&](Index index, const EntryPtr& entry) {
      tables.apply(index, *entry);
      look(index, entry->time_ms);
      return Result<void>();
    });
    if (!read) return std::unexpected(read.error());
  }
  if (seen.index == 0) return failure(std::errc::invalid_argument, "the backup has no topic " + name);
  return seen;
}

}  // namespace bellwether::backup
