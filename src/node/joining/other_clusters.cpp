#include "node/joining/other_clusters.hpp"

#include <algorithm>
#include <utility>

#include "client/member_connection.hpp"
#include "node/report/log.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds answers_within{2'000};

// The fields of a greeting are input, which is kept in memory and in the file of rivals.
bool is_short_word(const std::string& text) {
  constexpr std::size_t bytes_max = 300;
  return !text.empty() && text.size() <= bytes_max &&
         std::ranges::all_of(text, [](char letter) { return letter > ' ' && letter <= '~'; });
}

std::string kinship(Relation relation, const std::vector<std::string>& former,
                    const std::vector<std::string>& others) {
  if (relation == Relation::former) return " (this one was restored or recovered from the other)";
  if (relation == Relation::successor) return " (the other was restored or recovered from this one)";
  const auto common = std::ranges::find_first_of(former, others);
  return common == former.end() ? std::string() : " (both were recovered from " + *common + ")";
}

asio::awaitable<void> say_hello(std::string address, Packet hello) {
  (void)co_await client::ask_once(std::move(address), std::move(hello), answers_within);
}

}  // namespace

OtherClusters::OtherClusters(asio::io_context& io, std::vector<std::string> seeds, bool seeds_are_given,
                             Hello own, Events events)
    : io_(io),
      seeds_(std::move(seeds)),
      seeds_are_given_(seeds_are_given),
      own_(std::move(own)),
      events_(std::move(events)),
      timer_(io) {
  look_after(asks_first_after);
}

void OtherClusters::look_after(std::chrono::seconds pause) {
  timer_.expires_after(pause);
  timer_.async_wait([this](const std::error_code& error) {
    if (!error) look();
  });
}

// The links watch the addresses of members, so only the other addresses of --clusterip are asked.
void OtherClusters::look() {
  look_after(asks_every);
  greeted_.clear();
  std::vector<std::string> non_members = seeds_;
  for (const auto& [id, member] : events_.state().members().all()) std::erase(non_members, member.address);
  if (non_members.empty()) return;
  auto done = [this](const std::vector<Inquiry::Finding>& findings) {
    meet(findings);
    events_.on_asked(findings);
  };
  std::make_shared<Inquiry>(io_, std::move(non_members), answers_within, std::move(done))->start();
}

void OtherClusters::meet(const std::vector<Inquiry::Finding>& findings) {
  for (const auto& finding : findings) {
    const bool is_default = !seeds_are_given_ && std::ranges::count(seeds_, finding.address) > 0;
    meet(contact_with(finding), is_default ? Encounter::at_default_clusterip : Encounter::at_known_address);
  }
}

void OtherClusters::meet(const Contact& other, Encounter encounter) {
  if (!is_short_word(other.cluster) || !is_short_word(other.address)) return;
  if (is_temporary(own_.cluster) || is_temporary(other.cluster)) return;
  const std::vector<std::string>& former = events_.state().former();
  const Relation relation = relation_of(own_.cluster, former, other.cluster, other.former);
  if (relation == Relation::same) return contacts_.on_member_at(other.address);
  const Reaction reaction = on_contact(relation, encounter);
  if (reaction.notes_successor) events_.on_successor(other.cluster);
  if (reaction.reports &&
      contacts_.add({other.cluster, {}, other.address, other.advertised}, RecentContacts::Clock::now())) {
    log::warn("there are two clusters: " + other.address + " is a member of another cluster, " +
              other.cluster + ", and this node one of " + own_.cluster +
              kinship(relation, former, other.former) +
              ". Each stores its own messages, and they never merge. To have one, choose which one stays, "
              "and export what you need from the other; "
              "then stop its nodes, and start them with a new --data-dir and the --clusterip of a member "
              "that stays");
  }
  if (!reaction.greets || !greeted_.insert(other.address).second) return;
  // A newcomer learns the former ids from the log, after it has made its hello.
  own_.former = former;
  greet(io_, other.address, own_, [] {});
}

Contact contact_with(const Inquiry::Finding& finding) {
  const StatusAnswer& status = finding.status;
  const auto self = std::ranges::find(status.members, status.id, &MemberStatus::id);
  return {status.cluster, status.former, finding.own_address(),
          self == status.members.end() ? finding.own_address() : self->address};
}

void greet(asio::io_context& io, const std::string& address, Hello own, std::function<void()> done) {
  own.to = nobody;
  own.key.clear();
  own.shared_flags.clear();
  transport::start_coroutine(io.get_executor(), say_hello(address, Packet(std::move(own))),
                             [done = std::move(done)](const std::exception_ptr&) { done(); });
}

std::vector<Inquiry::Finding> unrelated_among(const std::vector<Inquiry::Finding>& findings,
                                              const std::string& cluster,
                                              const std::vector<std::string>& former) {
  std::vector<Inquiry::Finding> unrelated;
  for (const auto& finding : findings) {
    if (relation_of(cluster, former, finding.status.cluster, finding.status.former) == Relation::unrelated)
      unrelated.push_back(finding);
  }
  return unrelated;
}

}  // namespace bellwether::node
