#include "scenarios/load_stage.hpp"

#include <algorithm>
#include <string>
#include <utility>

#include "world/violation.hpp"

namespace bellwether::simulation {
namespace {

Shape scaled_shape(const Life& life, std::uint64_t voters) {
  constexpr std::uint64_t scale = limits::mib / scaled_mib;
  const replication::Options real;
  Shape shape = quick(shape_of(life, voters));
  shape.chunk_entries = real.chunk_entries_max;
  shape.chunk_bytes = real.chunk_bytes_max / scale;
  shape.small_transfer_bytes = real.small_transfer_bytes_max / scale;
  shape.preferred_lag = real.preferred_lag;
  shape.in_sync_bytes = real.in_sync_bytes / scale;
  shape.window_bytes = real.window_bytes / scale;
  return shape;
}

}  // namespace

void Flood::produce() {
  if (const Machine* leader = cluster_.settled_leader())
    cluster_.step(leader->id, [this, id = leader->id](replication::Replica& core) { offer_batch(id, core); });
  cluster_.after(unit / 2, [this] { produce(); });
}

void Flood::offer_batch(NodeId leader, replication::Replica& core) {
  if (has_small_entries && ++offers_ % 12 == 0) core.append_probe();
  window_.follow(core, cluster_.now());
  if (batch_bytes == 0 || !core.is_established() || cluster_.now() < sent_at_ + pause) return;
  was_paced = was_paced || window_.pacing().is_holding();
  if (!window_.is_open(core)) return;
  sent_at_ = cluster_.now();
  const Tag tag = cluster_.next_tag();
  const replication::RequestId request{1'000'000 + tag};
  const auto count = static_cast<std::uint32_t>(batch_bytes / messages_with(tag, 1).size());
  const Bytes messages = messages_with(tag, count);
  cluster_.expect_answer_to(request, leader, tag, no_producer);
  core.append(request, {.count = count, .bytes = static_cast<std::uint32_t>(messages.size())}, messages);
  core.seal();
  window_.on_messages(core, messages.size());
  window_.follow(core, cluster_.now());
  sent_bytes += messages.size();
}

LoadStage::LoadStage(const Life& life, std::uint64_t voters, std::uint64_t link_rate)
    : SessionStage(scaled_shape(life, voters), false) {
  cluster.sync_time = {0.3, 0.6};
  steady_leader();
  put(rounds(3));
  for (const NodeId id : cluster.ids()) set_link(id, link_rate);
}

std::uint64_t LoadStage::run_without_election(double count) {
  const Ballot ballot = cluster.settled_leader()->replica->promised();
  const std::uint64_t before = flood.sent_bytes;
  cluster.run_for(rounds(count));
  for (const NodeId id : cluster.running())
    expect(replica(id).promised() <= ballot, "L-e: load alone causes no election");
  return (flood.sent_bytes - before) * heartbeat / rounds(count);
}

void LoadStage::let_miss(NodeId member, std::uint64_t bytes) {
  cluster.crash(member);
  const std::uint64_t until = flood.sent_bytes + bytes;
  wait_until([&] { return flood.sent_bytes >= until; }, 2'000, "the producer goes on without one member");
  cluster.start(member);
}

std::uint64_t LoadStage::lacks(NodeId member, NodeId ahead) {
  const EntryLog& log = cluster.machine(ahead).memory;
  std::uint64_t bytes = 0;
  for (Index index = log.size(); !cluster.machine(member).disk.holds(index, log.ballot_at(index)); --index)
    bytes += log[index - 1]->encoded_bytes;
  return bytes;
}

// Returns the time after which a majority can have the longest log. Any member that is in sync may be elected, so the
// slowest of them counts as the sender. It first fetches what it lacks, and then serves all others over its one link.
Ticks LoadStage::time_to_copy(const std::map<NodeId, std::uint64_t>& lacking) {
  const auto& links = cluster.bandwidth().bytes_per_tick;
  std::uint64_t sender_rate = scaled_mbit(100'000);
  std::uint64_t fetched_bytes = 0;
  Index longest = 0;
  for (const auto& [id, bytes] : lacking) longest = std::max(longest, replica(id).last());
  for (const auto& [id, bytes] : lacking) {
    const std::uint64_t unsynced_bytes = std::min(bytes, lacks(id, id));
    if (bytes - unsynced_bytes > cluster.shape.in_sync_bytes && replica(id).last() < longest) continue;
    sender_rate = std::min(sender_rate, links.at(id));
    fetched_bytes = std::max(fetched_bytes, bytes - unsynced_bytes);
  }
  std::vector<Ticks> times;
  for (const auto& [id, bytes] : lacking) {
    const std::uint64_t disk = cluster.machine(id).disk_bytes_per_tick;
    times.push_back(std::max(
        {bytes * (lacking.size() - 1) / sender_rate, bytes / links.at(id), disk == 0 ? 0 : bytes / disk}));
  }
  std::ranges::sort(times);
  return fetched_bytes / sender_rate + times.at(cluster.shape.voters / 2);
}

Ticks LoadStage::fail_over(bool peers_notice) {
  constexpr double election_rounds = 10;
  const Ticks killed_at = cluster.now();
  const std::uint64_t batch_bytes = std::exchange(flood.batch_bytes, 0);
  cluster.crash(cluster.settled_leader()->id, peers_notice);
  std::map<NodeId, std::uint64_t> sent_before;
  for (const NodeId id : cluster.running()) sent_before[id] = cluster.bandwidth().bytes_sent_to(id);
  // Messages that have left the leader's link still arrive.
  cluster.run_for(units(cluster.shape.delay_max));
  const NodeId best = std::ranges::max(cluster.running(), {}, [this](NodeId id) {
    return std::pair(cluster.machine(id).memory.last_ballot(), replica(id).last());
  });
  std::map<NodeId, std::uint64_t> lacking;
  for (const NodeId id : cluster.running()) lacking[id] = lacks(id, best);
  put(rounds(election_rounds) + 2 * time_to_copy(lacking));
  for (const auto& [id, bytes] : lacking) {
    const std::uint64_t sent = cluster.bandwidth().bytes_sent_to(id) - sent_before.at(id);
    expect(sent <= bytes + cluster.shape.chunk_bytes + batch_bytes,
           "L-d: node " + text(id) + ", which lacked " + std::to_string(bytes) + " bytes, is not sent " +
               std::to_string(sent));
  }
  flood.batch_bytes = batch_bytes;
  return cluster.now() - killed_at;
}

// The client asks each new leader once.
void LoadStage::put(Ticks within) {
  const std::string key = "put/" + std::to_string(++puts_);
  command::Transaction transaction;
  transaction.operations.emplace_back(command::Put{.key = key, .value = "."});
  Ballot asked;
  const auto is_committed = [&] {
    const Machine* leader = cluster.settled_leader();
    if (leader == nullptr || !leader->replica->is_established()) return false;
    if (std::exchange(asked, leader->replica->promised()) != leader->replica->promised())
      ask(leader->id, questions().run(transaction, [](const replication::Answer&) {}));
    return has_key(leader->id, key);
  };
  expect(cluster.run_until(is_committed, within),
         "L-d: a put commits within " + std::to_string(within / heartbeat) + " rounds");
}

}  // namespace bellwether::simulation
