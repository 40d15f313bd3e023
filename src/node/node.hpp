// node/node.hpp: one running member: the wiring of core, disk, peers, clients, printer and notices. It
// takes no decision of the protocol.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "node/copy_disposal.hpp"
#include "node/departure.hpp"
#include "node/dispatcher.hpp"
#include "node/engine/compactor.hpp"
#include "node/engine/engine.hpp"
#include "node/engine/repairs.hpp"
#include "node/joining/address_claims.hpp"
#include "node/joining/member_search.hpp"
#include "node/joining/other_clusters.hpp"
#include "node/joining/recovered_elsewhere.hpp"
#include "node/links/address_book.hpp"
#include "node/links/id_conflict.hpp"
#include "node/links/inbound.hpp"
#include "node/links/member_names.hpp"
#include "node/links/peers.hpp"
#include "node/links/remembered_levels.hpp"
#include "node/links/uplink.hpp"
#include "node/member_service.hpp"
#include "node/member_states.hpp"
#include "node/options/options.hpp"
#include "node/reading/printer.hpp"
#include "node/reading/tails.hpp"
#include "node/report/catch_up.hpp"
#include "node/report/clock_watch.hpp"
#include "node/report/link_watch.hpp"
#include "node/report/metrics.hpp"
#include "node/report/notices.hpp"
#include "node/report/security_watch.hpp"
#include "node/rivals_file.hpp"
#include "node/setup_watch.hpp"
#include "storage/directory/data_directory.hpp"
#include "storage/log_store.hpp"

namespace bellwether::node {

class Node {
 public:
  struct Events {
    std::function<void(int status)> on_exit;  // the program's exit status; once
    // The node has never had a leader that it can follow, and has found one below the floor (KV17).
    std::function<void(const std::string& why)> on_leader_below_floor;
    std::function<void()> on_revoked;  // the keyring refuses other names than before
    // With either of these two events the node has stopped serving, and start_table.hpp decides what follows.
    std::function<void(std::vector<Successor>, bool had_leader, Index last)> on_successors;
    std::function<void(const Result<void>& stored)> on_claimed;
    OtherLimits other_limits = {};
    // Stores the syslog that has arrived. If that takes time, it first calls `announce_stop`.
    std::function<asio::awaitable<void>(std::function<void()> announce_stop)> drain_syslog;
  };

  Node(asio::io_context& io, const Options& options, storage::DataDirectory& directory,
       storage::Identity identity, storage::LogStore& store, const replication::StableState& stable,
       Metrics& metrics, const SecurityWatch& door, Events events);

  transport::PacketHandler& packets() { return dispatcher_; }
  service::Service& service() { return service_; }
  void on_durable(RecordNumber upto) { engine_.on_durable(upto); }
  void on_damage(const storage::Damage& damage);
  void depart(Departure::Way way);
  // It learned so before it saw a leader: whoever is removed while it runs is wanted gone.
  bool was_removed_while_away() const { return removed_ && !departure_ && !had_leader_; }
  // It stops because a majority goes on without what this node has (consensus.md OC9), and --rejoin has it join anew.
  bool gives_up_its_log() const { return gives_up_its_log_; }
  // It was leaving when an earlier process ended, and hears now that the cluster had removed it: it can join again.
  bool had_left() const { return identity_.membership == storage::Membership::left && !departure_; }

 private:
  StatusSource status_source(const Options& options, const SecurityWatch& door) const;
  Engine::Events engine_events();
  Peers::Events peer_events();
  Dispatcher::Events dispatcher_events();
  AddressClaims::Events claim_events();
  OtherClusters::Events contact_events();

  void on_installed(const replication::Snapshot& snapshot);
  void on_decided(const replication::DecidedEntry& decided);
  void on_step();
  void tell_metrics(metrics::Exposition& exposition);  // of a scrape
  void on_readable();
  void on_hello(const Hello& hello);
  void learn_levels(NodeId peer, const Hello& hello);
  void on_refused(NodeId peer, const ErrorAnswer& why);
  void on_answers(const std::vector<Inquiry::Finding>& findings);
  void look_for_successors(std::vector<Inquiry::Finding> findings);
  void follow_configuration();
  void begin_departure(Departure::Way way);
  void announce_stop();
  void on_departed(Departure::Result result);
  void on_removed();
  void on_other_history();
  void on_left_behind();
  void follow_successors();
  void give_up_cluster();
  void on_stolen_id(NodeId peer);
  void mark(storage::Membership membership);  // in the directory, with the members that there are now
  void write_membership(storage::Membership membership);
  bool is_sure_to_stay() const;  // whatever an earlier process had asked for

  asio::io_context& io_;
  storage::DataDirectory& directory_;
  storage::Identity identity_;
  OwnName own_;
  AddressBook addresses_;
  RememberedLevels levels_;
  Metrics& metrics_;
  Events events_;
  std::unique_ptr<Printer> printer_;  // none: quiet
  Notices notices_;
  SetupWatch setup_;
  Peers peers_;
  Inbound inbound_;
  Engine engine_;
  Repairs repairs_;
  Compactor compactor_;
  CopyDisposal copies_;
  CatchUp catch_up_;
  MemberStates member_states_;
  Uplink uplink_;
  MemberService service_;
  Dispatcher dispatcher_;
  std::shared_ptr<Departure> departure_;
  std::map<NodeId, std::string> refusals_;     // the last one of each peer, so that it is said once
  std::map<NodeId, std::string> people_call_;  // each member that was heard, by its own word
  LinkWatch link_watch_;
  RivalsFile rivals_;
  RecoveredElsewhere recovered_elsewhere_;
  const bool rejoins_;  // --rejoin
  const bool is_dev_;
  bool is_given_up_ = false;
  MemberSearch search_;
  OtherClusters other_clusters_;
  AddressClaims claims_;
  IdConflict id_conflict_;
  MemberNames names_;
  ClockWatch clocks_;
  bool removed_ = false;
  bool gives_up_its_log_ = false;
  bool is_outvoted_ = false;  // by members of another history
  bool had_leader_ = false;
  // The node is starting until it leads, or has a link to its leader.
  bool is_starting_ = true;
};

}  // namespace bellwether::node
