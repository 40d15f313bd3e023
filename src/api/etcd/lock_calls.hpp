// api/etcd/lock_calls.hpp: the services Lock and Election. Each call needs the rights of the reads and writes that it stands for.
// Source:  https://etcd.io/docs/v3.5/dev-guide/api_concurrency_reference_v3/
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <utility>

#include "api/etcd/answers.hpp"
#include "api/etcd/reply.hpp"
#include "service/service.hpp"

namespace v3lockpb {
class LockRequest;
class UnlockRequest;
}  // namespace v3lockpb
namespace v3electionpb {
class CampaignRequest;
class LeaderRequest;
class ProclaimRequest;
class ResignRequest;
}  // namespace v3electionpb

namespace bellwether::etcd {

class LockCalls {
 public:
  LockCalls(service::Service& service, asio::any_io_executor executor, Headers& headers, Answers& answers)
      : service_(service), executor_(std::move(executor)), headers_(headers), answers_(answers) {}

  void lock(const Ptr<v3lockpb::LockRequest>& request, const Asker& asker);
  void unlock(const Ptr<v3lockpb::UnlockRequest>& request, const Asker& asker);
  void campaign(const Ptr<v3electionpb::CampaignRequest>& request, const Asker& asker);
  void proclaim(const Ptr<v3electionpb::ProclaimRequest>& request, const Asker& asker);
  void leader(const Ptr<v3electionpb::LeaderRequest>& request, const Asker& asker);
  void resign(const Ptr<v3electionpb::ResignRequest>& request, const Asker& asker);

 private:
  // Calls `begin` with the lease if the asker may be a candidate of that name. For the lease 0 a new one is granted.
  void admit(const std::string& name, std::int64_t lease, const Asker& asker,
             std::function<void(LeaseId)> begin);

  service::Service& service_;
  asio::any_io_executor executor_;
  Headers& headers_;
  Answers& answers_;
};

}  // namespace bellwether::etcd
