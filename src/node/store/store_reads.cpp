#include "node/store/store_reads.hpp"

#include <algorithm>
#include <string>
#include <utility>
#include <variant>

#include "node/report/refusals.hpp"
#include "node/report/story.hpp"

namespace bellwether::node {

void StoreReads::read(service::StoreService::OnStore done) {
  const auto waiting = std::make_shared<Waiting>();
  waiting->until = Clock::now() + leader_within;
  waiting->done = std::move(done);
  Asker asker;
  asker.callback = [this, waiting](const replication::Answer& given) { answer(*waiting, given); };
  const auto step = engine_.step();
  waiting->request = engine_.requests().add(std::move(asker));
  waiting_.push_back(waiting);
  step->read(waiting->request);
  arm();
}

void StoreReads::answer(Waiting& waiting, const replication::Answer& answer) {
  auto done = std::exchange(waiting.done, nullptr);
  while (!waiting_.empty() && !waiting_.front()->done) waiting_.pop_front();
  if (const auto* refused = std::get_if<replication::Refused>(&answer)) {
    done(std::unexpected(explain(*refused, engine_.replica())));
  } else if (const Index index = std::get<replication::ReadDone>(answer).index;
             index > engine_.replica().ran()) {
    behind_commands_.emplace(index, std::move(done));
  } else {
    done(engine_.replica().store());
  }
}

void StoreReads::read_stale(Revision answered, service::StoreService::OnStore done) {
  const state::Store& store = engine_.replica().store();
  if (answered <= std::max(store.revision(), given_up_)) return done(store);
  stale_.push_back({answered, Clock::now() + decision_within, std::move(done)});
}

// There is a step in each heartbeat at least, so the stale reads need no timer.
void StoreReads::on_step() {
  const replication::Replica& replica = engine_.replica();
  while (!behind_commands_.empty() && behind_commands_.begin()->first <= replica.ran())
    behind_commands_.extract(behind_commands_.begin()).mapped()(replica.store());
  if (!stale_.empty() && replica.ran() == replica.decided() && stale_.front().until <= Clock::now())
    given_up_ = stale_.back().revision;
  while (!stale_.empty() && stale_.front().revision <= std::max(replica.store().revision(), given_up_)) {
    const auto done = std::move(stale_.front().done);
    stale_.pop_front();
    done(replica.store());
  }
}

void StoreReads::arm() {
  if (is_armed_ || waiting_.empty()) return;
  is_armed_ = true;
  timer_.expires_at(waiting_.front()->until);
  timer_.async_wait([this](const std::error_code& error) {
    if (error) return;
    is_armed_ = false;
    give_up_late_ones();
    arm();
  });
}

void StoreReads::give_up_late_ones() {
  const auto now = Clock::now();
  while (!waiting_.empty() && (!waiting_.front()->done || waiting_.front()->until <= now)) {
    const auto waiting = std::move(waiting_.front());
    waiting_.pop_front();
    if (!waiting->done) continue;
    engine_.forget(waiting->request);
    const std::string why = why_nobody_leads(engine_.replica(), self_);
    std::exchange(waiting->done, nullptr)(std::unexpected(
        why.empty() ? refusal(ErrorCode::no_leader, "this member is behind, or the leader does not answer",
                              "ask another member, or try again soon")
                    : refusal(ErrorCode::no_leader, why, "try again soon, or ask for a stale read")));
  }
}

}  // namespace bellwether::node
