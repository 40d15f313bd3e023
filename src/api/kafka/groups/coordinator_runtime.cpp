#include "api/kafka/groups/coordinator_runtime.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <utility>
#include <variant>

#include "api/kafka/cluster_view.hpp"
#include "api/kafka/groups/member_ids.hpp"
#include "api/kafka/share/node_share_host.hpp"
#include "api/kafka/share/share_group.hpp"
#include "api/kafka/shared_messages.hpp"
#include "base/printable.hpp"
#include "base/random_name.hpp"
#include "service/store_service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::kafka {
namespace {

constexpr std::chrono::milliseconds coordinator_tick{200};
constexpr std::chrono::milliseconds coordinator_turn{1};

template <typename Done>
void read_group_store(service::StoreService& store, service::StoreService::Freshness freshness, Done done) {
  store.ask(
      freshness, service::own_work, access::Right::token, &service::StoreService::glance,
      [](const state::Store& seen) { return seen.readers(); }, std::move(done));
}

// Every version of a consumer's assignment starts with its number and the topics.
std::vector<service::GroupMember::Topic> topics_assigned_by(const Bytes& assignment) {
  Wire io = Wire::reading(assignment, {});
  std::vector<TopicPartitions<std::int32_t>> decoded;
  io.constant(std::int16_t{0});
  io.field(decoded);
  if (!io.error().empty()) return {};
  std::vector<service::GroupMember::Topic> topics;
  topics.reserve(decoded.size());
  for (auto& [name, partitions] : decoded) topics.push_back({std::string(name), std::move(partitions)});
  return topics;
}

std::vector<service::GroupMember> classic_members(const state::GroupAssignment& stored) {
  std::vector<service::GroupMember> members;
  const GroupMetadata metadata = decode_group_metadata(stored.encoded_members).value_or(GroupMetadata());
  for (const MemberMetadata& member : metadata.members) {
    if (member.silent_ms == MemberMetadata::removed) continue;
    members.push_back({member.member_id, member.group_instance_id, member.client_id, member.client_host,
                       static_cast<std::uint64_t>(member.session_timeout_ms)});
    if (stored.protocol_type == "consumer") members.back().assigned = topics_assigned_by(member.assignment);
  }
  return members;
}

std::vector<PartitionId> partitions_owned_by(const MemberRecord& member) {
  std::vector<PartitionId> owned = member.assigned_ids();
  for (const OwnedPartition& partition : member.revoking) owned.push_back(partition.id);
  return owned;
}

state::TopicsView::Assignment assignment_of(const state::ConsumerGroup& group) {
  const state::GroupAssignment& stored = *group.assignment();
  if (group.is_share()) return {.topics = decode_share_record(&stored).names_in_use()};
  state::TopicsView::Assignment assignment;
  if (uses_consumer_protocol(&group)) {
    const GroupRecord record = decode_group_record(stored.encoded_members);
    for (const MemberRecordPtr& member : record.members) {
      for (const PartitionId id : partitions_owned_by(*member)) assignment.partitions.push_back(id);
    }
    return assignment;
  }
  for (auto& member : classic_members(stored)) {
    for (auto& topic : member.assigned) {
      if (!topic.partitions.empty()) assignment.topics.push_back(std::move(topic.name));
    }
  }
  return assignment;
}

std::vector<service::GroupMember> consumer_members(const state::GroupAssignment& stored,
                                                   const TopicTable& topics,
                                                   std::chrono::milliseconds session) {
  std::vector<service::GroupMember> members;
  const GroupRecord group = decode_group_record(stored.encoded_members);
  for (const MemberRecordPtr& member : group.members) {
    members.push_back({member->member_id, member->instance_id, member->client_id, member->client_host,
                       static_cast<std::uint64_t>(session.count())});
    const std::vector<PartitionId> owned = partitions_owned_by(*member);
    for (auto& [topic, indexes] : topics.by_topic(owned))
      members.back().assigned.push_back({topic->name, std::move(indexes)});
  }
  return members;
}

std::vector<service::GroupMember> share_members(const state::GroupAssignment& stored,
                                                const TopicTable& topics, std::chrono::milliseconds session) {
  std::vector<service::GroupMember> members;
  const ShareGroupRecord record = decode_share_record(&stored);
  for (const MemberRecordPtr& member : record.group.members) {
    members.push_back({member->member_id,
                       {},
                       member->client_id,
                       member->client_host,
                       static_cast<std::uint64_t>(session.count())});
    for (auto& [topic, indexes] : share_assignment(*member, record.topics, topics))
      members.back().assigned.push_back({topic->name, std::move(indexes)});
  }
  return members;
}

// A write may travel with other clients' puts, and is then refused with them if the key-value store is full.
bool is_for_lack_of_space(ErrorCode code) {
  return code == ErrorCode::disk_full || code == ErrorCode::store_full || code == ErrorCode::busy;
}

// A restore raises the leader epoch by the clock (state/epochs.hpp). After one by an older release, only the number of
// restores tells how far to skip.
std::int32_t first_group_epoch(std::size_t restores, std::uint32_t leader_epoch) {
  constexpr std::size_t epochs_skipped_by_restore = 100'000;
  if (restores == 0) return 0;
  return static_cast<std::int32_t>(std::max<std::size_t>(restores * epochs_skipped_by_restore, leader_epoch));
}

}  // namespace

