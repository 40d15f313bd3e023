// bellwetherctl restore --topic: appends one topic of a backup to a running cluster (docs/backup.md). The messages get
// consecutive offsets from 0, so each committed offset becomes the number of restored messages before it.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "backup/topic_reader.hpp"
#include "base/printable.hpp"
#include "client/offset_commits.hpp"
#include "ctl/backup/backup_source.hpp"
#include "ctl/backup/backup_view.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/topics/queue_restore.hpp"
#include "ctl/topics/topic_writer.hpp"
#include "protocol/config_definitions.hpp"
#include "protocol/plain_json.hpp"
#include "records/unpacked.hpp"
#include "settings/shell_word.hpp"
#include "state/share_window.hpp"
#include "storage/files/scratch_directory.hpp"

namespace bellwether::ctl {
namespace {

Result<void> check_never_written(const Options& options, const std::string& name) {
  const auto topic = ask_about_topic(options, name);
  if (topic ? topic->next == 0 : topic.error().code == no_such_topic) return {};
  if (!topic) return tl::unexpected(topic.error());
  return failure(std::errc::file_exists, "the cluster already has a topic " + name +
                                             " that was written to: restore under another name with --as "
                                             "NAME, or stop its producers and remove it");
}

class TopicRestore {
 public:
  TopicRestore(const Options& options, const backup::TopicReader& source, std::string name)
      : options_(options),
        source_(source),
        name_(std::move(name)),
        writer_(options, name_, source.topic().partitions.size()) {}

  int run() {
    const auto topic =
        check_never_written(options_, name_).and_then([this] { return check_queues(); }).and_then([this] {
          return create_topic();
        });
    if (!topic) return not_done(topic.error().what);
    if (const auto copied = copy_partitions(); !copied)
      return not_done(copied.error().what + ". Remove the topic " + name_ + " before you try again");
    set_configs_of_copy(options_, name_, later_configs_);
    const auto failures = std::erase_if(
        groups_, [&](const auto& group) { return !restore_group(group.first, group.second, topic->id); });
    if (failures > 0)
      warn("all messages are restored; --no-groups restores a topic without touching its groups");
    return print(options_.json ? in_json() : in_words()) != 0 || failures > 0 ? 1 : 0;
  }

 private:
  using Offsets = client::OffsetCommits::Offsets;

  const state::ConsumerGroups& backed_up_groups() const { return source_.state().store().readers(); }
  bool is_share(const std::string& group) const { return backed_up_groups().find(group)->is_share(); }

  // Under its former name the topic would reach the workers even if the groups are left alone.
  Result<void> check_queues() const {
    if (options_.no_groups && name_ != source_.topic().name) return {};
    return check_no_workers(options_, backed_up_groups(), source_.topic());
  }

  Result<TopicFacts> create_topic() {
    const state::Topic& topic = source_.topic();
    nlohmann::json settings = {{"partitions", topic.partitions.size()},
                               {"retention_ms", options_.no_retention ? 0 : topic.retain_ms}};
    std::string others = topic.configs;
    const auto copy = [&](const char* config, const char* field, const nlohmann::json& value) {
      if (find_config(others, config)) settings[field] = value;
      others = edit_configs(others, config_edit(config, std::nullopt));
    };
    const TopicPolicy& policy = topic.policy;
    const char* compacting = policy.deletes ? "compact,delete" : "compact";
    const bool limits_bytes = policy.retain_bytes.value_or(0) > 0 && !options_.no_retention;
    copy("cleanup.policy", "cleanup", policy.compacts ? compacting : "delete");
    copy("retention.bytes", "retention_bytes", limits_bytes ? nlohmann::json(*policy.retain_bytes) : nullptr);
    copy("delete.retention.ms", "keep_tombstones_ms", policy.keep_tombstones_ms);
    copy("min.compaction.lag.ms", "compact_after_ms", policy.compact_after_ms);
    copy("max.compaction.lag.ms", "compact_within_ms", policy.compact_within_ms);
    if (!limits_bytes && !options_.no_retention)
      others =
          edit_configs(others, config_edit("retention.bytes", find_config(topic.configs, "retention.bytes")));
    // The text of retention.ms may be outdated.
    if (options_.no_retention || retain_ms_of(find_config(others, "retention.ms")) != topic.retain_ms)
      others = edit_configs(others, config_edit("retention.ms", std::nullopt));
    later_configs_ = others;
    return create_topic_for_copy(options_, name_, settings.dump());
  }

