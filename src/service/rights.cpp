#include "service/rights.hpp"

#include <algorithm>
#include <array>
#include <string>
#include <type_traits>
#include <utility>

#include "access/fingerprint.hpp"
#include "access/host_permission.hpp"
#include "base/little_endian.hpp"
#include "base/printable.hpp"
#include "protocol/error_answer.hpp"
#include "protocol/group_configs.hpp"
#include "protocol/program_write.hpp"
#include "protocol/timer_topics.hpp"
#include "protocol/topic_configs.hpp"

namespace bellwether::service {
namespace {

using access::Grant;
using access::Right;

ErrorAnswer denial(std::string message, std::string hint = {}) {
  return refusal(ErrorCode::refused, std::move(message), std::move(hint));
}

constexpr std::array dead_letter_configs = {dead_letter_copy_config, dead_letter_source_config,
                                            dead_letter_topic_config};

bool edits_dead_letters(std::string_view edits) {
  return std::ranges::any_of(dead_letter_configs,
                             [edits](std::string_view name) { return edits.contains(name); });
}

// The offsets of `redrive` belong to the owner of their queue, and not to a prefix that the queue's name begins.
bool covers_group(const Grant& grant, std::string_view name) {
  if (!name.ends_with(redrive_group_suffix)) return grant.covers(Right::group, name);
  return grant.covers(Right::group, name.substr(0, name.size() - redrive_group_suffix.size())) ||
         std::ranges::contains(grant.names(Right::group), name);
}

// Each of these functions returns the missing permission, spelled as for `bellwetherctl token`, or nullopt if
// the grant has it.
struct Missing {
  using Text = std::optional<std::string>;
  const Grant& grant;

  static Text unless(bool is_there, std::string_view right) { return is_there ? Text() : Text(right); }
  static Text of_keys(const std::string& verb, std::string_view front) {
    constexpr std::size_t shown_bytes_max = 8 * 1024;
    return front.empty() ? verb + " for all keys" : verb + "=" + printable(front.substr(0, shown_bytes_max));
  }
  static Text of_name(Right right, std::string_view name) {
    constexpr std::size_t shown_bytes_max = 256;
    return access::word_for(right, name.substr(0, shown_bytes_max));
  }
  Text to_get(std::string_view front) const { return grant.may_get(front) ? Text() : of_keys("get", front); }
  Text to_put(std::string_view front) const { return grant.may_put(front) ? Text() : of_keys("put", front); }

  Text operator()(Right right) const {
    if (right == Right::manage) return unless(grant.has(right), "the permission operate or manage=PREFIX");
    return grant.has(right) ? Text() : "the permission " + std::string(to_string(right));
  }
  Text operator()(const OfTopic& topic) const {
    constexpr std::size_t shown_bytes_max = 256;
    if (!grant.has(topic.right) && (topic.name == messages_log_name || topic.right == Right::manage))
      return (*this)(topic.right);
    if (grant.covers(topic.right, topic.name)) return std::nullopt;
    const std::string verb(to_string(topic.right));
    return topic.name.empty() ? verb + " for all topics"
                              : verb + "=" + printable(topic.name.substr(0, shown_bytes_max));
  }
  Text operator()(const OfGroup& group) const {
    return covers_group(grant, group.name) ? (*this)(Right::view) : of_name(Right::group, group.name);
  }
  Text operator()(const OfService& service) const {
    return grant.covers(Right::services, service.name) ? Text() : of_name(Right::services, service.name);
  }
  Text operator()(const OfMemberCheck& check) const {
    if (check.action == OfMemberCheck::Action::report_or_remove && grant.covers(Right::services, {}))
      return std::nullopt;
    const Text missing = (*this)(Deed::change_services);
    return missing ? missing : (*this)(OfHost{check.node});
  }
  Text operator()(const OfHost& host) const {
    return unless(access::may_announce_host(grant, host.name), "host=" + printable(host.name));
  }
  Text operator()(Deed deed) const {
    switch (deed) {
      case Deed::see_sessions:
        return unless(grant.has(Right::keys), "get=PREFIX");
      case Deed::hold_sessions:
        return unless(grant.may_put_some(), "put=PREFIX");
      case Deed::end_sessions:
        return unless(grant.may_put_some() || grant.has(Right::operate), "put=PREFIX");
      case Deed::transact:
        return unless(grant.has(Right::keys), "put=PREFIX");
      case Deed::change_services:
        return unless(grant.has(Right::services), "services");
      case Deed::hash_keys:  // A client that may read all keys could compute the hash by itself.
        return grant.has(Right::operate) ? Text() : to_get({});
    }
    return "all";
  }
  Text operator()(const KeyRange* keys) const { return to_get(front_of(*keys)); }
  // The branch that will not run counts, too. Even a transaction without any key would write an entry.
  Text operator()(const command::Transaction* transaction) const {
    for (const command::Compare& compare : transaction->compares) {
      if (auto right = (*this)(&compare.keys)) return right;
    }
    for (const auto* branch : {&transaction->operations, &transaction->otherwise}) {
      for (const command::Operation& operation : *branch) {
        if (auto right = std::visit(*this, operation)) return right;
      }
    }
    return (*this)(Deed::transact);
  }

