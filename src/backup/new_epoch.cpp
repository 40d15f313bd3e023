#include "backup/new_epoch.hpp"

#include <algorithm>
#include <chrono>
#include <thread>

#include "base/size_text.hpp"
#include "base/wall_clock.hpp"
#include "state/epochs.hpp"

namespace bellwether::backup {
namespace {

constexpr std::uint64_t hour_ms = 3'600'000;
constexpr std::uint64_t week_ms = hour_ms * 24 * 7;
constexpr std::chrono::seconds clock_awaited_max{10};
// A wrong clock must leave the counters some range for later restores.
constexpr std::uint64_t credible_ms_max = state::last_dated_epoch - 520 * week_ms;

std::uint64_t latest_known(std::uint64_t reached_ms, std::uint64_t written_ms) {
  return std::max({state::first_dated_epoch, reached_ms, written_ms <= credible_ms_max ? written_ms : 0});
}

}  // namespace

Result<NewEpoch> epoch_for(std::uint64_t clock_ms, std::uint64_t reached_ms, std::uint64_t written_ms) {
  const std::uint64_t known_ms = latest_known(reached_ms, written_ms);
  if (clock_ms > known_ms && clock_ms <= credible_ms_max) return NewEpoch{.epoch = clock_ms};
  // The hour covers the writes that were lost. Even a wrong clock advances, so a repeated restore gets another epoch.
  const std::uint64_t epoch = known_ms + hour_ms + clock_ms % week_ms;
  if (epoch <= state::last_dated_epoch) return NewEpoch{.epoch = epoch, .doubts_clock = true};
  return failure(std::errc::value_too_large,
                 "the cluster's offsets and ids have no range left for a restore or recovery");
}

Result<NewEpoch> choose_epoch(std::uint64_t reached_ms, std::uint64_t written_ms, bool accepts_clock) {
  const std::uint64_t wanted_ms = latest_known(reached_ms, written_ms) + 2;
  const std::chrono::milliseconds behind(wanted_ms - std::min(wanted_ms, wall_clock_ms()));
  if (behind <= clock_awaited_max) std::this_thread::sleep_for(behind);  // time itself is the condition
  auto chosen = epoch_for(wall_clock_ms(), reached_ms, written_ms);
  if (!chosen || !chosen->doubts_clock || accepts_clock) return chosen;
  const std::string error =
      behind > clock_awaited_max
          ? duration_in_words(static_cast<std::uint64_t>(behind.count())) + " behind the data"
          : "decades ahead";
  return failure(std::errc::invalid_argument,
                 "this machine's clock is " + error +
                     ". New revisions and ids follow from the clock, so correct it first. If it is right, "
                     "and an earlier clock was wrong, add --accept-clock");
}

}  // namespace bellwether::backup
