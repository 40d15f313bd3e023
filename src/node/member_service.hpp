// node/member_service.hpp: the Service of a node that is a member.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "node/engine/engine.hpp"
#include "node/member_logs.hpp"
#include "node/reading/log_retention.hpp"
#include "node/reading/member_parts.hpp"
#include "node/reading/tails.hpp"
#include "node/relay.hpp"
#include "node/report/election_history.hpp"
#include "node/report/metrics.hpp"
#include "node/report/status.hpp"
#include "node/store/member_store.hpp"
#include "node/store/revocations.hpp"
#include "service/service.hpp"

namespace bellwether::node {

class MemberService : public service::Service {
 public:
  // For `keyring` and `on_revoked` see Revocations.
  MemberService(asio::io_context& io, StatusSource status, Engine& engine, const MemberStates& members,
                Tails& tails, Metrics& metrics, std::shared_ptr<access::Keyring> keyring,
                std::function<void()> on_revoked)
      : status_(status),
        engine_(engine),
        members_(members),
        tails_(tails),
        metrics_(metrics),
        relay_(io, status.self, engine),
        logs_(io, status.self, engine, relay_, members),
        parts_(io, engine),
        retention_(io, logs_, parts_),
        store_(io, status.self, engine),
        revocations_(std::move(keyring), store_, std::move(on_revoked)) {}

  void leave() { is_leaving_ = true; }
  void end() {
    store_.end();
    parts_.end();
  }
  void on_decided(const Entry& entry) { parts_.on_decided(entry); }
  void on_installed() { parts_.on_installed(); }
  void on_step() {
    relay_.on_step();
    store_.on_step();
    logs_.on_step();
    revocations_.on_step(engine_.replica().store(), engine_.replica().leader().has_value());
    elections_.on_step(engine_.replica());
  }

  StatusAnswer standing() const { return status_of(status_, engine_.first_offset()); }
  Packet status() override { return standing(); }
  Packet members() override { return members_of(status_); }
  Packet leader() override { return leader_of(status_); }
  std::vector<Sighting> elections() override { return elections_.all(); }
  std::vector<TokenInUse> tokens() override {
    return status_.door == nullptr ? std::vector<TokenInUse>() : status_.door->tokens();
  }
  std::vector<Check> readiness() override;
  bool is_known_as(std::string_view host) override;
  std::string metrics() override { return metrics_.text(); }
  LogMetrics log_metrics(const service::GrantPtr& grant) override;
  void on_refused(Speaker speaker, ErrorCode reason) override {
    metrics_.on_refused(Metrics::protocol_of(speaker), reason);
  }
  void append(AppendRequest request, OnAnswered done) override;
  void register_producer(ClientName client, OnAnswered done) override;
  std::unique_ptr<Reading> read(const TailRequest& request, OnMore on_more) override;
  std::unique_ptr<Reading> begin_reading(const ReadRequest& request, const service::GrantPtr& grant,
                                         OnMore on_more) override;
  void learn_revoked(OnAnswered done) override { revocations_.learn(std::move(done)); }
  void revoke(const RevokeRequest& request, OnAnswered done) {
    revocations_.revoke(request, std::move(done));
  }
  void move_leader(NodeId member, OnAnswered done) override;
  service::WorkService& workers() override { return engine_.workers(); }
  service::StoreService* store() override { return &store_; }
  service::LogService* logs() override { return &logs_; }
  service::PartService* parts() override { return &parts_; }
  std::size_t store_watches() const { return store_.watches(); }

 private:
  Check check_leader() const;
  Check check_catch_up() const;
  Check check_disk() const;
  Check check_staying() const;

  StatusSource status_;
  Engine& engine_;
  const MemberStates& members_;
  Tails& tails_;
  Metrics& metrics_;
  Relay relay_;
  MemberLogs logs_;
  MemberParts parts_;
  LogRetention retention_;
  MemberStore store_;
  Revocations revocations_;
  ElectionHistory elections_;
  bool is_leaving_ = false;
};

}  // namespace bellwether::node
