// node/member_logs.hpp: the LogService of a node that is a member.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <list>
#include <memory>
#include <utility>
#include <vector>

#include "node/engine/engine.hpp"
#include "node/member_states.hpp"
#include "node/reading/decided_question.hpp"
#include "node/relay.hpp"
#include "service/log_service.hpp"

namespace bellwether::node {

class MemberLogs : public service::LogService {
 public:
  MemberLogs(asio::io_context& io, NodeId self, Engine& engine, Relay& relay, const MemberStates& members)
      : io_(io), self_(self), engine_(engine), relay_(relay), members_(members) {}

  void on_step();

  const state::Logs& logs() const override { return engine_.replica().decided_state().logs(); }
  bool is_prepared() const override { return engine_.replica().decided_state().has_logs(); }
  bool is_of_older_release(NodeId member) const override {
    return !is_prepared() &&
           engine_.replica().level_of(member).value_or(state::logs_level) < state::logs_level;
  }
  MemberState state_of(NodeId member) const override { return members_.of(member); }
  std::uint32_t default_parts() const override { return engine_.replica().default_parts(); }
  Leadership leadership() const override;
  std::shared_ptr<void> watch_leadership(std::function<void()> changed) override;
  void confirm(OnAnswered done) override;
  bool has_capacity_for(std::size_t bytes) const override { return engine_.append_queue().may_append(bytes); }
  void wait_for_capacity(std::size_t bytes, std::function<void()> go_on,
                         std::function<bool()> is_gone) override {
    engine_.append_queue().wait({bytes, std::move(go_on), std::move(is_gone)});
  }
  bool is_out_of_space() const override { return engine_.replica().lacks_room_for_messages(); }

 private:
  void change(ChangeLogRequest request, OnAnswered done) override;
  void append(RecordBatch batch, OnAnswered done) override;
  void tell_watchers();

  asio::io_context& io_;
  const NodeId self_;
  Engine& engine_;
  Relay& relay_;
  const MemberStates& members_;
  Leadership told_;
  std::vector<std::weak_ptr<std::function<void()>>> watchers_;
  std::list<std::shared_ptr<DecidedQuestion>> questions_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);
};

}  // namespace bellwether::node
