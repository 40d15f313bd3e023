#include "api/etcd/service.hpp"

#include <election.pb.h>
#include <etcd.pb.h>
#include <health.pb.h>
#include <lock.pb.h>

#include <algorithm>
#include <array>
#include <asio/post.hpp>
#include <string>
#include <type_traits>
#include <utility>

#include "api/etcd/errors.hpp"
#include "api/etcd/keep_alive.hpp"
#include "api/etcd/keys.hpp"
#include "api/etcd/observer.hpp"
#include "api/etcd/pending_call.hpp"
#include "api/etcd/requests.hpp"
#include "api/etcd/txn.hpp"
#include "api/etcd/with_leader.hpp"
#include "protocol/limits.hpp"

namespace bellwether::etcd {
namespace {

using access::Right;

template <typename Request>
Parsed<Request> parse_unary(std::string_view message) {
  if constexpr (std::is_same_v<Request, etcdserverpb::TxnRequest>) {
    if (has_too_many_operations(message)) return std::unexpected(Status(errors::too_many_operations));
  }
  return parse<Request>(message);
}

// A call with one request and one answer.
template <typename Calls, typename Request>
class Unary : public grpc::Handler {
 public:
  using Serve = void (Calls::*)(const Ptr<Request>&, const Asker&);

  Unary(grpc::Call& call, GrantPtr grant, service::Service& node, Calls& calls, Serve serve)
      : asker_{std::make_shared<Reply>(call), std::move(grant), call.request().client.is_by_tls,
               node.audit_trail()},
        workers_(node.workers()),
        calls_(calls),
        serve_(serve) {
    if constexpr (std::is_same_v<Request, etcdserverpb::MemberListRequest>) {
      const std::string_view host = call.request().metadata.find("host").value_or("");
      asker_.reply->origin = {call.request().client.address,
                              std::string(host.substr(0, bellwether::limits::address_bytes_max))};
    }
  }
  ~Unary() override { asker_.reply->drop(); }

  void on_message(std::string_view message) override {
    if (std::exchange(has_asked_, true)) return;
    name_.begin();
    if (message.size() > request_bytes_max) return asker_.fail(errors::too_large);
    constexpr bool is_flat = std::is_same_v<Request, etcdserverpb::PutRequest>;
    if (workers_.takes_at_once(cost_of_parsing(message, is_flat))) return take(parse_unary<Request>(message));
    workers_.put_aside([copy = std::string(message)] { return parse_unary<Request>(copy); },
                       [this, reply = asker_.reply](const Parsed<Request>& request) { take(request); },
                       asker_.reply->requester());
  }
  void on_end() override {
    if (!has_asked_) asker_.fail({Code::internal, "the call has no request"});
  }

 private:
  void take(const Parsed<Request>& request) {
    request ? (calls_.*serve_)(*request, asker_) : asker_.fail(request.error());
  }

