#include "api/kafka/groups/commit_queue.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <iterator>

#include "api/kafka/limits.hpp"
#include "base/step_name.hpp"

namespace bellwether::kafka {
namespace {

// Costs are counted in partitions. A merged commit has up to about 400 requests, which one step can complete (CA1).
constexpr std::size_t merged_cost_max = 8'000;
constexpr std::size_t commit_request_cost = 16;
constexpr std::size_t commit_topic_cost = 4;
constexpr std::size_t commit_bytes_per_cost = 128;
static_assert(merged_cost_max * commit_bytes_per_cost <= limits::commit_metadata_bytes_max);

// Deletions run after the other offsets of their commit, so merging would reorder them.
bool deletes_an_offset(const OffsetCommitRequest& request) {
  return std::ranges::any_of(request.topics, [](const auto& topic) {
    return std::ranges::any_of(topic.partitions, &OffsetCommitRequest::Partition::is_deletion);
  });
}

}  // namespace

bool CommitQueue::Queued::may_merge_with(const Queued& other) const {
  return !goes_alone && !other.goes_alone && context->version().number == other.context->version().number &&
         request.group_id == other.request.group_id && request.generation_id == other.request.generation_id &&
         request.member.member_id == other.request.member.member_id &&
         request.member.group_instance_id == other.request.member.group_instance_id;
}

void CommitQueue::add(const ContextPtr& context, OffsetCommitRequest request) {
  const std::size_t cost = commit_request_cost + commit_topic_cost * request.topics.size() +
                           count_partitions(request.topics) +
                           context->request_bytes() / commit_bytes_per_cost;
  const bool goes_alone = deletes_an_offset(request);
  requests_.push_back({context, std::move(request), cost, goes_alone});
  total_cost_ += cost;
  apply_backpressure();
  if (requests_.size() == 1) start_next();
}

void CommitQueue::apply_backpressure() {
  if (total_cost_ < 2 * merged_cost_max) return pause_.reset();
  pause_ = requests_.back().context->pause_requests();
}

void CommitQueue::start_next() {
  const Queued& first = requests_.front();
  const auto merged = std::make_shared<MergedCommit>(
      MergedCommit{first.request, std::bind_front(&CommitQueue::finish, shared_from_this())});
  std::size_t cost = first.cost;
  for (in_flight_ = 1; in_flight_ < requests_.size(); ++in_flight_) {
    const Queued& next = requests_[in_flight_];
    cost += next.cost;
    if (cost > merged_cost_max || !first.may_merge_with(next)) break;
    std::ranges::copy(next.request.topics, std::back_inserter(merged->topics));
  }
  merged->request_count = in_flight_;
  // The commit may finish at once, which destroys `first`.
  const ContextPtr context = first.context;
  run_(context, merged);
}

void CommitQueue::finish(TopicErrors checked, Code code) {
  // One partition can cause these errors for a whole commit, and must not fail the other requests.
  if (in_flight_ > 1 && (code == Code::stale_member_epoch || code == Code::invalid_commit_offset_size)) {
    while (in_flight_ > 0) requests_[--in_flight_].goes_alone = true;
  }
  for (auto next = checked.begin(); in_flight_ > 0; --in_flight_) {
    Queued& done = requests_.front();
    TopicErrors own;
    while (next != checked.end() && own.size() < done.request.topics.size())
      own.push_back(std::move(*next++));
    respond_to_commit(done.context, std::move(done.request), std::move(own), code);
    total_cost_ -= done.cost;
    requests_.pop_front();
  }
  apply_backpressure();
  if (requests_.empty()) return;
  asio::post(requests_.front().context->executor(), [self = shared_from_this(), step = StepName::current()] {
    step.begin();
    // The client of a broken connection may have committed later offsets on a new one. After an orderly close the
    // queue goes on, because a consumer may exit without waiting for its last commits.
    if (!self->requests_.front().context->is_gone()) self->start_next();
  });
}

void respond_to_commit(const ContextPtr& context, OffsetCommitRequest request, TopicErrors checked,
                       Code code) {
  const Cost cost{.records = request.topics.size() + count_partitions(request.topics),
                  .bytes = context->request_bytes()};
  auto encode_response = [topics = std::move(request.topics), codes = std::move(checked), code,
                          version = context->version()]() mutable {
    if (codes.empty()) codes = without_errors(topics);
    fill_in(codes, code);
    OffsetCommitRequest::Response response;
    for (std::size_t at = 0; at < topics.size(); ++at)
      response.results.push_back({topics[at].name, std::move(codes[at].partitions), topics[at].topic_id});
    return encode(response, version);
  };
  context->respond_from_worker(cost, std::move(encode_response));
}

}  // namespace bellwether::kafka
