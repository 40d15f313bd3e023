// service/topic_service.hpp: the only interface through which front ends list, change, append to and read topics, `messages` included.
// Every result shows what this member has committed. A caller that needs the cluster's latest state calls confirm() first (KA11).
// Errors:  an ErrorAnswer. With the code `unknown` the request may have been carried out; with any other code
//          it was not. A read fails as a whole only with `refused` or `leaving`, and reports everything else
//          as the ReadError of one partition.
// Cost:    a read is linear in the partitions that it names. The reader thread does the rest.
// Threads: the I/O thread. A callback is called once, possibly before the call returns. It may also be called
//          after the caller is gone, so it holds the caller by a weak pointer.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "base/bytes.hpp"
#include "protocol/entry.hpp"
#include "protocol/outcome.hpp"
#include "protocol/topic_change.hpp"
#include "service/reply.hpp"
#include "service/rights.hpp"
#include "service/timer_status.hpp"
#include "service/topic_reads.hpp"
#include "state/batch_numbers.hpp"
#include "state/kafka_transactions.hpp"
#include "state/topics.hpp"

namespace bellwether::service {

class TopicShares;

using StreamRequest = std::variant<TailRequest, ReadRequest>;

// A stream is the response to a StreamRequest, which a front end takes packet by packet, as fast as its client reads.
// Destroying the stream cancels the request. That is allowed even after the node is gone.
class MessageStream {
 public:
  virtual ~MessageStream() = default;
  // Returns the next packet of the response (docs/internals/protocol.md, "Reading"), or nullopt if it is not there yet.
  virtual std::optional<Packet> take() = 0;
  // Limits the size of each packet's body. A single message may still be larger.
  virtual void limit_pieces(std::size_t) {}
  // Returns how much memory the node holds for this stream alone.
  virtual std::size_t held_bytes() const { return 0; }
};

// A topic takes this much space on one member. The sizes include headers, and are some seconds old.
struct TopicUsage {
  std::uint64_t live_bytes = 0;
  std::uint64_t disk_bytes = 0;
};

// These are the member's --retain-age and --retain-bytes, where 0 means no limit.
struct NodeRetention {
  std::uint64_t age_ms = 0;
  std::uint64_t bytes = 0;
};

struct TransactionResult {
  txn::Status status = txn::Status::ok;
  // With `ok` the client goes on as this producer.
  txn::Producer producer = {};
  // After stage() with `ok`, this says whether the consumer group has accepted the offsets.
  Outcome staging = {};
};

class TopicService {
 public:
  using OnDone = OnReply<Done>;
  using OnAppended = OnReply<Appended>;
  using OnRegistered = OnReply<Registered>;
  // If the batch's transaction does not allow it or it reuses sequence numbers, the reply is an error, and the status says why.
  using OnBatchAppended = std::function<void(const Reply<Appended>&, txn::Status)>;
  using OnTransacted = OnReply<TransactionResult>;
  using OnRead = std::function<void(Reply<ReadResult>)>;
  using OnTimes = std::function<void(Reply<std::vector<OffsetAndTime>>)>;

  struct Leadership {
    NodeId self = nobody;
    // A leader is named only once this member has committed that leader's first entry, so that no epoch has two leaders (KA2).
    NodeId leader = nobody;
    // The epoch grows with each leader. It is -1 while the cluster is not prepared.
    std::int32_t epoch = -1;
    // This time is set while the member knows no leader and has heard no majority for more than a moment.
    std::optional<std::chrono::steady_clock::time_point> cut_off_since = {};

    bool is_here() const { return leader == self; }
    friend bool operator==(const Leadership&, const Leadership&) = default;
  };

  struct MemberState {
    bool is_in_sync = true;
    // The member has shut down cleanly, and has not been started since.
    bool has_stopped = false;
    // These are empty if the member has no --advertise-outside or --rack, or has not connected to this node yet.
    std::string outside_address = {};
    std::string rack = {};
    // This node last reached the member at this IP:PORT. It is empty unless the member has a host name.
    std::string reached_at = {};
    // The member is near, keeps up, and has no slow uplink, so it can relieve the leader of consumers (KA20).
    bool takes_consumers = false;
    // The member refuses connections, has missed more than a few heartbeats, or has not connected to this node yet.
    bool has_failed = false;
  };

