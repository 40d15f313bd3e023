#include "api/etcd/withdrawal.hpp"

#include <algorithm>
#include <array>
#include <chrono>
#include <utility>

#include "api/etcd/candidate.hpp"

namespace bellwether::etcd {

struct Withdrawal::Queue {
  KeyRecordPtr own;
  KeyRecordPtr oldest;
};

Withdrawal::Withdrawal(service::StoreService& store, const asio::any_io_executor& executor,
                       service::GrantPtr grant, KeyRange candidates, Claim claim)
    : store_(store),
      retry_timer_(executor),
      grant_(std::move(grant)),
      candidates_(std::move(candidates)),
      claim_(std::move(claim)) {}

void Withdrawal::attempt() {
  // A member that stops leaves the key, so that the client keeps its position at another member.
  if (store_.is_ending()) return;
  auto size = [all = candidates_](const state::Store& store) {
    return Cost{.records = 1 + store.keys().summary_of_range(all).keys};
  };
  auto find = [all = candidates_, key = claim_.key](const state::Store& store) {
    Queue queue;
    store.keys().visit_present(all, [&](const KeyRecordPtr& record) {
      if (record->key == key) queue.own = record;
      if (!queue.oldest || record->created < queue.oldest->created) queue.oldest = record;
      return true;
    });
    return queue;
  };
  store_.ask(service::StoreService::Freshness::latest, grant_, &candidates_, std::move(size), std::move(find),
             [self = shared_from_this()](const auto& queue) {
               queue ? self->on_queue(*queue) : self->on_error(queue.error().code);
             });
}

void Withdrawal::on_queue(const Queue& queue) {
  if (!queue.own) return;
  const KeyRecord& own = *queue.own;
  const CallMarks marks = CallMarks::of(own.flags);
  const bool is_latest_call = marks.tag == claim_.tag;
  if (claim_.created == 0 && is_latest_call) claim_.created = own.created;
  if (own.created != claim_.created) return;

  command::Transaction deletion{.operations = {command::Delete{one_key(own.key), own.modified}}};
  // A call that waits or has won has not withdrawn its put, so the sum stays below the version.
  if (marks.tag == 0 || marks.withdrawn + claim_.versions != own.version) {
    if (!is_latest_call || queue.oldest->created == own.created) return count_versions(own);
    // An earlier call never withdraws if its member has died. It cannot have won while an older key exists.
    deletion.compares.push_back(is_created_at(queue.oldest->key, queue.oldest->created));
  }
  store_.run(deletion, grant_,
             [self = shared_from_this()](const auto& outcome) { self->on_outcome(outcome); });
}

void Withdrawal::count_versions(const KeyRecord& own) {
  CallMarks marks = CallMarks::of(own.flags);
  // The put below adds a version, too.
  marks.withdrawn += claim_.versions + 1;
  // A key without a tag was last written by a plain put, so its flags do not belong to the lock calls.
  if (marks.tag == 0 || claim_.versions == 0 || marks.withdrawn > CallMarks::withdrawn_max) return;
  const command::Put put{
      .key = own.key, .flags = marks.flags(), .expected = own.modified, .keeps_value = true, .always = true};
  store_.run(command::Transaction{.operations = {put}}, grant_,
             [self = shared_from_this()](const auto& outcome) {
               // Versions that were counted twice could make up for the put of a winner.
               if (!outcome && outcome.error().code == ErrorCode::unknown) self->claim_.versions = 0;
               self->on_outcome(outcome);
             });
}

void Withdrawal::on_outcome(const std::expected<Outcome, ErrorAnswer>& outcome) {
  if (!outcome) return on_error(outcome.error().code);
  if (outcome->verdict == Outcome::Verdict::failed || !outcome->holds) attempt();
}

void Withdrawal::on_error(ErrorCode code) {
  constexpr std::array transient{ErrorCode::no_leader, ErrorCode::no_majority, ErrorCode::not_leader,
                                 ErrorCode::retry,     ErrorCode::unknown,     ErrorCode::busy};
  constexpr std::chrono::milliseconds pause{200};
  if (std::ranges::find(transient, code) == transient.end()) return;
  retry_timer_.expires_after(pause);
  retry_timer_.async_wait([self = shared_from_this()](const auto& cancelled) {
    if (!cancelled) self->attempt();
  });
}

}  // namespace bellwether::etcd
