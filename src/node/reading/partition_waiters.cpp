#include "node/reading/partition_waiters.hpp"

#include <asio/post.hpp>
#include <chrono>
#include <utility>
#include <variant>

#include "base/step_name.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds waking_turn{1};

Offset readable_end(const state::Partition& partition, service::Isolation isolation) {
  return isolation == service::Isolation::committed ? partition.last_stable_offset() : partition.next;
}

}  // namespace

struct PartitionWaiters::Link {
  Waiter* waiter = nullptr;
  WaitList* list = nullptr;
  std::uint32_t position = 0;
  service::Isolation isolation{};
  Offset offset = 0;
};

struct PartitionWaiters::Waiter : std::enable_shared_from_this<Waiter> {
  ~Waiter() { leave_lists(); }

  void leave_lists() {
    if (owner.expired()) return;
    for (const Link& link : links) {
      std::vector<Link*>& list = link.list->links;
      list[link.position] = list.back();
      list[link.position]->position = link.position;
      list.pop_back();
    }
    links.clear();
  }

  std::weak_ptr<PartitionWaiters> owner;
  std::function<void()> woken;
  StepName name = StepName::current();
  // This vector never grows beyond its reserved size, because the lists point into it.
  std::vector<Link> links;
  bool is_due = false;
};

Subscription PartitionWaiters::add(const std::vector<service::ReadPosition>& partitions,
                                   std::function<void()> woken) {
  const auto waiter = std::make_shared<Waiter>();
  waiter->owner = weak_from_this();
  waiter->woken = std::move(woken);
  waiter->links.reserve(partitions.size());
  const state::Topics& topics = topics_();
  for (const service::ReadPosition& from : partitions) {
    const state::Partition* const partition = topics.find(from.partition);
    if (partition == nullptr || readable_end(*partition, from.isolation) > from.offset) {
      queue(*waiter);
      break;
    }
    WaitList& list = lists_[from.partition];
    waiter->links.push_back(
        {waiter.get(), &list, static_cast<std::uint32_t>(list.links.size()), from.isolation, from.offset});
    list.links.push_back(&waiter->links.back());
  }
  return waiter;
}

void PartitionWaiters::on_decided(const Entry& entry) {
  if (lists_.empty()) return;
  if (const auto* batch = std::get_if<Batch>(&entry.content)) {
    for (const Group& group : batch->groups) note(group.part, false);
  } else if (const auto* change = std::get_if<SetLog>(&entry.content)) {
    const state::Topic* const topic = topics_().find(change->name);
    if (topic == nullptr) return;
    for (const PartitionId partition : topic->partitions) note(partition, true);
  } else if (std::holds_alternative<RemoveLog>(entry.content)) {
    has_removal_ = true;
    take_turn_soon();
  }
}

void PartitionWaiters::wake_all() {
  for (const auto& [partition, list] : lists_) note(partition, true);
  has_removal_ = true;
  take_turn_soon();
}

void PartitionWaiters::note(PartitionId partition, bool wakes_all) {
  const auto found = lists_.find(partition);
  if (found == lists_.end() || found->second.links.empty()) return;
  WaitList& list = found->second;
  list.wakes_all = list.wakes_all || wakes_all;
  if (!std::exchange(list.is_noted, true)) noted_.push_back(partition);
  take_turn_soon();
}

void PartitionWaiters::queue(Waiter& waiter) {
  if (!std::exchange(waiter.is_due, true)) due_.push_back(waiter.weak_from_this());
  take_turn_soon();
}

void PartitionWaiters::take_turn_soon() {
  if (std::exchange(has_turn_, true)) return;
  asio::post(io_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->take_turn();
  });
}

// Waiters that are due go first, because they leave the lists of their other partitions.
void PartitionWaiters::take_turn() {
  const auto until = std::chrono::steady_clock::now() + waking_turn;
  if (std::exchange(has_removal_, false)) note_removed();
  while (!due_.empty() || !noted_.empty()) {
    if (due_.empty()) {
      look_at(noted_.front());
      noted_.pop_front();
    } else {
      const auto waiter = due_.front().lock();
      due_.pop_front();
      if (!waiter) continue;
      waiter->name.begin();
      waiter->leave_lists();
      std::exchange(waiter->woken, {})();
    }
    if (std::chrono::steady_clock::now() >= until) break;
  }
  has_turn_ = false;
  if (!due_.empty() || !noted_.empty() || has_removal_) take_turn_soon();
}

// The list of a removed partition is erased once it is empty, at the next removal at the latest.
void PartitionWaiters::note_removed() {
  const state::Topics& topics = topics_();
  for (auto list = lists_.begin(); list != lists_.end();) {
    const bool is_removed = topics.find(list->first) == nullptr;
    if (is_removed) note(list->first, true);
    list = is_removed && list->second.links.empty() && !list->second.is_noted ? lists_.erase(list)
                                                                              : std::next(list);
  }
}

void PartitionWaiters::look_at(PartitionId partition) {
  WaitList& list = lists_.at(partition);
  list.is_noted = false;
  const state::Partition* const decided = topics_().find(partition);
  const bool wakes_all = std::exchange(list.wakes_all, false) || decided == nullptr;
  for (const Link* link : list.links) {
    if (wakes_all || readable_end(*decided, link->isolation) > link->offset) queue(*link->waiter);
  }
}

}  // namespace bellwether::node
