// storage/cleaner/cleaner_view.hpp: what the cleaner is told about the replica, and what it tells the runtime.
// Threads: values. The events are called on the cleaner's thread.
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "protocol/messages.hpp"
#include "replication/replica.hpp"
#include "state/live_table.hpp"
#include "storage/cleaner/disk_report.hpp"

namespace bellwether::storage {

struct CleanerView {
  // The first clock is monotonic. The second one is the time by which data expires (RT22).
  std::uint64_t now_ms = 0;
  std::uint64_t agreed_ms = 0;
  state::LiveTable table = {};
  // The log is decided and durable up to this entry.
  Index settled = 0;
  replication::SnapshotPtr base = {};
  bool keeps_archive = false;
  bool is_full = false;
  // A snapshot of this entry waits for the archive (RT8), unless it is 0.
  Index awaited = 0;
  // This is that snapshot's sender, or else the leader if another member leads.
  NodeId sender = nobody;
  // These other members answer heartbeats.
  std::vector<NodeId> peers = {};
  // An operator wants to erase what was dead after this entry (RT26), unless it is 0.
  Index purge = 0;
};

// The cost is linear in the partitions.
CleanerView view_for_cleaner(const replication::Replica& replica, NodeId self, std::uint64_t now_ms);

struct PurgeProgress {
  Index index = 0;
  std::uint64_t left_bytes = 0;
  bool is_done = false;
  // The runtime has to write a checkpoint of its decided state.
  bool needs_checkpoint = false;
  std::string problem = {};
};

struct CleanerEvents {
  std::function<void(NodeId to, Message message)> send;
  // The archive has changed, or a catch-up has advanced. The runtime calls Replica::on_archived(end).
  std::function<void(Index end)> on_progress;
  // The base should move to this entry, which has a checkpoint.
  std::function<void(Index base)> on_base_due;
  std::function<void(std::shared_ptr<const DiskReport>)> on_report;
  std::function<void(PurgeProgress)> on_purge;
  // The runtime calls LogStore::wake_writer().
  std::function<void()> on_segment_end_due;
  std::function<void(std::string)> on_notice;
  std::function<void(std::string)> on_warning;
};

}  // namespace bellwether::storage
