// node/bucket_backup.hpp: runs the continuous backup of --bucket, and reports how it stands (docs/internals/bucket.md).
// Threads: the I/O thread. The uploader and the checker have one each.
#pragma once

#include <atomic>
#include <thread>

#include "metrics/exposition.hpp"
#include "node/bucket_member.hpp"
#include "node/member_states.hpp"
#include "node/options/options.hpp"
#include "node/report/ticker.hpp"

namespace bellwether::node {

class BucketBackup {
 public:
  BucketBackup(asio::io_context& io, const Options& options, const std::string& cluster, Engine& engine,
               Tails& tails, service::TopicService& topics, const MemberStates& members);
  ~BucketBackup();
  BucketBackup(const BucketBackup&) = delete;
  BucketBackup& operator=(const BucketBackup&) = delete;

  // Calls `done` when the leader has uploaded what is committed now, or after a few seconds (OS4).
  void finish(std::function<void()> done);

  // Only the leader calls this function (OS14).
  VerifyBucketAnswer verify(const VerifyBucketRequest& request);
  BucketStatus status() const;
  void add_to(MemberReport& report) const;
  void tell_metrics(metrics::Exposition& exposition) const;

 private:
  using Clock = std::chrono::steady_clock;

  void refresh();
  void choose_point(bucket::Findings& findings, const MemberReport& leaders);
  void choose_problems(const bucket::Findings& findings, const MemberReport& leaders);
  std::string overdue_text() const;
  std::unique_ptr<bucket::ObjectStore> open_store(const Options& options) const;
  bool is_overdue();
  void log_changes(const BucketStatus& before) const;

  Engine& engine_;
  service::TopicService& topics_;
  const MemberStates& members_;
  const bucket::Periods periods_;
  BucketMember member_;
  bucket::SharedFindings findings_;
  // The majority's time is so far ahead of this machine's clock, modulo 2^64.
  std::atomic<std::uint64_t> clock_offset_ms_ = 0;
  const std::unique_ptr<bucket::ObjectStore> uploaders_store_;
  const std::unique_ptr<bucket::ObjectStore> checkers_store_;

  BucketStatus status_;
  // This is the newest restore point by the word of a leader.
  bucket::RestorePoint point_;
  // This committed entry has been waiting for a restore point since that time.
  Index awaited_ = 0;
  Clock::time_point awaited_since_;
  // These are set while the member is about to stop.
  std::atomic<bool> hurries_ = false;
  bool stops_as_leader_ = false;
  std::function<void()> on_finished_;

  Ticker ticker_;
  std::jthread uploader_;
  std::jthread checker_;
};

}  // namespace bellwether::node