CoordinatorRuntime::CoordinatorRuntime(service::Service& service, const asio::any_io_executor& executor,
                                       std::chrono::milliseconds initial_rebalance_delay,
                                       std::chrono::milliseconds consumer_session_timeout)
    : service_(service),
      initial_rebalance_delay_(initial_rebalance_delay),
      consumer_session_timeout_(consumer_session_timeout),
      timer_(executor) {}

CoordinatorRuntime::Decode CoordinatorRuntime::members_of(const state::ConsumerGroup& group) const {
  const CoordinatedGroup* loaded = coordinator_ ? coordinator_->find_loaded(group.name()) : nullptr;
  auto left_ms = loaded != nullptr ? loaded->sessions_left_ms() : std::map<std::string, std::uint64_t>();
  const TopicTablePtr table = group.is_share() || uses_consumer_protocol(&group) ? topics() : nullptr;
  const auto decode = group.is_share() ? share_members : consumer_members;
  const auto session = group.is_share()
                           ? std::chrono::milliseconds(ShareSettings(group.configs()).session_timeout_ms)
                           : consumer_session_timeout_;
  return [assignment = group.assignment(), left_ms = std::move(left_ms), table, decode, session] {
    if (!assignment) return std::vector<service::GroupMember>();
    auto members = table ? decode(*assignment, *table, session) : classic_members(*assignment);
    for (service::GroupMember& member : members) {
      if (const auto left = left_ms.find(member.id); left != left_ms.end())
        member.expires_in_ms = std::min(left->second, member.session_timeout_ms);
    }
    return members;
  };
}

state::TopicsView::AssignedTopics CoordinatorRuntime::assigned_topics() const { return assignment_of; }

std::optional<std::map<PartitionId, state::LockCount>> CoordinatorRuntime::locked_records(
    std::string_view group) const {
  if (!coordinator_) return std::nullopt;
  const auto* loaded = dynamic_cast<const ShareGroup*>(coordinator_->find_loaded(group));
  return loaded != nullptr && loaded->is_open() ? loaded->queue().locked_records()
                                                : std::map<PartitionId, state::LockCount>();
}

std::map<std::string, std::uint64_t> CoordinatorRuntime::expiring_locks() const {
  std::map<std::string, std::uint64_t> counts;
  if (!coordinator_) return counts;
  coordinator_->visit([&counts](const std::string& id, const CoordinatedGroup& group, std::string_view) {
    if (const std::uint64_t count = group.expiring_locks(); count > 0) counts.emplace(id, count);
  });
  return counts;
}

