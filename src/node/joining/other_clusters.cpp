#include "node/joining/other_clusters.hpp"

#include <algorithm>
#include <utility>

#include "client/member_connection.hpp"
#include "node/report/log.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds answers_within{2'000};

bool is_among(const std::string& cluster, const std::vector<std::string>& clusters) {
  return std::ranges::find(clusters, cluster) != clusters.end();
}

std::string common_origin(const std::vector<std::string>& former, const std::vector<std::string>& others) {
  const auto common = std::ranges::find_first_of(former, others);
  return common == former.end() ? std::string() : " (both were recovered from " + *common + ")";
}

asio::awaitable<void> say_hello(std::string address, Packet hello) {
  co_await client::ask_once(std::move(address), std::move(hello), answers_within);
}

}  // namespace

OtherClusters::OtherClusters(asio::io_context& io, std::vector<std::string> seeds, Hello own, OwnState state,
                             Inquiry::OnDone on_asked)
    : io_(io),
      seeds_(std::move(seeds)),
      own_(std::move(own)),
      state_(std::move(state)),
      on_asked_(std::move(on_asked)),
      timer_(io) {
  own_.key.clear();
  own_.shared_flags.clear();
  if (!seeds_.empty()) look_after(asks_first_after);
}

void OtherClusters::look_after(std::chrono::seconds pause) {
  timer_.expires_after(pause);
  timer_.async_wait([this](const std::error_code& error) {
    if (!error) look();
  });
}

// Asks only at those addresses of --clusterip that belong to no member.
void OtherClusters::look() {
  look_after(asks_every);
  std::vector<std::string> strangers = seeds_;
  for (const auto& [id, member] : state_().members().all()) std::erase(strangers, member.address);
  if (strangers.empty()) return found_at_.clear();
  auto done = [this](const std::vector<Inquiry::Finding>& findings) { on_findings(findings); };
  std::make_shared<Inquiry>(io_, std::move(strangers), answers_within, std::move(done))->start();
}

void OtherClusters::on_findings(const std::vector<Inquiry::Finding>& findings) {
  found_at_.clear();
  for (const auto& other : strangers_among(findings, own_.cluster, state_().former())) {
    found_at_ = other.own_address();
    if (!known_.insert(other.status.cluster).second) continue;
    log::warn("there are two clusters: " + other.own_address() + " (--clusterip) is a member of " +
              other.status.cluster + ", and this node one of " + own_.cluster +
              common_origin(state_().former(), other.status.former) +
              ". Each stores its own messages, and they never merge. To have one, choose which one stays; "
              "stop the nodes of the other one, and start them with a new --data-dir and the --clusterip of "
              "a member that stays");
    greet(other);
  }
  on_asked_(findings);
}

void OtherClusters::greet(const Inquiry::Finding& other) {
  Hello hello = own_;
  hello.to = other.status.id;
  transport::start_coroutine(io_.get_executor(), say_hello(other.own_address(), Packet(std::move(hello))),
                             [](const std::exception_ptr&) {});
}

std::vector<Inquiry::Finding> strangers_among(const std::vector<Inquiry::Finding>& findings,
                                              const std::string& cluster,
                                              const std::vector<std::string>& former) {
  std::vector<Inquiry::Finding> strangers;
  for (const auto& finding : findings) {
    const auto& other = finding.status;
    const bool is_related =
        other.cluster == cluster || is_among(other.cluster, former) || is_among(cluster, other.former);
    if (!is_related) strangers.push_back(finding);
  }
  return strangers;
}

}  // namespace bellwether::node
