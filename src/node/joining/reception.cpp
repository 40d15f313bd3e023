#include "node/joining/reception.hpp"

#include <string>
#include <variant>

#include "base/printable.hpp"
#include "node/joining/other_clusters.hpp"
#include "node/report/log.hpp"
#include "node/report/packet_audit.hpp"
#include "node/report/refusals.hpp"
#include "service/rights.hpp"

namespace bellwether::node {
namespace {

// Returns a line for the log that names who asks a closed node to change the cluster. It is empty for any other packet.
std::string audited(const std::string& remote, const transport::Standing& standing, const Packet& packet) {
  std::string what;
  if (const auto* removal = std::get_if<RemoveRequest>(&packet)) {
    what = "the removal of node " + std::to_string(number(removal->member));
  } else if (const auto* move = std::get_if<MoveLeaderRequest>(&packet)) {
    what = "node " + std::to_string(number(move->member)) + " as the leader";
  } else if (std::holds_alternative<SnapshotRequest>(packet)) {
    what = "a checkpoint";
  } else if (const auto* purge = std::get_if<PurgeRequest>(&packet)) {
    what = purge->topics == 0 && purge->files == 0 ? "a purge" : "";
  } else if (std::holds_alternative<BackupRequest>(packet)) {
    what = "a backup";
  } else if (const auto* revocation = std::get_if<RevokeRequest>(&packet)) {
    what = (revocation->undo ? "the end of the revocation of " : "the revocation of ") +
           printable(revocation->name);
  }
  return what.empty() || !standing.grant ? std::string()
                                         : standing.grant->name() + " at " + remote + " asks for " + what;
}

}  // namespace

void Reception::hand_over_to(transport::PacketHandler& member) {
  member_ = &member;
  for (auto& [connection, slot, hello] : std::exchange(waiting_, {})) {
    member.on_packet(connection, slot, std::move(hello));
  }
  member.on_batch_end();
}

void Reception::on_packet(const ConnectionPtr& connection, std::uint64_t slot, Packet&& packet) {
  const transport::Standing& standing = connection->standing();
  if (auto why = service::refuse_packet(standing, packet)) {
    service::audit_refusal(&audit_trail_, actor_of(connection), "a request", why->message);
    return connection->answer(slot, Packet(*std::move(why)));
  }
  if (may_be_revoked(standing) && !service::is_for_every_token(packet)) {
    Packet why =
        refusal(ErrorCode::no_leader,
                "this node has just started, and does not know yet whose tokens were revoked meanwhile",
                "try again in a moment, or ask another member");
    return connection->answer(slot, why);
  }
  if (!admits_nodes_ && std::holds_alternative<Join>(packet)) {
    return connection->answer(
        slot, Packet(refusal(ErrorCode::refused, "that node runs with --dev, and admits no other node",
                             "stop it, or use another --clusterip")));
  }
  service::name_client(standing, packet);
  if (auto text = audited(connection->remote(), standing, packet); !text.empty()) log::info(text);
  if (member_ != nullptr) return member_->on_packet(connection, slot, std::move(packet));
  if (const auto* hello = std::get_if<Hello>(&packet)) {
    // A greeting does not say that its sender's cluster has a member at this address.
    if (!is_greeting(*hello)) last_hello_ = *hello;
    waiting_.push_back({connection, slot, std::move(packet)});
  } else {
    connection->answer(slot, Packet(refusal_of(packet)));
  }
}

void Reception::on_batch_end() {
  if (member_ != nullptr) member_->on_batch_end();
}

void Reception::on_closed(const ConnectionPtr& connection) {
  if (member_ != nullptr) return member_->on_closed(connection);
  std::erase_if(waiting_, [&](const Waiting& waiting) { return waiting.connection == connection; });
}

ErrorAnswer Reception::refusal_of(const Packet& packet) const {
  const auto* join = std::get_if<Join>(&packet);
  if (join == nullptr) {
    auto why = refusal(ErrorCode::no_leader, "this node has not joined a cluster yet", "try again soon");
    if (is_deciding_ && std::holds_alternative<StatusRequest>(packet)) why.leader = {nobody, own_address_};
    return why;
  }
  if (join->token == own_token_) return refusal(ErrorCode::wrong_node, "that is the joining node itself");
  if (may_start_cluster_) {
    auto why =
        refusal(ErrorCode::busy, "that node looks for a cluster itself, and starts one if it finds none");
    // The node with the lesser address starts the cluster. The answer names this node's own address, so that both nodes
    // compare the same two addresses, by whatever name they were dialled.
    why.leader = LeaderInfo{nobody, own_address_};
    return why;
  }
  return refusal(ErrorCode::not_a_member, "that node has not joined a cluster itself yet");
}

void Reception::on_locked_out(const std::string& client) {
  log::warn("refused " + client + "; bellwetherctl status counts further attempts");
}

void Reception::on_missing_name(const std::string& name) {
  log::warn("a client asks for the host " + name +
            ", which this node's certificate does not name, so that it may refuse the certificate; if this "
            "node goes by "
            "that name, --name " +
            name + " adds it");
}

}  // namespace bellwether::node
