// node/store/member_store.hpp: the StoreService of a node that is a member.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>

#include "node/engine/engine.hpp"
#include "node/store/freeing.hpp"
#include "node/store/renewals.hpp"
#include "node/store/store_reads.hpp"
#include "node/store/store_relay.hpp"
#include "node/store/watches.hpp"
#include "service/key_shares.hpp"
#include "service/store_service.hpp"

namespace bellwether::node {

class MemberStore : public service::StoreService {
 public:
  MemberStore(asio::io_context& io, NodeId self, Engine& engine)
      : self_(self),
        engine_(engine),
        freeing_(io),
        relay_(io, self, engine),
        renewals_(io, self, engine, Renewals::Kind::renew),
        times_(io, self, engine, Renewals::Kind::ask_time_left),
        reads_(io, self, engine),
        watches_(io, engine.workers()) {}

  void on_step();
  // Has every query that waits answered with what there is now. Its client goes on at another member.
  void end();
  std::size_t watches() const { return watches_.size(); }

  void run(const command::Command& command, OnOutcome done, const TraceParent& trace) override {
    relay_.run(command, std::move(done), trace);
  }
  service::WorkService& workers() override { return engine_.workers(); }
  bool is_too_old(const state::Store& copy) const override;
  bool is_ending() const override { return is_ending_; }
  // Returns false until this member has applied its own join, or after a restart its committed entries.
  bool is_loaded() const { return is_loaded_; }
  Index members_changed_at() const override;
  void read(Freshness freshness, OnStore done) override;
  void renew(const SessionId& session, OnRenewed done) override;
  void ask_time_left(const SessionId& session, OnTimeLeft done) override {
    times_.add(session, std::move(done));
  }
  Subscription watch(KeyRange range, std::function<void()> changed) override {
    return watches_.add(std::move(range), std::move(changed));
  }
  std::optional<std::string_view> topic_of(PartitionId partition) const override;
  Revision known_revision() override;
  Revision told_upto() const override { return watches_.told_upto(); }
  const state::Store* store_before_compaction() const override { return watches_.store_before_compaction(); }
  service::KeyShares* shares() override { return &shares_; }

 private:
  const NodeId self_;
  Engine& engine_;
  service::KeyShares shares_{
      {.store = [this]() -> const state::Store& { return engine_.replica().store(); },
       .members = [this] { return engine_.replica().tail_state().members().all().size(); },
       .store_bytes_max = engine_.replica().store_bytes_max()}};
  FreeingTurns freeing_;
  StoreRelay relay_;
  Renewals renewals_;
  Renewals times_;
  StoreReads reads_;
  Watches watches_;
  bool is_ending_ = false;
  bool is_loaded_ = false;
};

}  // namespace bellwether::node
