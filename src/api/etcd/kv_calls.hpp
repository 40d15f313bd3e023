// api/etcd/kv_calls.hpp: the service KV: reading and writing keys, transactions, compaction.
// Source:  https://etcd.io/docs/v3.5/learning/api/
// Threads: the I/O thread.
#pragma once

#include "api/etcd/answers.hpp"
#include "api/etcd/reply.hpp"
#include "service/service.hpp"

namespace etcdserverpb {
class CompactionRequest;
class DeleteRangeRequest;
class PutRequest;
class RangeRequest;
class TxnRequest;
}  // namespace etcdserverpb

namespace bellwether::etcd {

class KvCalls {
 public:
  // The node's store is there whenever a call comes.
  KvCalls(service::Service& service, Answers& answers) : service_(service), answers_(answers) {}

  void range(const Ptr<etcdserverpb::RangeRequest>& request, const Asker& asker);
  void put(const Ptr<etcdserverpb::PutRequest>& request, const Asker& asker);
  void delete_range(const Ptr<etcdserverpb::DeleteRangeRequest>& request, const Asker& asker);
  void txn(const Ptr<etcdserverpb::TxnRequest>& request, const Asker& asker);
  void compact(const Ptr<etcdserverpb::CompactionRequest>& request, const Asker& asker);

 private:
  void read_txn(const Ptr<etcdserverpb::TxnRequest>& request, const command::Command& command,
                const Asker& asker);
  void write_txn(const Ptr<etcdserverpb::TxnRequest>& request, const Ptr<command::Command>& command,
                 const Asker& asker);

  service::Service& service_;
  Answers& answers_;
};

}  // namespace bellwether::etcd
