// node/links/remembered_addresses.hpp: the file `addresses` of the data directory. It says at which numeric address each member
// with a host name was last reached, so that members find each other after a start although the names lead nowhere.
// The addresses are hints for the links alone (transport/peer_link.hpp), where the hello proves who is there.
// Threads: the I/O thread.
#pragma once

#include <filesystem>
#include <string>

#include "node/links/member_file.hpp"
#include "protocol/ids.hpp"

namespace bellwether::node {

class RememberedAddresses {
 public:
  RememberedAddresses(const std::filesystem::path& directory, std::string cluster);

  // Returns IP:PORT, or an empty text if nothing is remembered of that member.
  std::string of(NodeId member) const;
  // Notes that the member, which gives its address as `advertised`, has answered at `reached`. Nothing is kept of a member
  // that advertises a numeric address, since that needs no look-up.
  void note(NodeId member, const std::string& advertised, const std::string& reached);
  void forget(NodeId member);

 private:
  MemberFile file_;
};

}  // namespace bellwether::node
