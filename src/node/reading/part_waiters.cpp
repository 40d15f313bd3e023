#include "node/reading/part_waiters.hpp"

#include <asio/post.hpp>
#include <chrono>
#include <utility>
#include <variant>

#include "base/step_name.hpp"

namespace bellwether::node {
namespace {

constexpr std::chrono::milliseconds waking_turn{1};

}  // namespace

struct PartWaiters::Link {
  Waiter* waiter = nullptr;
  Line* line = nullptr;
  std::size_t place = 0;  // in the line
  Offset offset = 0;
};

struct PartWaiters::Waiter : std::enable_shared_from_this<Waiter> {
  ~Waiter() { leave_lines(); }

  void leave_lines() {
    if (owner.expired()) return;
    for (const Link& link : links) {
      std::vector<Link*>& line = link.line->links;
      line[link.place] = line.back();
      line[link.place]->place = link.place;
      line.pop_back();
    }
    links.clear();
  }

  std::weak_ptr<PartWaiters> owner;
  std::function<void()> woken;
  StepName name = StepName::current();
  std::vector<Link> links;  // never grows beyond what was reserved, since the lines point into it
  bool is_due = false;
};

std::shared_ptr<void> PartWaiters::add(const std::vector<service::PartFrom>& parts,
                                       std::function<void()> woken) {
  const auto waiter = std::make_shared<Waiter>();
  waiter->owner = weak_from_this();
  waiter->woken = std::move(woken);
  waiter->links.reserve(parts.size());
  const state::Logs& logs = logs_();
  for (const service::PartFrom& from : parts) {
    const state::Part* const part = logs.find(from.part);
    if (part == nullptr || part->next > from.offset) {
      queue(*waiter);
      break;
    }
    Line& line = lines_[from.part];
    waiter->links.push_back({waiter.get(), &line, line.links.size(), from.offset});
    line.links.push_back(&waiter->links.back());
  }
  return waiter;
}

void PartWaiters::on_decided(const Entry& entry) {
  if (lines_.empty()) return;
  if (const auto* batch = std::get_if<Batch>(&entry.content)) {
    for (const Group& group : batch->groups) note(group.part, false);
  } else if (const auto* change = std::get_if<SetLog>(&entry.content)) {
    const state::NamedLog* const log = logs_().find(change->name);
    if (log == nullptr) return;
    for (const PartId part : log->parts) note(part, true);
  } else if (std::holds_alternative<RemoveLog>(entry.content)) {
    has_removal_ = true;
    take_turn_soon();
  }
}

void PartWaiters::wake_all() {
  for (const auto& [part, line] : lines_) note(part, true);
  has_removal_ = true;
  take_turn_soon();
}

void PartWaiters::note(PartId part, bool wakes_all) {
  const auto found = lines_.find(part);
  if (found == lines_.end() || found->second.links.empty()) return;
  Line& line = found->second;
  line.wakes_all = line.wakes_all || wakes_all;
  if (!std::exchange(line.is_noted, true)) noted_.push_back(part);
  take_turn_soon();
}

void PartWaiters::queue(Waiter& waiter) {
  if (!std::exchange(waiter.is_due, true)) due_.push_back(waiter.weak_from_this());
  take_turn_soon();
}

void PartWaiters::take_turn_soon() {
  if (std::exchange(has_turn_, true)) return;
  asio::post(io_, [weak = weak_from_this()] {
    if (const auto self = weak.lock()) self->take_turn();
  });
}

// Waiters that are due go first, because they leave the lines of their other parts.
void PartWaiters::take_turn() {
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
      waiter->leave_lines();
      std::exchange(waiter->woken, {})();
    }
    if (std::chrono::steady_clock::now() >= until) break;
  }
  has_turn_ = false;
  if (!due_.empty() || !noted_.empty() || has_removal_) take_turn_soon();
}

// The line of a removed part goes when it is empty, at the next removal at the latest.
void PartWaiters::note_removed() {
  const state::Logs& logs = logs_();
  for (auto line = lines_.begin(); line != lines_.end();) {
    const bool is_removed = logs.find(line->first) == nullptr;
    if (is_removed) note(line->first, true);
    line = is_removed && line->second.links.empty() && !line->second.is_noted ? lines_.erase(line)
                                                                              : std::next(line);
  }
}

void PartWaiters::look_at(PartId part) {
  Line& line = lines_.at(part);
  line.is_noted = false;
  const state::Part* const decided = logs_().find(part);
  const bool wakes_all = std::exchange(line.wakes_all, false) || decided == nullptr;
  for (const Link* link : line.links) {
    if (wakes_all || decided->next > link->offset) queue(*link->waiter);
  }
}

}  // namespace bellwether::node
