// node/dispatcher.hpp: what the node does with each packet that arrives: members' messages and clients'
// requests go to the core, its answers go back to whoever asked, in words that a person understands.
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>

#include "base/lifetime.hpp"
#include "node/engine/engine.hpp"
#include "node/links/inbound.hpp"
#include "node/member_service.hpp"
#include "node/report/floor.hpp"
#include "node/report/metrics.hpp"
#include "transport/connection.hpp"

namespace bellwether::node {

class Dispatcher : public transport::PacketHandler {
 public:
  struct Events {                                // of members' accepted connections
    std::function<void(const Hello&)> on_hello;  // once it is let in
    std::function<void(NodeId)> on_silent;       // the last connection of that member is gone
    std::function<void(const Hello&, bool is_authenticated)> on_hello_of_other_cluster;
    std::function<void(const Accept&)> on_accept;
    std::function<void(NodeId, const HeartbeatRequest&)> on_heartbeat;
    std::function<PurgeAnswer(Index)> purge_files;
  };

  Dispatcher(asio::io_context& io, OwnName own, Engine& engine, MemberService& service, Inbound& inbound,
             Metrics& metrics, Events events);

  void on_packet(const std::shared_ptr<transport::Connection>& connection, std::uint64_t slot,
                 Packet&& packet) override;
  void on_batch_end() override;
  void on_closed(const std::shared_ptr<transport::Connection>& connection) override;

  void on_answer(const Asker& asker, const replication::Answer& given);  // from the core

 private:
  void take(const Asker& asker, Hello hello);
  void take(const Asker& asker, Message message);
  void take(Asker asker, AppendRequest&& request);
  void take(Asker asker, const RunRequest& request);
  void take(const Asker& asker, const ChangeLogRequest& request);
  void take(const Asker& asker, const AbortTransactionRequest& request);
  void take(const Asker& asker, RenewRequest request);
  void take(const Asker& asker, const RegisterRequest& request);
  void take(const Asker& asker, Join join);
  void take(const Asker& asker, const RemoveRequest& request);
  void take(const Asker& asker, const MoveLeaderRequest& request);
  void take(const Asker& asker, const RevokeRequest& request);
  void take(const Asker& asker, const TailRequest& request);
  void take(const Asker& asker, const ReadRequest& request);
  void take(const Asker& asker, const BackupRequest& request);
  void take(const Asker& asker, const SnapshotRequest& request);
  void take(const Asker& asker, const PurgeRequest& request);
  void take(const Asker& asker, const VerifyBucketRequest& request);
  void take(const Asker& asker, JobsRequest request);
  void take(const Asker& asker, const LeaderRequest& request);
  void take(const Asker& asker, const StatusRequest& request);
  void take(const Asker& asker, const MembersRequest& request);
  void take(const Asker& asker, const ArticlePacket& packet);
  template <typename AnswerPacket>
  void take(const Asker& asker, const AnswerPacket& packet);  // an answer is no request

  void refuse_below_floor(const Asker& asker, const std::string& address, ErrorAnswer why);
  // This function gets the response to a request, and writes its audit line.
  using Audit = std::function<void(const Packet&)>;
  Asker auditing(const Asker& asker, bool is_due, Audit audit);
  Audit creation_audit(const Asker& asker, const std::string& topic);
  Audit key_audit(const Asker& asker, const command::Command& command);
  void append_in_turn(Asker asker, AppendRequest&& request);
  const access::Grant* grant_to_limit(const Asker& asker) const;
  bool may_begin_caller();
  Joined joined_as(NodeId id) const;

  asio::io_context& io_;
  OwnName own_;
  Engine& engine_;
  std::optional<Engine::Step> batch_;  // of the packets that one read brought
  MemberService& service_;
  Inbound& inbound_;
  Metrics& metrics_;
  Events events_;
  // So many callers of tokens have begun in the second from this time on.
  std::chrono::steady_clock::time_point callers_counted_since_;
  std::size_t callers_begun_ = 0;
  RefusedPrograms refused_programs_;
  Lifetime lifetime_;
};

}  // namespace bellwether::node
