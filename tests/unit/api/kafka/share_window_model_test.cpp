// Compares SharePartition with a plain set of unfinished jobs, in both modes of the window (QU17, QU18).
#include <gtest/gtest.h>

#include <map>
#include <memory>
#include <random>

#include "api/kafka/share/share_partition.hpp"
#include "protocol/command.hpp"

namespace bellwether::kafka::share_window_model_test {
namespace {

using State = state::ShareRecord::State;

constexpr std::uint64_t lock_ms = 100;
constexpr std::uint64_t restore_gap = 250'000'000'000'000;

struct Job {
  std::uint8_t attempts = 0;
  bool has_failed = false;
  LockOwner owner = LockOwner::none;
  std::uint64_t deadline = 0;

  bool is_available() const { return !has_failed && owner == LockOwner::none; }
};
// The map has each record of the partition that is not done, whether it was delivered or not.
using Jobs = std::map<Offset, Job>;

struct Coverage {
  int sparse_states = 0;
  int heavy_states = 0;
  int full_windows = 0;
};

class Life {
 public:
  Life(unsigned seed, Coverage& coverage) : random_(seed), coverage_(coverage), is_scattered_(seed % 4 == 0) {
    settings_.dead_letter_topic = "letters";
    settings_.counts_unfinished = is_scattered_ || chance(2);
    settings_.window = is_scattered_ || chance(3) ? share_window_max : 100;
    fail_over({}, 0);
  }

  void step() {
    if (count_records(partition_->window_end(), end_) < 300) append();
    // Changes that were not stored are lost with their leader.
    const bool fails_over = chance(is_scattered_ ? 100 : 25);
    const Jobs stored_jobs = fails_over ? jobs_ : Jobs();
    const std::uint64_t stored_lost = lost_;
    deliver();
    for (std::uint64_t count = pick(is_scattered_ ? 20 : 300); count > 0; --count) settle_any();
    if (chance(is_scattered_ ? 200 : 20)) expire();
    if (chance(5)) write_letters();
    if (chance(is_scattered_ ? 400 : 40)) trim();
    if (chance(is_scattered_ ? 400 : 30)) settings_.counts_unfinished = !settings_.counts_unfinished;
    if (fails_over) fail_over(stored_jobs, stored_lost);
    store();
  }

