// Random lives of a group of the consumer protocol (docs/internals/consumer-groups.md). Requests, writes and commits are
// delayed, responses are lost, leaders change, backups are restored and the topic is created again.
//
// At every step: no partition has two owners, a response shows only what is stored, and a commit neither lands
// after the next owner's turn began nor fails for another member's change.
// At the end the group converges without a timeout, and failovers change nothing.
#include <gtest/gtest.h>

#include <random>

#include "api/kafka/groups/coordinator.hpp"

namespace bellwether::kafka::consumer_lives_test {
namespace {

constexpr std::int32_t session_ms = 30'000;
constexpr std::uint64_t tick_ms = 200;
using Partitions = std::vector<PartitionId>;

struct Client {
  std::string id;
  std::optional<std::string> instance;
  std::int32_t epoch = 0;
  Partitions assignment = {};
  Partitions reading = {};
  // Like a real client, this one reports only after its partitions have changed, or after an error.
  bool must_report = true;
  // The client ignores the responses to requests with another number.
  int request = 0;
  bool is_waiting = false;
};
using ClientPtr = std::shared_ptr<Client>;

class Life {
 public:
  explicit Life(std::uint64_t seed) : random_(seed) {
    recreate_topic();
    change_leader();
  }
  ~Life() { coordinator_.reset(); }

  void run() {
    for (int step = 0; step < 1500 && !testing::Test::HasFailure(); ++step) happen();
    has_faults_ = false;
    for (int round = 0; round < 2 * session_ms / static_cast<int>(tick_ms); ++round) calm_round();
    const std::int32_t epoch = stored().epoch;
    for (int round = 0; round < 40; ++round) {
      if (round % 10 == 0) change_leader();
      calm_round();
    }
    EXPECT_EQ(stored().epoch, epoch);
    Partitions read;
    std::set<std::size_t> counts;
    for (const ClientPtr& client : clients_) {
      if (!client) continue;
      read.insert(read.end(), client->reading.begin(), client->reading.end());
      counts.insert(client->reading.size());
    }
    if (counts.empty()) return;
    std::ranges::sort(read);
    EXPECT_EQ(read, topic().partitions);
    EXPECT_LE(*counts.rbegin() - *counts.begin(), 1U);
  }

  int landed_commits = 0;

 private:
  using Queue = std::deque<std::function<void()>>;

  std::size_t pick(std::size_t count) { return random_() % count; }
  const TopicTable::Topic& topic() const { return topics_->topics().front(); }
  GroupRecord stored() const {
    const state::ConsumerGroup* group = store_.find("g");
    return group != nullptr && group->assignment() ? decode_group_record(group->assignment()->encoded_members)
                                                   : GroupRecord();
  }

  void happen() {
    const std::size_t slot = pick(clients_.size());
    const ClientPtr client = clients_[slot];
    if (pick(40) == 0) client ? stop(slot) : start(slot);
    if (clients_[slot] && client) {
      if (pick(3) == 0) adopt(*client);
      if (!client->is_waiting || pick(10) == 0) heartbeat(client);
      if (pick(8) == 0) commit(*client);
    }
    for (Queue* queue : {&network_, &network_, &inside_}) run_one(*queue);
    if (pick(30) == 0) run_one(slow_network_);
    if (pick(5) == 0) tick();
    if (pick(150) == 0) change_leader();
    if (pick(600) == 0) recreate_topic();
    if (pick(300) == 0) backup_ = store_;
    if (pick(1500) == 0) restore();
  }

  void calm_round() {
    for (const ClientPtr& client : clients_) {
      if (!client) continue;
      adopt(*client);
      heartbeat(client);
    }
    while (run_one(slow_network_) || run_one(network_) || run_one(inside_)) {
    }
    tick();
  }

  bool run_one(Queue& queue) {
    if (queue.empty()) return false;
    std::swap(queue.front(), queue[pick(queue.size())]);
    std::exchange(queue.front(), {})();
    queue.pop_front();
    work();
    return true;
  }

  // ---- the cluster

  void work() {
    while (coordinator_->work()) {
    }
    while (const auto job = coordinator_->take_assignor_job())
      inside_.emplace_back([this, job] { coordinator_->on_assigned(*job, assign_partitions(*job->input)); });
    while (const auto write = coordinator_->take_write()) {
      inside_.emplace_back([this, write] {
        const bool is_stored = !store_.run(write->command());
        follow_owners();
        coordinator_->on_written("g", is_stored);
      });
    }
  }

  void follow_owners() {
    const GroupRecord group = stored();
    std::map<PartitionId, std::string> owners;
    for (const MemberRecordPtr& member : group.members) {
      for (const PartitionId id : topic().partitions) {
        if (member->find_owned(id) == nullptr) continue;
        EXPECT_TRUE(owners.emplace(id, member->member_id).second) << "GC1";
        if (std::exchange(last_owners_[id], member->member_id) != member->member_id) ++handovers_[id];
      }
    }
  }

