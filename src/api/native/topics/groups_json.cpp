#include "api/native/topics/groups_json.hpp"

#include <algorithm>
#include <cstdint>
#include <map>

#include "base/printable.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/json_writer.hpp"
#include "protocol/plain_json.hpp"
#include "protocol/timer_topics.hpp"
#include "protocol/topic_configs.hpp"
#include "protocol/topic_name.hpp"

namespace bellwether::http {
namespace {

// A listing has up to 10,000 groups, so only those with the config are parsed.
bool is_paused(const state::ConsumerGroup& group) {
  return group.is_share() && find_config(group.configs(), delivery_paused_config) &&
         ShareSettings(group.configs()).is_paused;
}

void write_group_configs(JsonWriter& out, std::string_view configs) {
  out.open_object("configs");
  for (const auto& [name, value] : list_configs(configs)) {
    // The writer does not escape names, and a client of the native protocol can store any.
    if (is_log_name(name)) out.text(name, value);
  }
  out.close_object();
}

}  // namespace

class GroupsJson::Writer {
 public:
  explicit Writer(const GroupsJson& text)
      : text_(text), lags_(text.view_), lost_letters_(text.groups_, text.view_) {}

  // Returns false, and writes nothing, if the group is not shown. A listing passes no members, and gets no offsets.
  bool add(const state::ConsumerGroup& group, const std::vector<service::GroupMember>* members,
           std::string_view configs = {}) {
    const auto& topics = text_.view_.topics();
    auto lag_by_topic = lags_.of(group);
    std::erase_if(lag_by_topic, [&topics](const auto& lag) { return !topics[lag.first].may_be_named; });
    if (lag_by_topic.empty() && !text_.sees_all_) return false;
    std::uint64_t total_lag = 0;
    for (const auto& [topic, lag] : lag_by_topic) total_lag += lag;
    out.open_object().text("name", group.name()).number("members", group.members());
    if (members != nullptr) add_members(*members);
    if (!configs.empty()) write_group_configs(out, configs);
    if (is_paused(group)) out.flag("paused", true);
    if (text_.is_read_only_) out.flag("read_only", true);
    const JobsByTopic jobs = add_total_jobs(group);
    if (group.is_share() && !text_.timers_.empty()) add_timers(lag_by_topic);
    out.number("lag", total_lag).open_list("topics");
    const auto lost_by_topic = lags_.lost_by(group);
    for (const auto& [topic, lag] : lag_by_topic) {
      out.open_object().word("topic", topics[topic].name).number("lag", lag);
      if (lost_by_topic.contains(topic)) out.number("lost", lost_by_topic.at(topic));
      if (jobs.contains(topic)) add_jobs_and_age(jobs.at(topic));
      if (members != nullptr) add_offsets(group, topics[topic]);
      out.close_object();
    }
    out.close_list();
    if (members != nullptr) add_uncommitted(group, lag_by_topic);
    out.close_object();
    return true;
  }

  JsonWriter out;

 private:
  using JobsByTopic = std::map<std::size_t, state::ShareJobs>;

  void add_jobs(const state::ShareJobs& jobs) {
    out.open_object("jobs").number("waiting", jobs.waiting);
    if (jobs.retrying > 0) out.number("retrying", jobs.retrying);
    if (jobs.delayed > 0) out.number("delayed", jobs.delayed);
    out.raw("running", text_.locks_ ? std::to_string(jobs.running) : "null").number("failed", jobs.failed());
    out.number("dead_letters", jobs.dead_letters).number("skipped", jobs.skipped).number("lost", jobs.lost);
    out.close_object();
  }

  void add_jobs_and_age(const state::ShareJobs& jobs) {
    add_jobs(jobs);
    const state::QueueAges* ages = text_.view_.queue_ages();
    const bool is_known = text_.locks_ && ages != nullptr && ages->has_all_groups;
    out.raw("oldest_job_ms", is_known ? std::to_string(jobs.oldest.age_ms) : "null");
  }

  // Writes and returns nothing for a consumer group.
  JobsByTopic add_total_jobs(const state::ConsumerGroup& group) {
    if (!group.is_share()) return {};
    JobsByTopic by_topic = state::jobs_by_topic(group, lags_, text_.locks_);
    const std::uint64_t lost_letters = lost_letters_.add_to(group, by_topic);
    state::ShareJobs total;
    for (const auto& [topic, jobs] : by_topic) {
      if (text_.view_.topics()[topic].may_be_named) total += jobs;
    }
    out.word("type", "share");
    add_jobs_and_age(total);
    add_http_workers(group);
    const auto [letters, topic] = state::letters_to_redrive(group, text_.groups_, text_.view_);
    if (topic != nullptr && topic->may_be_named) out.number("letters_to_redrive", letters);
    if (lost_letters > 0 && topic != nullptr && topic->may_be_named) out.number("lost_letters", lost_letters);
    if (text_.lists_jobs_) add_unfinished();
    return by_topic;
  }

