// api/etcd/lease_calls.hpp: the service Lease: promises of clients to renew in time, with the keys that depend on them. keep_alive.hpp
// has the renewals.
// Source:  https://etcd.io/docs/v3.5/learning/api/, and docs/store.md for what a lease is here.
// Threads: the I/O thread.
#pragma once

#include "api/etcd/answers.hpp"
#include "api/etcd/reply.hpp"
#include "service/service.hpp"

namespace etcdserverpb {
class LeaseGrantRequest;
class LeaseLeasesRequest;
class LeaseRevokeRequest;
class LeaseTimeToLiveRequest;
}  // namespace etcdserverpb

namespace bellwether::etcd {

LeaseId drawn_lease_id();
command::Open opening_of_lease(LeaseId id, std::uint64_t ttl_ms);

class LeaseCalls {
 public:
  LeaseCalls(service::Service& service, Answers& answers) : service_(service), answers_(answers) {}

  void grant(const Ptr<etcdserverpb::LeaseGrantRequest>& request, const Asker& asker);
  void revoke(const Ptr<etcdserverpb::LeaseRevokeRequest>& request, const Asker& asker);
  void time_to_live(const Ptr<etcdserverpb::LeaseTimeToLiveRequest>& request, const Asker& asker);
  void leases(const Ptr<etcdserverpb::LeaseLeasesRequest>& request, const Asker& asker);

 private:
  service::Service& service_;
  Answers& answers_;
};

}  // namespace bellwether::etcd
