// simulate/scenarios/load_stage.hpp: a stage with a producer that never pauses, on links and disks of limited rates.
// Units:   a round stands for 100 ms and a byte for 128 bytes, so that a run with "megabytes" takes milliseconds.
#pragma once

#include <cstdint>
#include <map>

#include "replication/append_window.hpp"
#include "scenarios/session_stage.hpp"

namespace bellwether::simulation {

constexpr std::uint64_t scaled_mib = 8'192;
// Returns the bytes per tick of a link or disk with so many Mbit/s.
constexpr std::uint64_t scaled_mbit(std::uint64_t rate) { return rate / 10; }

// Plays the engine's part for that producer, at whichever member leads.
class Flood {
 public:
  explicit Flood(Cluster& cluster) : cluster_(cluster) { produce(); }

  // The producer pauses while this is 0.
  std::uint64_t batch_bytes = 0;
  // Other clients append small entries all the time, which do not wait for the window.
  bool has_small_entries = false;
  // A steady producer pauses for this time after each batch.
  Ticks pause = 0;
  std::uint64_t sent_bytes = 0;
  // The producer has been slowed down for a member.
  bool was_paced = false;

 private:
  void produce();
  void offer_batch(NodeId leader, replication::Replica& core);

  Cluster& cluster_;
  std::uint64_t offers_ = 0;
  Ticks sent_at_ = 0;
  replication::AppendWindow window_{
      {.margin = rounds(0.4), .probe_interval_min = rounds(10), .bytes_min = scaled_mib / 4}};
};

class LoadStage : public SessionStage {
 public:
  // Chunks, windows and ranks have a node's defaults, and all links have this rate.
  LoadStage(const Life& life, std::uint64_t voters, std::uint64_t link_rate);

  Flood flood{cluster};

  void set_link(NodeId member, std::uint64_t rate) { cluster.bandwidth().bytes_per_tick[member] = rate; }
  // Fails if any member stands for election within so many rounds. Returns the producer's bytes per round.
  std::uint64_t run_without_election(double count);
  // The member is down until the producer has sent so many bytes.
  void let_miss(NodeId member, std::uint64_t bytes);
  // Returns how many bytes of the log of `ahead` are not on the member's disk.
  std::uint64_t lacks(NodeId member, NodeId ahead);
  // Kills the leader, and fails if the next put takes more time or bytes than consensus.md L-d allows. Returns the time.
  Ticks fail_over(bool peers_notice = true);
  // Fails unless a put commits within this time.
  void put(Ticks within);

 private:
  Ticks time_to_copy(const std::map<NodeId, std::uint64_t>& lacking);

  std::uint64_t puts_ = 0;
};

}  // namespace bellwether::simulation
