// api/etcd/cluster_calls.hpp: what etcd's clients ask about the cluster: the services Cluster, Maintenance and Auth.
// Source:  https://etcd.io/docs/v3.5/learning/api/
// Threads: the I/O thread.
#pragma once

#include <cstdint>

#include "api/etcd/answers.hpp"
#include "api/etcd/headers.hpp"
#include "api/etcd/permission.hpp"
#include "api/etcd/reply.hpp"
#include "service/service.hpp"

namespace etcdserverpb {
class AlarmRequest;
class AuthenticateRequest;
class AuthStatusRequest;
class DefragmentRequest;
class HashKVRequest;
class HashRequest;
class MemberListRequest;
class MoveLeaderRequest;
class ResponseHeader;
class StatusRequest;
}  // namespace etcdserverpb

namespace bellwether::etcd {

// Clients look at the version to see what the server can do. kubeadm refuses older ones, and Kubernetes distrusts their progress
// reports. The version of a cluster has no third number.
constexpr const char* server_version = "3.5.24";
constexpr const char* cluster_version = "3.5.0";

class ClusterCalls {
 public:
  ClusterCalls(service::Service& service, Headers& headers, Answers& answers, Permission& permission,
               SpaceAlarm& alarm)
      : service_(service), headers_(headers), answers_(answers), permission_(permission), alarm_(alarm) {}

  void member_list(const Ptr<etcdserverpb::MemberListRequest>& request, const Asker& asker);
  void status(const Ptr<etcdserverpb::StatusRequest>& request, const Asker& asker);
  void alarm(const Ptr<etcdserverpb::AlarmRequest>& request, const Asker& asker);
  void defragment(const Ptr<etcdserverpb::DefragmentRequest>& request, const Asker& asker);
  void hash(const Ptr<etcdserverpb::HashRequest>& request, const Asker& asker);
  void hash_kv(const Ptr<etcdserverpb::HashKVRequest>& request, const Asker& asker);
  void move_leader(const Ptr<etcdserverpb::MoveLeaderRequest>& request, const Asker& asker);
  void auth_status(const Ptr<etcdserverpb::AuthStatusRequest>& request, const Asker& asker);
  void authenticate(const Ptr<etcdserverpb::AuthenticateRequest>& request, const Asker& asker);

 private:
  struct Figures {
    Revision revision = 0;
    std::uint64_t bytes = 0;
  };
  // Calls `tell` with the figures of the store that this member has.
  template <typename Tell>
  void with_figures(const Asker& asker, Tell tell);

  // Fills the header of a call that strangers may make, too. A stranger sees neither the revision nor the term.
  void fill_header(etcdserverpb::ResponseHeader& header, const Asker& asker, Revision revision);

  service::Service& service_;
  Headers& headers_;
  Answers& answers_;
  Permission& permission_;
  SpaceAlarm& alarm_;
};

}  // namespace bellwether::etcd
