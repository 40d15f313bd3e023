#include "api/native/topics/group_routes.hpp"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "api/native/topics/group_bodies.hpp"
#include "api/native/topics/groups_json.hpp"
#include "api/native/topics/leader_view.hpp"
#include "api/native/topics/topic_call.hpp"
#include "base/printable.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/json_writer.hpp"
#include "service/audit.hpp"
#include "service/http_workers.hpp"
#include "service/lock_counts.hpp"
#include "service/store_service.hpp"
#include "settings/suggestion.hpp"
#include "state/share_window.hpp"
#include "state/tables.hpp"

namespace bellwether::http {
namespace {

using service::StoreService;

Refusal no_such_group(std::string_view name) {
  return refuse(404, ErrorCode::unknown_type, "there is no group " + printable(name),
                "a group is created by its first commit; GET /v1/groups lists the groups");
}

// A read of the latest store confirms the topics, too.
void with_groups(const TopicCall::Ptr& call, std::function<void(const state::ConsumerGroups&)> done) {
  auto look = [](const state::Store& store) { return store.readers(); };
  auto found = [call, done = std::move(done)](const auto& groups) {
    groups ? done(*groups) : call->refuse(groups.error());
  };
  const auto freshness =
      call->is_local() ? StoreService::Freshness::present : StoreService::Freshness::latest;
  call->service().store()->ask(freshness, call->grant(), access::Right::token, StoreService::glance, look,
                               std::move(found));
}

bool covers_offsets(const TopicCall& call, access::Right right, const state::ConsumerGroup* group) {
  const auto topic_of = [&topics = call.topics()](PartitionId id) {
    const state::Partition* partition = topics.find(id);
    return partition == nullptr ? std::nullopt
                                : std::optional<std::string_view>(topics.find(partition->topic_id)->name);
  };
  return !service::refuse(call.grant(), right) &&
         !service::refuse_partitions(call.grant(), right, service::partitions_read_by(group), topic_of);
}

// As with Kafka's DescribeGroups, a token sees the members and configs only if it may monitor all topics of the group. An
// operator sees them, too.
bool may_see_details(const TopicCall& call, const state::ConsumerGroup* group) {
  return !service::refuse(call.grant(), access::Right::operate) ||
         covers_offsets(call, access::Right::monitor, group);
}

// Returns the name in the path, or refuses the call. The store checks again, but a dry run never reaches it.
std::optional<std::string> group_to_change(const TopicCall::Ptr& call) {
  const auto name = group_in_path(call->request());
  if (!name) return call->refuse(name.error()), std::nullopt;
  if (const auto why = service::refuse(call->grant(), service::OfGroup{*name}))
    return call->refuse(*why), std::nullopt;
  return *name;
}

service::GroupMembers::Decode visible_members(const TopicCall& call, const state::ConsumerGroup* group) {
  const auto source = call.service().group_members();
  if (source && group != nullptr && group->members() > 0 && may_see_details(call, group))
    return source->members_of(*group);
  return [] { return std::vector<service::GroupMember>(); };
}

// Goes on with `next` once the group has no HTTP workers, whose next take would run every job again (QU20).
void without_http_workers(const TopicCall::Ptr& call, const std::string& name,
                          const state::ConsumerGroup* group, TopicCall::Step next) {
  if (group != nullptr && !group->is_share()) return next(call);
  service::await_no_http_workers(call->service(), name, call->then(std::move(next)));
}

// ---- showing

// The committed offsets are read before the partitions' end offsets, so that no committed offset exceeds the end that is shown.
void with_confirmed_groups(const TopicCall::Ptr& call,
                           std::function<void(const state::ConsumerGroups&, GroupsJson)> done) {
  with_groups(call, [call, done = std::move(done)](const state::ConsumerGroups& groups) {
    GroupsJson text(
        call->topics(), *call->service().logs(), call->grant(), service::assigned_topics_at(call->service()),
        service::lock_counts_at(call->service(), groups), service::queue_ages_at(call->service()));
    const auto source = call->service().group_members();
    text.add_queue_facts(groups, source ? source->http_workers() : std::nullopt);
    done(groups, std::move(text));
  });
}

void begin_to_list_groups(const TopicCall::Ptr& call) {
  with_confirmed_groups(call, [call](const state::ConsumerGroups& groups, GroupsJson text) {
    constexpr std::uint64_t bytes_of_a_line = 128;
    const std::uint64_t lines = groups.size() + groups.offset_count();
    const Cost cost{.records = lines + text.partitions(), .bytes = lines * bytes_of_a_line + groups.bytes()};
    call->answer(cost, [groups, text = std::move(text)] { return text.of_all(groups); });
  });
}

// Configs belong to a name, so they may exist before a group and after it (QU2).
Refusal absent_group(std::string_view name, std::string_view configs) {
  Refusal refusal = no_such_group(name);
  if (!configs.empty()) refusal.why.hint = "a new group of this name gets the configs";
  for (const auto& [config, value] : list_configs(configs))
    refusal.why.hint += " " + printable(config) + "=" + printable(value);
  return refusal;
}

void show_group(const TopicCall::Ptr& call, const std::string& name) {
  with_confirmed_groups(call, [call, name](const state::ConsumerGroups& groups, GroupsJson text) {
    const state::ConsumerGroup* group = groups.find(name);
    std::string configs(groups.configs_of(name));
    if (!configs.empty() && !may_see_details(*call, group)) configs.clear();
    if (group == nullptr) return call->refuse(absent_group(name, configs));
    if (const auto source = call->service().group_members(); source && call->asks_for("jobs"))
      text.list_jobs(may_see_details(*call, group) ? source->unfinished_jobs(name) : std::nullopt);
    if (call->asks_for("jobs")) text.add_timers(*call->service().logs());
    if (service::refuse(call->grant(), service::OfGroup{name}) ||
        !covers_offsets(*call, access::Right::view, group))
      text.mark_read_only();
    const Cost cost{.records = group->members() + text.partitions() + groups.size() + groups.offset_count(),
                    .bytes = group->bytes()};
    auto write = [group = *group, configs, text = std::move(text), members = visible_members(*call, group)] {
      return text.of_one(group, members(), configs);
    };
    call->service().workers().run(cost, std::move(write), [call, name](std::optional<std::string> json) {
      json ? call->answer(*std::move(json)) : call->refuse(no_such_group(name));
    });
  });
}

void begin_to_show_group(const TopicCall::Ptr& call) {
  const auto name = group_in_path(call->request());
  if (!name) return call->refuse(name.error());
  if (!call->asks_for("idle")) return show_group(call, *name);
  with_groups(call, [call, name = *name](const state::ConsumerGroups& groups) {
    if (!may_see_details(*call, groups.find(name))) return show_group(call, name);
    without_http_workers(call, name, groups.find(name),
                         [name](const TopicCall::Ptr& same) { show_group(same, name); });
  });
}

// ---- changing

struct Moving {
  std::string group;
  std::string topic;
  OffsetReset move;
  std::vector<command::CommittedOffset> offsets = {};
  // This is the group before the move. It is not looked up for a commit that can only go forward.
  std::shared_ptr<const state::ConsumerGroup> before = {};
  std::vector<Offset> ends = {};
  std::vector<state::OffsetGaps> gaps = {};

