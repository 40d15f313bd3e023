// Random lives of one consumer group (docs/internals/kafka.md, KA7). Consumers start, leave, crash, pause and return, their topic
// grows, backups are restored, and the leader changes at any step, so that its writes are stored, lost or late.
//
// At every step: no consumer is fenced, since none has a twin, and only a partition's owner in the store can commit its offset.
// At the end the faults stop, but the leader goes on changing every 5 s. Then exactly the running consumers are members, each
// partition has one owner, and no further rebalance happens.
#include <gtest/gtest.h>

#include <algorithm>
#include <deque>
#include <memory>
#include <numeric>
#include <optional>
#include <random>
#include <string>
#include <vector>

#include "api/kafka/groups/coordinator.hpp"
#include "api/kafka/groups/member_ids.hpp"

namespace bellwether::kafka::coordinator_lives_test {
namespace {

constexpr std::int32_t session_ms = 10'000;
constexpr std::uint64_t tick_ms = 200;
constexpr std::uint64_t heartbeat_ms = 3'000;
constexpr std::uint64_t leadership_ms = 5'000;

using Partitions = std::vector<std::int32_t>;

// Returns a subscription to the one topic, or with partitions an assignment.
Bytes topic_list(std::optional<Partitions> partitions = {}) {
  Wire io = Wire::writing({});
  io.constant(std::int16_t{0});
  io.constant(std::int32_t{1});
  io.constant(std::string_view("orders"));
  if (partitions) io.field(*partitions);
  std::string bytes;
  for (const Bytes& chunk : io.take_output().all) bytes += chunk.text();
  return Bytes::of(std::move(bytes));
}

Partitions partitions_in(const Bytes& assignment) {
  Partitions partitions;
  if (assignment.empty()) return partitions;
  Wire io = Wire::reading(assignment.slice(topic_list().size(), assignment.size() - topic_list().size()), {});
  io.field(partitions);
  return partitions;
}

// One run of a consumer's program. When it is destroyed, its connection is closed.
struct Process {
  enum class Next { join, sync, heartbeat, wait };

  std::optional<std::string> instance;
  std::int16_t version = 9;
  Next next = Next::join;
  bool is_paused = false;
  std::string id = {};
  std::int32_t generation = -1;
  std::vector<JoinGroupResponse::Member> to_assign = {};
  Partitions owned = {};
  // A consumer joins again when the topic has more partitions than it had at the last join.
  std::size_t partitions_seen = 0;
  std::uint64_t heartbeat_due = 0;

  MemberIdentity name() const { return {id, instance}; }
  void on_error(Code code) {
    EXPECT_NE(code, Code::fenced_instance_id) << id;
    if (code == Code::unknown_member_id) id.clear();
    next = Next::join;
  }
};
using ProcessPtr = std::shared_ptr<Process>;

class Life {
 public:
  explicit Life(std::uint32_t seed) : random_(seed), restores_(seed % 2 == 0), delay_ms_(seed % 3 * 500) {
    change_leader();
  }

