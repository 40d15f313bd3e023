#include "api/etcd/headers.hpp"

#include <etcd.pb.h>

#include <algorithm>
#include <span>
#include <variant>

#include "base/checksum.hpp"

namespace bellwether::etcd {

std::uint64_t Headers::term() {
  const Packet answer = service_.leader();
  const auto* known = std::get_if<LeaderAnswer>(&answer);
  return known == nullptr ? 1 : std::max<std::uint64_t>(known->ballot.round, 1);
}

Stamp Headers::stamp() {
  if (member_ == 0) {
    const Packet answer = service_.status();
    if (const auto* own = std::get_if<StatusAnswer>(&answer)) {
      cluster_ = std::max<std::uint64_t>(Checksum::of(std::as_bytes(std::span(own->cluster)), 0), 1);
      member_ = number(own->id);
    }
  }
  return {.cluster = cluster_, .member = member_, .term = term()};
}

void Headers::fill_for_stranger(etcdserverpb::ResponseHeader& header) {
  fill(header, 1);
  header.set_raft_term(1);
}

void Stamp::fill(etcdserverpb::ResponseHeader& header, Revision revision) const {
  header.set_cluster_id(cluster);
  header.set_member_id(member);
  header.set_revision(static_cast<std::int64_t>(revision));
  header.set_raft_term(term);
}

}  // namespace bellwether::etcd
