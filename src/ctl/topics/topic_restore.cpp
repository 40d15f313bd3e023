// bellwetherctl restore --topic: appends one topic of a backup to a running cluster (docs/backup.md). The messages get
// consecutive offsets from 0, so each committed offset becomes the number of restored messages before it.
#include <algorithm>
#include <map>
#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "backup/topic_reader.hpp"
#include "base/printable.hpp"
#include "base/size_text.hpp"
#include "client/offset_commits.hpp"
#include "ctl/backup/backup_source.hpp"
#include "ctl/backup/backup_view.hpp"
#include "ctl/commands.hpp"
#include "ctl/http_calls.hpp"
#include "ctl/progress_line.hpp"
#include "ctl/topics/queue_restore.hpp"
#include "ctl/topics/timer_commands.hpp"
#include "ctl/topics/topic_schema_restore.hpp"
#include "ctl/topics/topic_writer.hpp"
#include "ctl/topics/window_translation.hpp"
#include "protocol/config_definitions.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/plain_json.hpp"
#include "protocol/timer_topics.hpp"
#include "records/unpacked.hpp"
#include "settings/shell_word.hpp"
#include "state/share_window.hpp"
#include "storage/files/scratch_directory.hpp"

namespace bellwether::ctl {
namespace {

Result<void> check_never_written(const Options& options, const std::string& name) {
  // The job of a timer would shift the offsets of the restored messages (TM8).
  for (const std::string& timers : {name, timer_topic_of(name)}) {
    if (auto checked = check_takes_no_timers(options, timers); !checked) return checked;
  }
  const auto topic = ask_about_topic(options, name);
  if (topic ? topic->next == 0 : topic.error().code == no_such_topic) return {};
  if (!topic) return std::unexpected(topic.error());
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
    const auto topic = check_never_written(options_, name_)
                           .and_then([this] { return check_queues(); })
                           .and_then([this] { return restore_schemas_of_topic(options_, source_); })
                           .and_then([this](std::size_t versions) {
                             schema_versions_ = versions;
                             return create_topic();
                           });
    if (!topic) return not_done(topic.error().what);
    if (const auto copied = copy_partitions(); !copied)
      return not_done(copied.error().what + ". Remove the topic " + name_ + " before you try again");
    const auto failures = std::erase_if(
        groups_, [&](const auto& group) { return !restore_group(group.first, group.second, topic->id); });
    set_configs_of_copy(options_, name_, later_configs_);
    if (failures > 0)
      warn("all messages are restored; --no-groups restores a topic without touching its groups");
    return print(options_.json ? in_json() : in_words()) != 0 || failures > 0 || has_failed_windows_ ? 1 : 0;
  }

 private:
  using Offsets = client::OffsetCommits::Offsets;
  // This is a group's progress in each partition in which it has any.
  using Progress = std::map<std::uint32_t, WindowTranslation>;

