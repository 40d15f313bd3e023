// node/joining/address_claims.hpp: finds out whether another cluster has a member at this node's address, and whether this node
// must give way to it (consensus.md F5). A hello alone proves nothing, since members also dial outdated IP addresses. So the
// sender's list of members decides.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <filesystem>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "node/joining/contact.hpp"
#include "node/joining/founding_note.hpp"
#include "node/joining/inquiry.hpp"
#include "node/options/options.hpp"
#include "state/tables.hpp"

namespace bellwether::node {

class AddressClaims {
 public:
  using Findings = std::vector<Inquiry::Finding>;
  struct Events {
    std::function<const state::Tables&()> tail_state;
    // The node has to stop serving at once. If the claim was stored, its next start decides what follows.
    std::function<void(const Result<void>& stored)> on_claimed;
    // The node keeps serving beside the other cluster.
    std::function<void(const Contact&, Encounter)> on_contact;
  };

  AddressClaims(asio::io_context& io, const Options& options, std::filesystem::path directory,
                std::string cluster, Events events);

  void on_hello_of_other_cluster(const Hello& hello, bool is_authenticated);

 private:
  void ask(const std::string& address, Inquiry::OnDone on_done);
  void examine(const Inquiry::Finding& caller, NodeId expected);
  void on_claim(const Inquiry::Finding& claimant);

  asio::io_context& io_;
  const Options& options_;
  const std::filesystem::path directory_;
  const std::string cluster_;
  const Events events_;
  const std::optional<FoundingNote> note_;
  // The log has warned of this cluster's claim.
  std::string warned_of_;
  // The hellos of that cluster are not examined before this time, unless the node may have to give way.
  std::chrono::steady_clock::time_point quiet_until_;
  bool is_asking_ = false;
};

}  // namespace bellwether::node
