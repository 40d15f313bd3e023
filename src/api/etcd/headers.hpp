// api/etcd/headers.hpp: the header of each answer, which names the cluster, the member, the term and the revision. None of them is 0.
// Threads: the I/O thread.
#pragma once

#include <cstdint>

#include "protocol/ids.hpp"
#include "service/service.hpp"

namespace etcdserverpb {
class ResponseHeader;
}  // namespace etcdserverpb

namespace bellwether::etcd {

// A stamp has the fields of a header beside the revision, as a value that a worker can take along.
struct Stamp {
  std::uint64_t cluster = 0;
  std::uint64_t member = 0;
  std::uint64_t term = 0;

  void fill(etcdserverpb::ResponseHeader& header, Revision revision) const;
};

class Headers {
 public:
  explicit Headers(service::Service& service) : service_(service) {}

  Stamp stamp();
  void fill(etcdserverpb::ResponseHeader& header, Revision revision) { stamp().fill(header, revision); }
  // For somebody without a token: nothing that changes as the cluster works.
  void fill_for_stranger(etcdserverpb::ResponseHeader& header);
  std::uint64_t term();

 private:
  service::Service& service_;
  // Both ids are 0 until the first answer needs them, because the node may not have joined a cluster before.
  std::uint64_t cluster_ = 0;
  std::uint64_t member_ = 0;
};

}  // namespace bellwether::etcd
