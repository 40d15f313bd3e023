#include "node/joining/address_claims.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/wall_clock.hpp"
#include "node/joining/join_messages.hpp"
#include "node/joining/other_clusters.hpp"
#include "node/report/log.hpp"

namespace bellwether::node {

AddressClaims::AddressClaims(asio::io_context& io, const Options& options, std::filesystem::path directory,
                             std::string cluster, Events events)
    : io_(io),
      options_(options),
      directory_(std::move(directory)),
      cluster_(std::move(cluster)),
      events_(std::move(events)),
      note_(read_founding_note(directory_, cluster_)) {}

// The caller dials again within seconds, so a hello that is skipped here is not lost.
void AddressClaims::on_hello_of_other_cluster(const Hello& hello, bool is_authenticated) {
  if (options_.keyring && !is_authenticated) return;
  // A greeting is meant for this node, and its sender may have exited already.
  if (is_greeting(hello))
    events_.on_contact({hello.cluster, hello.former, hello.address, hello.address}, Encounter::greeting);
  if (is_asking_ ||
      (!note_ && hello.cluster == warned_of_ && std::chrono::steady_clock::now() < quiet_until_))
    return;
  ask(hello.address, [this, cluster = hello.cluster, expected = hello.to](const Findings& findings) {
    if (!findings.empty() && findings.front().status.cluster == cluster) examine(findings.front(), expected);
  });
}

void AddressClaims::ask(const std::string& address, Inquiry::OnDone on_done) {
  constexpr std::chrono::seconds timeout{2};
  is_asking_ = true;
  auto done = [this, on_done = std::move(on_done)](const Findings& findings) {
    is_asking_ = false;
    on_done(findings);
  };
  std::make_shared<Inquiry>(io_, std::vector{address}, timeout, std::move(done))->start();
}

void AddressClaims::examine(const Inquiry::Finding& caller, NodeId expected) {
  if (has_member_at(caller.status, options_.advertise)) return on_claim(caller);
  const auto member = std::ranges::find(caller.status.members, expected, &MemberStatus::id);
  if (member == caller.status.members.end() || expected == caller.status.id) return;
  // The other cluster may know this address in another form, such as a host name.
  ask(member->address, [this, caller](const Findings& findings) {
    if (!findings.empty() && findings.front().status.cluster == cluster_) on_claim(caller);
  });
}

void AddressClaims::on_claim(const Inquiry::Finding& claimant) {
  // Until this node has copied the log, it cannot tell whether its cluster was recovered from the claimant's.
  if (!may_claim(claimant.status) || events_.tail_state().cluster() != cluster_) return;
  const Successor other{claimant.status.cluster, {claimant.status.id, claimant.address}};
  const state::Tables& tail = events_.tail_state();
  const Relation relation = relation_of(cluster_, tail.former(), other.cluster, claimant.status.former);
  const bool is_young = note_ && must_give_way(*note_, tail.members(), claimant.status, wall_clock_ms());
  if (note_ && on_contact(relation, Encounter::claim, is_young).gives_way)
    return events_.on_claimed(store_claim(directory_, *note_, options_.advertise, other));
  events_.on_contact(contact_with(claimant), Encounter::claim);
  quiet_until_ = std::chrono::steady_clock::now() + OtherClusters::asks_every;
  if (std::exchange(warned_of_, other.cluster) == other.cluster || relation != Relation::unrelated) return;
  log::warn(describe_claim(options_, other) + ". This node keeps serving its own cluster " + cluster_ +
            ", which clients of the other one may reach by mistake. Remove that member there with "
            "bellwetherctl remove. Or, if "
            "this node is meant to be that member, start it with an empty --data-dir and --clusterip " +
            other.member.address);
}

}  // namespace bellwether::node
