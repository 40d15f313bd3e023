#include "replication/waiters.hpp"

#include <limits>
#include <utility>

namespace bellwether::replication {
namespace {

// To move answers when the list grows costs as much as the rest of an append; the memory is needed for moments only.
constexpr std::size_t usual_waiters = 64;

ClientAnswer refusal(RequestId request, ErrorCode code) {
  Refused refused;
  refused.code = code;
  return {.request = request, .answer = std::move(refused)};
}

}  // namespace

void Waiters::add(Index index, Ballot ballot, RequestId request, Answer answer, Ticks now,
                  WaitedGroup group) {
  std::vector<Waiter>& waiters = by_index_[index];
  if (waiters.empty()) waiters.reserve(usual_waiters);
  waiters.push_back(
      {.ballot = ballot, .request = request, .answer = std::move(answer), .since = now, .group = group});
}

std::vector<ClientAnswer> Waiters::on_decided(Index index, Ballot ballot,
                                              const std::vector<Bytes>* outcomes) {
  std::vector<ClientAnswer> answers;
  auto node = by_index_.extract(index);
  if (node.empty()) return answers;
  answers.reserve(node.mapped().size());
  for (Waiter& waiter : node.mapped()) {
    auto* ran = std::get_if<RunDone>(&waiter.answer);
    if (waiter.ballot != ballot) {
      answers.push_back(refusal(waiter.request, ErrorCode::retry));
    } else if (ran != nullptr && outcomes == nullptr) {
      by_index_[index].push_back(std::move(waiter));
    } else if (ran != nullptr && outcomes->empty()) {
      // The group was repeated while a large run had begun without outcomes. The store answers the next repetition.
      answers.push_back(refusal(waiter.request, ErrorCode::unknown));
    } else {
      if (ran != nullptr) ran->outcomes = (*outcomes)[waiter.group.commands];
      answers.push_back({.request = waiter.request, .answer = std::move(waiter.answer)});
    }
  }
  return answers;
}

std::vector<ClientAnswer> Waiters::on_installed(Index upto, const state::Tables& state) {
  std::vector<ClientAnswer> answers;
  while (!by_index_.empty() && by_index_.begin()->first <= upto) {
    for (Waiter& waiter : by_index_.begin()->second) answers.push_back(by_table(std::move(waiter), state));
    by_index_.erase(by_index_.begin());
  }
  return answers;
}

// L12. Of all else the entry itself would have to be seen: the same index may have brought the same to another client.
ClientAnswer Waiters::by_table(Waiter waiter, const state::Tables& state) {
  if (waiter.group.key != no_key) return by_keys(std::move(waiter), state.keys());
  const state::Producers& producers = state.producers();
  auto* done = std::get_if<AppendDone>(&waiter.answer);
  const auto [producer, sequence, key, digest, commands] = waiter.group;
  if (done == nullptr || !producers.knows(producer)) return refusal(waiter.request, ErrorCode::unknown);
  if (sequence > producers.last_sequence(producer)) return refusal(waiter.request, ErrorCode::retry);
  const state::PlacedGroup* placed = producers.find(producer, sequence);
  if (placed == nullptr) {
    *done = {.index = 0, .offset = std::nullopt, .count = done->count};
  } else {
    *done = {.index = placed->index, .offset = placed->offset, .count = placed->count, .part = placed->part};
  }
  return {.request = waiter.request, .answer = std::move(waiter.answer)};
}

// A key that is missing, or names other messages by now, may have been stored and evicted.
ClientAnswer Waiters::by_keys(Waiter waiter, const state::Keys& keys) {
  const state::PlacedKey* placed = keys.find(waiter.group.key);
  if (placed == nullptr || !placed->may_be(waiter.group.digest))
    return refusal(waiter.request, ErrorCode::unknown);
  return {
      .request = waiter.request,
      .answer = AppendDone{
          .index = placed->index, .offset = placed->offset, .count = placed->count, .part = placed->part}};
}

std::vector<ClientAnswer> Waiters::refuse_at(Index index, Ballot ballot, ErrorCode code) {
  std::vector<ClientAnswer> answers;
  const auto at = by_index_.find(index);
  if (at == by_index_.end()) return answers;
  std::erase_if(at->second, [&](const Waiter& waiter) {
    if (waiter.ballot != ballot) return false;
    answers.push_back(refusal(waiter.request, code));
    return true;
  });
  if (at->second.empty()) by_index_.erase(at);
  return answers;
}

std::vector<ClientAnswer> Waiters::refuse_older_than(Ticks time, ErrorCode code) {
  std::vector<ClientAnswer> answers;
  for (auto at = by_index_.begin(); at != by_index_.end();) {
    std::erase_if(at->second, [&](const Waiter& waiter) {
      if (waiter.since >= time) return false;
      answers.push_back(refusal(waiter.request, code));
      return true;
    });
    at = at->second.empty() ? by_index_.erase(at) : std::next(at);
  }
  return answers;
}

std::vector<ClientAnswer> Waiters::refuse_all(ErrorCode code) {
  return refuse_older_than(std::numeric_limits<Ticks>::max(), code);
}

}  // namespace bellwether::replication