  void add_http_workers(const state::ConsumerGroup& group) {
    if (!text_.http_workers_) return void(out.raw("http_workers", "null"));
    const auto found = text_.http_workers_->find(group.name());
    const auto workers = found == text_.http_workers_->end() ? service::HttpWorkers() : found->second;
    out.open_object("http_workers").number("waiting_takes", workers.waiting_takes);
    out.number("held_locks", workers.held_locks).close_object();
  }

  void add_timers(const std::map<std::size_t, std::uint64_t>& lag_by_topic) {
    std::optional<service::TimerStatus> total;
    for (const auto& [topic, lag] : lag_by_topic) {
      const auto found = text_.timers_.find(text_.view_.topics()[topic].name);
      if (found == text_.timers_.end()) continue;
      if (!found->second) return void(out.raw("timers", "null"));
      if (!total) total.emplace();
      total->pending += found->second->pending;
      total->overdue_ms = std::max(total->overdue_ms, found->second->overdue_ms);
    }
    if (total)
      out.open_object("timers")
          .number("pending", total->pending)
          .number("overdue_ms", total->overdue_ms)
          .close_object();
  }

  void add_unfinished() {
    if (!text_.jobs_) return void(out.raw("unfinished", "null"));
    out.open_list("unfinished");
    for (const service::UnfinishedJob& job : *text_.jobs_) {
      const state::TopicsView::Partition* partition = lags_.find(job.partition);
      if (partition == nullptr) continue;
      const state::TopicsView::Topic& topic = text_.view_.topics()[partition->topic];
      if (!topic.may_be_named) continue;
      out.open_object().word("topic", topic.name);
      out.number("partition",
                 static_cast<std::uint64_t>(partition - text_.view_.partitions_of(topic).data()));
      out.number("offset", job.offset).word("state", job.is_running ? "running" : "retrying");
      out.number("attempt", job.attempt).number("age_ms", job.age_ms).close_object();
    }
    out.close_list();
  }

  void add_identity(const service::GroupMember& member) {
    out.text("id", member.id).text("client_id", member.client_id).text("host", member.host);
  }

  void add_members(const std::vector<service::GroupMember>& members) {
    out.open_list("consumers");
    for (const service::GroupMember& member : members) {
      out.open_object();
      add_identity(member);
      if (member.instance_id) out.text("instance_id", *member.instance_id);
      out.number("session_timeout_ms", member.session_timeout_ms);
      out.raw("expires_in_ms", member.expires_in_ms ? std::to_string(*member.expires_in_ms) : "null");
      out.open_list("assigned");
      for (const auto& topic : member.assigned) add_assigned(member, topic);
      out.close_list().close_object();
    }
    out.close_list();
  }

  // Clients write the assignments, which may therefore name any topic and partition.
  void add_assigned(const service::GroupMember& member, const service::GroupMember::Topic& topic) {
    const auto& topics = text_.view_.topics();
    const auto shown = std::ranges::lower_bound(topics, topic.name, {}, &state::TopicsView::Topic::name);
    if (shown == topics.end() || shown->name != topic.name || !shown->may_be_named) return;
    out.open_object().word("topic", topic.name).open_list("partitions");
    for (const std::int32_t partition : topic.partitions) {
      const auto number = static_cast<std::size_t>(partition);
      if (number >= shown->partitions) continue;
      out.item(number);
      owners_[text_.view_.partitions_of(*shown)[number].id] = &member;
    }
    out.close_list().close_object();
  }

  // All workers of a share group share each partition, so it has jobs instead of an owner.
  void add_owner_or_jobs(const state::ConsumerGroup& group, const state::TopicsView::Partition& partition) {
    if (group.is_share()) return add_jobs(state::jobs_in(group, partition, text_.locks_));
    const auto owner = owners_.find(partition.id);
    if (owner == owners_.end()) return void(out.raw("owner", "null"));
    out.open_object("owner");
    add_identity(*owner->second);
    out.close_object();
  }