  Result<void> copy_partitions() {
    ProgressLine progress("restoring " + name_);
    const state::Topics& topics = source_.state().logs();
    const std::uint64_t expected = backup::count_kept(topics, source_.topic(), source_.restored().cut);
    for (const PartitionId id : source_.topic().partitions) {
      const state::Partition& partition = *topics.find(id);
      begin_partition(partition);
      auto copied = source_.read(partition, [&](const std::vector<StoredBatch>& batches, Offset first) {
        progress.show_messages(writer_.stored(), expected);
        for (const StoredBatch& batch : batches) {
          if (auto added = copy_batch(partition.number, batch, first); !added) return added;
        }
        return writer_.flush();
      });
      if (!copied) return copied;
      translate_offsets_up_to(UINT64_MAX, partition.number);
      if (writer_.end_of(partition.number) != next_)
        return failure(std::errc::file_exists,
                       "another producer writes to the topic, so the groups' offsets would be wrong");
    }
    return {};
  }

  void begin_partition(const state::Partition& partition) {
    next_ = 0;
    if (options_.no_groups) return;
    backed_up_groups().visit([&](const state::ConsumerGroup& group) {
      if (const state::CommittedOffset* committed = group.find(partition.id))
        untranslated_.emplace(committed->next, group.name());
    });
  }

  Result<void> copy_batch(std::uint32_t partition, const StoredBatch& stored, Offset first) {
    const records::Unpacked batch(
        stored.is_record_batch
            ? stored.bytes
            : records::batch_of_plain({.group = stored.bytes.span(), .time_ms = stored.time_ms}).bytes,
        stored.count);
    if (!batch.is_readable()) {
      return failure(std::errc::bad_message, "the batch at offset " + std::to_string(stored.offset) +
                                                 " of partition " + std::to_string(partition) +
                                                 " cannot be read: " + batch.reason());
    }
    for (std::uint32_t position = 0; position < batch.count(); ++position) {
      const Offset offset = stored.offset + batch.offset_delta(position);
      if (offset < first) continue;
      translate_offsets_up_to(offset, partition);
      keeps_offsets_ = keeps_offsets_ && offset == next_;
      ++next_;
      if (auto added = writer_.add(partition, batch.message(position), batch.header().compression); !added)
        return added;
    }
    return {};
  }

  void translate_offsets_up_to(Offset offset, std::uint32_t partition) {
    for (auto group = untranslated_.begin(); group != untranslated_.end() && group->first <= offset;
         group = untranslated_.erase(group))
      groups_.try_emplace(group->second, source_.topic().partitions.size()).first->second[partition] = next_;
  }

  // Returns false after it has printed the commands that set the offsets or configs later.
  bool restore_group(const std::string& group, const Offsets& offsets, TopicId topic) const {
    Options at_members = options_;
    at_members.members = writer_.members();
    const auto configured = restore_group_configs(at_members, *backed_up_groups().find(group));
    if (!configured) warn(configured.error().what);
    const auto moved = is_share(group) ? restore_starts(at_members, group, name_, topic, offsets)
                                       : commit(group, offsets, topic);
    if (!moved) warn_of_unset_offsets(group, offsets, moved.error());
    return configured && moved;
  }

  Result<void> commit(const std::string& group, const Offsets& offsets, TopicId topic) const {
    client::OffsetCommits commits(group, name_, client::OffsetCommits::IfPassed::fails);
    const auto outcome = ask_members(writer_.members(), options_.timeout, [&](client::HttpClient& http) {
      return commits.commit(http, terms_about_logs(), topic, offsets);
    });
    if (outcome && outcome->status == 200) return {};
    const auto refusal = outcome ? json_about_logs(*outcome) : outcome.error().last.and_then(json_about_logs);
    return tl::unexpected(refusal.error());
  }

  void warn_of_unset_offsets(const std::string& group, const Offsets& offsets, const Error& error) const {
    std::string text =
        "the offsets of " + printable(group) + " are not restored: " + error.what + ". To set them:";
    for (std::size_t partition = 0; partition < offsets.size(); ++partition) {
      if (!offsets[partition]) continue;
      text += "\n  bellwetherctl group " + printable(settings::shell_word(group)) +
              (is_share(group) ? " --share" : "") + " --create --topic " + name_ + " --partition " +
              std::to_string(partition) + " --to " + std::to_string(*offsets[partition]) + " --clusterip " +
              writer_.members().front() + options_.login;
    }
    warn(text);
  }

