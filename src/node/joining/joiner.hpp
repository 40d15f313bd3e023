// node/joining/joiner.hpp: a node without an identity asks to become a member. The joiner asks at all addresses of --clusterip
// at once, and follows each answer to the leader, until the cluster has decided the join (consensus.md G4). Every attempt
// carries the same token, so that all of them together make one member. The name of a service leads to every replica, this
// node among them. The joiner asks each replica, and an answer of one that is no member itself does not count.
// Errors:  no member answers in time, unless the node is to wait for as long as it takes; or a member refuses for good.
// Threads: the I/O thread.
#pragma once

#include <asio/awaitable.hpp>
#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <variant>
#include <vector>

#include "base/result.hpp"
#include "protocol/packets.hpp"

namespace bellwether::node {

class Joiner : public std::enable_shared_from_this<Joiner> {
 public:
  struct Unreached {
    // Each address with what happened there.
    std::string tried;
    // A node has answered, and could not show that it belongs to the cluster whose secret this node has.
    bool has_met_strangers = false;
  };
  struct Refused {
    std::string why;
  };
  // The leader runs a release that this node cannot join (KV17).
  struct LeaderBelowFloor {
    std::string why;
  };
  // The node was told to end while the cluster was deciding the join.
  struct Undecided {};
  using Outcome = std::variant<Joined, Unreached, Refused, LeaderBelowFloor, Undecided>;
  // Called once.
  using OnDone = std::function<void(Outcome)>;

  struct Search {
    std::vector<std::string> seeds;
    // The time for a first member to answer. Once a member has answered, the node waits for as long as the join takes.
    std::chrono::milliseconds timeout{3000};
    bool starts_cluster_otherwise = false;
    // Not empty if the node never gives up: then it names the members of which a person has to start one.
    std::string waits_for = {};
  };

  Joiner(asio::io_context& io, Join request, Search search, OnDone on_done);
  void start();
  // Ends the search because this node is to end. If the leader may have begun to decide the join, the joiner waits for the
  // outcome first, because only a member can leave the cluster again.
  void end_soon();
  // Returns what the node waits for, in one line for the service manager.
  std::string standing() const;

 private:
  struct Step {
    std::string target;
    std::chrono::milliseconds after{0};
  };

  using Way = asio::awaitable<void> (Joiner::*)(std::string address);
  void begin(Way way, const std::string& address);
  asio::awaitable<void> find_replicas(std::string seed);
  asio::awaitable<void> try_through(std::string seed);
  bool is_of_own_cluster(const StatusAnswer& status) const;
  Step on_member_below_floor(const std::string& seed, const std::string& target, const StatusAnswer& status);
  Step on_answer(const std::string& seed, const std::string& target, const Result<Packet>& answer);
  Step on_error(const std::string& seed, const std::string& target, const ErrorAnswer& error);
  Step wait_for(const std::string& seed, const ErrorAnswer& error);
  Step not_reached(const std::string& seed, const std::string& why);
  void wait_for_answers(std::chrono::milliseconds within);
  void on_silence();
  void wait_on();
  void give_up();
  std::vector<std::string> whom_it_asked() const;
  void finish(Outcome outcome);

  asio::io_context& io_;
  Join request_;
  const Search search_;
  OnDone on_done_;
  asio::steady_timer timer_;
  // The addresses behind each seed.
  std::map<std::string, std::vector<std::string>> replicas_;
  // The last error of each replica.
  std::map<std::string, std::string> failures_;
  // The reasons to wait that members gave. The log has each of them once.
  std::set<std::string> reasons_;
  // The newest of these reasons.
  std::string waiting_for_;
  // The members of other clusters that the log has named.
  std::set<std::string> foreign_;
  bool has_met_strangers_ = false;
  int retries_ = 0;
  bool reached_ = false;
  bool is_ending_ = false;
  // True once the leader may have begun to decide the join.
  bool may_be_member_ = false;
  // True if another node with a lesser address may start a cluster, too. This node then waits for one more timeout before it
  // starts its own.
  bool is_to_make_way_ = false;
  bool has_made_way_ = false;
  bool has_said_whom_ = false;
  bool done_ = false;
};

}  // namespace bellwether::node