  const Asker asker_;
  const StepName name_ = StepName::current();
  service::WorkService& workers_;
  Calls& calls_;
  const Serve serve_;
  bool has_asked_ = false;
};

template <typename Calls, typename Request>
std::unique_ptr<grpc::Handler> make_unary(void (Calls::*serve)(const Ptr<Request>&, const Asker&),
                                          Calls& calls, service::Service& node, grpc::Call& call,
                                          GrantPtr grant) {
  return std::make_unique<Unary<Calls, Request>>(call, std::move(grant), node, calls, serve);
}

template <typename Calls, typename Request>
Calls calls_of(void (Calls::*)(const Ptr<Request>&, const Asker&));

// Calls of etcd that change the cluster, and what does the same here.
struct Elsewhere {
  std::string_view path;
  std::string_view advice;
};
constexpr std::array elsewhere = {
    Elsewhere{"/etcdserverpb.Cluster/MemberAdd",
              "start the new node with --clusterip and a member's address"},
    Elsewhere{"/etcdserverpb.Cluster/MemberRemove", "use bellwetherctl remove"},
    Elsewhere{"/etcdserverpb.Cluster/MemberUpdate", "start the node again with its new --advertise"},
    Elsewhere{"/etcdserverpb.Cluster/MemberPromote", "a member votes as soon as it has caught up"},
    Elsewhere{"/etcdserverpb.Maintenance/Snapshot", "make a backup with bellwetherctl backup DIR"},
};

}  // namespace

struct Opening {
  template <auto serve>
  static std::unique_ptr<grpc::Handler> unary(Service& service, grpc::Call& call, GrantPtr grant) {
    using Calls = decltype(calls_of(serve));
    return make_unary(serve, std::get<Calls>(service.calls_), service.node_, call, std::move(grant));
  }
  static std::unique_ptr<grpc::Handler> watch(Service& service, grpc::Call& call, GrantPtr grant) {
    return std::make_unique<WatchStream>(call, std::move(grant), service.executor_, service.watches_);
  }
  static std::unique_ptr<grpc::Handler> keep_alive(Service& service, grpc::Call& call, GrantPtr grant) {
    return std::make_unique<KeepAlive>(call, std::move(grant), service.node_, service.headers_);
  }
  static std::unique_ptr<grpc::Handler> observe(Service& service, grpc::Call& call, GrantPtr grant) {
    return std::make_unique<Observer>(call, std::move(grant), service.node_, service.headers_);
  }
  static std::unique_ptr<grpc::Handler> watch_health(Service& service, grpc::Call& call, GrantPtr) {
    return std::make_unique<HealthWatch>(call, service.executor_, service.node_);
  }
};

namespace {

using Method = Service::Method;

constexpr std::string_view health_service = "/grpc.health.v1.Health/";

// These calls wait for a lock to pass on, which a member without the cluster would never learn. Other streams stay
// open there unless the client requires a leader, as etcd's API specifies.
bool waits_for_lock(const Method& method) {
  return method.json == "/lock/lock" || method.json == "/election/campaign" ||
         method.json == "/election/observe";
}

// `Right::keys` lets in everybody who may use some key. The call itself then judges the keys that the request names.
constexpr std::array all_methods = {
    Method{"/etcdserverpb.KV/Range", "/kv/range", "etcdserverpb.RangeRequest", "etcdserverpb.RangeResponse",
           false, Right::keys, &Opening::unary<&KvCalls::range>},
    Method{"/etcdserverpb.KV/Put", "/kv/put", "etcdserverpb.PutRequest", "etcdserverpb.PutResponse", false,
           Right::keys, &Opening::unary<&KvCalls::put>},
    Method{"/etcdserverpb.KV/DeleteRange", "/kv/deleterange", "etcdserverpb.DeleteRangeRequest",
           "etcdserverpb.DeleteRangeResponse", false, Right::keys, &Opening::unary<&KvCalls::delete_range>},
    Method{"/etcdserverpb.KV/Txn", "/kv/txn", "etcdserverpb.TxnRequest", "etcdserverpb.TxnResponse", false,
           Right::keys, &Opening::unary<&KvCalls::txn>},
    Method{"/etcdserverpb.KV/Compact", "/kv/compaction", "etcdserverpb.CompactionRequest",
           "etcdserverpb.CompactionResponse", false, Right::operate, &Opening::unary<&KvCalls::compact>},
    Method{"/etcdserverpb.Watch/Watch", "/watch", "etcdserverpb.WatchRequest", "etcdserverpb.WatchResponse",
           true, Right::keys, &Opening::watch},
    Method{"/etcdserverpb.Lease/LeaseGrant", "/lease/grant", "etcdserverpb.LeaseGrantRequest",
           "etcdserverpb.LeaseGrantResponse", false, Right::keys, &Opening::unary<&LeaseCalls::grant>},
    Method{"/etcdserverpb.Lease/LeaseRevoke", "/lease/revoke", "etcdserverpb.LeaseRevokeRequest",
           "etcdserverpb.LeaseRevokeResponse", false, Right::token, &Opening::unary<&LeaseCalls::revoke>},
    Method{"/etcdserverpb.Lease/LeaseKeepAlive", "/lease/keepalive", "etcdserverpb.LeaseKeepAliveRequest",
           "etcdserverpb.LeaseKeepAliveResponse", true, Right::keys, &Opening::keep_alive},
    Method{"/etcdserverpb.Lease/LeaseTimeToLive", "/lease/timetolive", "etcdserverpb.LeaseTimeToLiveRequest",
           "etcdserverpb.LeaseTimeToLiveResponse", false, Right::keys,
           &Opening::unary<&LeaseCalls::time_to_live>},
    Method{"/etcdserverpb.Lease/LeaseLeases", "/lease/leases", "etcdserverpb.LeaseLeasesRequest",
           "etcdserverpb.LeaseLeasesResponse", false, Right::keys, &Opening::unary<&LeaseCalls::leases>},
    Method{"/v3lockpb.Lock/Lock", "/lock/lock", "v3lockpb.LockRequest", "v3lockpb.LockResponse", false,
           Right::keys, &Opening::unary<&LockCalls::lock>},
    Method{"/v3lockpb.Lock/Unlock", "/lock/unlock", "v3lockpb.UnlockRequest", "v3lockpb.UnlockResponse",
           false, Right::keys, &Opening::unary<&LockCalls::unlock>},
    Method{"/v3electionpb.Election/Campaign", "/election/campaign", "v3electionpb.CampaignRequest",
           "v3electionpb.CampaignResponse", false, Right::keys, &Opening::unary<&LockCalls::campaign>},
    Method{"/v3electionpb.Election/Proclaim", "/election/proclaim", "v3electionpb.ProclaimRequest",
           "v3electionpb.ProclaimResponse", false, Right::keys, &Opening::unary<&LockCalls::proclaim>},
    Method{"/v3electionpb.Election/Leader", "/election/leader", "v3electionpb.LeaderRequest",
           "v3electionpb.LeaderResponse", false, Right::keys, &Opening::unary<&LockCalls::leader>},
    Method{"/v3electionpb.Election/Resign", "/election/resign", "v3electionpb.ResignRequest",
           "v3electionpb.ResignResponse", false, Right::keys, &Opening::unary<&LockCalls::resign>},
    Method{"/v3electionpb.Election/Observe", "/election/observe", "v3electionpb.LeaderRequest",
           "v3electionpb.LeaderResponse", true, Right::keys, &Opening::observe},
    Method{"/etcdserverpb.Cluster/MemberList", "/cluster/member/list", "etcdserverpb.MemberListRequest",
           "etcdserverpb.MemberListResponse", false, Right::none,
           &Opening::unary<&ClusterCalls::member_list>},
    Method{"/etcdserverpb.Maintenance/Status", "/maintenance/status", "etcdserverpb.StatusRequest",
           "etcdserverpb.StatusResponse", false, Right::token, &Opening::unary<&ClusterCalls::status>},
    Method{"/etcdserverpb.Maintenance/Alarm", "/maintenance/alarm", "etcdserverpb.AlarmRequest",
           "etcdserverpb.AlarmResponse", false, Right::token, &Opening::unary<&ClusterCalls::alarm>},
    Method{"/etcdserverpb.Maintenance/Defragment", "/maintenance/defragment",
           "etcdserverpb.DefragmentRequest", "etcdserverpb.DefragmentResponse", false, Right::token,
           &Opening::unary<&ClusterCalls::defragment>},
    Method{"/etcdserverpb.Maintenance/Hash", "", "", "", false, Right::token,
           &Opening::unary<&ClusterCalls::hash>},
    Method{"/etcdserverpb.Maintenance/HashKV", "/maintenance/hash", "etcdserverpb.HashKVRequest",
           "etcdserverpb.HashKVResponse", false, Right::token, &Opening::unary<&ClusterCalls::hash_kv>},
    Method{"/etcdserverpb.Maintenance/MoveLeader", "/maintenance/transfer-leadership",
           "etcdserverpb.MoveLeaderRequest", "etcdserverpb.MoveLeaderResponse", false, Right::operate,
           &Opening::unary<&ClusterCalls::move_leader>},
    Method{"/etcdserverpb.Auth/AuthStatus", "/auth/status", "etcdserverpb.AuthStatusRequest",
           "etcdserverpb.AuthStatusResponse", false, Right::none,
           &Opening::unary<&ClusterCalls::auth_status>},
    Method{"/etcdserverpb.Auth/Authenticate", "/auth/authenticate", "etcdserverpb.AuthenticateRequest",
           "etcdserverpb.AuthenticateResponse", false, Right::none,
           &Opening::unary<&ClusterCalls::authenticate>},
    Method{"/grpc.health.v1.Health/Check", "", "", "", false, Right::none,
           &Opening::unary<&HealthCalls::check>},
    Method{"/grpc.health.v1.Health/Watch", "", "", "", true, Right::none, &Opening::watch_health},
};

}  // namespace

std::span<const Service::Method> Service::methods() { return all_methods; }

Service::Service(service::Service& node, asio::any_io_executor executor, const Options& options)
    : node_(node),
      executor_(std::move(executor)),
      permission_(node, options.keyring),
      headers_(node),
      alarm_(options.store_bytes_max),
      answers_(node, headers_, alarm_),
      watches_{node, headers_},
      calls_{KvCalls(node, answers_), LeaseCalls(node, answers_),
             LockCalls(node, executor_, headers_, answers_),
             ClusterCalls(node, headers_, answers_, permission_, alarm_), HealthCalls(node)} {
  // A name is the path without the package: KV/Txn.
  for (const Method& method : all_methods)
    names_.emplace_back(method.path.substr(method.path.rfind('.') + 1));
}

// A message is also taken back when the node is being destroyed. What is posted then never runs.
void Service::take_back(std::string message) {
  auto work = [text = std::move(message)]() mutable { return std::exchange(text, {}).size(); };
  asio::post(executor_, [&node = node_, work = std::move(work)]() mutable {
    node.workers().put_aside(std::move(work), [](std::size_t) {});
  });
}

std::unique_ptr<grpc::Handler> Service::open(grpc::Call& call) {
  const grpc::Request& request = call.request();
  const auto method = std::ranges::find(all_methods, request.path, &Method::path);
  if (method == all_methods.end()) {
    const auto other = std::ranges::find(elsewhere, request.path, &Elsewhere::path);
    if (other != elsewhere.end())
      call.finish({Code::unimplemented, "etcdserver: not supported: " + std::string(other->advice)});
    return nullptr;
  }
  const StepName name = names_[static_cast<std::size_t>(method - all_methods.begin())];
  name.begin();
  if (auto identity = permission_.identify(call, method->right))
    return begin(call, *method, *std::move(identity));
  return std::make_unique<PendingCall>(call, permission_, [this, &call, method, name](Identity identity) {
    name.begin();
    return begin(call, *method, std::move(identity));
  });
}

std::unique_ptr<grpc::Handler> Service::begin(grpc::Call& call, const Method& method, Identity identity) {
  const grpc::Request& request = call.request();
  const bool wants_leader = request.metadata.find("hasleader") == "true";
  const bool lacks_leader = wants_leader && node_.waits().contact() == service::Contact::no_leader;
  // Go's client gives a watch up after "no leader", and resumes it after any other UNAVAILABLE.
  const KnownError not_ready = method.is_stream && !lacks_leader ? errors::leader_changed : errors::no_leader;
  // Go's client repeats Lock and Campaign only after "invalid auth token", and repeating those two is harmless.
  const bool is_queued = waits_for_lock(method) && !method.is_stream;
  auto grant =
      permission_.judge(call, std::move(identity),
                        {method.right, not_ready, is_queued ? errors::invalid_token : errors::jwt_expired});
  // A closed node does not look at who makes a call that needs no right.
  if (grant && (permission_.is_open() || method.right != Right::none)) call.begin_span();
  const bool needs_store = !request.path.starts_with(health_service);
  if (!grant) {
    call.finish(std::move(grant.error()));
  } else if (needs_store && (node_.store() == nullptr || lacks_leader)) {
    call.finish(not_ready);
  } else {
    auto handler = method.open(*this, call, *std::move(grant));
    const bool needs_cluster = (wants_leader && method.is_stream) || waits_for_lock(method);
    if (!needs_cluster) return handler;
    return std::make_unique<WithLeader>(call, std::move(handler), node_.waits());
  }
  return nullptr;
}

}  // namespace bellwether::etcd