std::map<std::string, state::JobOutcomes> CoordinatorRuntime::job_outcomes() const {
  std::map<std::string, state::JobOutcomes> outcomes;
  if (!coordinator_) return outcomes;
  coordinator_->visit([&outcomes](const std::string& id, const CoordinatedGroup& group, std::string_view) {
    if (const auto counts = group.outcomes(); counts.accepted + counts.failed_attempts > 0)
      outcomes.emplace_hint(outcomes.end(), id, counts);
  });
  return outcomes;
}

service::HttpWorkersByGroup CoordinatorRuntime::http_workers() const {
  if (!coordinator_) return std::nullopt;
  service::HttpWorkersByGroup::value_type workers;
  http_callers_.visit(Clock::now(), [&workers](const std::string& id, std::uint32_t takes) {
    workers.emplace_hint(workers.end(), id, service::HttpWorkers{.waiting_takes = takes});
  });
  coordinator_->visit([&workers](const std::string& id, const CoordinatedGroup& group, std::string_view) {
    const auto* share = dynamic_cast<const ShareGroup*>(&group);
    if (share != nullptr && share->is_open() && share->queue().http_locks() > 0)
      workers[id].held_locks = share->queue().http_locks();
  });
  return workers;
}

std::optional<std::vector<service::UnfinishedJob>> CoordinatorRuntime::unfinished_jobs(
    std::string_view group) const {
  if (!coordinator_) return std::nullopt;
  const auto* loaded = dynamic_cast<const ShareGroup*>(coordinator_->find_loaded(group));
  return loaded != nullptr && loaded->is_open() ? loaded->queue().unfinished_jobs()
                                                : std::vector<service::UnfinishedJob>();
}

TopicTablePtr CoordinatorRuntime::topics() const {
  const state::Topics& topics = service_.logs()->logs();
  if (topics_ && topics_->version() == topics.partition_changes()) return topics_;
  std::vector<TopicTable::Topic> all;
  for (const auto& [name, topic] : topics.all()) all.push_back({name, uuid_of(topic), topic.partitions});
  topics_ = std::make_shared<const TopicTable>(std::move(all), topics.partition_changes());
  return topics_;
}

void CoordinatorRuntime::start() {
  queue_watch_.start();
  membership_ = service_.when_member([this] {
    if (service_.logs() == nullptr) return;
    leadership_ = service_.logs()->watch_leadership([this] { follow_leadership(); });
    follow_leadership();
  });
}

void CoordinatorRuntime::stop() {
  queue_watch_.stop();
  is_stopped_ = true;
  membership_.reset();
  leadership_.reset();
  resign();
  while (work()) {
  }
}

// Returns -1 unless this node leads a cluster that supports groups.
std::int32_t CoordinatorRuntime::own_epoch() const {
  const auto* topics = is_stopped_ || service_.store() == nullptr ? nullptr : service_.logs();
  return topics != nullptr && topics->leadership().is_here() ? topics->leadership().epoch : -1;
}

// A glance at the local store completes synchronously.
state::ConsumerGroups CoordinatorRuntime::group_store() const {
  state::ConsumerGroups present;
  read_group_store(*service_.store(), service::StoreService::Freshness::present,
                   [&present](auto seen) { present = *std::move(seen); });
  return present;
}

// ---- leadership changes

void CoordinatorRuntime::follow_leadership() {
  const std::int32_t epoch = own_epoch();
  if (coordinator_ && std::cmp_not_equal(coordinator_->epoch(), epoch)) resign();
  if (!coordinator_ && epoch >= 0 && !is_loading_) load();
  if (!tasks_.empty() || !resigned_.empty()) schedule_turn();
}

// A new leader's store may lack its predecessor's last writes until a read of the latest store has succeeded.
void CoordinatorRuntime::load() {
  is_loading_ = true;
  auto on_loaded = [weak = weak_from_this(), epoch = own_epoch()](const auto& latest) {
    const auto self = weak.lock();
    if (!self || self->is_stopped_) return;
    self->is_loading_ = false;
    if (latest && self->own_epoch() == epoch) self->start_coordinator(static_cast<std::uint32_t>(epoch));
    self->schedule_tick();
    self->schedule_turn();
  };
  read_group_store(*service_.store(), service::StoreService::Freshness::latest, std::move(on_loaded));
}

