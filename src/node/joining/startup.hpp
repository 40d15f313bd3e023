// node/joining/startup.hpp: takes a node from its opened directory to membership in a cluster. The class observes the directory
// and the network, and carries out what start_table.hpp decides.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "node/joining/inquiry.hpp"
#include "node/joining/join_plan.hpp"
#include "node/joining/joiner.hpp"
#include "node/joining/own_data.hpp"
#include "node/joining/reception.hpp"
#include "node/joining/refusal_messages.hpp"
#include "node/joining/start_table.hpp"
#include "node/joining/verdicts.hpp"

namespace bellwether::node {

class Startup {
 public:
  struct Events {
    // Startup is about to do work that may wait for the disk.
    std::function<void()> on_step;
    // The directory has a member's identity and log.
    std::function<void()> on_member;
    // A node with an empty directory has begun to look for a cluster.
    std::function<void()> on_newcomer;
    // The directory has changed, so the program has to open it again.
    std::function<void()> restart;
    std::function<void(const Obstacle&)> fail;
    // The node has ended its search after end_soon(), and is no member.
    std::function<void()> on_ended;
  };

  // `is_service` makes the advice name lines of a configuration file instead of flags.
  Startup(asio::io_context& io, Options& options, OwnData& data, Reception& reception, bool is_service,
          Events events);

  // Returns false if the directory alone forbids the start. The port need not be open yet.
  bool accepts_directory();
  // `listens_on` is the IP address of --bind.
  void begin(std::string listens_on);
  // Takes the successors for which a running node has stopped serving. `last` is the end of its log.
  void on_successors(std::vector<Successor> successors, bool had_leader, Index last);

  // Returns true if a join is in flight. One of the events then follows soon.
  bool end_soon();
  void stop() { is_stopped_ = true; }
  // Returns one line for the service manager.
  std::string standing() const { return joiner_ ? joiner_->standing() : "starts"; }

 private:
  using Findings = std::vector<Inquiry::Finding>;

  start_table::Flags flags() const;
  void act();
  void ask();
  void ask_again();
  void on_findings(Findings findings);
  void observe_as_member();
  void observe_as_joiner();
  void check_reach();

  void store(start_table::Verdict verdict);
  void record_claim();
  void greet_and_fail(const Obstacle& obstacle);
  void join(bool has_timeout);
  void on_joined(Joiner::Outcome outcome);
  void on_silence();
  void join_caller();
  void give_way_to(const Successor& other);
  std::string in_words(start_table::Advice advice) const;
  std::string beside_foreign(start_table::Advice advice) const;
  std::string nobody_responded() const;
  bool did(const OwnData::Done& done) const;

  asio::io_context& io_;
  Options& options_;
  OwnData& data_;
  Reception& reception_;
  const bool is_service_;
  const Events events_;
  std::string listens_on_;

  start_table::Directory directory_ = start_table::Directory::empty;
  // These two members are empty unless the node is a member.
  RefusingMember own_;
  Verdicts verdicts_;
  start_table::Observation seen_;
  // The next five members hold the details of `seen_`.
  Findings findings_;
  Findings foreign_;
  std::optional<Successor> claimant_;
  std::vector<Successor> successors_;
  Joiner::Unreached unreached_;

  std::shared_ptr<Inquiry> inquiry_;
  JoinPlan plan_;
  std::shared_ptr<Joiner> joiner_;
  asio::steady_timer dialled_timer_;
  asio::steady_timer pause_timer_;
  std::optional<std::chrono::steady_clock::time_point> asks_until_;
  bool has_searched_twice_ = false;
  bool had_leader_ = false;
  bool is_ending_ = false;
  bool is_stopped_ = false;
};

}  // namespace bellwether::node
