#include "node/joining/address_claims.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <utility>

#include "base/printable.hpp"
#include "base/wall_clock.hpp"
#include "node/joining/other_clusters.hpp"
#include "node/report/log.hpp"
#include "node/report/refusals.hpp"

namespace bellwether::node {

AddressClaims::AddressClaims(asio::io_context& io, const Options& options, std::filesystem::path directory,
                             std::string cluster, Events events)
    : io_(io),
      options_(options),
      directory_(std::move(directory)),
      cluster_(std::move(cluster)),
      events_(std::move(events)),
      note_(read_founding_note(directory_, cluster_)) {}

void AddressClaims::on_start(const Findings& findings) {
  if (note_ && note_->claimed_address == options_.advertise) return give_way(note_->claimant);
  // With --allow-open, a node without the secret may have responded.
  if (options_.allow_open) return;
  for (const auto& other : strangers_among(findings, cluster_, events_.tail_state().former())) {
    if (has_member_at(other.status, options_.advertise)) on_claim(other);
  }
}

// The caller dials again within seconds, so a hello that is skipped here is not lost.
void AddressClaims::on_hello_of_other_cluster(const Hello& hello, bool is_authenticated) {
  if (is_asking_ || (options_.keyring && !is_authenticated) || (!note_ && hello.cluster == warned_of_))
    return;
  ask(hello.address, [this, cluster = hello.cluster, expected = hello.to](const Findings& findings) {
    const Findings others = strangers_among(findings, cluster_, events_.tail_state().former());
    if (!others.empty() && others.front().status.cluster == cluster) examine(others.front(), expected);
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
  if (note_ && must_give_way(*note_, events_.tail_state().members(), claimant.status, wall_clock_ms()))
    return give_way(other);
  if (std::exchange(warned_of_, other.cluster) == other.cluster) return;
  log::warn(describe(other) + ". This node keeps serving its own cluster " + cluster_ +
            ", which clients of the other one may reach by mistake. Remove that member there with "
            "bellwetherctl remove. Or, if "
            "this node is meant to be that member, start it with an empty --data-dir");
}

void AddressClaims::give_way(const Successor& claimant) {
  if (!note_ || std::exchange(has_given_way_, true)) return;
  const state::Tables& own = events_.tail_state();
  const bool is_unused = own.next_offset() == 0 && !own.has_store() && own.members().all().size() == 1;
  const bool joins = is_unused || options_.rejoin;
  const std::string why =
      describe(claimant) +
      ". This node started without data while that cluster was away, and created cluster " + cluster_ +
      ", which it stops serving now. ";
  const FoundingNote claimed{cluster_, note_->founded_ms, options_.advertise, claimant};
  if (const auto written = claimed == *note_ ? Result<void>() : write_founding_note(directory_, claimed);
      !written)
    log::error(written.error().what);
  if (joins) {
    log::warn(why +
              (is_unused ? "No client has written to it, so this node"
                         : "--rejoin: this node keeps its data aside, and") +
              " joins the older cluster as a new member");
  } else {
    log::fatal(why + "Nothing is deleted: what clients have written since is only in " + directory_.string() +
               ", and this node serves it on any other --myport. If the member's disk is not mounted, mount "
               "it and start the node. "
               "Otherwise start it once with --rejoin, which keeps this data aside and joins the older "
               "cluster. To keep the new "
               "cluster instead, delete " +
               (directory_ / FoundingNote::file_name).string());
  }
  events_.give_way(claimant, joins);
}

std::string AddressClaims::describe(const Successor& claimant) const {
  return "the address " + options_.advertise + " belongs to a member of cluster " +
         printable(claimant.cluster) + ", as " + names_of({claimant.member}) + " says";
}

}  // namespace bellwether::node
