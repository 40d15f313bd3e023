// node/member_topics.hpp: the TopicService of a node that is a member.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "base/lifetime.hpp"
#include "node/engine/credible_time.hpp"
#include "node/engine/engine.hpp"
#include "node/member_states.hpp"
#include "node/reading/misdated_batches.hpp"
#include "node/reading/partition_reads.hpp"
#include "node/reading/read_index.hpp"
#include "node/reading/tails.hpp"
#include "node/relay.hpp"
#include "node/report/refusals.hpp"
#include "node/timer_runner.hpp"
#include "service/topic_service.hpp"
#include "service/topic_shares.hpp"

namespace bellwether::node {

class MemberTopics : public service::TopicService {
 public:
  MemberTopics(asio::io_context& io, NodeId self, Engine& engine, const MemberStates& members, Tails& tails)
      : io_(io),
        self_(self),
        engine_(engine),
        members_(members),
        tails_(tails),
        relay_(io, self, engine),
        partitions_(io, engine) {}

  void on_step();
  void on_appended(const Entry& entry) { timers_.on_appended(entry); }
  void on_decided(const Entry& entry) {
    partitions_.on_decided(entry);
    timers_.on_decided(entry);
  }
  void on_installed() { partitions_.on_installed(); }
  void end() { partitions_.end(); }

  const state::Topics& logs() const override { return engine_.replica().decided_state().logs(); }
  bool is_prepared() const override { return engine_.replica().decided_state().has_logs(); }
  MemberState state_of(NodeId member) const override { return members_.of(member); }
  std::optional<Spreading> spreading() const override { return members_.uplink().spreading; }
  std::vector<NodeId> voters() const override { return engine_.replica().decided_state().members().voters(); }
  std::uint32_t default_partitions() const override { return engine_.replica().topic_defaults().partitions; }
  service::TopicUsage usage_of(const state::Topic& topic) const override;
  service::NodeRetention node_retention() const override;
  std::vector<service::TimerStatus> timers() const override { return timers_.status(); }
  std::uint64_t now_ms() const override { return credible_now_ms(engine_.replica()); }
  Leadership leadership() const override;
  Subscription watch_leadership(std::function<void()> changed) override;
  void confirm(OnDone done) override;
  bool has_capacity_for(std::size_t bytes) const override { return engine_.append_queue().may_append(bytes); }
  void wait_for_capacity(std::size_t bytes, std::function<void()> go_on,
                         std::function<bool()> is_gone) override {
    engine_.append_queue().wait({.on_turn = std::move(go_on), .is_gone = std::move(is_gone), .bytes = bytes});
  }
  bool is_out_of_space() const override { return engine_.replica().lacks_room_for_messages(); }
  bool refuses_share_of(TopicId topic) const override { return engine_.replica().refuses_share_of(topic); }
  service::TopicShares* shares() override { return &shares_; }
  const state::Transactions& transactions() const override {
    return engine_.replica().decided_state().transactions();
  }
  state::BatchNumbers batch_numbers() const override {
    return engine_.replica().decided_state().batch_numbers();
  }
  Index decided() const override { return engine_.replica().decided(); }

 private:
  void change(ChangeTopicRequest request, OnDone done) override;
  void append(AppendRequest request, OnAppended done) override;
  void register_producer(ClientName client, OnRegistered done) override {
    relay_.register_producer(std::move(client), service::from_packet(std::move(done)));
  }
  void append(RecordBatch batch, OnBatchAppended done) override;
  void transact(const txn::Request& request, OnTransacted done) override;
  void abort_transaction(AbortTransactionRequest request, OnDone done) override {
    relay_.abort_transaction(request, service::from_packet(std::move(done)));
  }
  std::optional<service::PartitionBounds> span(PartitionId partition) const override {
    return partitions_.span(partition);
  }
  void read(std::vector<service::ReadPosition> partitions, const service::ReadLimits& limits,
            OnRead done) override {
    partitions_.read(std::move(partitions), limits, std::move(done));
  }
  void find_times(std::vector<service::TimeLookup> partitions, OnTimes done) override {
    misdated_.find_times(std::move(partitions), std::move(done));
  }
  Subscription wait(const std::vector<service::ReadPosition>& partitions,
                    std::function<void()> woken) override {
    return partitions_.wait(partitions, std::move(woken));
  }
  std::unique_ptr<service::MessageStream> begin_stream(const service::StreamRequest& request,
                                                       const service::GrantPtr& grant,
                                                       std::function<void()> on_more) override;
  void submit(const ChangeTopicRequest& request, OnDone done);
  void tell_watchers();

  asio::io_context& io_;
  const NodeId self_;
  Engine& engine_;
  const MemberStates& members_;
  Tails& tails_;
  service::TopicShares shares_{
      {.topics = [this]() -> const state::Topics& { return engine_.replica().tail_state().logs(); },
       .members = [this] { return engine_.replica().tail_state().members().all().size(); },
       .default_partitions = engine_.replica().topic_defaults().partitions}};
  Relay relay_;
  PartitionReads partitions_;
  MisdatedBatches misdated_{io_, engine_, partitions_};
  TimerRunner timers_{io_, *this, engine_};
  Leadership told_;
  std::vector<std::weak_ptr<std::function<void()>>> watchers_;
  std::list<std::shared_ptr<ReadIndex>> confirmations_;
  Lifetime lifetime_;
};
using MemberLogs = MemberTopics;

}  // namespace bellwether::node
