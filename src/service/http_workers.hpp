// service/http_workers.hpp: asks the leader whether a group has HTTP workers, which would run every job again if the group
// lost its starts (QU20).
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <memory>
#include <string_view>
#include <utility>

#include "service/service.hpp"

namespace bellwether::service {

// A call counts for five seconds after its end, and the leader needs one more to notice that a worker has gone.
constexpr std::chrono::milliseconds http_workers_awaited_for{7'000};

// Calls `done` once the group has no HTTP workers, or with `id_in_use` if they go on. The caller has checked the permission.
inline void await_no_http_workers(Service& node, std::string_view group, OnReply<Done> done) {
  JobsRequest request{.action = JobsRequest::Action::await_idle,
                      .group = Bytes::copy_of(group),
                      .wait_ms = static_cast<std::uint64_t>(http_workers_awaited_for.count())};
  const auto call = std::make_shared<Subscription>();
  *call = node.call_jobs(std::move(request), own_work,
                         [call, done = std::move(done)](const Reply<JobsAnswer>& reply) {
                           done(reply.transform([](const JobsAnswer&) { return Done{}; }));
                         });
}

}  // namespace bellwether::service