  struct RestoredQueue {
    std::uint64_t repeated_jobs = 0;
    // A delay counts from a job's append, whose time no client can set (QU14).
    std::uint64_t delay_ms = 0;
  };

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
    // Only the groups' starts protect the unfinished jobs, so the retention has to wait for them.
    if (keeps_unfinished(topic.configs) && topic.retain_ms > 0 && !options_.no_retention) {
      settings["retention_ms"] = 0;
      others = edit_configs(others, config_edit("retention.ms", std::to_string(topic.retain_ms)));
    }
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
      translate_offsets_up_to(UINT64_MAX);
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
      const state::CommittedOffset* committed = group.find(partition.id);
      if (committed == nullptr) return;
      auto window = group.is_share() ? state::ShareWindow::decode(committed->text()) : state::ShareWindow();
      const auto added =
          groups_[group.name()].try_emplace(partition.number, committed->next, std::move(window));
      untranslated_.emplace(committed->next, &added.first->second);
    });
  }

  Result<void> copy_batch(std::uint32_t partition, const StoredBatch& stored, Offset first) {
    const auto unpacked = unpack_for_restore(partition, stored);
    if (!unpacked) return std::unexpected(unpacked.error());
    const records::Unpacked& batch = *unpacked;
    for (std::uint32_t position = 0; position < batch.count(); ++position) {
      const Offset offset = stored.offset + batch.offset_delta(position);
      if (offset < first) continue;
      translate_offsets_up_to(offset);
      keeps_offsets_ = keeps_offsets_ && offset == next_;
      ++next_;
      if (auto added = writer_.add(partition, batch.message(position), batch.header().compression); !added)
        return added;
    }
    return {};
  }

  void translate_offsets_up_to(Offset offset) {
    while (!untranslated_.empty() && untranslated_.begin()->first <= offset) {
      WindowTranslation* const translation = untranslated_.extract(untranslated_.begin()).mapped();
      translation->translate(next_);
      if (const auto boundary = translation->boundary()) untranslated_.emplace(*boundary, translation);
    }
  }

  // Returns false after it has printed the commands that set the offsets or configs later.
  bool restore_group(const std::string& group, const Progress& progress, TopicId topic) {
    Options at_members = options_;
    at_members.members = writer_.members();
    Offsets offsets(source_.topic().partitions.size());
    for (const auto& [partition, translation] : progress) offsets[partition] = translation.start();
    const state::ConsumerGroup& backed_up = *backed_up_groups().find(group);
    const auto configured = restore_group_configs(at_members, backed_up);
    if (!configured) warn(configured.error().what);
    const auto moved = is_share(group) ? restore_starts(at_members, group, name_, topic, offsets)
                                       : commit(group, offsets, topic);
    if (!moved) warn_of_unset_offsets(group, offsets, moved.error());
    if (moved && is_share(group)) {
      queues_[group] = {restore_windows(at_members, backed_up, progress, topic),
                        delivery_delay_ms(at_members, backed_up)};
    }
    return configured && moved;
  }

  // A request has space for one window. Returns how many finished jobs run again, because their windows were refused.
  std::uint64_t restore_windows(const Options& at_members, const state::ConsumerGroup& group,
                                const Progress& progress, TopicId topic) {
    Result<void> outcome;
    std::uint64_t repeated = 0;
    bool drops_states = false;
    for (const auto& [partition, translation] : progress) {
      state::ShareWindow window = translation.window();
      const bool has_states = !window.encode().empty();
      // `redrive` needs this total to notice deleted letters. The other totals would make `doctor` report old losses.
      if (name_ == source_.topic().name) {
        const state::CommittedOffset& start = *group.find(source_.topic().partitions[partition]);
        window.totals.dead_letters = state::ShareWindow::decode(start.text()).totals.dead_letters;
      }
      if (outcome && !window.encode().empty())
        outcome =
            restore_window(at_members, group.name(), name_, topic, partition, translation.start(), window);
      if (outcome) continue;
      drops_states = drops_states || has_states;
      repeated += window.length() - window.open_records() + window.awaiting_letters();
    }
    if (drops_states) {
      warn("the finished jobs and the attempts of " + printable(group.name()) +
           " are not restored: " + outcome.error().what);
      has_failed_windows_ = true;
    }
    return repeated;
  }

  Result<void> commit(const std::string& group, const Offsets& offsets, TopicId topic) const {
    client::OffsetCommits commits(group, name_, client::OffsetCommits::IfPassed::fails);
    const auto outcome = ask_members(writer_.members(), options_.timeout, [&](client::HttpClient& http) {
      return commits.commit(http, terms_about_logs(), topic, offsets);
    });
    if (outcome && outcome->status == 200) return {};
    const auto refusal = outcome ? json_about_logs(*outcome) : outcome.error().last.and_then(json_about_logs);
    return std::unexpected(refusal.error());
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

  std::string words_of_queue(const std::string& group) const {
    const auto [repeated_jobs, delay_ms] = queues_.at(group);
    std::string text = "the share group " + printable(group) + " resumes at its unfinished jobs\n";
    if (repeated_jobs > 0) text += "  finished jobs that run again: " + std::to_string(repeated_jobs) + "\n";
    if (delay_ms > 0)
      text +=
          "  its delay of " + duration_in_words(delay_ms) + " begins again, even for jobs that were due\n";
    return text;
  }

  std::string in_words() const {
    std::string text = "restored " + count_of_messages(writer_.stored()) + " into " + name_;
    if (const std::uint64_t time_ms = source_.restored().last_time_ms; time_ms > 0)
      text += ", as of " + utc_time_in_words(time_ms);
    text += keeps_offsets_ ? "\nthe messages have their former offsets\n"
                           : "\nthe messages have new offsets, from 0 and without gaps\n";
    if (schema_versions_ > 0)
      text += "schema versions that the cluster lacked, restored with their ids: " +
              std::to_string(schema_versions_) + "\n";
    for (const auto& [group, progress] : groups_)
      text += is_share(group) ? words_of_queue(group)
                              : "the group " + printable(group) + " resumes at the same messages as before\n";
    return text;
  }

  std::string in_json() const {
    nlohmann::json told = {
        {"stored", writer_.stored()}, {"same_offsets", keeps_offsets_}, {"groups", nlohmann::json::array()}};
    if (schema_versions_ > 0) told["schema_versions"] = schema_versions_;
    for (const auto& [group, progress] : groups_) told["groups"].push_back(group);
    for (const auto& [group, queue] : queues_) {
      if (queue.repeated_jobs > 0)
        told["repeated_jobs"] = told.value("repeated_jobs", std::uint64_t{0}) + queue.repeated_jobs;
      if (queue.delay_ms > 0) told["repeated_delays_ms"][group] = queue.delay_ms;
    }
    return told.dump(-1, ' ', true, nlohmann::json::error_handler_t::replace) + "\n";
  }

  const Options& options_;
  const backup::TopicReader& source_;
  const std::string name_;
  TopicWriter writer_;
  std::string later_configs_;
  std::size_t schema_versions_ = 0;
  // These two belong to the partition that is being copied: its next new offset, and the groups by their next boundaries.
  Offset next_ = 0;
  std::multimap<Offset, WindowTranslation*> untranslated_;
  std::map<std::string, Progress> groups_;
  std::map<std::string, RestoredQueue> queues_;
  bool has_failed_windows_ = false;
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
