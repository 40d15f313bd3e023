// node/links/address_book.hpp: which nodes this one dials, and where. It knows the members of the log's configuration, the
// contacts that the node was given when it joined, and what others said of members that have moved.
// Threads: none, no lock.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "protocol/ballot.hpp"
#include "replication/replica.hpp"
#include "storage/directory/contacts.hpp"

namespace bellwether::node {

class AddressBook {
 public:
  using Addresses = std::map<NodeId, std::string>;

  AddressBook(NodeId self, std::string own_address, storage::Contacts contacts)
      : self_(self), own_address_(std::move(own_address)), contacts_(std::move(contacts)) {}

  // Returns whether the log has another configuration than at the last call. What others had said is forgotten then.
  bool follow(const replication::Replica& replica);
  // Takes what others say about where the members are. Returns whether that is new.
  bool hear(Addresses found, const replication::Replica& replica);

  const Addresses& wanted() const { return wanted_; }

 private:
  struct Configuration {  // named by the entry that changed the members last
    Index index = 0;
    Ballot ballot;
    bool operator==(const Configuration&) const = default;
  };

  void update(const state::Members& members);

  NodeId self_;
  std::string own_address_;
  storage::Contacts contacts_;
  std::optional<Configuration> followed_;
  Addresses found_;  // beside the configuration, until the next one
  Addresses wanted_;
};

}  // namespace bellwether::node
