// api/catalog/registry.hpp: changes the catalogue for clients of this member and for its own checks. Each change reads the store,
// decides, and writes on condition that nothing it looked at has changed; otherwise it begins anew. The client's grant is
// checked against what that read has found (change_rules.hpp). The keys and sessions that follow from the change are the node's own work.
// Errors:  an ErrorAnswer, as those of the store.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <expected>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/catalog/catalog.hpp"
#include "api/catalog/edit.hpp"
#include "api/catalog/unwritten_outputs.hpp"
#include "service/service.hpp"
#include "service/store_service.hpp"
#include "service/token_audit.hpp"

namespace bellwether::catalog {

struct Host;
struct HostState;

// Returns a new session that can hold the report of a TTL check (SV4).
Session session_of_check(std::uint64_t ttl_ms, NodeId self);

class Registry {
 public:
  static constexpr std::size_t services_max = 10'000;
  static constexpr std::size_t external_nodes_max = 10'000;
  static constexpr std::size_t checks_max = 16;  // of one service

  // A check with what the client says about its health, if anything.
  struct NewCheck {
    Check check;
    std::optional<Finding> finding = {};
  };
  struct ExternalCheck {
    // The id is empty for a check of the node.
    std::string service_id;
    NewCheck check;
  };
  struct External {
    // This service has no name. It has the node's address and metadata.
    Service node;
    bool skips_node_update = false;
    std::optional<Service> service;
    std::vector<ExternalCheck> checks;
  };
  struct Definition {
    Service service;
    std::vector<NewCheck> checks;
  };
  // This says what a registration may replace if its id is registered already.
  struct Replaces {
    bool checks = false;
    // If false, the registration is refused while the instance at this member has another address or port.
    bool address = true;
  };
  // This map has the ids of services, each with the ids of some of its checks.
  using CheckIds = std::map<std::string, std::vector<std::string>>;
  // Gets false if there is no such service or check.
  using Done = std::function<void(const std::expected<bool, ErrorAnswer>&)>;
  // Gets the fingerprint of a living host (hosts.hpp), or nullopt if the host is unknown or critical.
  using OnFingerprint = std::function<void(const std::expected<std::optional<std::uint64_t>, ErrorAnswer>&)>;
  // Has nullopt if what should be changed is not there.
  using Planned = std::expected<std::optional<Change>, ErrorAnswer>;

  // `service` outlives the registry, and its store is there when a function is called.
  explicit Registry(service::Service& service) : service_(service) {}

  // Adds the service with these checks, or replaces the one with this id. A check that it had already keeps its health, and one
  // that is not named again stays, unless `replaces.checks`. An instance at another member moves here if it belongs to the same
  // program (origin.hpp). `size` is that of the service with these checks, and `client` is the caller's IP address.
  void add(Service service, std::vector<NewCheck> checks, Replaces replaces, Cost size,
           std::string_view client, const service::Actor& actor, Done done);
  // This and the next calls mean the instance at this member, or else the only one in the cluster. But a member that had such an
  // instance itself leaves that of another one alone, unless `is_forced` or the same client has registered it (SV9).
  void remove(std::string service_id, bool is_forced, std::string_view client, const service::Actor& actor,
              Done done);
  // Replaces what an agent's files have defined with `wanted`, in one transaction. `former` says what that is
  // where the source is unknown. A check that stays keeps its health, and so does one that a client has
  // added. A definition without a name only adds checks: to the host if its id is empty, and else to that
  // service if a program has registered it. The caller ensures that no two checks have the same id.
  void redefine(std::vector<Definition> wanted, CheckIds former, Cost size, Done done);
  void remove_at(const Place& place, Done done);
  // Moves the instance of a removed member to one of `members` that has received its registration, too (SV9).
  void hand_over(const Place& place, std::set<NodeId> members, Done done);
  // Adds a check to a service, or to this member if the id is empty. The check has the caller's address.
  void add_check(std::string service_id, NewCheck check, Cost size, const service::Actor& actor, Done done);
  void remove_check(const std::string& check_id, std::string_view client, const service::Actor& actor,
                    Done done);
  // Removes a check of this member itself, and never that of another member.
  void remove_own_check(const std::string& check_id, const service::Actor& actor, Done done);
  // A client says how a TTL check goes. That renews the check's session, and writes only what is news.
  void report(const std::string& check_id, Finding finding, std::string_view client,
              const service::Actor& actor, Done done);
  // A member has looked. Gets false if the check was changed or removed meanwhile.
  void note(const Place& place, std::shared_ptr<const Check> check, Finding finding, Done done);