  // The restore drops the group's windows, so the jobs that were done after a start run again.
  std::uint64_t repeated_jobs(const std::string& group) const {
    std::uint64_t jobs = 0;
    for (const PartitionId id : source_.topic().partitions) {
      const state::CommittedOffset* start = backed_up_groups().find(group)->find(id);
      if (start == nullptr) continue;
      const state::Partition& partition = *source_.state().logs().find(id);
      const auto window = state::ShareWindow::decode(start->text());
      jobs += partition.gaps.count(std::max(start->next, partition.first), partition.next) -
              window.lag(start->next, partition.gaps, partition.first, partition.next);
    }
    return jobs;
  }

  std::string words_of_repeated_jobs(const std::string& group) const {
    const std::uint64_t jobs = repeated_jobs(group);
    return jobs == 0 ? "" : "  finished jobs after those, which run again: " + std::to_string(jobs) + "\n";
  }

  std::string in_words() const {
    std::string text = "restored " + count_of_messages(writer_.stored()) + " into " + name_;
    if (const std::uint64_t time_ms = source_.restored().last_time_ms; time_ms > 0)
      text += ", as of " + utc_time_in_words(time_ms);
    text += keeps_offsets_ ? "\nthe messages have their former offsets\n"
                           : "\nthe messages have new offsets, from 0 and without gaps\n";
    for (const auto& [group, offsets] : groups_)
      text += is_share(group) ? "the share group " + printable(group) +
                                    " resumes at its oldest unfinished jobs\n" + words_of_repeated_jobs(group)
                              : "the group " + printable(group) + " resumes at the same messages as before\n";
    return text;
  }

  std::string in_json() const {
    nlohmann::json told = {
        {"stored", writer_.stored()}, {"same_offsets", keeps_offsets_}, {"groups", nlohmann::json::array()}};
    for (const auto& [group, offsets] : groups_) {
      told["groups"].push_back(group);
      if (const std::uint64_t jobs = is_share(group) ? repeated_jobs(group) : 0; jobs > 0)
        told["repeated_jobs"] = told.value("repeated_jobs", std::uint64_t{0}) + jobs;
    }
    return told.dump(-1, ' ', true, nlohmann::json::error_handler_t::replace) + "\n";
  }

  const Options& options_;
  const backup::TopicReader& source_;
  const std::string name_;
  TopicWriter writer_;
  std::string later_configs_;
  // These two belong to the partition that is being copied: its next new offset, and the groups by their old offsets.
  Offset next_ = 0;
  std::multimap<Offset, std::string> untranslated_;
  std::map<std::string, Offsets> groups_;
  bool keeps_offsets_ = true;
};

}  // namespace

int run_topic_restore(const Options& options) {
  const std::string name = options.restore_as.value_or(options.log_limit.log);
  if (!is_log_name(name)) return not_done(std::string(log_name_rule));
  storage::ScratchDirectory scratch;
  const auto directory = scratch.create("bellwetherctl");
  if (!directory) return not_done(directory.error().what);
  BackupSource from(options);
  auto reader = from.open();
  if (!reader) return not_done(reader.error().what);
  const auto source = check_never_written(options, name).and_then([&] {
    ProgressLine line("reading " + options.backup);
    return backup::TopicReader::open(
        *reader, *directory, options.log_limit, [&line](double share) { line.show(share); },
        from.restore_options());
  });
  if (!source) {
    const bool is_full = source.error().code == std::errc::no_space_on_device;
    return not_done(source.error().what +
                    (is_full ? "; set TMPDIR to a place with space for the topic" : ""));
  }
  warn_of_unreached_limit(options.log_limit, source->restored());
  if (reader->contents().complete_to_ms == 0)
    warn("messages may be missing, because the backup's first run has not finished");
  if (source->namesake_ms() > 0)
    warn("the backup also has an earlier, deleted topic of this name: restore that with --to-time " +
         rfc3339(source->namesake_ms()));
  return TopicRestore(options, *source, name).run();
}

}  // namespace bellwether::ctl