  struct Spreading {
    // The leader keeps this many partitions for each one that a follower gets.
    double own_weight = 1;
    // The operator has asked for it, so it does not matter how a client has connected.
    bool is_forced = false;
  };

  // The caller must have validated this Kafka record batch (KA4).
  struct RecordBatch {
    std::string topic;
    std::uint32_t partition = 0;
    std::uint32_t count = 0;
    Bytes bytes;
    // Here `producer` is the client's producer id plus one, or 0 for none. The node binds it to the name in
    // the grant. In a transaction it is the producer id itself, which the transactional id protects.
    BatchNumber number = {};
    std::string_view transactional_id = {};
    // A transactional batch of version 2 adds its partition by itself (TX4).
    bool adds_partition = false;
    // See Group::checksum.
    std::uint32_t checksum = 0;
    // append() fills in txn::Request::bearer from the grant.
    std::string bearer = {};
    // See replication::AppendTerms.
    bool is_dead_letter = false;
    // The batch has only tombstones, so the limit of pending timers does not apply.
    bool only_cancels = false;
  };

  virtual ~TopicService() = default;

  // ---- the cluster

  // Returns true if a level with topics and consumer groups is committed here. Only a leader of 0.4.0 waits for a request before it
  // raises the log to that level.
  virtual bool is_prepared() const = 0;
  // Responds with Done once is_prepared() holds.
  void prepare(OnDone done);
  virtual MemberState state_of(NodeId) const { return {}; }
  virtual std::vector<NodeId> voters() const { return {}; }
  // Returns nullopt unless this node, as the leader, should send consumers to followers.
  virtual std::optional<Spreading> spreading() const { return std::nullopt; }
  // Returns the time that an entry of this member would get, which one wrong clock does not change (RT22).
  virtual std::uint64_t now_ms() const = 0;
  virtual Leadership leadership() const = 0;
  // Calls `changed` whenever leadership() has changed, until the returned handle is destroyed.
  [[nodiscard]] virtual Subscription watch_leadership(std::function<void()> changed) = 0;
  // Responds with Done once this member has all entries that were committed before the call (Q2). Fails after 5 s without a leader.
  virtual void confirm(OnDone done) = 0;

  // ---- topics

  // Returns all topics. The caller shows only those that may_use_log() allows.
  virtual const state::Topics& logs() const = 0;
  virtual std::uint32_t default_partitions() const { return 1; }
  virtual TopicUsage usage_of(const state::Topic& topic) const = 0;
  virtual NodeRetention node_retention() const = 0;
  // Returns the topics of timers in the order of their names. Only the leader knows them, once it has read them.
  virtual std::vector<TimerStatus> timers() const { return {}; }
  // Asks the leader to change a topic, and responds with Done once logs() shows the change. `remove` and `trim` need the id from
  // logs(). Besides the errors of an append there are `no_log`, `log_exists`, `log_limit` (too many topics or partitions, or fewer
  // partitions than the topic has), `bad_packet` (an invalid name, or a change of `messages`) and `version`.
  void change(ChangeTopicRequest request, const GrantPtr& grant, OnDone done);
  // Returns the error for a topic that is not in logs(), with the nearest name that the grant may use (LG5).
  ErrorAnswer no_such_topic(std::string_view name, const GrantPtr& grant) const;

  // ---- appending

  // Stores the batch atomically and exactly once, through whichever member leads, and responds with Appended. A retry with the same
  // producer and sequence, or with the same key, is not stored again. Producers and keys belong to the name in the grant.
  void append(AppendRequest request, const GrantPtr& grant, OnAppended done);
  void new_producer(const GrantPtr& grant, OnRegistered done);
  // Gives the batch to this node's core, in the order of the calls, and responds with Appended. It neither
  // creates a topic nor forwards to the leader. An Appended without an offset means that the batch was stored
  // long ago (KA6). The additional errors are `no_log` (topic or partition), `sequence_gap`, `stale_epoch`
  // and `version`. The first two come only after a confirmation, during which later batches may be accepted.
  void append(RecordBatch batch, const GrantPtr& grant, OnBatchAppended done);
  // Returns false if a batch of this size has to wait, because the disks do not keep up (KA14).
  virtual bool has_capacity_for(std::size_t) const { return true; }
  // Calls `go_on` once, later: when it is the caller's turn, or soon after `is_gone` begins to return true.
  virtual void wait_for_capacity(std::size_t bytes, std::function<void()> go_on,
                                 std::function<bool()> is_gone) = 0;
  // Returns true while the leader refuses all messages for lack of free disk space.
  virtual bool is_out_of_space() const { return false; }
  // Returns true while the leader refuses this topic for its size, or for that of its prefix (SH2, SH3).
  virtual bool refuses_share_of(TopicId) const { return false; }
  // Returns null if no prefix is limited in its topics and partitions (SH5).
  virtual TopicShares* shares() { return nullptr; }

