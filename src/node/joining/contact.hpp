// node/joining/contact.hpp: decides what a running member does when it meets a node of another cluster, and keeps the recent
// contacts for the problem `split-cluster` (consensus.md F9).
// Threads: any; the caller gives the time.
#pragma once

#include <chrono>
#include <cstddef>
#include <string>
#include <vector>

namespace bellwether::node {

// Returns the id for the cluster of a node with --dev. The id itself has the mark, because each status and each hello
// carries it. It is still 32 hexadecimal digits, of which the first 20 are random.
std::string temporary_cluster_id();
// A temporary cluster admits nobody and cannot return, so it is no rival of any other (F10).
bool is_temporary(const std::string& cluster);

// The names say what the other cluster is to this one.
enum class Relation { same, former, successor, unrelated };

Relation relation_of(const std::string& cluster, const std::vector<std::string>& former,
                     const std::string& other, const std::vector<std::string>& others_former);

enum class Encounter {
  // The other node has responded at an address of --clusterip, or at that of a member.
  at_known_address,
  at_default_clusterip,
  // The other node has sent a greeting, so it knows of this cluster.
  greeting,
  // The other node has dialled this one. It votes, and its cluster has a member at this address (F5).
  claim,
};

struct Reaction {
  bool reports = false;
  bool greets = false;
  // The successor becomes a rival if this member keeps its leader (recovered_elsewhere.hpp).
  bool notes_successor = false;
  bool gives_way = false;

  friend bool operator==(const Reaction&, const Reaction&) = default;
};

// `is_young_founder` is the result of must_give_way() for a claim.
Reaction on_contact(Relation relation, Encounter encounter, bool is_young_founder = false);

struct Contact {
  std::string cluster;
  std::vector<std::string> former;
  // This node reaches the other one at `address`, which may be another spelling of `advertised`.
  std::string address;
  std::string advertised;
};

class RecentContacts {
 public:
  using Clock = std::chrono::steady_clock;
  // A discarded rehearsal never joins, so its report has to expire.
  static constexpr std::chrono::minutes reported_for{10};
  static constexpr std::size_t contacts_max = 16;

  // Returns true if no recent contact was with that cluster.
  bool add(const Contact& contact, Clock::time_point now);
  // A member of this node's own cluster has that address now.
  void on_member_at(const std::string& address);
  // Returns the addresses of the recent contacts as a list with commas, or an empty text.
  std::string addresses(Clock::time_point now) const;

 private:
  struct Dated {
    Contact contact;
    Clock::time_point until;
  };

  // The oldest contact comes first.
  std::vector<Dated> contacts_;
};

}  // namespace bellwether::node
