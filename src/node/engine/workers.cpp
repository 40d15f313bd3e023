#include "node/engine/workers.hpp"

#include <sched.h>

#include <algorithm>
#include <asio/post.hpp>
#include <utility>

namespace bellwether::node {

std::size_t Workers::usual_count() {
  constexpr int workers_max = 4;
  cpu_set_t cores;
  // The call fails on machines with more cores than the set has places (sched_getaffinity(2)).
  if (sched_getaffinity(0, sizeof cores, &cores) != 0) return workers_max;
  return static_cast<std::size_t>(std::clamp(CPU_COUNT(&cores), 1, workers_max));
}

bool Workers::takes_at_once(const Cost& cost) {
  if (cost.is_within(tiny)) return true;
  if (!cost.is_within(small) || !(spent_ + cost).is_within(allowance)) return false;
  spent_ += cost;
  // What is posted now runs behind Asio's next look at the sockets.
  if (!std::exchange(renews_allowance_, true)) {
    asio::post(io_, lifetime_.guard([this] {
      renews_allowance_ = false;
      spent_ = {};
    }));
  }
  return true;
}

void Workers::add(std::unique_ptr<Job> job, service::Requester requester) {
  const void* line = requester.connection != nullptr ? requester.connection : job.get();
  std::deque<Order>& orders = waiting_[line];
  if (orders.empty()) turns_.push_back(line);
  orders.push_back({std::move(job), std::move(requester), StepName::current()});
  for (Thread& thread : threads_) give_work(thread);
}

Workers::Order Workers::take_next() {
  const auto line = waiting_.find(turns_.front());
  turns_.pop_front();
  Order order = std::move(line->second.front());
  line->second.pop_front();
  if (line->second.empty()) {
    waiting_.erase(line);
  } else {
    turns_.push_back(line->first);
  }
  return order;
}

void Workers::give_work(Thread& thread) {
  while (!thread.running.job && !turns_.empty()) {
    Order order = take_next();
    if (!order.is_wanted()) continue;
    thread.running = std::move(order);
    if (!thread.thread) thread.thread = std::make_unique<storage::JobThread>();
    auto done = lifetime_.guard([this, &thread] { on_done(thread); });
    thread.thread->add([this, job = thread.running.job.get(), done]() mutable {
      job->work();
      asio::post(io_, std::move(done));
    });
  }
}

void Workers::on_done(Thread& thread) {
  const Order order = std::exchange(thread.running, {});
  order.name.begin();
  give_work(thread);
  if (order.is_wanted()) order.job->finish();
}

}  // namespace bellwether::node
