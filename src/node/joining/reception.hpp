// node/joining/reception.hpp: answers packets while the node is not a member yet. A hello has to wait, since the leader dials
// a new member before the answer to the join has told the node that it is one. Requests are refused and may be repeated later.
// Threads: the I/O thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "access/keyring.hpp"
#include "node/report/metrics.hpp"
#include "service/audit_trail.hpp"
#include "transport/connection.hpp"

namespace bellwether::node {

class Reception : public transport::PacketHandler {
 public:
  using ConnectionPtr = std::shared_ptr<transport::Connection>;

  Reception(Metrics& metrics, service::AuditTrail& audit_trail)
      : metrics_(metrics), audit_trail_(audit_trail) {}

  void close_to_strangers(std::shared_ptr<const access::Keyring> keyring) { keyring_ = std::move(keyring); }

  void admit_no_node() { admits_nodes_ = false; }
  void joins_as(std::string token, std::string address) {
    own_token_ = std::move(token);
    own_address_ = std::move(address);
  }
  // From now on a node that asks to join through this one is told to wait, since this node may soon start a cluster.
  void may_start_cluster(bool may = true) { may_start_cluster_ = may; }
  // While this is on, the refusal of a status request names this node, which may soon resume as a cluster of its own.
  void announce_deciding(bool is_deciding) { is_deciding_ = is_deciding; }
  // Returns the last hello of a cluster that takes this node for one of its members.
  const std::optional<Hello>& last_hello() const { return last_hello_; }
  // Gives the member everything from now on, beginning with the hellos that wait.
  void hand_over_to(transport::PacketHandler& member);

  void on_packet(const ConnectionPtr& connection, std::uint64_t slot, Packet&& packet) override;
  void on_batch_end() override;
  void on_closed(const ConnectionPtr& connection) override;
  void on_locked_out(const std::string& client) override;
  void on_missing_name(const std::string& name) override;
  void on_refused(ErrorCode reason) override { metrics_.on_refused(Metrics::Protocol::packets, reason); }

 private:
  struct Waiting {
    ConnectionPtr connection;
    std::uint64_t slot;
    Packet hello;
  };
  bool may_be_revoked(const transport::Standing& standing) const {
    return keyring_ && standing.grant && !keyring_->knows_revoked();
  }
  ErrorAnswer refusal_of(const Packet& packet) const;

  Metrics& metrics_;
  service::AuditTrail& audit_trail_;
  std::shared_ptr<const access::Keyring> keyring_;  // null: nobody needs a token
  std::string own_token_;
  std::string own_address_;
  bool admits_nodes_ = true;
  bool may_start_cluster_ = false;
  bool is_deciding_ = false;
  transport::PacketHandler* member_ = nullptr;
  std::vector<Waiting> waiting_;
  std::optional<Hello> last_hello_;
};

}  // namespace bellwether::node
