// agent/announcer.hpp: keeps the cluster's catalog equal to the host's, and the host alive there
// (docs/internals/agent.md, AG9). One call is in flight at a time.
// Threads: the I/O thread.
#pragma once

#include <asio/any_io_executor.hpp>
#include <asio/awaitable.hpp>
#include <chrono>
#include <optional>
#include <string>
#include <vector>

#include "agent/cluster.hpp"
#include "agent/local_store.hpp"
#include "agent/options.hpp"
#include "client/cancellation.hpp"
#include "service/service.hpp"

namespace bellwether::agent {

// Returns the body of PUT /v1/hosts/NAME. The outputs of checks are cut as far as its limit demands.
std::string announcement_of(const std::string& address, std::vector<catalog::Instance> instances);

class Announcer {
 public:
  // The arguments outlive the executor's work.
  Announcer(const Options& options, LocalStore& store, Cluster& cluster);

  // Runs until stop() is called, and then removes the host from the catalog if it has to.
  asio::awaitable<void> run();
  void stop(bool leaves);
  // Waits until the cluster has the present state, but no longer than `within`, and not at all while calls fail.
  asio::awaitable<void> until_announced(std::chrono::milliseconds within);
  service::Service::Check readiness() const;

 private:
  using Clock = std::chrono::steady_clock;
  using Outcome = client::HttpClient::Outcome;
  struct Problem {
    // /readyz shows this word.
    std::string reason;
    std::string what;
  };

  bool is_due_to_announce() const;
  asio::awaitable<void> announce();
  asio::awaitable<void> renew();
  asio::awaitable<void> leave();
  asio::awaitable<bool> find_address();
  asio::awaitable<std::string> encode_host();
  asio::awaitable<Outcome> call_host(std::string method, std::string body);
  // Returns false if the outcome is no member's acceptance.
  bool accept(const Outcome& outcome);
  void report(const Outcome& outcome);

  const Options& options_;
  LocalStore& store_;
  Cluster& cluster_;
  std::string address_;
  // This text names the cluster, and the state of the host's records in it at the last call.
  std::string fingerprint_;
  std::vector<std::string> voters_;
  // This is the store's version that the cluster has, unless that is in doubt.
  std::optional<Revision> announced_;
  Clock::time_point next_announcement_;
  std::optional<Problem> problem_;
  // Each of these two is cancelled and replaced to wake those who wait for it.
  client::Cancellation changed_;
  client::Cancellation progressed_;
  bool is_stopping_ = false;
  bool leaves_ = false;
};

}  // namespace bellwether::agent
