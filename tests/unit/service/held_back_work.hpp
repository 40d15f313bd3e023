// A WorkService that takes work for small as the node's workers do, and holds large work back until a test lets it run.
#pragma once

#include <cstddef>
#include <deque>
#include <memory>
#include <utility>

#include "service/work_service.hpp"

namespace bellwether::service {

class HeldBackWork : public WorkService {
 public:
  bool takes_at_once(const Cost& cost) override { return cost.is_within(small); }

  std::size_t waiting() const { return jobs_.size(); }
  // Returns false if nobody wanted the job any more.
  bool run_one() {
    const auto [job, requester] = std::move(jobs_.front());
    jobs_.pop_front();
    if (requester.is_gone && requester.is_gone()) return false;
    job->work();
    job->finish();
    return true;
  }
  // Returns how many jobs have run, with those that were added meanwhile.
  int run_all() {
    int count = 0;
    while (!jobs_.empty()) count += run_one() ? 1 : 0;
    return count;
  }

  Cost small{.records = 1'000, .bytes = 64 * 1024};

 private:
  void add(std::unique_ptr<Job> job, Requester requester) override {
    jobs_.emplace_back(std::move(job), std::move(requester));
  }

  std::deque<std::pair<std::unique_ptr<Job>, Requester>> jobs_;
};

}  // namespace bellwether::service