  const state::CommittedOffset* previous(PartitionId id) const { return before ? before->find(id) : nullptr; }
  bool is_commit() const { return !move.is_reset && move.to == OffsetReset::To::offsets; }
  // A consumer's commit never counts as the reset of a share group, so the store refuses it (QU1).
  bool is_share() const { return move.is_share || (before && before->is_share()); }
  std::uint32_t partition_number(std::size_t at) const {
    return move.partition.value_or(0) + static_cast<std::uint32_t>(at);
  }
  std::string partition_name(std::size_t at) const {
    return std::to_string(partition_number(at)) + " of " + topic;
  }
};

FailedOperation failure_of(const Outcome& failed) {
  return failed.failures.empty() ? FailedOperation{} : failed.failures.front();
}

Refusal refusal_of(const FailedOperation& failure, std::string_view group) {
  if (failure.why == FailedOperation::Why::group_absent) return no_such_group(group);
  if (failure.why == FailedOperation::Why::other_kind) {
    return refuse(409, ErrorCode::refused,
                  "the group " + printable(group) + " was replaced by one of another type",
                  "look at it again");
  }
  if (failure.why == FailedOperation::Why::groups_full) {
    return refuse(507, ErrorCode::store_full,
                  "groups with active consumers have reached the limit for groups",
                  "stop the consumers of a group that is not needed, and remove it");
  }
  return refuse(409, ErrorCode::refused, "the group " + printable(group) + " has active consumers",
                "stop them first");
}

void refuse_change(const TopicCall::Ptr& call, const FailedOperation& failure, const std::string& name) {
  const Refusal refusal = refusal_of(failure, name);
  if (failure.why != FailedOperation::Why::has_members) return call->refuse(refusal);
  with_groups(call, [call, refusal, name](const state::ConsumerGroups& groups) {
    if (const state::ConsumerGroup* group = groups.find(name);
        group != nullptr && group->members() == 0 && group->staged_count() > 0) {
      return call->refuse(refuse(409, ErrorCode::refused,
                                 "an open transaction has offsets of the group " + printable(name),
                                 "wait for its end, or abort it: bellwetherctl transactions"));
    }
    auto explain = [explained = refusal, members = visible_members(*call, groups.find(name))]() mutable {
      explained.why.hint += describe_members(members());
      return explained;
    };
    call->service().workers().put_aside(std::move(explain),
                                        [call](const Refusal& why) { call->refuse(why); });
  });
}

// Only the groups of the topic are suggested, because the token may not know of others.
void refuse_unknown_group(const TopicCall::Ptr& call, const state::ConsumerGroups& groups,
                          const Moving& moving) {
  const state::Topic* topic = call->find_or_refuse(moving.topic);
  if (topic == nullptr) return;
  auto explain = [groups, typed = moving.group, partitions = topic->partitions] {
    constexpr std::size_t compared_max = 1000;
    std::vector<std::string> known;
    groups.visit([&](const state::ConsumerGroup& group) {
      const auto has_offset = [&group](PartitionId id) { return group.find(id) != nullptr; };
      if (known.size() < compared_max && std::ranges::any_of(partitions, has_offset))
        known.push_back(group.name());
    });
    Refusal refusal = no_such_group(typed);
    if (const std::string meant = settings::nearest(typed, known); !meant.empty())
      refusal.why.hint = "did you mean " + printable(meant) + "?";
    return refusal;
  };
  call->service().workers().put_aside(std::move(explain), [call](const Refusal& why) { call->refuse(why); });
}

Refusal would_go_back(const FailedOperation& failure, const Moving& moving) {
  return refuse(409, ErrorCode::refused,
                "the group " + printable(moving.group) + " is at " + std::to_string(failure.modified) +
                    " in partition " + moving.partition_name(failure.operation) + " already, and stays there",
                "to read messages again, add \"back\":true");
}

Refusal of_other_kind(const Moving& moving) {
  const std::string group = "the group " + printable(moving.group);
  if (moving.is_share())
    return refuse(409, ErrorCode::refused, group + " is a consumer group",
                  "remove it first, or give the share group another name");
  return refuse(409, ErrorCode::refused, group + " is a share group, which takes no commits",
                R"(commit with another group; to reset this one, add "type":"share")");
}

// A client can compute the distance itself, unless a restore has skipped offsets in between.
void write_distance(JsonWriter& out, Offset from, Offset to, const state::OffsetGaps& gaps) {
  if (from > to) std::swap(from, to);
  if (gaps.count(from, to) != to - from) out.number("messages", gaps.count(from, to));
}

std::string json_of_move(const Moving& moving) {
  JsonWriter out;
  out.open_object().text("group", moving.group).word("topic", moving.topic);
  if (moving.move.is_reset) out.number("members", moving.before ? moving.before->members() : 0);
  if (moving.is_share()) out.word("type", "share");
  out.open_list("offsets");
  for (std::size_t at = 0; at < moving.offsets.size(); ++at) {
    out.open_object().number("partition", moving.partition_number(at));
    out.number("offset", moving.offsets[at].offset);
    if (moving.move.is_reset) {
      const state::CommittedOffset* old = moving.previous(moving.offsets[at].partition);
      out.raw("previous", old != nullptr ? std::to_string(old->next) : "null").number("end", moving.ends[at]);
      if (old != nullptr) write_distance(out, old->next, moving.offsets[at].offset, moving.gaps[at]);
    }
    out.close_object();
  }
  return out.close_list().close_object().take_line();
}

void preview(const TopicCall::Ptr& call, const Moving& moving) {
  for (std::uint32_t at = 0; at < moving.offsets.size() && !moving.move.may_rewind; ++at) {
    const state::CommittedOffset* old = moving.previous(moving.offsets[at].partition);
    if (old != nullptr && moving.offsets[at].offset < old->next)
      return call->refuse(would_go_back({.operation = at, .modified = old->next}, moving));
  }
  call->answer(json_of_move(moving));
}

void commit_offsets(const TopicCall::Ptr& call, const Moving& moving) {
  if (moving.before && moving.before->is_share() != moving.is_share())
    return call->refuse(of_other_kind(moving));
  if (moving.move.is_dry_run) return preview(call, moving);
  command::CommitOffsets commit{
      moving.group, moving.offsets, moving.move.may_rewind, {.is_share = moving.is_share()}};
  commit.places.front().metadata = moving.move.window;
  const bool is_audited =
      !moving.is_commit() || moving.is_share() || service::rewinds(commit, moving.before.get());
  const std::string what = is_audited ? service::describe(commit, moving.before.get(), call->topics()) : "";
  auto ran = [call, moving, what](const std::expected<Outcome, ErrorAnswer>& outcome) {
    call->resume();
    call->audit(service::audit_of(what, outcome));
    if (!outcome) return call->refuse(outcome.error());
    if (outcome->verdict == Outcome::Verdict::done) return call->answer(json_of_move(moving));
    const FailedOperation failure = failure_of(*outcome);
    if (failure.why == FailedOperation::Why::other_kind) return call->refuse(of_other_kind(moving));
    const bool goes_back = failure.why == FailedOperation::Why::behind;
    goes_back ? call->refuse(would_go_back(failure, moving)) : refuse_change(call, failure, moving.group);
  };
  call->service().store()->run(commit, call->grant(), std::move(ran), {.trace = call->request().trace});
}

void commit_window(const TopicCall::Ptr& call, const Moving& moving) {
  const std::uint64_t length = state::ShareWindow::decode(moving.move.window).length();
  // The group would take messages that are still to come for finished.
  if (length > moving.ends.front() - moving.offsets.front().offset) {
    return call->refuse(refuse(400, ErrorCode::bad_packet,
                               "the window reaches beyond the end of partition " + moving.partition_name(0),
                               "append the messages first"));
  }
  commit_offsets(call, moving);
}

void find_offsets_by_time(const TopicCall::Ptr& call, Moving moving) {
  std::vector<service::TimeLookup> partitions;
  for (const command::CommittedOffset& committed : moving.offsets)
    partitions.push_back({committed.partition, moving.move.time_ms});
  auto found = [call, moving = std::move(moving)](const auto& times) mutable {
    call->resume();
    if (!times) return call->refuse(times.error());
    for (std::size_t at = 0; at < times->size(); ++at) {
      if ((*times)[at].error != service::ReadError::none) {
        return call->refuse(refuse(503, ErrorCode::retry, "this member cannot search the topic at the moment",
                                   "try again, or ask another member"));
      }
      moving.offsets[at].offset = (*times)[at].offset;
    }
    commit_offsets(call, moving);
  };
  call->service().logs()->find_times(std::move(partitions), call->grant(), std::move(found));
}

std::optional<Refusal> refuse_move(const OffsetReset& reset, const state::Topic& topic) {
  const std::size_t partitions = topic.partitions.size();
  if (reset.topic_id.value_or(topic.id) != topic.id) {
    return refuse(404, ErrorCode::no_log,
                  "the topic " + topic.name + " was removed, and another one has its name now",
                  "read the new one from its beginning: the offsets of the old one mean nothing there");
  }
  if (reset.partition && *reset.partition >= partitions) {
    return refuse(404, ErrorCode::no_log,
                  "the topic " + topic.name + " has no partition " + std::to_string(*reset.partition),
                  "its partitions are 0 to " + std::to_string(partitions - 1));
  }
  if (reset.to == OffsetReset::To::offsets && reset.offsets.size() != (reset.partition ? 1 : partitions)) {
    return refuse(
        400, ErrorCode::bad_packet,
        "\"offset\" is not one offset for each partition that is moved; " + topic.name + " has " +
            std::to_string(partitions),
        R"(name the partition, as in {"partition":0,"offset":18}, or send a list with an offset for each)");
  }
  return std::nullopt;
}

Offset shifted(Offset offset, std::int64_t shift, const service::PartitionBounds& bounds,
               const state::OffsetGaps& gaps) {
  const auto distance = static_cast<Offset>(shift);
  // The offsets that a restore has skipped do not count.
  const std::uint64_t lag = gaps.count(offset, bounds.end_offset);
  const Offset moved = shift < 0 ? gaps.go_back(offset, 0 - distance)
                                 : gaps.go_back(bounds.end_offset, lag - std::min(lag, distance));
  return std::min(std::max(moved, bounds.first), bounds.end_offset);
}

void find_offsets(const TopicCall::Ptr& call, Moving moving) {
  const state::Topic* topic = call->find_or_refuse(moving.topic);
  if (topic == nullptr) return;
  const OffsetReset& reset = moving.move;
  if (const auto refusal = refuse_move(reset, *topic)) return call->refuse(*refusal);
  for (std::size_t at = 0; at < (reset.partition ? 1 : topic->partitions.size()); ++at) {
    const PartitionId id = topic->partitions[moving.partition_number(at)];
    const auto bounds = call->service().logs()->span(id, call->grant()).value_or(service::PartitionBounds{});
    const state::CommittedOffset* old = moving.previous(id);
    if (reset.to == OffsetReset::To::shift && old == nullptr) {
      return call->refuse(refuse(409, ErrorCode::refused,
                                 "the group " + printable(moving.group) +
                                     " has no offset to shift in partition " + moving.partition_name(at),
                                 "name another partition, or set an offset"));
    }
    const state::OffsetGaps& gaps = call->topics().find(id)->gaps;
    const Offset next = reset.to == OffsetReset::To::offsets ? reset.offsets[at]
                        : reset.to == OffsetReset::To::shift ? shifted(old->next, reset.shift, bounds, gaps)
                        : reset.to == OffsetReset::To::start ? bounds.first
                                                             : bounds.last_stable_offset();
    // No consumer has read this far, and the group would skip the messages that are still to come.
    if (next > bounds.end_offset) {
      return call->refuse(refuse(400, ErrorCode::bad_packet,
                                 std::to_string(next) + " lies beyond the end of partition " +
                                     moving.partition_name(at) + ", which is " +
                                     std::to_string(bounds.end_offset),
                                 "\"offset\" is the offset of the last message that was handled, plus one"));
    }
    moving.offsets.push_back({id, next});
    moving.ends.push_back(bounds.end_offset);
    moving.gaps.push_back(gaps);
  }
  if (!reset.window.empty()) return commit_window(call, moving);
  reset.to == OffsetReset::To::time ? find_offsets_by_time(call, std::move(moving))
                                    : commit_offsets(call, moving);
}

void begin_to_move_group(const TopicCall::Ptr& call) {
  const auto group_name = group_to_change(call);
  if (!group_name) return;
  const auto topic = log_in_path(call->request());
  if (!topic) return call->refuse(topic.error());
  if (const auto why = service::refuse(call->grant(), service::OfTopic{access::Right::view, *topic}))
    return call->refuse(*why);
  const auto reset = read_offset_reset(call->request().body(), now_ms_at(call->service()));
  if (!reset) return call->refuse(reset.error());
  Moving moving{*group_name, *topic, *reset};
  if (moving.is_commit() && !reset->may_rewind)
    return call->confirm([moving](const TopicCall::Ptr& same) { find_offsets(same, moving); });
  with_groups(call, [call, moving](const state::ConsumerGroups& groups) mutable {
    if (const state::ConsumerGroup* group = groups.find(moving.group))
      moving.before = std::make_shared<const state::ConsumerGroup>(*group);
    moving.before || moving.move.may_create ? find_offsets(call, moving)
                                            : refuse_unknown_group(call, groups, moving);
  });
}

void change_group_configs(const TopicCall::Ptr& call, const std::string& name, const std::string& edits,
                          const std::string& configs_after) {
  const command::ConfigureGroup change{name, edits};
  auto ran = [call, name, configs_after,
              what = service::describe(change)](const std::expected<Outcome, ErrorAnswer>& outcome) {
    call->resume();
    call->audit(service::audit_of(what, outcome));
    if (!outcome) return call->refuse(outcome.error());
    if (outcome->verdict == Outcome::Verdict::done)
      return call->answer(json_of_group_configs(name, configs_after));
    refuse_change(call, failure_of(*outcome), name);
  };
  call->service().store()->run(change, call->grant(), std::move(ran), {.trace = call->request().trace});
}

void begin_to_configure_group(const TopicCall::Ptr& call) {
  const auto name = group_to_change(call);
  if (!name) return;
  const auto edits = read_group_configs(call->request().body());
  if (!edits) return call->refuse(edits.error());
  with_groups(call, [call, name = *name, edits = *edits](const state::ConsumerGroups& groups) {
    const std::string after = edit_configs(groups.configs_of(name), edits);
    // The command raises the cluster's level, which a request that changes nothing must not do.
    if (after == groups.configs_of(name) && may_see_details(*call, groups.find(name)))
      return call->answer(json_of_group_configs(name, after));
    change_group_configs(call, name, edits, after);
  });
}

void delete_group(const std::string& name, const TopicCall::Ptr& call) {
  auto ran = [call, name](const std::expected<Outcome, ErrorAnswer>& outcome) {
    call->resume();
    call->audit(service::audit_of(service::describe(command::DeleteGroup{name}), outcome));
    if (!outcome) return call->refuse(outcome.error());
    if (outcome->verdict == Outcome::Verdict::done) return call->answer("{}\n");
    refuse_change(call, failure_of(*outcome), name);
  };
  call->service().store()->run(command::DeleteGroup{name}, call->grant(), std::move(ran),
                               {.trace = call->request().trace});
}

void begin_to_remove_group(const TopicCall::Ptr& call) {
  const auto name = group_to_change(call);
  if (!name) return;
  with_groups(call, [call, name = *name](const state::ConsumerGroups& groups) {
    const state::ConsumerGroup* group = groups.find(name);
    // The store refuses each of these deletions, and says why.
    if (group == nullptr || group->members() > 0 || !may_see_details(*call, group))
      return delete_group(name, call);
    without_http_workers(call, name, group, std::bind_front(&delete_group, name));
  });
}

// Members without any assignment are in a rebalance or are no consumers, so their topics are unknown.
bool may_consume(const std::vector<service::GroupMember>& members, const std::string& topic) {
  bool has_assignment = false;
  for (const service::GroupMember& member : members) {
    for (const service::GroupMember::Topic& assigned : member.assigned) {
      if (assigned.name == topic) return true;
      has_assignment = true;
    }
  }
  return !has_assignment;
}

void delete_offsets(const TopicCall::Ptr& call, const std::string& group,
                    const std::vector<PartitionId>& partitions, const command::GroupFence& fence) {
  const command::DeleteOffsets removal{group, partitions, fence};
  auto ran = [call, group, what = service::describe(removal, call->topics())](
                 const std::expected<Outcome, ErrorAnswer>& outcome) {
    call->resume();
    call->audit(service::audit_of(what, outcome));
    if (!outcome) return call->refuse(outcome.error());
    if (outcome->verdict == Outcome::Verdict::done) return call->answer("{}\n");
    refuse_change(call, failure_of(*outcome), group);
  };
  call->service().store()->run(removal, call->grant(), std::move(ran), {.trace = call->request().trace});
}

// Consumers of other topics may keep running. The generation makes the command fail if they have rebalanced meanwhile.
void delete_unconsumed_offsets(const TopicCall::Ptr& call, const state::ConsumerGroup& group,
                               const std::string& topic, const std::vector<PartitionId>& partitions) {
  // This is a reset for a share group, so all its workers have to stop.
  if (group.is_share()) {
    return without_http_workers(call, group.name(), &group,
                                [name = group.name(), partitions](const TopicCall::Ptr& same) {
                                  delete_offsets(same, name, partitions, {.is_share = true});
                                });
  }
  const auto source = call->service().group_members();
  if (group.members() == 0 || !source) return delete_offsets(call, group.name(), partitions, {});
  auto look = [members = source->members_of(group), topic] { return may_consume(members(), topic); };
  auto then = [call, name = group.name(), generation = group.generation(), partitions](bool is_consumed) {
    call->resume();
    if (is_consumed) return refuse_change(call, {.why = FailedOperation::Why::has_members}, name);
    delete_offsets(call, name, partitions, {.generation = generation});
  };
  call->service().workers().put_aside(std::move(look), std::move(then));
}

void begin_to_remove_offsets(const TopicCall::Ptr& call) {
  const auto group_name = group_to_change(call);
  if (!group_name) return;
  const auto topic_name = log_in_path(call->request());
  if (!topic_name) return call->refuse(topic_name.error());
  if (const auto why = service::refuse(call->grant(), service::OfTopic{access::Right::view, *topic_name}))
    return call->refuse(*why);
  with_groups(call, [call, group_name, topic_name](const state::ConsumerGroups& groups) {
    const state::Topic* topic = call->find_or_refuse(*topic_name);
    if (topic == nullptr) return;
    const state::ConsumerGroup* group = groups.find(*group_name);
    const auto has_offset = [group](PartitionId id) { return group->find(id) != nullptr; };
    if (group != nullptr && std::ranges::any_of(topic->partitions, has_offset))
      return delete_unconsumed_offsets(call, *group, topic->name, topic->partitions);
    call->refuse(refuse(404, ErrorCode::unknown_type,
                        "there is no group " + printable(*group_name) + " with offsets in " + topic->name,
                        "GET /v1/groups lists the groups"));
  });
}

}  // namespace

asio::awaitable<Response> list_readers(Request request, Manner& /*manner*/, Exchange& exchange) {
  return serve_with_leader_view(std::move(request), exchange, begin_to_list_groups);
}

asio::awaitable<Response> show_reader(Request request, Manner& /*manner*/, Exchange& exchange) {
  return serve_with_leader_view(std::move(request), exchange, begin_to_show_group);
}

asio::awaitable<Response> configure_group(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_configure_group);
}

asio::awaitable<Response> move_reader(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_move_group);
}

asio::awaitable<Response> remove_reader(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_remove_group);
}

asio::awaitable<Response> remove_group_offsets(Request request, Manner& /*manner*/, Exchange& exchange) {
  return TopicCall::serve(std::move(request), exchange, begin_to_remove_offsets);
}

}  // namespace bellwether::http
