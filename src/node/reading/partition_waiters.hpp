// node/reading/partition_waiters.hpp: the consumers that wait for new messages in their partitions
// (docs/internals/kafka.md, KA9). A committed entry only marks its partitions. Their waiters are woken later,
// in turns of 1 ms, so a thousand waiters do not delay an append.
// Cost:    a waiter has no timer, and takes 40 bytes for each of its partitions.
// Threads: the I/O thread. A waiter's handle may outlive this object.
#pragma once

#include <asio/io_context.hpp>
#include <deque>
#include <functional>
#include <memory>
#include <unordered_map>
#include <vector>

#include "protocol/entry.hpp"
#include "service/topic_reads.hpp"
#include "state/topics.hpp"

namespace bellwether::node {

class PartitionWaiters : public std::enable_shared_from_this<PartitionWaiters> {
 public:
  using DecidedTopics = std::function<const state::Topics&()>;

  PartitionWaiters(asio::io_context& io, DecidedTopics topics) : io_(io), topics_(std::move(topics)) {}

  // TopicService::wait() has the contract.
  Subscription add(const std::vector<service::ReadPosition>& partitions, std::function<void()> woken);
  void on_decided(const Entry& entry);
  void wake_all();

 private:
  struct Waiter;
  struct Link;
  struct WaitList {
    std::vector<Link*> links;
    bool is_noted = false;
    // The topic has changed, so even waiters without a new message are woken.
    bool wakes_all = false;
  };

  void note(PartitionId partition, bool wakes_all);
  void queue(Waiter& waiter);
  void take_turn_soon();
  void take_turn();
  void note_removed();
  void look_at(PartitionId partition);

  asio::io_context& io_;
  const DecidedTopics topics_;
  // A list lives as long as its partition, because a consumer comes back at once.
  std::unordered_map<PartitionId, WaitList> lists_;
  std::deque<PartitionId> noted_;
  std::deque<std::weak_ptr<Waiter>> due_;
  bool has_removal_ = false;
  bool has_turn_ = false;
};

}  // namespace bellwether::node