  // Every job can still be finished, whatever has happened before.
  void drain() {
    delivered_.insert(delivered_.end(), stuck_.begin(), stuck_.end());
    for (int round = 0; !jobs_.empty() && !testing::Test::HasFailure(); ++round) {
      ASSERT_LT(round, 2'000);
      deliver();
      for (const Offset offset : std::exchange(delivered_, {})) settle(offset, AcknowledgeType::accept);
      write_letters();
      store();
    }
  }

 private:
  std::uint64_t pick(std::uint64_t count) { return random_() % count; }
  bool chance(std::uint64_t one_in) { return pick(one_in) == 0; }

  void append() {
    for (std::uint64_t batches = 1 + pick(40); batches > 0; --batches) {
      if (is_scattered_ || chance(10))
        end_ += chance(is_scattered_ ? 10 : 50) ? restore_gap / 1000 : pick(600);
      const Offset first = end_;
      for (std::uint64_t count = 1 + pick(is_scattered_ ? 2 : 20); count > 0; --count) jobs_[end_++];
      batches_[first] = end_;
    }
  }

  std::uint64_t count_records(Offset first, Offset end) const {
    std::uint64_t count = 0;
    auto batch = batches_.upper_bound(first);
    if (batch != batches_.begin()) --batch;
    for (; batch != batches_.end() && batch->first < end; ++batch) {
      const Offset from = std::max(first, batch->first);
      count += std::max(from, std::min(end, batch->second)) - from;
    }
    return count;
  }

  void follow_trim() {
    partition_->lose_before(first_, std::bind_front(&Life::count_records, this));
    for (auto job = jobs_.begin(); job != jobs_.end() && job->first < first_;) {
      lost_ += job->second.has_failed ? 0 : 1;
      job = job->second.has_failed ? std::next(job) : jobs_.erase(job);
    }
  }

  void trim() {
    first_ = std::max(first_, std::min(end_, partition_->start() + pick(chance(4) ? 20'000 : 50)));
    follow_trim();
  }

  // Reads as ShareQueue does: from the oldest available record on, with the gaps that lie between the batches.
  void deliver() {
    follow_trim();
    const auto wanted = static_cast<std::uint32_t>(1 + pick(400));
    const auto [first, count, stretch, needs_keys] = partition_->available(end_, wanted);
    const auto oldest =
        std::ranges::find_if(jobs_, [](const auto& job) { return job.second.is_available(); });
    if (count == 0) return expect_reason_to_wait(oldest);
    ASSERT_TRUE(stretch >= std::min(count, wanted) && stretch <= share_window_max);
    ASSERT_TRUE(oldest == jobs_.end() || first <= oldest->first);
    const std::size_t open_before = partition_->open_records();
    Delivery delivery{{LockOwner{JobReceipt::owner_mark | ++owners_}, now_ + lock_ms}, wanted, chance(2)};
    std::vector<AcquiredRecords> acquired;
    auto batch = batches_.upper_bound(first);
    if (batch != batches_.begin() && std::prev(batch)->second > first) --batch;
    Offset next = first;
    for (int read = 0; batch != batches_.end() && !delivery.is_full() && read < 100; ++read, ++batch) {
      partition_->skip(next, batch->first);
      partition_->lock(batch->first, next = batch->second, delivery, acquired);
    }
    if (settings_.counts_unfinished) {
      ASSERT_LE(partition_->open_records(), std::max<std::size_t>(open_before, settings_.window));
    }
    for (const auto& [from, last, attempt] : acquired) {
      for (auto offset = static_cast<Offset>(from); offset <= static_cast<Offset>(last); ++offset) {
        const auto job = jobs_.find(offset);
        ASSERT_TRUE(job != jobs_.end() && job->second.is_available()) << offset;
        ASSERT_EQ(attempt, job->second.attempts + 1);
        ASSERT_TRUE(settings_.counts_unfinished || offset < partition_->start() + settings_.window);
        job->second.owner = delivery.lock.owner;
        job->second.deadline = delivery.lock.deadline;
        delivered_.push_back(offset);
      }
    }
  }

  void expect_reason_to_wait(Jobs::const_iterator oldest) {
    if (oldest == jobs_.end()) return;
    ++coverage_.full_windows;
    if (!settings_.counts_unfinished) {
      ASSERT_GE(oldest->first, partition_->start() + settings_.window);
      return;
    }
    // A full window stops only first deliveries. The stored weight omits the records after the last change.
    ASSERT_GE(oldest->first, partition_->window_end());
    const auto stored = state::ShareWindow::decode(metadata_);
    const std::uint64_t unstored = partition_->window_end() - stored_start_ - stored.length();
    ASSERT_TRUE(partition_->open_records() >= settings_.window ||
                stored.weight() + unstored >= share_window_max);
  }

  void end_attempt(Job& job, bool is_rejected) {
    job.owner = LockOwner::none;
    job.has_failed = ++job.attempts >= settings_.attempts || is_rejected;
  }

  void settle_any() {
    if (delivered_.empty()) return;
    // The newest deliveries finish first, so that old ones stay behind.
    std::swap(delivered_[delivered_.size() - 1 - pick(std::min<std::size_t>(delivered_.size(), 50))],
              delivered_.back());
    const Offset offset = delivered_.back();
    delivered_.pop_back();
    if (chance(100)) return stuck_.push_back(offset);
    settle(offset, chance(20)   ? AcknowledgeType::release
                   : chance(50) ? AcknowledgeType::reject
                                : AcknowledgeType::accept);
  }

  void settle(Offset offset, AcknowledgeType type) {
    const auto job = jobs_.find(offset);
    if (job == jobs_.end() || job->second.has_failed) {
      ASSERT_EQ(partition_->settle(offset, type, {LockOwner{JobReceipt::owner_mark}}), std::nullopt);
      return;
    }
    const bool is_locked = job->second.owner != LockOwner::none;
    const RecordLock lock{is_locked ? job->second.owner : LockOwner{JobReceipt::owner_mark}};
    if (is_locked && chance(2)) {
      const auto shown = static_cast<std::int64_t>(offset);
      const std::vector<AcknowledgementBatch> batches{
          {shown, shown, Bytes::of(std::string(1, static_cast<char>(type)))}};
      ASSERT_EQ(partition_->acknowledge(batches, lock), Code::none);
    } else if (const auto refusal = partition_->settle(offset, type, lock)) {
      // Only the receipt of a former leader may lie beyond the window.
      ASSERT_TRUE(!is_locked && refusal == ReceiptRefusal::not_delivered &&
                  offset >= partition_->window_end());
      return;
    }
    if (type == AcknowledgeType::accept) {
      jobs_.erase(job);
    } else if (is_locked || type == AcknowledgeType::reject) {
      end_attempt(job->second, type == AcknowledgeType::reject);
    }
  }

  void expire() {
    partition_->expire(now_ += pick(lock_ms));
    for (auto& [offset, job] : jobs_) {
      if (job.owner != LockOwner::none && job.deadline <= now_) end_attempt(job, false);
    }
  }

  void write_letters() {
    const std::vector<FailedRecord> failed = partition_->failed();
    ASSERT_TRUE(failed.empty() || failed.back().offset - failed.front().offset < share_window_max);
    for (const FailedRecord& record : failed) {
      ASSERT_TRUE(jobs_.contains(record.offset) && jobs_.at(record.offset).has_failed);
      ASSERT_EQ(record.attempts, jobs_.at(record.offset).attempts);
      jobs_.erase(record.offset);
    }
    partition_->finish_failed(failed, true);
  }

  // The stored record must fit, and must name exactly the jobs of the model.
  void store() {
    follow_trim();
    stored_start_ = partition_->start();
    metadata_ = partition_->begin_write();
    partition_->end_write();
    ASSERT_LE(metadata_.size(), command::offset_metadata_bytes_max);
    const auto window = state::ShareWindow::decode(metadata_);
    ASSERT_EQ(window.encode(), metadata_);
    has_been_sparse_ = has_been_sparse_ || settings_.counts_unfinished;
    ASSERT_TRUE(has_been_sparse_ || metadata_.empty() || metadata_.front() == 1);
    coverage_.sparse_states += !metadata_.empty() && metadata_.front() == 2 ? 1 : 0;
    coverage_.heavy_states +=
        window.weight() >= share_window_max - 100 && window.open_records() < 3'000 ? 1 : 0;
    // The comparison takes most of the time, and a difference would remain until the next one.
    if (chance(window.runs.size() / 50 + 3)) compare_with(window);
  }

  void compare_with(const state::ShareWindow& window) const {
    auto job = jobs_.begin();
    Offset offset = stored_start_;
    for (const auto& [record, length] : window.runs) {
      ASSERT_TRUE(job == jobs_.end() || job->first >= offset);
      std::uint64_t found = 0;
      for (; job != jobs_.end() && job->first < offset + length; ++job, ++found) {
        ASSERT_TRUE(record.state != State::done && record.has_failed() == job->second.has_failed)
            << job->first;
        ASSERT_EQ(record.attempts, job->second.attempts);
      }
      ASSERT_EQ(found, record.state == State::done ? 0 : count_records(offset, offset + length));
      offset += length;
    }
    ASSERT_EQ(std::distance(job, jobs_.end()), count_records(std::max(offset, first_), end_));
    ASSERT_EQ(window.totals.lost + count_records(offset, std::max(offset, first_)), lost_);
  }

  void fail_over(const Jobs& stored_jobs, std::uint64_t stored_lost) {
    ledger_ = std::make_unique<LockLedger>();
    partition_ = std::make_unique<SharePartition>(settings_, *ledger_, stored_start_, metadata_);
    jobs_ = stored_jobs;
    lost_ = stored_lost;
    for (auto& [offset, job] : jobs_) job.owner = LockOwner::none;
    // Receipts outlive the failover.
    delivered_.insert(delivered_.end(), stuck_.begin(), stuck_.end());
    stuck_.clear();
  }

  std::mt19937_64 random_;
  Coverage& coverage_;
  // Such a life has many unfinished jobs between long gaps, so that the weight is what fills its window.
  const bool is_scattered_;
  ShareSettings settings_;
  std::unique_ptr<LockLedger> ledger_;
  std::unique_ptr<SharePartition> partition_;
  std::uint64_t now_ = 1;
  std::uint64_t owners_ = 0;
  bool has_been_sparse_ = false;

  // The map has the end of each batch, by its first offset.
  std::map<Offset, Offset> batches_;
  Offset first_ = 0;
  Offset end_ = 0;
  Jobs jobs_;
  std::uint64_t lost_ = 0;
  std::vector<Offset> delivered_;
  std::vector<Offset> stuck_;

  Offset stored_start_ = 0;
  std::string metadata_;
};

TEST(ShareWindowModel, BothModesAgreeWithASetOfUnfinishedJobsAndEachStateFitsItsRecord) {
  Coverage coverage;
  for (unsigned seed = 1; seed <= 12 && !HasFailure(); ++seed) {
    SCOPED_TRACE("seed " + std::to_string(seed));
    Life life(seed, coverage);
    for (int step = 0; step < 200 && !HasFailure(); ++step) life.step();
    life.drain();
  }
  EXPECT_GT(coverage.sparse_states, 100);
  EXPECT_GT(coverage.heavy_states, 10);
  EXPECT_GT(coverage.full_windows, 100);
}

}  // namespace
}  // namespace bellwether::kafka::share_window_model_test
