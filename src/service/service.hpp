// service/service.hpp: what the node offers to the front ends in api/. They see only this interface and those that it
// returns, and the node knows none of them. A function that takes a client's grant checks it by service/rights.hpp.
// Errors:  an ErrorAnswer, where a Packet is the answer.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/lifetime.hpp"
#include "protocol/error_code.hpp"
#include "protocol/packets.hpp"
#include "service/client_addresses.hpp"
#include "service/forwarded_writes.hpp"
#include "service/problems.hpp"
#include "service/reply.hpp"
#include "service/rights.hpp"
#include "service/sync_state.hpp"
#include "service/waits.hpp"
#include "service/work_service.hpp"

namespace bellwether::service {

class AuditTrail;
class GroupMembers;
class JobQueues;
class TopicService;
using LogService = TopicService;
class StoreService;

// Returns the error for a request that needs a member, at a node that is still joining.
ErrorAnswer not_joined_yet();

class Service {
 public:
  struct Check {  // one part of whether this node is ready
    std::string name;
    bool passed = false;
    std::string reason;  // one word, where it did not pass: no-leader
    std::string what;    // for a person
  };

  // Who led as this node saw it, from then on: a change of the leader or of the ballot.
  struct Sighting {
    std::uint64_t time_ms = 0;         // since 1970, by this node's clock
    std::optional<LeaderInfo> leader;  // none: it knew of none
    Ballot ballot;                     // the greatest leader's ballot that it knew
  };

  // A token with which somebody has logged in here within the last hour.
  struct TokenInUse {
    std::string name;
    std::string secret;    // the mark of the secret that it was made with
    std::string last_day;  // UTC, as 2027-06-30; empty: it has no end
    std::string rights;    // as Grant::rights()
    bool is_revoked = false;
    std::string email = {};
  };

  using OnAnswered = std::function<void(const Packet&)>;  // what was asked for, or an ErrorAnswer

  virtual ~Service() = default;

  virtual Packet status() = 0;   // StatusAnswer
  virtual Packet members() = 0;  // MembersAnswer
  virtual Packet leader() = 0;   // LeaderAnswer
  virtual std::vector<Sighting>
  elections() = 0;  // since it became a member in this process, oldest first; bounded
  virtual std::vector<TokenInUse> tokens() { return {}; }  // none at an open node
  virtual std::vector<Check> readiness() = 0;
  virtual SyncState sync_state() const { return SyncState::in_sync; }
  virtual Waits& waits() { return waits_; }
  virtual ForwardedWrites& forwarded_writes() { return forwarded_writes_; }
  virtual Vitals vitals() { return {}; }
  // Returns the name that Consul's clients know this cluster by, in lower case.
  virtual std::string datacenter() const { return "dc1"; }

  // By default every client is shown the advertised addresses.
  virtual ShownAddresses addresses_for(const ClientOrigin& /*client*/) { return {}; }
  // Kafka's clients do not say what they have dialled, so a node with --dev learns it from requests for /readyz.
  virtual void on_readiness_probe(const ClientOrigin& /*client*/) {}
  // Returns what the last such request from this IP address has dialled, or an empty string.
  virtual std::string mapped_address(const std::string& /*ip*/) const { return {}; }
  // Whether that is the host of a member, or another name of this node; whatever the case of its letters.
  virtual bool is_known_as(std::string_view host) = 0;
  virtual std::string metrics() { return {}; }  // Prometheus' text format, version 0.0.4
  // The metrics by log and by reader, which follow those of metrics(). There may be thousands, so `text` has copies of all that
  // it needs, and may run on a worker (CA1). It names only the logs that the grant may use (LG8), and is empty at a
  // node that is no member yet.
  struct LogMetrics {
    Cost cost;
    std::function<std::string()> text;
  };
  virtual LogMetrics log_metrics(const GrantPtr&) { return {}; }
  enum class Speaker { http, syslog };
  // Counts a request that was refused.
  virtual void on_refused(Speaker, ErrorCode) {}
  // To count a call by gRPC that has ended: "etcdserverpb.KV/Put", "OK".
  virtual void on_grpc_call(std::string_view /*method*/, std::string_view /*code*/) {}
  // Counts a call of Kafka's that has ended: "Produce", "NONE". Both names come from fixed lists, and never from a client. An
  // answer with several errors counts under its first one.
  virtual void on_kafka_call(std::string_view /*call*/, std::string_view /*error*/) {}
  // Counts a connection in Kafka's protocol, once when it begins and once when it ends.
  virtual void on_kafka_connection(bool /*has_begun*/) {}
  // Writes a line for the operator into the node's log.
  virtual void warn(const std::string& /*text*/) {}
  // Writes a line of service/audit.hpp into the node's log.
  virtual void audit(const std::string& /*line*/) {}
  // Returns what bounds the lines about keys, services and refusals, or null if this node writes none.
  AuditTrail* audit_trail() const { return audit_trail_; }
  void set_audit_trail(AuditTrail* trail) { audit_trail_ = trail; }
  // Calls `done` with Done once this node knows whose tokens were revoked while it was away, or with an ErrorAnswer.
  virtual void learn_revoked(OnAnswered done) { done(Done{}); }
  // Hands the leadership from this member to another one.
  void move_leader(NodeId member, const GrantPtr& grant, OnAnswered done);  // Done
  // Has the leader carry out a call of an HTTP worker. Destroying the handle cancels the call.
  [[nodiscard]] Subscription call_jobs(JobsRequest request, const GrantPtr& grant, OnReply<JobsAnswer> done);
  // A node that is no member yet has no heartbeats to answer, and does all work at once.
  virtual WorkService& workers() { return at_once_; }
  // These two return null while this node is no member.
  virtual StoreService* store() { return nullptr; }
  virtual LogService* logs() { return nullptr; }
  // Calls `joined` when this node is a member, at once if it is one. Letting go of what is returned takes it back.
  [[nodiscard]] virtual Subscription when_member(std::function<void()> joined) {
    joined();
    return nullptr;
  }
  // The Kafka front end offers what it knows of consumers to the other front ends. Without it the result is null.
  void offer_group_members(std::weak_ptr<GroupMembers> members) { group_members_ = std::move(members); }
  std::shared_ptr<GroupMembers> group_members() const { return group_members_.lock(); }
  void offer_job_queues(std::weak_ptr<JobQueues> queues) { job_queues_ = std::move(queues); }
  std::shared_ptr<JobQueues> job_queues() const { return job_queues_.lock(); }
  void offer_problems(std::weak_ptr<ProblemList> problems) { problems_ = std::move(problems); }
  std::shared_ptr<ProblemList> problems() const { return problems_.lock(); }

 protected:
  // These functions run after the permission check. Front ends cannot call them, so none can skip the check.
  virtual void move_leader(NodeId, OnAnswered done) { done(ErrorAnswer{}); }
  virtual Subscription call_jobs(JobsRequest request, OnReply<JobsAnswer> done);

 private:
  std::optional<ErrorAnswer> refuse_jobs(const JobsRequest& request, const GrantPtr& grant);

  WorkService at_once_;
  AuditTrail* audit_trail_ = nullptr;
  Waits waits_;
  ForwardedWrites forwarded_writes_;
  std::weak_ptr<GroupMembers> group_members_;
  std::weak_ptr<JobQueues> job_queues_;
  std::weak_ptr<ProblemList> problems_;
};

}  // namespace bellwether::service