void CoordinatorRuntime::start_coordinator(std::uint32_t epoch) {
  auto make_id = [this, epoch] { return member_id_ending(epoch, ++member_id_serial_, random_name()); };
  auto count_partitions = [this](std::string_view topic) {
    const state::Topic* stored_topic = service_.logs()->logs().find(topic);
    return stored_topic == nullptr ? 0 : stored_topic->partitions.size();
  };
  auto on_commits_done = [weak = weak_from_this()](const std::string& group_id) {
    const auto self = weak.lock();
    if (!self || !self->coordinator_) return;
    self->coordinator_->resume_writing(group_id);
    self->schedule_turn();
  };
  const StatusAnswer status = std::get<StatusAnswer>(service_.status());
  GroupEnvironment environment{
      .make_id = make_id,
      .initial_rebalance_delay_ms = static_cast<std::uint64_t>(initial_rebalance_delay_.count()),
      .count_partitions = count_partitions,
      .restored_as = status.former.empty() ? "" : status.cluster,
      .real_time_ms =
          [] {
            return static_cast<std::uint64_t>(Clock::now().time_since_epoch() / std::chrono::milliseconds(1));
          },
      .cluster_id = status.cluster,
      .first_group_epoch = first_group_epoch(status.former.size(), epoch),
      .consumer_session_ms = static_cast<std::int32_t>(consumer_session_timeout_.count()),
      .topics = [this] { return topics(); },
      .on_commits_done = std::move(on_commits_done),
      .share_host = make_share_host(*this, service_, timer_.get_executor())};
  coordinator_ = std::make_shared<Coordinator>(epoch, std::move(environment));
  advanced_at_ = Clock::now();
  // The workers of the previous leader need a moment to find this one (QU20). The first leader has the epoch 0.
  if (epoch > 0) http_callers_.assume_calls(advanced_at_);
  load_groups();
}

// The first pass over the stored groups does not wait for ticks, or a short leadership would never finish it.
void CoordinatorRuntime::load_groups() {
  post([this](Coordinator* coordinator, const state::ConsumerGroups& stored) {
    if (coordinator != nullptr && !coordinator->load_groups(stored)) load_groups();
  });
}

void CoordinatorRuntime::resign() {
  timer_.cancel();
  if (!coordinator_) return;
  coordinator_->resign();
  resigned_.push_back(std::exchange(coordinator_, nullptr));
}

// ---- time

void CoordinatorRuntime::schedule_tick() {
  timer_.expires_after(coordinator_tick);
  timer_.async_wait([weak = weak_from_this()](const std::error_code& error) {
    const auto self = weak.lock();
    if (self && !error && !self->is_stopped_) self->tick();
  });
}

// Group members cannot reach a leader without a majority, so time counts only once a majority confirms (SE2).
void CoordinatorRuntime::tick() {
  step_.begin();
  follow_leadership();
  if (!coordinator_) return;
  coordinator_->load_groups(group_store());
  if (!coordinator_->has_groups()) {
    // Idle time must not count toward the next group, or its first rebalance would end too early.
    advanced_at_ = Clock::now();
    return schedule_tick();
  }
  service_.logs()->confirm([weak = weak_from_this(),
                            confirming = std::weak_ptr(coordinator_)](const auto& response) {
    const auto self = weak.lock();
    if (!self || !self->coordinator_ || self->coordinator_ != confirming.lock()) return;
    if (response.has_value()) {
      const auto elapsed = std::chrono::floor<std::chrono::milliseconds>(Clock::now() - self->advanced_at_);
      self->advanced_at_ += elapsed;
      self->coordinator_->advance(static_cast<std::uint64_t>(elapsed.count()));
    } else {
      self->resign();
    }
    self->schedule_tick();
    self->schedule_turn();
  });
}

