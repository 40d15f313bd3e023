// A log in memory whose background jobs and clock are driven by the test.
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <utility>
#include <vector>

#include "samples.hpp"
#include "storage/log_files.hpp"

namespace bellwether::storage::test {

class TimedJobs : public Background {
 public:
  void add(Job job) override { add_after({}, std::move(job)); }
  void add_after(std::chrono::milliseconds delay, Job job) override {
    jobs_.emplace(now_ + delay, std::move(job));
  }
  void hurry() override { pass({}); }
  void pass(std::chrono::milliseconds time) {
    now_ += time;
    while (!jobs_.empty() && jobs_.begin()->first <= now_) jobs_.extract(jobs_.begin()).mapped()();
  }

 private:
  std::chrono::milliseconds now_{0};
  std::multimap<std::chrono::milliseconds, Job> jobs_;
};

struct UnthreadedLog {
  explicit UnthreadedLog(const Image& image = {}) : memory(image) {}

  // Returns true if the records are durable.
  bool write(std::vector<replication::Record> records) {
    const auto numbered = std::make_shared<const std::vector<replication::NumberedRecord>>(
        numbering.number(std::move(records)));
    files.expect(*numbered);
    const bool is_durable = files.writer().write({&numbered, 1}) && files.sync();
    jobs.hurry();
    return is_durable;
  }

  MemoryFolder memory;
  TimedJobs jobs;
  Numbering numbering;
  LogOptions options{.segment_bytes = small_segment_bytes, .reuses_segments = true};
  LogFiles files{open_log(memory.folder(), options, {}).value(), options, jobs, jobs, {}};
};

}  // namespace bellwether::storage::test
