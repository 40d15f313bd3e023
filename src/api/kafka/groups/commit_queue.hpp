// api/kafka/groups/commit_queue.hpp: lets the pipelined OffsetCommit requests of one connection share a sync (KA1).
// The store may reorder commands that are in flight together. So a connection has one commit in flight, and the
// requests that arrive meanwhile are merged into the next.
// Bounds:  the connection starts no further request while the queue has enough for two commits.
// Threads: the I/O thread.
#pragma once

#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <utility>

#include "api/kafka/groups/offset_messages.hpp"
#include "api/kafka/request_context.hpp"

namespace bellwether::kafka {

// A merged commit has the topics of its requests in their order, so the last offset of a partition counts.
struct MergedCommit : OffsetCommitRequest {
  // `checked` is empty, or has an element for each topic. Partitions without an error there get `code`.
  std::function<void(TopicErrors checked, Code code)> respond;
  std::size_t request_count = 1;
};
using MergedCommitPtr = std::shared_ptr<const MergedCommit>;

// The commit in flight owns the queue.
class CommitQueue : public std::enable_shared_from_this<CommitQueue> {
 public:
  using Run = std::function<void(const ContextPtr&, const MergedCommitPtr&)>;

  explicit CommitQueue(Run run) : run_(std::move(run)) {}
  void add(const ContextPtr& context, OffsetCommitRequest request);

 private:
  struct Queued {
    ContextPtr context;
    OffsetCommitRequest request;
    std::size_t cost = 0;
    bool goes_alone = false;

    bool may_merge_with(const Queued& other) const;
  };

  void start_next();
  void finish(TopicErrors checked, Code code);
  void apply_backpressure();

  const Run run_;
  // The first `in_flight_` requests are those of the commit in flight.
  std::deque<Queued> requests_;
  std::size_t in_flight_ = 0;
  std::size_t total_cost_ = 0;
  PauseHandle pause_;
};

// The last two parameters are those of MergedCommit::respond.
void respond_to_commit(const ContextPtr& context, OffsetCommitRequest request, TopicErrors checked,
                       Code code);

}  // namespace bellwether::kafka
