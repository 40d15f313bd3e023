#include "agent/announcer.hpp"

#include <algorithm>
#include <asio/io_context.hpp>
#include <asio/ip/address.hpp>
#include <asio/ip/udp.hpp>
#include <cerrno>
#include <memory>
#include <nlohmann/json.hpp>
#include <tuple>
#include <utility>

#include "api/catalog/hosts.hpp"
#include "api/consul/host_calls.hpp"
#include "api/consul/service_json.hpp"
#include "client/attempts.hpp"
#include "node/report/log.hpp"
#include "settings/address.hpp"
#include "transport/close_on_exec.hpp"
#include "transport/credential_problems.hpp"
#include "transport/reach.hpp"

namespace bellwether::agent {
namespace {

constexpr std::chrono::seconds renewed_every{3};
constexpr std::chrono::minutes announced_every{1};
constexpr std::chrono::seconds retried_after{1};

// A host is critical this long after its last renewal, because the leader adds a quarter to the TTL (SE6).
constexpr std::chrono::milliseconds host_lifetime{catalog::host_ttl_ms + catalog::host_ttl_ms / 4};
// The host that an agent has left behind at another address is critical after this time, even if there was an
// election.
constexpr auto left_behind_for = 2 * host_lifetime;
constexpr const char* only_sessions = "&sessions";

// With ip_nonlocal_bind, which hosts with a floating address often set, a socket can be bound to any address.
// But the kernel finds no route from one that the machine lacks. Connecting a UDP socket sends nothing.
bool has_route_from(const asio::ip::address& address) {
  asio::io_context io;
  asio::ip::udp::socket socket(io);
  constexpr std::uint16_t discard_port = 9;
  asio::error_code error =
      transport::open_close_on_exec(socket, asio::ip::udp::endpoint(address, 0).protocol());
  if (!error) socket.bind({address, 0}, error);
  if (!error) socket.connect({address, discard_port}, error);
  return error.value() != ENETUNREACH;
}

bool is_own_address(const std::string& text) {
  std::error_code invalid;
  const auto address = asio::ip::make_address(text, invalid);
  return !invalid && transport::is_of_this_machine(address) && has_route_from(address);
}

}  // namespace

std::string announcement_of(const std::string& address, std::vector<catalog::Instance> instances) {
  for (std::size_t bytes_max = catalog::Finding::output_bytes_max;; bytes_max /= 2) {
    for (catalog::Instance& instance : instances) {
      for (catalog::CheckState& state : instance.states)
        state.finding.output.resize(std::min(state.finding.output.size(), bytes_max));
    }
    std::string body = consul::host_json(address, instances);
    if (body.size() <= catalog::host_bytes_max || bytes_max == 0) return body;
  }
}

void withhold_unchecked(std::vector<catalog::Instance>& instances,
                        const catalog::Registry::CheckIds& required) {
  std::erase_if(instances, [&](const catalog::Instance& instance) {
    const auto checks = required.find(instance.service.id);
    return checks != required.end() && std::ranges::any_of(checks->second, [&](const std::string& id) {
             return !instance.place_of_check(id);
           });
  });
}

Announcer::Announcer(const Options& options, LocalStore& store, Cluster& cluster)
    : options_(options),
      store_(store),
      cluster_(cluster),
      address_(options.advertise.empty() ? store.notes().address : options.advertise) {}

asio::awaitable<void> Announcer::run() {
  service::StoreService& store = store_;
  const Subscription watch =
      store.watch(catalog::range_of_all(), service::own_work, [this] { std::exchange(changed_, {}).set(); });
  while (!is_stopping_) {
    const auto began = Clock::now();
    if (is_due_to_announce() || has_lost_address() || has_regained_address()) {
      co_await announce();
    } else {
      co_await renew();
    }
    std::exchange(progressed_, {}).set();
    if (!problem_ && !store_.notes().former_names.empty()) co_await remove_former_name();
    if (is_stopping_ || (!problem_ && is_due_to_announce())) continue;
    const auto pause = problem_ && !is_refusal(problem_->reason) ? retried_after : renewed_every;
    co_await changed_.wait_for(began + pause - Clock::now());
  }
  if (leaves_) co_await leave();
}

void Announcer::stop(bool leaves) {
  is_stopping_ = true;
  leaves_ = leaves;
  std::exchange(changed_, {}).set();
}

asio::awaitable<void> Announcer::until_announced(std::chrono::milliseconds within) {
  const Revision wanted = store_.version();
  const auto end = Clock::now() + within;
  while (!problem_ && announced_ < wanted && Clock::now() < end)
    co_await progressed_.wait_for(end - Clock::now());
}

// As long as the state file tells of a reboot, the next start of the agent would end the new session, too.
asio::awaitable<std::optional<HostProblem>> Announcer::until_sessions_allowed(
    std::chrono::milliseconds within) {
  const auto end = Clock::now() + within;
  while (Clock::now() >= name_held_until_) {
    if (Clock::now() >= end || (problem_ && is_refusal(problem_->reason)))
      co_return problem_.value_or(HostProblem());
    co_await progressed_.wait_for(end - Clock::now());
  }
  while (store_.saved_notes().has_rebooted) {
    if (Clock::now() >= end)
      co_return HostProblem{HostProblem::Reason::refused, "the agent cannot save its state since the reboot"};
    co_await store_.next_save().wait_for(end - Clock::now());
  }
  co_return std::nullopt;
}

// A machine or a container that returns with another address is refused until its own former host is critical.
// A program that starts meanwhile must not fail for that.
std::string Announcer::why_name_is_taken() const {
  const bool is_lasting =
      problem_ && name_taken_since_ && Clock::now() >= *name_taken_since_ + left_behind_for;
  return is_lasting ? problem_->what : std::string();
}

void Announcer::require_checks(catalog::Registry::CheckIds checks) {
  if (checks == required_checks_) return;
  required_checks_ = std::move(checks);
  next_announcement_ = {};
  std::exchange(changed_, {}).set();
}

service::Service::Check Announcer::readiness() const {
  const HostProblem problem = problem_.value_or(HostProblem());
  return {"host", !problem_ && !fingerprint_.empty(), name_of(problem.reason), problem.what};
}

bool Announcer::is_due_to_announce() const {
  return announced_ != store_.version() || Clock::now() >= next_announcement_;
}

asio::awaitable<void> Announcer::announce() {
  if (!co_await find_address()) co_return;
  if (store_.notes().has_rebooted) {
    if (!co_await end_sessions_of_former_boot()) co_return;
  }
  const Revision version = store_.version();
  next_announcement_ = Clock::now() + announced_every;
  std::string body = co_await encode_host();
  const Outcome outcome = co_await put_host(std::move(body));
  if (accept(outcome)) {
    announced_ = version;
    co_return;
  }
  report(outcome);
  // A store that is too full for the changes must not fail the host, and with it all services and locks. The
  // refusal stays the problem that is shown, whatever the renewal returns.
  const HostProblem::Reason reason = problem_.value_or(HostProblem()).reason;
  if (reason == HostProblem::Reason::refused) std::ignore = co_await put_host({});
}

asio::awaitable<void> Announcer::renew() {
  const std::string announced_as = fingerprint_;
  const Outcome outcome = co_await put_host({});
  const bool has_expired = outcome && outcome->status == 404;
  if (has_expired) node::log::warn("the cluster took this host for failed or removed; announcing it again");
  if (!has_expired && !accept(outcome)) report(outcome);
  // A restore, another client or an announcement that was delayed at a member has changed the host's records.
  if (has_expired || fingerprint_ != announced_as) announced_.reset();
}

asio::awaitable<void> Announcer::leave() {
  if (address_.empty()) co_return;
  const Outcome outcome = co_await call_about(options_.node_name, address_, "DELETE");
  if (outcome && outcome->status == 200) co_return node::log::info("this host has left the catalog");
  // The name belongs to another agent then, and this one has nothing to remove.
  if (outcome && outcome->status == 409) co_return;
  node::log::warn("this host could not leave the catalog, and will turn critical there: " +
                  problem_in(outcome).what);
}

asio::awaitable<bool> Announcer::end_sessions_of_former_boot() {
  const Outcome outcome = co_await call_about(options_.node_name, address_, "DELETE", only_sessions);
  if (!outcome || outcome->status != 200) {
    report(outcome);
    // A member may still carry out a call in doubt, which would then end the sessions of this boot.
    if (!outcome && outcome.error().is_in_doubt) co_await pause_for(client::Attempts::give_up_after);
    co_return false;
  }
  node::log::info("the machine has rebooted, so its sessions without a TTL have ended");
  Notes notes = store_.notes();
  notes.has_rebooted = false;
  store_.set_notes(std::move(notes));
  co_return true;
}

// No agent has the address of this call, so it fails while the host lives. That may be the original of which this
// agent has a copied directory.
asio::awaitable<void> Announcer::remove_former_name() {
  const std::string name = store_.notes().former_names.front();
  const Outcome outcome = co_await call_about(name, "none", "DELETE");
  if (!outcome) co_return;
  if (outcome->status == 409) {
    if (!former_name_taken_since_) former_name_taken_since_ = Clock::now();
    if (Clock::now() < *former_name_taken_since_ + left_behind_for) co_return;
  } else if (outcome->status == 200) {
    node::log::info("this host's former name " + name + " has left the catalog");
  } else {
    node::log::warn("this host's former name stays in the catalog until you run bellwetherctl hosts " + name +
                    " --remove: " + client::words_of_refusal(outcome->member, *outcome));
  }
  former_name_taken_since_.reset();
  Notes notes = store_.notes();
  std::erase(notes.former_names, name);
  store_.set_notes(std::move(notes));
}

bool Announcer::has_lost_address() const { return options_.advertise.empty() && !is_own_address(address_); }

bool Announcer::has_regained_address() const {
  return settings::is_loopback(address_) && is_own_address(lost_address_);
}

// The address stays as long as the machine has it, because clients use it. A member on this machine is
// reached from a loopback address, which is of use only if the others are, too.
asio::awaitable<bool> Announcer::find_address() {
  if (!options_.advertise.empty()) co_return true;
  if (has_regained_address()) {
    address_ = std::exchange(lost_address_, {});
    co_return true;
  }
  if (has_lost_address()) {
    lost_address_ = address_;
    // Each connection from the lost address would cost a timeout, and the host has only 15 s.
    cluster_.forget_connections();
  } else if (announced_ || !settings::is_loopback(address_)) {
    co_return true;
  }
  const client::HttpCall question{.target = "/v1/status/leader"};
  const Outcome first = co_await cluster_.call(question, Cluster::terms());
  if (!first) {
    report(first);
    co_return false;
  }
  address_ = first->own_host;
  const std::vector<std::string> members = cluster_.candidates();
  for (const std::string& member : members) {
    if (!settings::is_loopback(address_)) break;
    if (settings::is_loopback(transport::parse_address(member).value_or(transport::HostAndPort()).host))
      continue;
    client::HttpTerms terms = Cluster::terms();
    terms.only_at = member;
    const Outcome other = co_await cluster_.call(question, std::move(terms));
    if (other) address_ = other->own_host;
  }
  co_return true;
}

asio::awaitable<std::string> Announcer::encode_host() {
  const state::Store store = store_.snapshot();
  const auto body = std::make_shared<std::string>();
  const Event is_ready;
  store_.workers().run(
      catalog::size_of(store, catalog::range_of_all()),
      [store, address = address_, required = required_checks_] {
        std::vector<catalog::Instance> instances = instances_in(store);
        withhold_unchecked(instances, required);
        return announcement_of(address, std::move(instances));
      },
      [body, is_ready](std::string made) {
        *body = std::move(made);
        is_ready.set();
      });
  while (!is_ready.is_set()) co_await is_ready.wait_for(announced_every);
  co_return std::move(*body);
}

asio::awaitable<Announcer::Outcome> Announcer::call_about(const std::string& name, const std::string& address,
                                                          std::string method, const std::string& query,
                                                          std::string body) {
  client::HttpTerms terms = Cluster::terms(Cluster::member_within + client::time_to_send(body.size()));
  terms.may_repeat = query != only_sessions;
  std::string target = std::string(consul::HostCalls::path_prefix) + name +
                       "?address=" + client::percent_encoded(address) + query;
  return cluster_.call({std::move(method), std::move(target), std::move(body)}, std::move(terms));
}

// A host that this process has kept alive moves to its new address at once, and so keeps its sessions.
asio::awaitable<Announcer::Outcome> Announcer::put_host(std::string body) {
  const auto began = Clock::now();
  const bool moves = began < name_held_until_ && living_address_ != address_;
  const std::string query = moves ? "&former=" + client::percent_encoded(living_address_) : std::string();
  Outcome outcome = co_await call_about(options_.node_name, address_, "PUT", query, std::move(body));
  if (outcome && outcome->status == 200) {
    name_held_until_ = began + host_lifetime;
    living_address_ = address_;
  } else if (outcome && (outcome->status == 404 || outcome->status == 409)) {
    name_held_until_ = {};
  }
  co_return outcome;
}

bool Announcer::accept(const Outcome& outcome) try {
  if (!outcome || outcome->status != 200) return false;
  const auto fields = nlohmann::json::parse(outcome->body);
  Notes notes = store_.notes();
  notes.address = options_.advertise.empty() ? address_ : std::string();
  const bool has_moved = notes.address != store_.notes().address;
  if (!notes.announced_name.empty() && notes.announced_name != options_.node_name)
    notes.former_names.push_back(notes.announced_name);
  std::erase_if(notes.former_names,
                [this](const std::string& name) { return http::is_same_word(name, options_.node_name); });
  notes.announced_name = options_.node_name;
  fields.at("voters").get_to(notes.members);
  fields.at("datacenter").get_to(notes.datacenter);
  fields.at("session_ttl_min_ms").get_to(notes.session_ttl_min_ms);
  const bool is_first = fingerprint_.empty();
  fingerprint_ = fields.at("cluster").get<std::string>() + " " + fields.at("fingerprint").get<std::string>();
  cluster_.note_usable();
  name_taken_since_.reset();
  if (std::exchange(problem_, std::nullopt) || is_first || has_moved)
    node::log::info("the cluster has this host as " + options_.node_name + " at " + address_);
  if (std::exchange(voters_, notes.members) != notes.members) cluster_.prefer(voters_);
  store_.set_notes(std::move(notes));
  return true;
} catch (const nlohmann::json::exception&) {
  return false;
}

void Announcer::report(const Outcome& outcome) {
  HostProblem problem = problem_in(outcome);
  if (problem.reason == HostProblem::Reason::refused)
    problem.what += transport::CredentialProblems::of_process().remark();
  if (problem.reason != HostProblem::Reason::name_taken) {
    name_taken_since_.reset();
  } else if (!name_taken_since_) {
    name_taken_since_ = Clock::now();
  }
  announced_.reset();
  if (!problem_ || problem_->reason != problem.reason)
    node::log::warn("the cluster does not get this host's services: " + problem.what);
  problem_ = std::move(problem);
}

}  // namespace bellwether::agent
