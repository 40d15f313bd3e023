#include "library/batch_queue.hpp"

#include <algorithm>
#include <utility>

#include "base/trace_parent.hpp"
#include "client/keyed_group.hpp"

namespace bellwether::library {

bool BatchQueue::add(std::string_view message, const AppendOptions& options) {
  // A trace that is not sampled is dropped, so that its message needs no batch of its own.
  const bool is_traced = !options.traceparent.empty() && read_traceparent(options.traceparent);
  const std::string_view traceparent = is_traced ? options.traceparent : std::string_view();
  if (!builder_.empty() && !fits(message, options.key, traceparent)) {
    const bool is_fast = builder_.bytes() > batch_bytes_max / 2 && message.size() < batch_bytes_max / 2;
    close_open();
    if (is_fast) open_in_spare_buffer();
  }
  if (builder_.empty()) {
    open_.key = options.key;
    open_.name = options.once;
    open_.traceparent = traceparent;
    open_bytes_max_ = options.key ? std::min(batch_bytes_max, client::keyed_group_bytes_max(*options.key))
                                  : batch_bytes_max;
  }
  builder_.add(message);
  if (!options.once.empty()) close_open();
  const bool wakes =
      wake_for_ == WakeFor::any_message || (wake_for_ == WakeFor::full_batch && !full_.empty());
  if (wakes) wake_for_ = WakeFor::nothing;
  return wakes;
}

// A request has one key and one trace for all of its messages.
bool BatchQueue::fits(std::string_view message, std::optional<std::string_view> key,
                      std::string_view traceparent) const {
  return builder_.bytes() + client::length_prefix_bytes + message.size() <= open_bytes_max_ &&
         open_.key == key && open_.traceparent == traceparent;
}

void BatchQueue::close_open() {
  open_.count = builder_.count();
  open_.messages = builder_.take();
  full_bytes_ += open_.messages.size();
  full_.push_back(std::exchange(open_, {}));
}

void BatchQueue::open_in_spare_buffer() {
  if (spare_buffers_.empty()) spare_buffers_.emplace_back(new std::byte[batch_bytes_max]);
  builder_.build_in(used_buffers_.emplace_back(std::move(spare_buffers_.back())), batch_bytes_max);
  spare_buffers_.pop_back();
}

// Only the client's thread releases a batch that it has taken, so it can rely on use_count().
void BatchQueue::reclaim_buffers(bool is_idle) {
  for (; !used_buffers_.empty() && used_buffers_.front().use_count() == 1; used_buffers_.pop_front())
    spare_buffers_.push_back(std::move(used_buffers_.front()));
  if (!is_idle) return;
  used_buffers_.clear();
  spare_buffers_.clear();
}

std::optional<client::PendingGroup> BatchQueue::take_next(const client::Outbox& outbox) {
  const bool is_early = outbox.window().size() < early_max;
  if (full_.empty() && is_early && !builder_.empty() && outbox.has_room_for(builder_.bytes())) close_open();
  if (full_.empty() || !outbox.has_room_for(full_.front().messages.size())) {
    // An empty window has room for any batch. So whatever stays here is followed by an acknowledgement.
    wake_for_ = !full_.empty()                 ? WakeFor::nothing
                : is_early && builder_.empty() ? WakeFor::any_message
                                               : WakeFor::full_batch;
    reclaim_buffers(outbox.window().empty());
    return std::nullopt;
  }
  client::PendingGroup batch = std::move(full_.front());
  full_.pop_front();
  full_bytes_ -= batch.messages.size();
  return batch;
}

}  // namespace bellwether::library
