#include "state/state_machine.hpp"

#include <variant>

namespace bellwether::state {

void State::apply(Index index, const Entry& entry, Store::Outcomes* outcomes) {
  Tables::apply(index, entry);
  run(index, entry, outcomes);
}

bool State::follow(Index index, const Entry& entry) {
  if (!Tables::follow(index, entry)) return false;
  run(index, entry, nullptr);
  return true;
}

void State::run(Index index, const Entry& entry, Store::Outcomes* outcomes) {
  store_.set_commit_time(entry.time_ms);
  if (const auto* commands = std::get_if<Commands>(&entry.content)) {
    store_.run(index, *commands, commands_of(entry).span(), outcomes);
  } else if (std::holds_alternative<RaiseLevel>(entry.content)) {
    store_.raise_level(level());
  } else if (runs_on_store(entry.content)) {
    store_.run(std::get<Batch>(entry.content), outcomes);
  } else if (std::holds_alternative<ResetCluster>(entry.content) && has_store()) {
    store_.pass_over_lost_revisions(std::get<ResetCluster>(entry.content));
  }
}

}  // namespace bellwether::state
