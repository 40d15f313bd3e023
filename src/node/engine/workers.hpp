// node/engine/workers.hpp: the threads that do large work for the I/O thread (docs/internals/calm.md, CA2 and CA6). The queue is the I/O
// thread's alone, which gives a thread its next job when the last one is back.
// Threads: the I/O thread. The threads start with the first job, and the destructor waits for the jobs that run.
#pragma once

#include <asio/io_context.hpp>
#include <cstddef>
#include <deque>
#include <memory>
#include <unordered_map>
#include <vector>

#include "base/lifetime.hpp"
#include "base/step_name.hpp"
#include "service/work_service.hpp"
#include "storage/files/job_thread.hpp"

namespace bellwether::node {

class Workers final : public service::WorkService {
 public:
  // Work up to this size takes about a millisecond.
  static constexpr Cost small{.records = 1'000, .bytes = 64 * 1024};
  // The I/O thread does so much small work between two looks at its sockets.
  static constexpr Cost allowance{.records = 2 * small.records, .bytes = 4 * small.bytes};
  // The way to a worker and back would take longer than work of this size, so it never goes there.
  static constexpr Cost tiny{.records = 8, .bytes = 4 * 1024};

  // Returns the number of cores that this process may use, and at most four.
  static std::size_t usual_count();

  Workers(asio::io_context& io, std::size_t count) : io_(io), threads_(count) {}

  bool takes_at_once(const Cost& cost) override;

 private:
  struct Order {
    std::unique_ptr<Job> job;
    service::Requester requester;
    StepName name;

    bool is_wanted() const { return !requester.is_gone || !requester.is_gone(); }
  };
  struct Thread {
    Order running;
    // This member is the last, so that the thread ends before its job is destroyed.
    std::unique_ptr<storage::JobThread> thread;
  };

  void add(std::unique_ptr<Job> job, service::Requester requester) override;
  Order take_next();
  void give_work(Thread& thread);
  void on_done(Thread& thread);

  asio::io_context& io_;
  // The connections that have jobs, in the order of their turns.
  std::deque<const void*> turns_;
  std::unordered_map<const void*, std::deque<Order>> waiting_;
  Cost spent_;
  bool renews_allowance_ = false;
  Lifetime lifetime_;
  std::vector<Thread> threads_;
};

}  // namespace bellwether::node
