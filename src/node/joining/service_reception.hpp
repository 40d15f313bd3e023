// node/joining/service_reception.hpp: the Service of a node that may not be a member yet. Until the node is a member, this
// class answers that the node is alive and joining; from then on it passes every call on to the member's Service.
// Threads: the I/O thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "node/options/published_addresses.hpp"
#include "node/report/log.hpp"
#include "node/report/metrics.hpp"
#include "service/client_addresses.hpp"
#include "service/service.hpp"

namespace bellwether::node {

class ServiceReception : public service::Service {
 public:
  ServiceReception(Metrics& metrics, service::AuditTrail& audit_trail, std::vector<std::string> own_names,
                   const Options& options)
      : metrics_(metrics),
        own_names_(std::move(own_names)),
        datacenter_(options.datacenter),
        addresses_(options) {
    set_audit_trail(&audit_trail);
  }

  void hand_over_to(service::Service& member);

  Packet status() override;
  Packet members() override;
  Packet leader() override;
  std::vector<Sighting> elections() override;
  std::vector<TokenInUse> tokens() override {
    return member_ == nullptr ? std::vector<TokenInUse>() : member_->tokens();
  }
  std::vector<Check> readiness() override;
  service::SyncState sync_state() const override {
    return member_ == nullptr ? service::SyncState::behind : member_->sync_state();
  }
  service::Waits& waits() override {
    return member_ == nullptr ? service::Service::waits() : member_->waits();
  }
  service::ForwardedWrites& forwarded_writes() override {
    return member_ == nullptr ? service::Service::forwarded_writes() : member_->forwarded_writes();
  }
  std::string datacenter() const override { return datacenter_; }
  service::Vitals vitals() override { return member_ == nullptr ? service::Vitals() : member_->vitals(); }
  bool is_known_as(std::string_view host) override;
  std::string metrics() override { return metrics_.text(); }
  LogMetrics log_metrics(const service::GrantPtr& grant) override {
    return member_ == nullptr ? LogMetrics() : member_->log_metrics(grant);
  }
  void on_refused(Speaker speaker, ErrorCode reason) override {
    metrics_.on_refused(Metrics::protocol_of(speaker), reason);
  }
  void on_grpc_call(std::string_view method, std::string_view code) override {
    metrics_.on_grpc_call(method, code);
  }
  void on_kafka_call(std::string_view call, std::string_view error) override {
    metrics_.on_kafka_call(call, error);
  }
  void on_kafka_connection(bool has_begun) override { metrics_.on_kafka_connection(has_begun); }
  void warn(const std::string& text) override { log::warn(text); }
  void audit(const std::string& line) override { log::info(line); }
  void learn_revoked(OnAnswered done) override;
  void move_leader(NodeId member, OnAnswered done) override;
  service::WorkService& workers() override {
    return member_ == nullptr ? service::Service::workers() : member_->workers();
  }
  service::StoreService* store() override { return member_ == nullptr ? nullptr : member_->store(); }
  service::LogService* logs() override { return member_ == nullptr ? nullptr : member_->logs(); }
  Subscription when_member(std::function<void()> joined) override;

  service::ShownAddresses addresses_for(const service::ClientOrigin& client) override;
  void on_readiness_probe(const service::ClientOrigin& client) override {
    addresses_.on_readiness_probe(client);
  }
  std::string mapped_address(const std::string& ip) const override { return addresses_.mapped_address(ip); }

 private:
  Subscription call_jobs(JobsRequest request, service::OnReply<JobsAnswer> done) override;

  Metrics& metrics_;
  const std::vector<std::string> own_names_;
  const std::string datacenter_;
  PublishedAddresses addresses_;
  service::Service* member_ = nullptr;
  // The callers of when_member().
  std::vector<std::weak_ptr<std::function<void()>>> waiting_;
};

}  // namespace bellwether::node