  void suffer_one_step() {
    const std::size_t slot = pick(processes_.size());
    ProcessPtr& process = processes_[slot];
    const std::size_t event = pick(1'000);
    if (event < 400 && process && !process->is_paused) return act(process);
    if (event < 750) return tick();
    if (event < 920) return store_one();
    if (event < 935) return change_leader();
    if (event < 950) return deliver_late_write();
    if (event < 965) return start(slot);
    if (event < 972) return process.reset();
    if (event < 978) return leave(process);
    if (event < 990 && process) process->is_paused = !process->is_paused;
    if (event == 990 || event == 991) ++partitions_;
    if (event >= 992 && event < 997) backup_ = group_store_;
    if (event >= 997 && restores_) restore();
  }

  void run_without_faults(std::uint64_t ms) {
    late_writes_.clear();
    for (std::uint64_t passed = tick_ms; passed <= ms; passed += tick_ms) {
      tick();
      for (const ProcessPtr& process : processes_) {
        if (process) process->is_paused = false;
        if (process && (process->next != Process::Next::heartbeat || process->heartbeat_due <= now_))
          act(process);
        while (!writes_.empty()) store_one();
      }
      if (passed % leadership_ms == 0) change_leader();
    }
  }

  void expect_one_owner_for_each_partition() const {
    Partitions owned;
    std::uint32_t running = 0;
    for (const ProcessPtr& process : processes_) {
      if (!process) continue;
      ++running;
      EXPECT_EQ(process->next, Process::Next::heartbeat);
      EXPECT_EQ(static_cast<std::uint32_t>(process->generation), stored().generation);
      owned.insert(owned.end(), process->owned.begin(), process->owned.end());
    }
    EXPECT_EQ(stored().members, running);
    Partitions all(running == 0 ? 0 : partitions_);
    std::iota(all.begin(), all.end(), 0);
    std::ranges::sort(owned);
    EXPECT_EQ(owned, all);
  }

  state::GroupAssignment stored() const {
    const state::ConsumerGroup* group = group_store_.find("g");
    return group != nullptr && group->assignment() ? *group->assignment() : state::GroupAssignment();
  }
  int commits() const { return commits_; }

 private:
  std::size_t pick(std::size_t count) { return random_() % count; }

  // ---- the cluster

  void work() {
    while (coordinator_->work()) {
    }
    while (auto write = coordinator_->take_write()) writes_.push_back(*std::move(write));
  }
  void tick() {
    now_ += tick_ms;
    coordinator_->load_groups(group_store_);
    coordinator_->advance(tick_ms);
    work();
  }
  void store_one() {
    if (writes_.empty()) return;
    coordinator_->on_written("g", !group_store_.run(writes_.front().command()));
    writes_.pop_front();
    work();
  }
  void deliver_late_write() {
    if (late_writes_.empty()) return;
    group_store_.run(late_writes_.front().command());
    late_writes_.pop_front();
  }
  void change_leader() {
    for (Coordinator::Write& write : std::exchange(writes_, {})) {
      const std::size_t fate = pick(3);
      if (fate == 0) group_store_.run(write.command());
      if (fate == 1) late_writes_.push_back(std::move(write));
    }
    if (coordinator_) coordinator_->resign();
    if (coordinator_) work();
    const auto make_id = [this] { return member_id_ending(epoch_, ++ids_, std::string(32, 'f')); };
    coordinator_ = std::make_unique<Coordinator>(
        ++epoch_, GroupEnvironment{0, make_id, delay_ms_, [this](std::string_view) { return partitions_; }});
  }
  void restore() {
    change_leader();
    late_writes_.clear();
    group_store_ = backup_;
  }

  // ---- the consumers

  // A process that runs in the slot is killed first. Every other slot is that of a static member.
  void start(std::size_t slot) {
    processes_[slot] = std::make_shared<Process>();
    if (slot % 2 == 0) processes_[slot]->instance = "pod-" + std::to_string(slot);
    if (pick(2) == 0) processes_[slot]->version = 5;
  }
  void leave(ProcessPtr& process) {
    if (!process || process->id.empty()) return;
    coordinator_->leave(group_store_, {"g", {{process->name()}}}, [](const LeaveGroupResponse&) {});
    work();
    process.reset();
  }
  void act(const ProcessPtr& process) {
    if (process->next == Process::Next::join) {
      join(process);
    } else if (process->next == Process::Next::sync) {
      sync(process);
    } else if (process->next == Process::Next::heartbeat) {
      commit(*process);
      heartbeat(*process);
    }
    work();
  }

  template <typename Response, typename Take>
  static PendingResponse<Response> wait(const ProcessPtr& process, Take take) {
    process->next = Process::Next::wait;
    const std::weak_ptr<Process> weak = process;
    const auto respond = [weak, take](const Response& response) {
      const ProcessPtr alive = weak.lock();
      if (!alive) return;
      EXPECT_EQ(alive->next, Process::Next::wait) << "a request has one response";
      take(*alive, response);
    };
    return {respond, [weak] { return weak.expired(); }};
  }

  void join(const ProcessPtr& process) {
    JoinGroupRequest request;
    request.group_id = "g";
    request.session_timeout_ms = session_ms;
    request.rebalance_timeout_ms = 6 * session_ms;
    request.member = process->name();
    request.protocol_type = "consumer";
    request.protocols = {{"range", topic_list()}};
    request.version = process->version;
    process->partitions_seen = partitions_;
    coordinator_->join(group_store_, request,
                       wait<JoinGroupResponse>(process, [](Process& own, const auto& joined) {
                         if (joined.error_code == Code::none || joined.error_code == Code::member_id_required)
                           own.id = joined.member_id;
                         if (joined.error_code != Code::none) return own.on_error(joined.error_code);
                         own.generation = joined.generation_id;
                         own.to_assign = joined.members;
                         if (joined.skip_assignment) own.to_assign.clear();
                         own.next = Process::Next::sync;
                       }));
  }
  void sync(const ProcessPtr& process) {
    SyncGroupRequest request{"g", process->generation, process->name()};
    std::vector<Partitions> shares(process->to_assign.size());
    const std::size_t shift = pick(processes_.size());
    for (std::size_t i = 0; !shares.empty() && i < partitions_; ++i)
      shares[(i + shift) % shares.size()].push_back(static_cast<std::int32_t>(i));
    for (std::size_t i = 0; i < shares.size(); ++i)
      request.assignments.push_back({process->to_assign[i].member_id, topic_list(shares[i])});
    coordinator_->sync(group_store_, request,
                       wait<SyncGroupResponse>(process, [](Process& own, const auto& synced) {
                         if (synced.error_code != Code::none) return own.on_error(synced.error_code);
                         own.owned = partitions_in(synced.assignment);
                         own.next = Process::Next::heartbeat;
                       }));
  }
  void heartbeat(Process& process) {
    process.heartbeat_due = now_ + heartbeat_ms;
    const Code code = coordinator_->heartbeat(group_store_, {"g", process.generation, process.name()});
    if (code != Code::none) process.on_error(code);
    if (process.partitions_seen != partitions_) process.next = Process::Next::join;
  }
  void commit(const Process& process) {
    const auto fence = coordinator_->admit_commit(group_store_, "g", process.generation, process.name());
    // librdkafka also commits between the loss of its id and its next join.
    const auto without_id = coordinator_->admit_commit(group_store_, "g", -1, {"", process.instance});
    EXPECT_TRUE(without_id || without_id.error() == Code::unknown_member_id);
    if (!fence || group_store_.run(command::CommitOffsets{"g", {{PartitionId{1}, 5}}, true, *fence})) return;
    ++commits_;
    const std::vector<MemberMetadata> members =
        decode_group_metadata(stored().encoded_members).value().members;
    const auto own = std::ranges::find_if(members, [&](const MemberMetadata& member) {
      return process.instance ? member.group_instance_id == process.instance : member.member_id == process.id;
    });
    ASSERT_NE(own, members.end()) << process.id;
    EXPECT_EQ(partitions_in(own->assignment), process.owned) << process.id;
  }

  std::mt19937 random_;
  const bool restores_;
  const std::uint64_t delay_ms_;
  std::uint64_t now_ = 0;
  std::size_t partitions_ = 3;
  state::ConsumerGroups group_store_;
  state::ConsumerGroups backup_;
  std::uint32_t epoch_ = 0;
  std::uint64_t ids_ = 0;
  std::unique_ptr<Coordinator> coordinator_;
  std::deque<Coordinator::Write> writes_;
  // Deposed coordinators have sent these, and their members still pass them on.
  std::deque<Coordinator::Write> late_writes_;
  std::vector<ProcessPtr> processes_{5};
  int commits_ = 0;
};

TEST(CoordinatorLives, NobodyIsFencedOnlyOwnersCommitAndEveryPartitionGetsOneOwner) {
  constexpr std::uint32_t lives = 120;
  int commits = 0;
  for (std::uint32_t seed = 1; seed <= lives && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Life life(seed);
    for (std::uint32_t step = 0; step < 200 + seed % 20 * 100; ++step) life.suffer_one_step();
    commits += life.commits();
    life.run_without_faults(5 * session_ms);
    life.expect_one_owner_for_each_partition();
    const std::uint32_t generation = life.stored().generation;
    life.run_without_faults(5 * session_ms);
    EXPECT_EQ(life.stored().generation, generation) << "a member that sends its heartbeats has expired";
  }
  EXPECT_GT(commits, 10 * static_cast<int>(lives)) << "the faults leave the group no time to work";
}

}  // namespace
}  // namespace bellwether::kafka::coordinator_lives_test
