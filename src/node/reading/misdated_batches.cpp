#include "node/reading/misdated_batches.hpp"

#include <algorithm>
#include <asio/post.hpp>

#include "node/engine/credible_time.hpp"

namespace bellwether::node {

void MisdatedBatches::find_times(std::vector<service::TimeLookup> wanted, PartitionReads::OnTimes done) {
  auto on_times = [this, wanted, done = std::move(done)](auto times) mutable {
    times ? on_found(std::move(wanted), *std::move(times), std::move(done)) : done(std::move(times));
  };
  partitions_.find_times(std::move(wanted), std::move(on_times));
}

void MisdatedBatches::on_found(std::vector<service::TimeLookup> wanted,
                               std::vector<service::OffsetAndTime> times, PartitionReads::OnTimes done) {
  const std::uint64_t now_ms = credible_now_ms(engine_.replica());
  std::vector<service::TimeLookup> unknown;
  bool has_moved = false;
  for (std::size_t at = 0; at < times.size(); ++at) {
    service::OffsetAndTime& time = times[at];
    // If the client asks for the future, too, then this member's clock may be the wrong one.
    if (!is_misdated(time.time_ms.value_or(0), now_ms) || is_misdated(wanted[at].time_ms, now_ms)) continue;
    const PartitionId id = wanted[at].partition;
    const auto run = runs_.upper_bound({id, time.offset});
    if (run == runs_.end() || run->first.first != id || run->second.first > time.offset) {
      unknown.push_back({.partition = id, .from = time.offset, .until_ms = now_ms + misdated_after_ms});
      continue;
    }
    const auto known_ms = static_cast<std::uint64_t>(
        (std::chrono::steady_clock::now() - run->second.found_at) / std::chrono::milliseconds(1));
    time.time_ms = std::min(run->second.next_ms.value_or(now_ms), now_ms - std::min(now_ms, known_ms));
    if (time.time_ms >= wanted[at].time_ms) continue;
    wanted[at].from = run->first.second;
    has_moved = true;
  }
  if (unknown.empty() && !has_moved) return done(std::move(times));
  partitions_.find_times(unknown, [this, unknown, wanted = std::move(wanted), times = std::move(times),
                                   done = std::move(done)](const auto& ends) {
    // A result that is too early deletes and hides nothing.
    if (!ends || !remember(unknown, *ends)) return done(times);
    auto again = StepName::current().bind([this, wanted, done] { find_times(wanted, done); });
    asio::post(io_, lifetime_.guard(std::move(again)));
  });
}

bool MisdatedBatches::remember(const std::vector<service::TimeLookup>& starts,
                               const std::vector<service::OffsetAndTime>& ends) {
  if (starts.empty()) return true;
  std::erase_if(runs_, [this](const auto& run) {
    const auto bounds = partitions_.span(run.first.first);
    return !bounds || run.first.second <= bounds->first;
  });
  for (std::size_t at = 0; at < starts.size(); ++at) {
    const PartitionId id = starts[at].partition;
    if (ends[at].error != service::ReadError::none || ends[at].offset <= starts[at].from) return false;
    // The new run replaces the known ones that end within it, or a search would never get to it.
    runs_.erase(runs_.upper_bound({id, starts[at].from}), runs_.upper_bound({id, ends[at].offset}));
    runs_[{id, ends[at].offset}] = {starts[at].from, ends[at].time_ms, std::chrono::steady_clock::now()};
  }
  return true;
}

}  // namespace bellwether::node