// ---- work

void CoordinatorRuntime::run(Task task) {
  follow_leadership();
  if (is_loading_ && own_epoch() >= 0) return tasks_.push_back(std::move(task));
  const auto start_time = Clock::now();
  task(coordinator_.get(), coordinator_ ? group_store() : state::ConsumerGroups());
  if (!is_turn_scheduled_) run_turn(start_time);
}

void CoordinatorRuntime::post(Task task) {
  if (is_stopped_) return;
  tasks_.push_back(std::move(task));
  schedule_turn();
}

void CoordinatorRuntime::run_turn(Clock::time_point start_time) {
  if (std::exchange(is_working_, true)) return;
  bool has_more = true;
  while (has_more && Clock::now() < start_time + coordinator_turn) has_more = work();
  is_working_ = false;
  if (has_more) schedule_turn();
}

void CoordinatorRuntime::schedule_turn() {
  if (is_stopped_ || std::exchange(is_turn_scheduled_, true)) return;
  asio::post(timer_.get_executor(), [weak = weak_from_this()] {
    const auto self = weak.lock();
    if (!self || self->is_stopped_) return;
    self->is_turn_scheduled_ = false;
    self->step_.begin();
    self->run_turn(Clock::now());
  });
}

// Does one unit of work, or returns false. The work may start another request, which may end the leadership.
bool CoordinatorRuntime::work() {
  if (!resigned_.empty()) {
    if (const auto first = resigned_.front(); !first->work()) resigned_.pop_front();
    return true;
  }
  if (const auto coordinator = coordinator_) {
    if (const auto job = coordinator->take_assignor_job()) return assign(*job), true;
    if (const auto write = coordinator->take_write()) return store(*write), true;
    if (coordinator->work()) return true;
  }
  if (tasks_.empty() || (is_loading_ && own_epoch() >= 0)) return false;
  const Task task = std::move(tasks_.front());
  tasks_.pop_front();
  task(coordinator_.get(), coordinator_ ? group_store() : state::ConsumerGroups());
  return true;
}

void CoordinatorRuntime::assign(const Coordinator::AssignorJob& job) {
  auto done = [weak = weak_from_this(), job](Targets targets) {
    const auto self = weak.lock();
    if (!self || !self->coordinator_) return;
    self->coordinator_->on_assigned(job, std::move(targets));
    self->schedule_turn();
  };
  service_.workers().run(
      job.input->cost(), [input = job.input] { return assign_partitions(*input); }, std::move(done));
}

void CoordinatorRuntime::store(const Coordinator::Write& write) {
  auto done = [weak = weak_from_this(), writer = std::weak_ptr(coordinator_), group_id = write.group_id,
               what = write.starts.empty() ? "rebalance"
                                           : "progress"](const std::expected<Outcome, ErrorAnswer>& outcome) {
    const auto self = weak.lock();
    if (!self || !self->coordinator_ || self->coordinator_ != writer.lock()) return;
    const bool is_stored = outcome && outcome->failures.empty();
    std::string warning = outcome ? "" : outcome.error().message;
    const bool is_table_full =
        outcome && !is_stored && outcome->failures.front().why == FailedOperation::Why::groups_full;
    const bool lacks_space = is_table_full || (!outcome && is_for_lack_of_space(outcome.error().code));
    if (is_table_full)
      warning = "groups with active consumers have reached the limit for groups (docs/limits.md)";
    // Clients are not told the reason and retry at once, so each cause is logged once.
    if (!warning.empty() && warning != self->last_warning_)
      self->service_.warn("the group " + printable(group_id) + " cannot store its " + what + ": " + warning);
    self->last_warning_ = std::move(warning);
    lacks_space ? self->coordinator_->on_no_space(group_id)
                : self->coordinator_->on_written(group_id, is_stored);
    self->schedule_turn();
  };
  service_.store()->run(write.starts.empty() ? command::Command(write.command()) : write.starts_command(),
                        service::own_work, std::move(done));
}

}  // namespace bellwether::kafka
