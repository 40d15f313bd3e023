// replication/producer_pacing.hpp: slows the producers down for a voter that falls behind the majority. After the next
// failure nothing commits until that voter has caught up, so its lag is the length of the outage
// (docs/internals/backpressure.md).
// Threads: none, no lock.
#pragma once

#include <cstdint>
#include <map>

#include "replication/replica.hpp"

namespace bellwether::replication {

class ProducerPacing {
 public:
  // Pacing reduces a voter's copy time to `tolerance`. Producers may be `burst_bytes` ahead of their pace.
  ProducerPacing(Ticks tolerance, std::uint64_t burst_bytes);

  // Returns whether producers have to wait at the moment.
  bool is_holding() const { return floor_credit_bytes_ < 0 && member_without_credit() != nobody; }
  // Returns the member for which producers have waited recently, or `nobody`.
  NodeId held_by() const { return held_by_; }
  // Large writes of keys have half of the floor rate for themselves, so that a few of them never wait for producers.
  bool has_credit_for_keys() const { return keys_credit_bytes_ >= 0; }

  void on_messages(std::uint64_t bytes);
  void on_large_commands(std::uint64_t bytes);
  // The majority has committed so many more bytes, which kept it busy for this time.
  void on_committed(std::uint64_t bytes, Ticks busy);
  void follow(const Replica& replica, Ticks now);

 private:
  struct Member {
    Index match = 0;
    // The member has been behind, and is kept close until this time.
    Ticks watched_until = 0;
    bool is_paced = false;
    // Producers may append so many bytes before the member acknowledges more.
    double credit_bytes = 0;
  };

  void follow_member(const Replica& replica, NodeId id);
  NodeId member_without_credit() const;

  Ticks tolerance_;
  double burst_bytes_;
  Ticks followed_at_ = 0;
  std::map<NodeId, Member> members_;
  // Older commits fade from these two sums, whose quotient is the rate of the majority.
  double committed_bytes_ = 0;
  double committed_ticks_ = 0;
  // Producers always get this rate, in bytes per tick.
  double floor_rate_;
  double floor_credit_bytes_ = 0;
  double keys_credit_bytes_ = 0;
  NodeId held_by_ = nobody;
  Ticks held_at_ = 0;
};

}  // namespace bellwether::replication
