// The store's part in Kafka's transactions: their consumer offsets (docs/internals/transactions.md, TX7).
#include <algorithm>
#include <span>

#include "base/assert.hpp"
#include "state/command_cost.hpp"
#include "state/store.hpp"
#include "state/tables.hpp"

namespace bellwether::state {
namespace {

command::Command command_of(const txn::Stage& stage) {
  auto commands = command::read(std::as_bytes(std::span(stage.offsets)), 1);
  BELLWETHER_ASSERT(commands.has_value());
  return std::move(commands->front());
}

}  // namespace

bool runs_on_store(const EntryContent& content) {
  if (const auto* raise = std::get_if<RaiseLevel>(&content)) return raise->level >= fair_eviction_level;
  const auto* batch = std::get_if<Batch>(&content);
  if (batch == nullptr) return std::holds_alternative<Commands>(content);
  return std::ranges::any_of(batch->operations, [](const txn::PlacedOperation& placed) {
    const auto* end = std::get_if<txn::End>(&placed.operation);
    return end != nullptr ? end->has_offsets : std::holds_alternative<txn::Stage>(placed.operation);
  });
}

void Store::run(const Batch& batch, Outcomes* outcomes) {
  for (const auto& [position, operation] : batch.operations) {
    std::vector<Outcome> results;
    if (const auto* end = std::get_if<txn::End>(&operation)) {
      consumer_groups_.settle(end->producer, end->commits());
    } else if (const auto* stage = std::get_if<txn::Stage>(&operation)) {
      Outcome& outcome = results.emplace_back();
      outcome.revision = revision_;
      if (const auto failure = consumer_groups_.stage(
              stage->producer, std::get<command::CommitOffsets>(command_of(*stage)), stage->is_ordered)) {
        outcome.verdict = Outcome::Verdict::failed;
        outcome.failures.push_back(*failure);
      }
    }
    if (outcomes != nullptr) outcomes->push_back(std::move(results));
  }
}

std::optional<Cost> Store::cost_within(const Cost& limit, const Batch& batch) const {
  CommandCost cost(*this, limit);
  for (const auto& [position, operation] : batch.operations) {
    if (const auto* end = std::get_if<txn::End>(&operation)) cost.add_settling(end->producer);
    if (const auto* stage = std::get_if<txn::Stage>(&operation))
      cost.add_staging(std::get<command::CommitOffsets>(command_of(*stage)));
    if (!cost.is_within_limit()) return std::nullopt;
  }
  return cost.sum();
}

}  // namespace bellwether::state
