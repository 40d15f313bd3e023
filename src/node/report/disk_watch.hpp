// node/report/disk_watch.hpp: warns before the disk is full, and names the topic that grows fastest.
// Cost:    one look at each partition every five seconds, and before a warning.
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <filesystem>
#include <functional>
#include <unordered_map>

#include "metrics/exposition.hpp"
#include "node/report/ticker.hpp"
#include "protocol/packets.hpp"
#include "replication/replica.hpp"
#include "storage/log_store.hpp"

namespace bellwether::node {

class DiskWatch {
 public:
  DiskWatch(asio::io_context& io, const replication::Replica& replica, const storage::LogStore& store,
            std::function<std::uint64_t()> dead_bytes);

  // Reads the size of the directory's file system, which shows how much other files take.
  void measure_disk(const std::filesystem::path& directory);
  // Returns the topic's bytes per second if it grows fastest, and otherwise 0.
  std::uint64_t growth_if_fastest(TopicId topic) const { return topic == fastest_ ? bytes_per_second_ : 0; }
  // The report is up to a quarter of a second old.
  const MemberReport& report() const { return report_; }
  void add_to(StatusAnswer& status) const;
  void tell_metrics(metrics::Exposition& exposition) const;

 private:
  using Clock = std::chrono::steady_clock;
  struct Sizes {
    Clock::time_point at;
    std::unordered_map<TopicId, std::uint64_t> appended_bytes;
  };

  void look();
  void log_cleaning(std::uint64_t used_bytes, Clock::time_point now);
  Sizes take_sizes() const;
  void find_fastest();
  DiskStatus status_of(const storage::DiskSpace& space) const;

  const replication::Replica& replica_;
  const storage::LogStore& store_;
  const std::function<std::uint64_t()> dead_bytes_;
  // Growth counts from the older sizes, which are one to two minutes old.
  Sizes older_;
  Sizes newer_;
  Clock::time_point compared_at_;
  TopicId fastest_ = no_log_id;
  std::uint64_t bytes_per_second_ = 0;
  Clock::time_point warns_again_at_;
  std::uint64_t free_at_warning_ = 0;
  std::uint64_t last_used_bytes_ = 0;
  std::uint64_t freed_bytes_ = 0;
  Clock::time_point logs_cleaning_at_;
  std::uint64_t disk_bytes_ = 0;
  MemberReport report_;
  Ticker ticker_;
};

}  // namespace bellwether::node