  Text operator()(const command::Put& put) const { return to_put(put.key); }
  Text operator()(const command::Delete& deletion) const { return to_put(front_of(deletion.keys)); }
  Text operator()(const command::Read& read) const { return (*this)(&read.keys); }
  Text operator()(const command::Check& check) const { return to_get(check.key); }
  Text operator()(const command::Acquire& acquire) const { return to_put(acquire.key); }
  Text operator()(const command::Release& release) const { return to_put(release.key); }
  Text operator()(const command::CheckHolder& check) const { return to_get(check.key); }
  Text operator()(const command::Nested& nested) const { return (*this)(nested.transaction.get()); }

  Text operator()(const command::Transaction& transaction) const { return (*this)(&transaction); }
  Text operator()(const command::Open&) const { return (*this)(Deed::hold_sessions); }
  Text operator()(const command::End&) const { return std::nullopt; }  // see sessions_used()
  Text operator()(const command::Lift&) const { return (*this)(Right::member); }
  Text operator()(const command::Compact&) const { return (*this)(Right::operate); }
  Text operator()(const command::SkipRevisions& /*skip*/) const { return (*this)(Right::operate); }
  Text operator()(const command::Revoke&) const { return (*this)(Right::operate); }
  // refuse_partitions() checks the topics that these four commands touch.
  Text operator()(const command::CommitOffsets& commit) const { return (*this)(OfGroup{commit.reader}); }
  Text operator()(const command::DeleteOffsets& removal) const { return (*this)(OfGroup{removal.group}); }
  Text operator()(const command::DeleteGroup& removal) const { return (*this)(OfGroup{removal.group}); }
  Text operator()(const command::ConfigureGroup& change) const { return (*this)(OfGroup{change.group}); }
  Text operator()(const command::StoreAssignment&) const { return (*this)(Right::member); }
  Text operator()(const command::ForgetPartitions&) const { return (*this)(Right::member); }
};

template <typename Variant>
std::optional<ErrorAnswer> refuse_for(const Grant* grant, const Variant& wanted) {
  const auto right = grant == nullptr ? std::nullopt : std::visit(Missing{*grant}, wanted);
  if (!right) return std::nullopt;
  ErrorAnswer error = denial("the token of " + grant->name() + " lacks " + *right,
                             grant->is_login() ? "a rule in the file of --logins can allow it"
                                               : "make a token with that permission, under another name");
  error.cause = ErrorAnswer::Cause::missing_permission;
  return error;
}

// The response to an append that depends on a lock reveals who holds the key.
std::optional<ErrorAnswer> refuse_lock(const Grant* grant, const AppendRequest& append) {
  if (grant == nullptr || !append.lock || grant->may_get(append.lock->key)) return std::nullopt;
  return denial("the token of " + grant->name() + " may not read the key of the lock",
                "make a token with get=KEY as well, under another name");
}

Need need_of(const AppendRequest& append) { return OfTopic{Right::append, append.to.name()}; }
Need need_of(const TailRequest&) { return OfTopic{Right::view, messages_log_name}; }

std::optional<ErrorAnswer> refuse_append_for(const Grant* grant, const AppendRequest& append) {
  auto refusal = refuse_for(grant, need_of(append));
  return refusal ? refusal : refuse_lock(grant, append);
}

// A token that may append to a topic may create it (LG8). Raising the level for topics shuts out older
// releases for good, so only a token that could raise it by using a topic or a consumer group may request
// that.
std::optional<ErrorAnswer> refuse_change_for(const Grant* grant, const ChangeTopicRequest& change) {
  using enum ChangeTopicRequest::Action;
  if (grant == nullptr || grant->covers(Right::manage, change.log)) return std::nullopt;
  if (change.action == prepare)
    return (grant->has(Right::group) && grant->has(Right::view)) || grant->has(Right::manage)
               ? std::nullopt
               : refuse_for(grant, Need(Right::append));
  const bool makes = change.action == ensure || change.action == make;

  return refuse_for(grant,
                    Need(OfTopic{makes || is_purge(change) ? Right::append : Right::manage, change.log}));
}

// The front ends check sizes and sessions before they build a command. A packet has not passed them, so a
// token may send only the few commands that need no such check (KV15).
std::optional<ErrorAnswer> refuse_run_for(const Grant* grant, const RunRequest& run) {
  constexpr std::size_t bytes_max = 2 * command::program_value_bytes_max;
  const bool is_small = run.count == 1 && run.traces.size() <= 1 && run.commands.size() <= bytes_max;
  const auto commands = is_small ? command::read(run.commands.span(), 1) : std::nullopt;
  if (commands && command::is_program_write(commands->front())) return refuse_for(grant, commands->front());
  return denial("a token may run one put or deletion of one key, and only a member other commands",
                "change the store by HTTP or gRPC");
}

// With another caller's number, a token could replace that caller's next batch of commands. So the number is
// a fingerprint, which nobody can choose (KV15).
CallerId caller_of(const Grant& grant, CallerId named) {
  const std::string text = grant.name() + " " + std::to_string(number(named));
  const auto fingerprint =
      access::fingerprint_of({reinterpret_cast<const unsigned char*>(text.data()), text.size()});
  return CallerId{load_little_endian<std::uint64_t>(reinterpret_cast<const std::byte*>(fingerprint.data())) |
                  1};
}

void add_sessions(const command::Transaction& transaction, std::vector<SessionId>& used) {
  for (const auto* branch : {&transaction.operations, &transaction.otherwise}) {
    for (const command::Operation& one : *branch) {
      if (const auto* put = std::get_if<command::Put>(&one); put && put->lease.value_or(no_lease) != no_lease)
        used.push_back(session_of(*put->lease));
      if (const auto* acquire = std::get_if<command::Acquire>(&one)) used.push_back(acquire->session);
      if (const auto* release = std::get_if<command::Release>(&one)) used.push_back(release->session);
      if (const auto* nested = std::get_if<command::Nested>(&one)) add_sessions(*nested->transaction, used);
    }
  }
}

bool may_use(const Grant& grant, const state::Sessions& sessions, const SessionId& id) {
  const Session* session = sessions.find(id);
  if (session == nullptr) return true;
  if (!session->owner.empty()) return session->owner == grant.name();
  if (grant.may_put({})) return true;
  bool may_write_all = grant.may_put_some();
  sessions.visit_held_while(id, [&](const std::string& key) { return may_write_all &= grant.may_put(key); });
  return may_write_all;
}

template <typename Kind, typename... Kinds>
constexpr bool is_one_of = (std::is_same_v<Kind, Kinds> || ...);

template <typename Kind>
constexpr Right right_of_kind() {
  if (is_one_of<Kind, RegisterRequest, AppendRequest, ChangeTopicRequest>) return Right::append;
  if (is_one_of<Kind, TailRequest, ReadRequest>) return Right::view;
  if (is_one_of<Kind, RunRequest>) return Right::keys;
  if (is_one_of<Kind, BackupRequest, VerifyBucketRequest>) return Right::backup;
  if (is_one_of<Kind, RemoveRequest, MoveLeaderRequest, RevokeRequest, SnapshotRequest, PurgeRequest>)
    return Right::operate;
  if (is_one_of<Kind, LeaderRequest, StatusRequest, MembersRequest, ArticlePacket>) return Right::token;
  // These packets are not requests, and their senders get an error that says so.
  if (is_one_of<Kind, Login, Joined, LeaderAnswer, Registered, Appended, Ran, Renewed, Messages, TextMessage,
                End, Done, PurgeAnswer, BackupAnswer, StatusAnswer, MembersAnswer, ErrorAnswer, LogMessages,
                ReadPlace, VerifyBucketAnswer, JobsAnswer>)
    return Right::token;
  // Hello, Join, Message, RenewRequest and JobsRequest are only for members, and so is any new packet that this function
  // does not list.
  return Right::member;
}

Right right_of(const Packet& packet) {
  return std::visit([]<typename Kind>(const Kind&) { return right_of_kind<Kind>(); }, packet);
}

// A member may send only on the link for which it has authenticated. A request that it forwards for a client
// needs no link.
bool is_of_proved_link(const transport::Standing& standing, const Packet& packet) {
  const auto* hello = std::get_if<Hello>(&packet);
  return hello == nullptr ||
         standing.link == access::LinkName{hello->cluster, number(hello->from), number(hello->to)};
}

}  // namespace

std::optional<ErrorAnswer> refuse(const GrantPtr& grant, const Need& need) {
  return refuse_for(grant.get(), need);
}

std::optional<ErrorAnswer> refuse_command(const GrantPtr& grant, const command::Command& command) {
  return refuse_for(grant.get(), command);
}

std::optional<ErrorAnswer> refuse_append(const GrantPtr& grant, const AppendRequest& append) {
  return refuse_append_for(grant.get(), append);
}

std::optional<ErrorAnswer> refuse_change(const GrantPtr& grant, const ChangeTopicRequest& change) {
  // The leader appends the jobs without a token, so whoever enables timers has to be allowed to do the same (TM1).
  if (is_timer_topic(change.log, change.config_edits)) {
    if (auto refusal = refuse_for(grant.get(), Need(OfTopic{Right::append, target_of_timers(change.log)})))
      return refusal;
  }
  return refuse_change_for(grant.get(), change);
}

std::optional<ErrorAnswer> refuse_transactional_id(const GrantPtr& grant, std::string_view id) {
  if (!grant || grant->has(Right::operate)) return std::nullopt;
  return refuse(grant, OfTopic{Right::append, id});
}

std::optional<ErrorAnswer> refuse_packet(const transport::Standing& standing, const Packet& packet) {
  using Kind = transport::Standing::Kind;
  if (standing.kind == Kind::anybody ||
      (standing.kind == Kind::member && is_of_proved_link(standing, packet)))
    return std::nullopt;
  const Right right = right_of(packet);
  if (right == Right::member || !standing.grant) {
    return denial("only a member may say that, and a token does not grant membership",
                  "start the node with the cluster's --secret");
  }
  const Grant* grant = &*standing.grant;
  if (const auto* append = std::get_if<AppendRequest>(&packet)) return refuse_append_for(grant, *append);
  if (const auto* change = std::get_if<ChangeTopicRequest>(&packet)) {
    // Only the Kafka front end of a member validates configs.
    if (!change->config_edits.empty()) return refuse_for(grant, Need(Right::member));
    return refuse_change_for(grant, *change);
  }
  if (const auto* run = std::get_if<RunRequest>(&packet)) return refuse_run_for(grant, *run);
  if (const auto* tail = std::get_if<TailRequest>(&packet)) return refuse_for(grant, need_of(*tail));
  if (const auto* read = std::get_if<ReadRequest>(&packet))
    return refuse_for(grant, Need(OfTopic{Right::view, read->log}));
  return refuse_for(grant, Need(right));
}

std::vector<SessionId> sessions_used(const Grant& grant, const command::Command& command) {
  std::vector<SessionId> used;
  if (const auto* transaction = std::get_if<command::Transaction>(&command)) add_sessions(*transaction, used);
  const auto* end = std::get_if<command::End>(&command);
  if (end != nullptr && !grant.has(Right::operate)) used.push_back(end->session);
  std::ranges::sort(used);
  used.erase(std::unique(used.begin(), used.end()), used.end());
  return used;
}

std::optional<ErrorAnswer> refuse_use(const Grant& grant, const state::Sessions& sessions,
                                      const std::vector<SessionId>& used) {
  const auto is_own = [&](const SessionId& id) { return may_use(grant, sessions, id); };
  if (std::ranges::all_of(used, is_own)) return std::nullopt;
  return denial("the session is not that of " + grant.name());
}

// The store does not count the keys of each session, so a session without an owner may hold all locked keys.
Cost cost_of_use(const Grant& grant, const state::Sessions& sessions, const std::vector<SessionId>& used) {
  constexpr std::size_t looked_up_max = 128;
  const auto has_no_name = [&](const SessionId& id) {
    const Session* session = sessions.find(id);
    return session != nullptr && session->owner.empty();
  };
  const bool is_by_keys =
      !grant.may_put({}) && (used.size() > looked_up_max || std::ranges::any_of(used, has_no_name));
  return {.records = used.size() + (is_by_keys ? sessions.held() : 0)};
}

std::optional<ErrorAnswer> refuse_partitions(const GrantPtr& grant, Right right,
                                             const std::vector<PartitionId>& partitions,
                                             const TopicOfPartition& topic_of) {
  if (!grant || grant->covers(right, {})) return std::nullopt;
  for (const PartitionId partition : partitions) {
    const auto name = topic_of(partition);
    if (name && !grant->covers(right, *name)) {
      return denial("the token of " + grant->name() + " may not read every topic that this group is in",
                    "make a token with " + std::string(to_string(right)) +
                        "=NAME for these topics, under another name");
    }
  }
  return std::nullopt;
}

std::optional<ErrorAnswer> refuse_group_configs(const GrantPtr& grant, std::string_view configs,
                                                std::string_view edits) {
  if (!grant || !edits_dead_letters(edits)) return std::nullopt;
  const ShareSettings after(edit_configs(configs, edits));
  // A group can come to read any topic, and the empty name stands for all of them.
  for (const std::string& copied : after.copies_records ? std::vector{std::string()} : after.copied_topics) {
    if (auto refusal = refuse(grant, OfTopic{Right::view, copied})) return refusal;
  }
  if (after.dead_letter_topic.empty()) return std::nullopt;
  return refuse(grant, OfTopic{Right::append, after.dead_letter_topic});
}

std::string with_checked_configs(const Grant& grant, std::string_view configs, std::string edits) {
  if (grant.covers(Right::view, {}) || !edits_dead_letters(edits)) return edits;
  const std::string after = edit_configs(configs, edits);
  for (const std::string_view name : dead_letter_configs)
    edits += config_edit(name, find_config(after, name));
  return edits;
}

std::vector<PartitionId> partitions_named_by(const command::Command& command) {
  if (const auto* removal = std::get_if<command::DeleteOffsets>(&command)) return removal->partitions;
  std::vector<PartitionId> partitions;
  if (const auto* setting = std::get_if<command::CommitOffsets>(&command)) {
    for (const auto& committed : setting->places) partitions.push_back(committed.partition);
  }
  return partitions;
}

std::vector<PartitionId> partitions_read_by(const state::ConsumerGroup* group) {
  std::vector<PartitionId> partitions;
  if (group == nullptr) return partitions;
  group->visit_places([&](const state::CommittedOffset& committed) { partitions.push_back(committed.part); });
  return partitions;
}

Packet status_for(const Grant* grant, Packet status) {
  auto* answer = std::get_if<StatusAnswer>(&status);
  if (answer != nullptr && (grant == nullptr || grant->has(Right::operate)))
    answer->refused.swap(answer->refused_in_detail);
  return status;
}

bool may_see_key(const GrantPtr& grant, std::string_view key) { return !grant || grant->may_get(key); }

// A health check's output can be a page that only a member can fetch, so it needs the permission for all services.
bool may_see_outputs(const GrantPtr& grant) { return !grant || grant->covers(Right::services, {}); }

bool may_use_log(const GrantPtr& grant, std::string_view name) {
  return !grant || grant->covers(Right::monitor, name) || grant->covers(Right::append, name) ||
         grant->covers(Right::manage, name);
}

// The keys share the common prefix of both limits. They share more if the range ends with a prefix: [app/b,
// app0) lies in app/. No byte is greater than 0xff, so the keys also share the 0xff bytes with which `first`
// continues.
std::string_view front_of(const KeyRange& keys) {
  const std::string_view first = keys.first;
  if (keys.is_one_key()) return first;
  auto common = static_cast<std::size_t>(std::ranges::mismatch(first, keys.end).in1 - first.begin());
  if (common == first.size()) return first;
  if (!keys.end.empty() && keys_with_prefix(first.substr(0, ++common)).end != keys.end)
    return first.substr(0, common - 1);
  return first.substr(0, first.find_first_not_of('\xff', common));
}

bool is_for_every_token(const Packet& packet) { return right_of(packet) == Right::token; }

void name_client(const transport::Standing& standing, Packet& packet) {
  if (standing.kind == transport::Standing::Kind::member) return;
  const ClientName client = standing.grant ? ClientName(standing.grant->name()) : std::nullopt;
  if (auto* append = std::get_if<AppendRequest>(&packet)) append->client = client;
  if (auto* registration = std::get_if<RegisterRequest>(&packet)) registration->client = client;
  if (auto* run = std::get_if<RunRequest>(&packet); run != nullptr && standing.grant)
    run->caller = caller_of(*standing.grant, run->caller);
}

}  // namespace bellwether::service
