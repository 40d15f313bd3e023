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
#include "agent/event.hpp"
#include "agent/host_problem.hpp"
#include "agent/local_store.hpp"
#include "agent/options.hpp"
#include "api/catalog/registry.hpp"
#include "service/service.hpp"

namespace bellwether::agent {

// Returns the body of PUT /v1/hosts/NAME. The outputs of checks are cut as far as its limit demands.
std::string announcement_of(const std::string& address, std::vector<catalog::Instance> instances);

// Removes the services that lack one of the checks that `required` lists for them.
void withhold_unchecked(std::vector<catalog::Instance>& instances,
                        const catalog::Registry::CheckIds& required);

class Announcer {
 public:
  // The arguments outlive the executor's work.
  Announcer(const Options& options, LocalStore& store, Cluster& cluster);

  // Runs until stop() is called, and then removes the host from the catalog if it has to.
  asio::awaitable<void> run();
  void stop(bool leaves);
  // Waits until the cluster has the present state, but no longer than `within`, and not at all while calls fail.
  asio::awaitable<void> until_announced(std::chrono::milliseconds within);
  // Waits until a session without a TTL may be opened at this host. Returns the obstacle if there still is
  // one (AG15).
  asio::awaitable<std::optional<HostProblem>> until_sessions_allowed(std::chrono::milliseconds within);
  // Returns an explanation if another machine has this host's name, and else an empty string.
  std::string why_name_is_taken() const;
  // A service is not announced while it lacks one of these checks (AG14).
  void require_checks(catalog::Registry::CheckIds checks);
  service::Service::Check readiness() const;

 private:
  using Clock = std::chrono::steady_clock;
  using Outcome = client::HttpClient::Outcome;

  bool is_due_to_announce() const;
  asio::awaitable<void> announce();
  asio::awaitable<void> renew();
  asio::awaitable<void> leave();
  asio::awaitable<bool> end_sessions_of_former_boot();
  asio::awaitable<void> remove_former_name();
  bool has_lost_address() const;
  bool has_regained_address() const;
  asio::awaitable<bool> find_address();
  asio::awaitable<std::string> encode_host();
  // `query` has further parameters, each after an ampersand.
  asio::awaitable<Outcome> call_about(const std::string& name, const std::string& address, std::string method,
                                      const std::string& query = {}, std::string body = {});
  // Announces the host, or renews it if the body is empty.
  asio::awaitable<Outcome> put_host(std::string body);
  // Returns false if the outcome is no member's acceptance.
  bool accept(const Outcome& outcome);
  void report(const Outcome& outcome);

  const Options& options_;
  LocalStore& store_;
  Cluster& cluster_;
  std::string address_;
  // A host that has fallen back to loopback returns to this address when the machine has it again.
  std::string lost_address_;
  // This text names the cluster, and the state of the host's records in it at the last call.
  std::string fingerprint_;
  std::vector<std::string> voters_;
  // This is the store's version that the cluster has, unless that is in doubt.
  std::optional<Revision> announced_;
  Clock::time_point next_announcement_;
  catalog::Registry::CheckIds required_checks_;
  // Until this time no other machine can have the name, because the cluster has accepted it from
  // `living_address_`.
  Clock::time_point name_held_until_;
  std::string living_address_;
  // The cluster has refused a name to this agent since then, and a host that it has left behind may be the
  // cause.
  std::optional<Clock::time_point> name_taken_since_;
  std::optional<Clock::time_point> former_name_taken_since_;
  std::optional<HostProblem> problem_;
  // Each of these two is set and replaced to wake those who wait for it.
  Event changed_;
  Event progressed_;
  bool is_stopping_ = false;
  bool leaves_ = false;
};

}  // namespace bellwether::agent
