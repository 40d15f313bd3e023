// A member whose reads of partitions the tests control.
#pragma once

#include <gtest/gtest.h>

#include <optional>

#include "../../service/idle_service.hpp"
#include "../../storage/log_of_parts.hpp"
#include "../memory_log.hpp"
#include "node/reading/partition_reads.hpp"

namespace bellwether::node::member_parts_test {

using storage::test::LogOfParts;
using storage::test::texts_of;

constexpr NodeId leader{1};
constexpr NodeId learner{2};
constexpr PartitionId one{1};
constexpr PartitionId two{2};

// Reads from the member. It notes the trims that are asked for, and carries none out.
struct TopicsOfMember : service::IdleLogs {
  TopicsOfMember(const LogOfParts& its_model, std::optional<PartitionReads>& its_member)
      : model(its_model), member(its_member) {}

  const state::Topics& logs() const override { return model.topics(); }
  Leadership leadership() const override { return {learner, leads ? learner : leader, 1}; }
  void change(ChangeTopicRequest request, OnDone done) override {
    trims.push_back(std::move(request));
    done(Done{});
  }
  std::optional<service::PartitionBounds> span(PartitionId partition) const override {
    return member->span(partition);
  }
  void read(std::vector<service::ReadPosition> partitions, const service::ReadLimits& limits,
            OnRead done) override {
    member->read(std::move(partitions), limits, std::move(done));
  }
  void find_times(std::vector<service::TimeLookup> partitions, OnTimes done) override {
    member->find_times(std::move(partitions), std::move(done));
  }
  std::shared_ptr<void> wait(const std::vector<service::ReadPosition>& partitions,
                             std::function<void()> woken) override {
    return member->wait(partitions, std::move(woken));
  }

  const LogOfParts& model;
  std::optional<PartitionReads>& member;
  bool leads = true;
  std::vector<ChangeTopicRequest> trims;
};

// A learner, which gets the model's entries from its leader. What the model has at start() is on its disk alone.
class PartitionReadsTest : public testing::Test {
 protected:
  PartitionReadsTest() { model_.add(AddMember{learner, "other", "127.0.0.1:2", 0, true}); }

  void start(Index base = 0) {
    replication::StableState stable;
    for (Index index = 1; index <= model_.last(); ++index) topic_.append(model_.at(index));
    EXPECT_TRUE(stable.replay(model_.record_from(1)));
    EXPECT_TRUE(stable.replay(replication::DecidedRecord{model_.last()}));
    if (base > 0) {
      EXPECT_TRUE(stable.replay(replication::CompactRecord{model_.snapshot(base)}));
      topic_.the_base = {base, model_.ballot, model_.snapshot(base)->next_offset()};
    }
    Engine::Events events;
    events.send = [](NodeId, const Message&) {};
    events.on_installed = [this](const replication::Snapshot&) { member_->on_installed(); };
    events.on_decided = [this](const replication::DecidedEntry& decided) {
      member_->on_decided(*decided.entry);
    };
    events.on_notice = [](const std::string&) {};
    events.on_step = [] {};
    replication::Options options;
    options.self = learner;
    engine_.emplace(io_, options, stable, topic_, events);
    member_.emplace(io_, *engine_, limits_);
  }
  service::TopicService& partitions() { return topics_; }

  void accept(Index decided) {
    const Index last = engine_->replica().last();
    const EntryRange entries{last, model_.ballot, model_.last() + 1, model_.record_from(last + 1).entries};
    engine_->step()->on_message(leader, Accept{model_.ballot, entries, decided});
  }
  void decide() {
    accept(model_.last());
    engine_->on_durable(topic_.written);
    ASSERT_EQ(engine_->replica().decided(), model_.last());
  }
  void decide(const std::vector<LogOfParts::NewGroup>& groups) {
    model_.add_groups(groups);
    decide();
  }
  void compact(Index base) {
    engine_->step()->compact(model_.snapshot(base));
    topic_.the_base.index = base;
  }
  void settle() {
    do {
      topic_.let_reads_through();
    } while (io_.poll() > 0 || !topic_.reads.empty());
  }

  void begin_read(std::vector<service::ReadPosition> from, const service::ReadLimits& limits = {}) {
    read_.reset();
    partitions().read(std::move(from), limits, service::own_work,
                      [this](auto read) { read_ = std::move(read).value(); });
  }
  service::ReadResult read(std::vector<service::ReadPosition> from, const service::ReadLimits& limits = {}) {
    begin_read(std::move(from), limits);
    settle();
    return read_.value();
  }
  service::OffsetAndTime find_time(PartitionId partition, std::uint64_t time_ms) {
    std::optional<service::OffsetAndTime> found;
    partitions().find_times({{partition, time_ms}}, service::own_work,
                            [&](const auto& times) { found = times.value().at(0); });
    settle();
    return found.value();
  }
  std::shared_ptr<void> wait(const std::vector<service::ReadPosition>& from, int& woken) {
    return partitions().wait(from, service::own_work, [&woken] { ++woken; });
  }
  TopicId orders() const { return model_.topics().find("orders")->id; }

  asio::io_context io_;
  LogOfParts model_{2};
  test::MemoryLog topic_;
  transport::ConnectionLimits limits_;
  std::optional<Engine> engine_;
  std::optional<PartitionReads> member_;
  TopicsOfMember topics_{model_, member_};
  std::optional<service::ReadResult> read_;
};

}  // namespace bellwether::node::member_parts_test
