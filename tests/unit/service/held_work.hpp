// Workers whose jobs run when a test says so.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "service/work_service.hpp"

namespace bellwether::service {

// Keeps large jobs until the test lets them run.
class HeldWork : public WorkService {
 public:
  bool takes_at_once(const Cost& cost) override { return cost.is_within({1'000, 64UL * 1024}); }
  std::size_t held() const { return jobs_.size(); }
  // Returns how many jobs have run.
  std::size_t run_all() {
    std::size_t count = 0;
    while (!jobs_.empty()) {
      const auto [job, requester] = std::move(jobs_.front());
      jobs_.pop_front();
      if (requester.is_gone && requester.is_gone()) continue;
      job->work();
      job->finish();
      ++count;
    }
    return count;
  }

 private:
  void add(std::unique_ptr<Job> job, Requester requester) override {
    jobs_.emplace_back(std::move(job), std::move(requester));
  }

  std::deque<std::pair<std::unique_ptr<Job>, Requester>> jobs_;
};

}  // namespace bellwether::service
