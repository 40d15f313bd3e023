#include "agent/announcer.hpp"

#include <algorithm>
#include <asio/ip/address.hpp>
#include <memory>
#include <nlohmann/json.hpp>
#include <utility>

#include "api/catalog/hosts.hpp"
#include "api/consul/host_calls.hpp"
#include "api/consul/service_json.hpp"
#include "client/attempts.hpp"
#include "node/report/log.hpp"
#include "settings/address.hpp"
#include "transport/reach.hpp"

namespace bellwether::agent {
namespace {

constexpr std::chrono::seconds renewed_every{3};
constexpr std::chrono::minutes announced_every{1};
constexpr std::chrono::seconds retried_after{1};

// A member's own 404 is a line of text, while a release without agents responds in JSON.
bool is_of_older_release(const client::MemberResponse& response) {
  return response.status == 404 && response.body.starts_with('{');
}

bool is_own_address(const std::string& text) {
  std::error_code invalid;
  const auto address = asio::ip::make_address(text, invalid);
  return !invalid && !address.is_loopback() && transport::is_of_this_machine(address);
}

// Returns null if no member has responded.
const client::MemberResponse* response_in(const client::HttpClient::Outcome& outcome) {
  if (outcome) return &*outcome;
  return outcome.error().last ? &*outcome.error().last : nullptr;
}

std::string reason_for(int status) {
  if (status == 409) return "name-taken";
  if (status == 501) return "older-members";
  return status == 500 || status == 504 ? "no-leader" : "refused";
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

Announcer::Announcer(const Options& options, LocalStore& store, Cluster& cluster)
    : options_(options),
      store_(store),
      cluster_(cluster),
      address_(options.advertise.empty() ? store.notes().address : options.advertise) {}

asio::awaitable<void> Announcer::run() {
  service::StoreService& store = store_;
  const Subscription watch = store.watch(catalog::range_of_all(), service::own_work,
                                         [this] { std::exchange(changed_, {}).cancel(); });
  while (!is_stopping_) {
    const auto began = Clock::now();
    if (is_due_to_announce()) {
      co_await announce();
    } else {
      co_await renew();
    }
    std::exchange(progressed_, {}).cancel();
    if (is_stopping_ || (!problem_ && is_due_to_announce())) continue;
    const bool is_refused = problem_ && !problem_->reason.starts_with("no-");
    const auto pause = problem_ && !is_refused ? retried_after : renewed_every;
    co_await client::pause_for(began + pause - Clock::now(), changed_);
  }
  if (leaves_) co_await leave();
}

void Announcer::stop(bool leaves) {
  is_stopping_ = true;
  leaves_ = leaves;
  std::exchange(changed_, {}).cancel();
}

asio::awaitable<void> Announcer::until_announced(std::chrono::milliseconds within) {
  const Revision wanted = store_.version();
  const auto end = Clock::now() + within;
  while (!problem_ && announced_ < wanted && Clock::now() < end)
    co_await client::pause_for(end - Clock::now(), progressed_);
}

service::Service::Check Announcer::readiness() const {
  const Problem problem = problem_.value_or(Problem{"starting", "the cluster has not responded yet"});
  return {"host", !problem_ && !fingerprint_.empty(), problem.reason, problem.what};
}

bool Announcer::is_due_to_announce() const {
  return announced_ != store_.version() || Clock::now() >= next_announcement_;
}

asio::awaitable<void> Announcer::announce() {
  if (!co_await find_address()) co_return;
  const Revision version = store_.version();
  std::string body = co_await encode_host();
  const Outcome outcome = co_await call_host("PUT", std::move(body));
  if (accept(outcome)) {
    announced_ = version;
    next_announcement_ = Clock::now() + announced_every;
    co_return;
  }
  report(outcome);
  // A store that is too full for the changes must not fail the host, and with it all services and locks.
  if (problem_->reason == "refused" || problem_->reason == "older-members") co_await call_host("PUT", {});
}

asio::awaitable<void> Announcer::renew() {
  const std::string announced_as = fingerprint_;
  const Outcome outcome = co_await call_host("PUT", {});
  const bool has_expired = outcome && outcome->status == 404;
  if (has_expired) node::log::warn("the cluster took this host for failed or removed; announcing it again");
  if (!has_expired && !accept(outcome)) report(outcome);
  // A restore, another client or an announcement that was delayed at a member has changed the host's records.
  if (has_expired || fingerprint_ != announced_as) announced_.reset();
}

asio::awaitable<void> Announcer::leave() {
  if (address_.empty()) co_return;
  const Outcome outcome = co_await call_host("DELETE", {});
  if (outcome && outcome->status == 200) co_return node::log::info("this host has left the catalog");
  // The name belongs to another agent then, and this one has nothing to remove.
  if (outcome && outcome->status == 409) co_return;
  node::log::warn(
      "this host could not leave the catalog, and will turn critical there: " +
      (outcome ? client::words_of_refusal(outcome->member, *outcome) : outcome.error().error.what));
}

// The address stays as long as the machine has it, because a living host cannot change its address at once. A member
// on this machine is reached from a loopback address, which is of use only if the others are, too.
asio::awaitable<bool> Announcer::find_address() {
  if (!options_.advertise.empty() || is_own_address(address_) || (announced_ && !address_.empty()))
    co_return true;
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
  const client::Cancellation is_ready;
  store_.workers().run(
      catalog::size_of(store, catalog::range_of_all()),
      [store, address = address_] { return announcement_of(address, instances_in(store)); },
      [body, is_ready](std::string made) {
        *body = std::move(made);
        is_ready.cancel();
      });
  while (!is_ready.is_cancelled()) co_await client::pause_for(announced_every, is_ready);
  co_return std::move(*body);
}

asio::awaitable<Announcer::Outcome> Announcer::call_host(std::string method, std::string body) {
  client::HttpTerms terms = Cluster::terms(Cluster::member_within + client::time_to_send(body.size()));
  terms.is_unsupported = is_of_older_release;
  std::string target = std::string(consul::HostCalls::path_prefix) + options_.node_name +
                       "?address=" + client::percent_encoded(address_);
  return cluster_.call({std::move(method), std::move(target), std::move(body)}, std::move(terms));
}

bool Announcer::accept(const Outcome& outcome) try {
  if (!outcome || outcome->status != 200) return false;
  const auto fields = nlohmann::json::parse(outcome->body);
  Notes notes = store_.notes();
  notes.address = options_.advertise.empty() ? address_ : std::string();
  fields.at("voters").get_to(notes.members);
  fields.at("datacenter").get_to(notes.datacenter);
  fields.at("session_ttl_min_ms").get_to(notes.session_ttl_min_ms);
  const bool is_first = fingerprint_.empty();
  fingerprint_ = fields.at("cluster").get<std::string>() + " " + fields.at("fingerprint").get<std::string>();
  cluster_.note_usable();
  if (std::exchange(problem_, std::nullopt) || is_first)
    node::log::info("the cluster has this host as " + options_.node_name + " at " + address_);
  if (std::exchange(voters_, notes.members) != notes.members) cluster_.prefer(voters_);
  store_.set_notes(std::move(notes));
  return true;
} catch (const nlohmann::json::exception&) {
  return false;
}

void Announcer::report(const Outcome& outcome) {
  const client::MemberResponse* response = response_in(outcome);
  Problem problem;
  if (response == nullptr) {
    problem = {"no-member", outcome.error().error.what};
  } else if (is_of_older_release(*response)) {
    problem = {"older-members",
               response->member + " runs a release without agents: upgrade all members first"};
  } else if (response->status == 200) {
    problem = {"refused", client::words_of_foreign_answer(*response)};
  } else {
    problem = {reason_for(response->status), client::words_of_refusal(response->member, *response)};
    if (response->body == "Permission denied")
      problem.what +=
          "; the token of --token is not valid: it may be revoked or expired, or a member may be too old";
  }
  announced_.reset();
  if (!problem_ || problem_->reason != problem.reason)
    node::log::warn("the cluster does not get this host's services: " + problem.what);
  problem_ = std::move(problem);
}

}  // namespace bellwether::agent