  void tick() {
    coordinator_->load_groups(store_);
    coordinator_->advance(tick_ms);
    work();
  }

  // What the former leader had in flight is stored without a response, or lost.
  void change_leader() {
    if (coordinator_) {
      coordinator_->resign();
      work();
      if (pick(2) == 0) run_one(inside_);
      inside_.clear();
    }
    GroupEnvironment environment;
    environment.cluster_id = std::to_string(restores_);
    environment.first_group_epoch = static_cast<std::int32_t>(restores_ * 100'000);
    environment.consumer_session_ms = session_ms;
    environment.topics = [this] { return topics_; };
    environment.on_commits_done = [this](const std::string& id) {
      if (coordinator_) coordinator_->resume_writing(id);
    };
    coordinator_ = std::make_unique<Coordinator>(++leader_epoch_, environment);
  }

  void restore() {
    ++restores_;
    change_leader();
    store_ = backup_;
    network_.clear();
    slow_network_.clear();
  }

  void recreate_topic() {
    TopicTable::Topic made{"orders", {}, Partitions(3 + pick(6))};
    made.id[0] = static_cast<Uuid::value_type>(++topics_made_);
    for (PartitionId& id : made.partitions) id = PartitionId{++partitions_made_};
    topics_ = std::make_shared<const TopicTable>(std::vector{made}, topics_made_);
  }

  // ---- the clients

  void send(std::function<void()> request) {
    (pick(15) == 0 ? slow_network_ : network_).push_back(std::move(request));
  }

  void start(std::size_t slot) {
    clients_[slot] = std::make_shared<Client>(
        Client{std::to_string(random_()), slot == 0 ? std::optional<std::string>("static") : std::nullopt});
  }

  void stop(std::size_t slot) {
    const ClientPtr client = std::exchange(clients_[slot], nullptr);
    client->epoch = client->instance ? -2 : -1;
    if (pick(4) != 0) heartbeat(client);
  }

  static void adopt(Client& client) {
    if (std::exchange(client.reading, client.assignment) != client.assignment) client.must_report = true;
  }

  void heartbeat(const ClientPtr& client) {
    ConsumerHeartbeatRequest request{"g", {client->id, client->instance}, client->epoch};
    // The timeout never ends within a life, so a partition that waits for it stays unread.
    request.rebalance_timeout_ms = INT32_MAX;
    if (std::exchange(client->must_report, false) || client->is_waiting) {
      request.subscribed_topic_names.emplace(1, "orders");
      request.topic_partitions.emplace();
      for (auto& [its_topic, indexes] : topics_->by_topic(client->reading))
        request.topic_partitions->push_back({its_topic->id, indexes});
    }
    client->is_waiting = true;
    send([this, client, request, sent = ++client->request] {
      coordinator_->heartbeat(store_, request,
                              [this, client, sent](const ConsumerHeartbeatResponse& response) {
                                if (sent == client->request && (!has_faults_ || pick(12) != 0))
                                  receive(*client, response);
                              });
    });
  }

  void receive(Client& client, const ConsumerHeartbeatResponse& response) {
    client.is_waiting = false;
    if (client.epoch < 0) return;
    if (response.error_code != Code::none) {
      client.must_report = true;
      if (response.error_code == Code::not_coordinator) return;
      client.epoch = 0;
      client.assignment = client.reading = {};
      return;
    }
    const GroupRecord group = stored();
    const MemberRecord* member = group.find(client.id);
    ASSERT_TRUE(member != nullptr && member->epoch == response.member_epoch) << "GC2";
    client.epoch = response.member_epoch;
    client.assignment.clear();
    for (const PartitionsByTopicId& listed : response.assignment.value()) {
      for (const std::int32_t index : listed.partitions) {
        const PartitionId id =
            client.assignment.emplace_back(topic().partitions.at(static_cast<std::size_t>(index)));
        EXPECT_TRUE(member->find_owned(id)) << "GC2";
        turns_[{client.id, id}] = handovers_[id];
      }
    }
  }

  void commit(const Client& client) {
    if (client.assignment.empty()) return;
    const PartitionId id = client.assignment[pick(client.assignment.size())];
    const auto land = [this, id,
                       turn = turns_.at({client.id, id})](const ConsumerProtocolGroup::Admission& admission) {
      if (admission.code != Code::none) return;
      inside_.emplace_back([this, id, turn, admission] {
        EXPECT_EQ(store_.find("g")->generation(), admission.generation) << "GC5";
        EXPECT_TRUE(handovers_[id] == turn || topics_->find(id) == nullptr) << "GC4";
        ++landed_commits;
      });
    };
    send([this, sent = ConsumerProtocolGroup::Commit{client.id, client.epoch, {id}, land}] {
      if (ConsumerProtocolGroup* group = coordinator_->find_consumer_group(store_, "g")) group->admit(sent);
    });
  }

  std::mt19937_64 random_;
  bool has_faults_ = true;
  std::size_t restores_ = 0;
  std::uint32_t leader_epoch_ = 0;
  std::uint32_t topics_made_ = 0;
  std::uint32_t partitions_made_ = 0;
  TopicTablePtr topics_;
  state::ConsumerGroups store_;
  state::ConsumerGroups backup_;
  std::unique_ptr<Coordinator> coordinator_;
  std::array<ClientPtr, 4> clients_;
  Queue network_;
  Queue slow_network_;
  // The leader has these writes, commits and runs of the assignor in flight.
  Queue inside_;
  std::map<PartitionId, std::string> last_owners_;
  std::map<PartitionId, int> handovers_;
  // A client was last told of a partition after so many of its handovers.
  std::map<std::pair<std::string, PartitionId>, int> turns_;
};

TEST(ConsumerLives, APartitionHasOneOwnerAndTheGroupConverges) {
  const char* wanted = std::getenv("BELLWETHER_LIVES");
  int commits = 0;
  for (std::uint64_t seed = 1; seed <= std::stoull(wanted != nullptr ? wanted : "40") && !HasFailure();
       ++seed) {
    SCOPED_TRACE(seed);
    Life life(seed);
    life.run();
    commits += life.landed_commits;
  }
  EXPECT_GT(commits, 500);
}

// In this life a partition was revoked before its client had taken it up, so no report ever freed it.
TEST(ConsumerLives, AMemberThatOwesAReportIsAskedForIt) { Life(109).run(); }

// In this life a member got the same epoch before and after a restore, and a delayed commit passed.
TEST(ConsumerLives, EpochsDoNotRepeatAfterARestore) { Life(1435).run(); }

TEST(ConsumerEpochs, ThePreviousEpochIsGoodOnlyUntilTheNewOneIsUsed) {
  GroupEnvironment environment;
  environment.topics = [table = std::make_shared<const TopicTable>(std::vector<TopicTable::Topic>(), 1)] {
    return table;
  };
  ConsumerProtocolGroup group(environment, "g", nullptr);
  const auto heartbeat = [&](std::string_view id, std::int32_t epoch) {
    ConsumerHeartbeatRequest request{"g", {id, std::nullopt}, epoch};
    request.topic_partitions.emplace();
    ConsumerHeartbeatResponse result;
    group.heartbeat(request, [&](const ConsumerHeartbeatResponse& response) { result = response; });
    if (group.take_write()) group.on_stored();
    for (const auto& respond : std::exchange(environment.responses, {})) respond();
    return result;
  };
  ASSERT_EQ(heartbeat("a", 0).member_epoch, 1);
  heartbeat("b", 0);
  for (const std::int32_t epoch : {1, 1, 2}) EXPECT_EQ(heartbeat("a", epoch).member_epoch, 2);
  EXPECT_EQ(heartbeat("a", 1).error_code, Code::fenced_member_epoch);
}

// Each member subscribes to some of four topics, and the assignor runs again after each change.
TEST(Assignors, UniformIsBalancedAndMovesNothingWithoutAReason) {
  std::mt19937_64 random(1);
  std::vector<TopicTable::Topic> topics;
  for (std::uint32_t id = 0; topics.size() < 4;) {
    topics.push_back({std::to_string(topics.size()), {}, Partitions(1 + 5 * topics.size())});
    for (PartitionId& partition : topics.back().partitions) partition = PartitionId{++id};
  }
  AssignorInput input{std::make_shared<const TopicTable>(topics, 1), uniform_assignor};
  std::vector<std::shared_ptr<MemberRecord>> members(6);
  for (auto& member : members) {
    input.members.push_back({member = std::make_shared<MemberRecord>()});
    member->names = std::make_shared<const std::vector<std::string>>();
  }
  for (int round = 0; round < 200; ++round) {
    std::vector<std::string> names{"0", "1", "2", "3"};
    std::erase_if(names, [&](const std::string&) { return random() % 2 == 0; });
    members[random() % members.size()]->names = std::make_shared<const std::vector<std::string>>(names);
    const Targets targets = assign_partitions(input);
    std::map<PartitionId, const MemberRecord*> owners;
    for (std::size_t at = 0; at < members.size(); ++at) {
      members[at]->target = targets[at];
      for (const PartitionId id : targets[at]) {
        ASSERT_TRUE(owners.emplace(id, members[at].get()).second);
        ASSERT_TRUE(std::ranges::binary_search(*members[at]->names, input.topics->find(id)->topic->name));
      }
    }
    for (const auto& member : members) {
      for (const std::string& name : *member->names) {
        for (const PartitionId id : input.topics->find(name)->partitions)
          ASSERT_LE(owners.at(id)->target.size(), member->target.size() + 1);
      }
    }
    ASSERT_EQ(assign_partitions(input), targets);
  }
}

}  // namespace
}  // namespace bellwether::kafka::consumer_lives_test