  // Adds or updates an external node with what the registration names, and keeps the rest (SV7).
  void add_external(External external, Cost size, const service::Actor& actor, Done done);
  void remove_external_service(NodeId node, const std::string& id, const service::Actor& actor, Done done);
  void remove_external_check(NodeId node, const std::string& id, const service::Actor& actor, Done done);
  void remove_external_node(NodeId node, const service::Actor& actor, Done done);

  // These four serve the agent of a host (AG9), and are defined in host_registry.cpp. An empty address
  // matches any agent. `size` is that of the state.
  // Makes the catalog equal to the state, and then lets the host's check pass.
  void announce_host(HostState state, Cost size, const service::Actor& actor, OnFingerprint done);
  void renew_host(const std::string& name, const std::string& address, const service::GrantPtr& grant,
                  OnFingerprint done);
  void remove_host(const std::string& name, const std::string& address, const service::Actor& actor,
                   Done done);
  // Ends the sessions that have the host's check and no TTL, because the machine has rebooted (AG15).
  void end_sessions_of_host(const std::string& name, const std::string& address,
                            const service::GrantPtr& grant, Done done);

  const UnwrittenOutputs& unwritten_outputs() const { return unwritten_outputs_; }

 private:
  using Places = std::function<std::vector<Place>(const state::Store&)>;
  // The permission `host` covers the services of its hosts, and is checked before a task begins.
  enum class Permission : std::uint8_t { services, host };
  // These functions may run on any thread.
  struct Task {
    service::Actor actor;
    // Returns the few places that the change is about.
    Places places;
    // Gets the instances that are at these places.
    std::function<Planned(const state::Store&, std::vector<Instance> found)> plan;
    // The size of what the plan adds to them.
    Cost brought = {};
    // If this function returns true, a worker does the work, because even measuring the places would take too long.
    std::function<bool(const state::Store&)> has_many_places = {};
    Permission permission = Permission::services;
  };
  using OnSession = std::function<void(const std::expected<SessionId, ErrorAnswer>&)>;

  using OnHost = std::function<void(const std::optional<Host>&)>;

  // Calls `use` if the grant and the address allow a call about the host, and else `failed`.
  void look_up_host(const std::string& name, const std::string& address, const service::GrantPtr& grant,
                    Done failed, OnHost use);
  // Sets `fingerprint` to that of the store in which it has found the host equal to the instances.
  void store_host(std::vector<Instance> instances, const std::string& former_address, Cost size,
                  const service::Actor& actor, const std::shared_ptr<std::uint64_t>& fingerprint, Done done);
  void change_until_equal(const std::shared_ptr<const Task>& task, Done done, std::size_t steps_left);
  void revive_host(const Host& host, Done done);
  void end_bound_sessions(NodeId host, Done done);
  // Returns `done`, after a step that records the agent at this address as a rival if the name is refused to
  // it.
  Done noting_rival(const std::string& name, const std::string& address, Done done);
  void note_rival(NodeId host, const std::string& address);
  void change(Task task, Done done);
  void attempt(const std::shared_ptr<const Task>& task, Done done, int tries);
  // Opens the new sessions of the edit from the one at `opened` on, and then runs its transaction.
  void write_edit(const std::shared_ptr<const Edit>& edit, std::size_t opened,
                  service::StoreService::OnOutcome done);
  void remove_check_at(Places places, const std::string& check_id, const service::Actor& actor, Done done);
  void remove_node(NodeId node, const service::Actor& actor, Permission permission, Done done);
  Places place_of_service(std::string id, std::string_view client, bool is_forced = false) const;
  Places place_of_check(std::string id, std::string_view client) const;
  static Places just(Place place);
  // Returns `done`, with a report in front if this is a TTL check for which the client has named a status. A check that was there
  // before gets its status by that report.
  Done after_first_report(const NewCheck& check, Done done);
  // Renews the session, or opens another one if there is none any more.
  void keep_session(const SessionId& session, std::uint64_t ttl_ms, OnSession done);
  void write_state(const Place& place, std::shared_ptr<const Check> check, CheckState state, Done done);
  NodeId self() const;

  static constexpr int tries_max = 8;

  service::Service& service_;
  UnwrittenOutputs unwritten_outputs_;
};

}  // namespace bellwether::catalog
