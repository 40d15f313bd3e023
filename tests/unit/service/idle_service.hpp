// Services that do nothing, so that a test's fake overrides only what it looks at.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "base/wall_clock.hpp"
#include "service/service.hpp"
#include "service/topic_service.hpp"

namespace bellwether::service {

struct IdleService : Service {
  Packet status() override { return StatusAnswer{}; }
  Packet members() override { return MembersAnswer{}; }
  Packet leader() override { return LeaderAnswer{}; }
  std::vector<Sighting> elections() override { return {}; }
  std::vector<Check> readiness() override { return {}; }
  bool is_known_as(std::string_view) override { return false; }
};

struct IdleLogs : TopicService {
  const state::Topics& logs() const override { return table; }
  bool is_prepared() const override { return true; }
  std::uint64_t now_ms() const override { return wall_clock_ms(); }
  service::TopicUsage usage_of(const state::Topic&) const override { return {}; }
  service::NodeRetention node_retention() const override { return {}; }
  Leadership leadership() const override { return {}; }
  Subscription watch_leadership(std::function<void()>) override { return nullptr; }
  void confirm(OnDone) override {}
  void wait_for_capacity(std::size_t, std::function<void()>, std::function<bool()>) override {}
  void change(ChangeTopicRequest, OnDone) override {}
  void append(AppendRequest, OnAppended) override {}
  void register_producer(ClientName, OnRegistered) override {}
  void append(RecordBatch, OnBatchAppended) override {}
  const state::Transactions& transactions() const override { return transaction_table; }
  Index decided() const override { return 0; }
  void transact(const txn::Request&, OnTransacted) override {}
  void abort_transaction(AbortTransactionRequest, OnDone) override {}
  std::optional<PartitionBounds> span(PartitionId) const override { return PartitionBounds{}; }
  void read(std::vector<ReadPosition>, const ReadLimits&, OnRead) override {}
  void find_times(std::vector<TimeLookup>, OnTimes) override {}
  Subscription wait(const std::vector<ReadPosition>&, std::function<void()>) override { return nullptr; }
  std::unique_ptr<MessageStream> begin_stream(const StreamRequest&, const GrantPtr&,
                                              std::function<void()>) override {
    return nullptr;
  }

  state::Topics table;
  state::Transactions transaction_table = state::Transactions();
};

}  // namespace bellwether::service
