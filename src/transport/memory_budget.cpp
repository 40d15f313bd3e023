#include "transport/memory_budget.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::transport {

MemoryBudget::Part::Part(std::shared_ptr<MemoryBudget> budget, GiveWay give_way)
    : budget_(std::move(budget)),
      give_way_(std::move(give_way)),
      place_(budget_->idle_.insert(budget_->idle_.end(), this)) {}

MemoryBudget::Part::~Part() {
  give_back();
  budget_->idle_.erase(place_);
}

void MemoryBudget::Part::hold(std::size_t bytes) {
  if (bytes == bytes_) return;
  auto& budget = *budget_;
  const std::size_t little = budget.limits_.output_bytes_pause_min;
  if (bytes_ <= little && bytes > little) budget.holding_.splice(budget.holding_.end(), budget.idle_, place_);
  if (bytes_ > little && bytes <= little) budget.idle_.splice(budget.idle_.end(), budget.holding_, place_);
  const bool is_more = bytes > bytes_;
  budget.held_ += bytes - bytes_;
  bytes_ = bytes;
  if (is_more) budget.make_room();
}

void MemoryBudget::Part::moved() {
  auto& holding = budget_->holding_;
  if (bytes_ > budget_->limits_.output_bytes_pause_min) holding.splice(holding.end(), holding, place_);
}

Admission& MemoryBudget::Part::admission(MemoryShare share, const asio::any_io_executor& executor) {
  return budget_->admissions_.try_emplace(share, executor, budget_->limits_.bytes_for(share)).first->second;
}

void MemoryBudget::Part::give_back() { hold(0); }

// Connections that came early got larger shares than they would get now. So shares also shrink as the budget fills, and are at their
// least when three quarters of it are held.
std::size_t MemoryBudget::output_share() const {
  constexpr std::size_t shares_of_the_rest = 16;
  const std::size_t nearly_full = limits_.clients_bytes_max / 4 * 3;
  const std::size_t rest = nearly_full - std::min(nearly_full, held_);
  const std::size_t half_for_all = limits_.clients_bytes_max / 2;
  const std::size_t most = std::max(limits_.output_bytes_pause, limits_.output_bytes_pause_min);
  const std::size_t share =
      std::min(half_for_all / std::max<std::size_t>(holding_.size(), 1), rest / shares_of_the_rest);
  return std::clamp(share, limits_.output_bytes_pause_min, most);
}

// Of those that hold at least half of the average: nobody gives way for the sake of others who hold much more. Who gives way may say something that counts, and so be here again.
void MemoryBudget::make_room() {
  if (std::exchange(is_making_room_, true)) return;
  while (held_ > limits_.clients_bytes_max && !holding_.empty()) {
    const std::size_t much_bytes = held_ / holding_.size() / 2;
    const auto much =
        std::ranges::find_if(holding_, [&](const Part* part) { return part->bytes_ >= much_bytes; });
    Part& stalest = much == holding_.end() ? *holding_.front() : **much;
    stalest.give_back();
    stalest.give_way_();
  }
  is_making_room_ = false;
}

}  // namespace bellwether::transport
