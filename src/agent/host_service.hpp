// agent/host_service.hpp: shows the agent to the HTTP server, the catalog and Consul's front end as a cluster of one
// member that never leads (docs/internals/agent.md, AG1).
// Threads: the I/O thread.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "agent/local_store.hpp"
#include "agent/options.hpp"
#include "service/service.hpp"

namespace bellwether::agent {

class HostService : public service::Service {
 public:
  // The options and the store outlive this object. `readiness` says whether the cluster has the host.
  HostService(const Options& options, LocalStore& store, std::function<Check()> readiness)
      : options_(options), store_(store), readiness_(std::move(readiness)) {}

  Packet status() override;
  Packet members() override { return MembersAnswer{{self()}}; }
  Packet leader() override { return LeaderAnswer{}; }
  std::vector<Sighting> elections() override { return {}; }
  std::vector<Check> readiness() override { return {readiness_()}; }
  std::string datacenter() const override { return store_.notes().datacenter; }
  bool is_known_as(std::string_view host) override;
  void warn(const std::string& text) override;
  service::WorkService& workers() override { return store_.workers(); }
  service::StoreService* store() override { return &store_; }

 private:
  MemberStatus self() const;

  const Options& options_;
  LocalStore& store_;
  const std::function<Check()> readiness_;
};

}  // namespace bellwether::agent