  // ---- Kafka's transactions

  // The caller shows only the ids that refuse_transactional_id() allows.
  virtual const state::Transactions& transactions() const = 0;
  virtual state::BatchNumbers batch_numbers() const { return state::BatchNumbers(0); }
  // Returns the index of the last entry that this member knows to be decided (TX6).
  virtual Index decided() const = 0;
  // These functions give the request to this node's core, and never forward it (TX2). Only stage() takes offsets.
  void transact(txn::Request request, const GrantPtr& grant, OnTransacted done);
  void stage(txn::Request request, const command::CommitOffsets& offsets, const GrantPtr& grant,
             OnTransacted done);
  // Asks the leader to abort the transaction as a timeout does, and responds with Done. The error `no_log` means
  // that the transaction has ended already.
  void abort_transaction(const state::OpenTransaction& open, const GrantPtr& grant, OnDone done);

  // ---- reading

  // Returns nullopt if there is no such partition, or if the grant may not use its topic.
  std::optional<PartitionBounds> span(PartitionId partition, const GrantPtr& grant) const;
  // Returns the first offset that this member can read, or 0 if span() returns nullopt.
  Offset start_offset(PartitionId partition, const GrantPtr& grant) const {
    return span(partition, grant).value_or(PartitionBounds()).first;
  }
  // Reads stored batches, and never waits for new ones: a partition whose offset is at its end, or beyond,
  // has no batches and no error. A partition that is named twice is read at only one of its offsets.
  void read(std::vector<ReadPosition> partitions, const ReadLimits& limits, const GrantPtr& grant,
            OnRead done);
  // Looks up offsets by time among the retained messages. Each partition may be named once. The results are in request order.
  void find_times(std::vector<TimeLookup> partitions, const GrantPtr& grant, OnTimes done);
  // Calls `woken` once, never from within this call: when a partition has grown beyond the given offset or is
  // unknown, when its topic changes, after a snapshot, or when this member stops (KA9). The caller passes
  // PartitionResult::next, and cancels by destroying the handle. Returns null if the grant may not read.
  [[nodiscard]] Subscription wait(const std::vector<ReadPosition>& partitions, const GrantPtr& grant,
                                  std::function<void()> woken);
  // Streams single messages, by the three functions above. `on_more` is called whenever take() has a packet.
  std::unique_ptr<MessageStream> open_stream(const StreamRequest& request, const GrantPtr& grant,
                                             std::function<void()> on_more);

 protected:
  // These functions run after the permission check. Front ends cannot call them, so none can skip the check.
  virtual void change(ChangeTopicRequest request, OnDone done) = 0;
  virtual void append(AppendRequest request, OnAppended done) = 0;
  virtual void register_producer(ClientName client, OnRegistered done) = 0;
  virtual void append(RecordBatch batch, OnBatchAppended done) = 0;
  virtual void transact(const txn::Request& request, OnTransacted done) = 0;
  virtual void abort_transaction(AbortTransactionRequest request, OnDone done) = 0;
  virtual std::optional<PartitionBounds> span(PartitionId partition) const = 0;
  virtual void read(std::vector<ReadPosition> partitions, const ReadLimits& limits, OnRead done) = 0;
  virtual void find_times(std::vector<TimeLookup> partitions, OnTimes done) = 0;
  virtual Subscription wait(const std::vector<ReadPosition>& partitions, std::function<void()> woken) = 0;
  // The grant decides which other topic an error may suggest.
  virtual std::unique_ptr<MessageStream> begin_stream(const StreamRequest& request, const GrantPtr& grant,
                                                      std::function<void()> on_more) = 0;

 private:
  // Returns null if there is no such partition.
  const state::Topic* topic_of(PartitionId partition) const;
  template <typename Partitions>
  std::optional<ErrorAnswer> refuse_read(const GrantPtr& grant, const Partitions& partitions) const;
};
using LogService = TopicService;

}  // namespace bellwether::service