  // Lists the partitions without a committed offset that have an owner, or that count for the group's lag.
  void add_uncommitted(const state::ConsumerGroup& group,
                       const std::map<std::size_t, std::uint64_t>& lag_by_topic) {
    bool is_open = false;
    for (const state::TopicsView::Topic& topic : text_.view_.topics()) {
      const auto partitions = text_.view_.partitions_of(topic);
      for (std::size_t number = 0; number < partitions.size(); ++number) {
        const state::TopicsView::Partition& partition = partitions[number];
        const bool has_lag = lag_by_topic.contains(partition.topic) && partition.kept_from(0) > 0;
        if ((!has_lag && !owners_.contains(partition.id)) || group.find(partition.id) != nullptr) continue;
        if (!std::exchange(is_open, true)) out.open_list("uncommitted");
        out.open_object().word("topic", topic.name).number("partition", number);
        out.number("end", partition.next).number("lag", state::lag_of(group, partition));
        add_owner_or_jobs(group, partition);
        out.close_object();
      }
    }
    if (is_open) out.close_list();
  }

  void add_offsets(const state::ConsumerGroup& group, const state::TopicsView::Topic& topic) {
    out.open_list("offsets");
    const auto partitions = text_.view_.partitions_of(topic);
    for (std::size_t number = 0; number < partitions.size(); ++number) {
      const state::CommittedOffset* committed = group.find(partitions[number].id);
      if (committed == nullptr) continue;
      out.open_object().number("partition", number).number("offset", committed->next);
      out.number("end", partitions[number].next);
      out.number("lag", state::lag_of(group, *committed, partitions[number]));
      out.raw("committed",
              committed->committed_ms > 0 ? '"' + rfc3339(committed->committed_ms) + '"' : "null");
      add_owner_or_jobs(group, partitions[number]);
      out.close_object();
    }
    out.close_list();
  }

  const GroupsJson& text_;
  const state::TopicsView::Lags lags_;
  const state::LostLetters lost_letters_;
  std::map<PartitionId, const service::GroupMember*> owners_;
};

GroupsJson::GroupsJson(const state::Topics& topics, const service::TopicService& topic_service,
                       const service::GrantPtr& grant, state::TopicsView::AssignedTopics assigned_topics,
                       state::LockCounts locks, state::QueueAgesPtr queue_ages)
    : view_(topics,
            {.may_name = [&grant](std::string_view topic) { return service::may_use_log(grant, topic); },
             .first_kept = [&](PartitionId id) { return topic_service.start_offset(id, service::own_work); },
             .assigned_topics = std::move(assigned_topics),
             .queue_ages = std::move(queue_ages)}),
      sees_all_(service::may_use_log(grant, {})),
      locks_(std::move(locks)) {}

void GroupsJson::add_timers(const service::TopicService& topic_service) {
  const std::vector<service::TimerStatus> known = topic_service.timers();
  for (const state::TopicsView::Topic& shown : view_.topics()) {
    if (!shown.may_be_named || !shown.name.ends_with(timers_suffix)) continue;
    const state::Topic* topic = topic_service.logs().find(shown.name);
    if (topic == nullptr || !is_timer_topic(topic->name, topic->configs)) continue;
    auto& status = timers_[std::string(target_of_timers(topic->name))];
    const auto found = std::ranges::lower_bound(known, topic->name, {}, &service::TimerStatus::topic);
    if (found != known.end() && found->topic == topic->name) status = *found;
  }
}

std::string GroupsJson::of_all(const state::ConsumerGroups& groups) const {
  Writer writer(*this);
  writer.out.open_object().open_list("groups");
  groups.visit([&writer](const state::ConsumerGroup& group) { writer.add(group, nullptr); });
  return writer.out.close_list().close_object().take_line();
}

std::optional<std::string> GroupsJson::of_one(const state::ConsumerGroup& group,
                                              const std::vector<service::GroupMember>& members,
                                              std::string_view configs) const {
  Writer writer(*this);
  if (!writer.add(group, &members, configs)) return std::nullopt;
  return writer.out.take_line();
}

std::string json_of_group_configs(std::string_view name, std::string_view configs) {
  JsonWriter out;
  write_group_configs(out.open_object().text("name", name), configs);
  return out.close_object().take_line();
}

std::string describe_members(const std::vector<service::GroupMember>& members) {
  constexpr std::size_t named_max = 3;
  if (members.empty()) return {};
  std::string text;
  std::uint64_t left_ms = 0;
  for (std::size_t at = 0; at < members.size(); ++at) {
    const service::GroupMember& member = members[at];
    if (at < named_max) text += (at == 0 ? ": " : ", ") + printable(member.client_id) + " at " + member.host;
    left_ms = std::max(left_ms, member.expires_in_ms.value_or(member.session_timeout_ms));
  }
  if (members.size() > named_max) text += " and " + std::to_string(members.size() - named_max) + " more";
  return text + "; if they were killed, they time out within " + std::to_string((left_ms + 999) / 1000) +
         " s";
}

}  // namespace bellwether::http
