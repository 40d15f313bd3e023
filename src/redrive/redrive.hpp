// redrive/redrive.hpp: appends the jobs of a group's dead letters to their partitions again (docs/queue-reference.md).
// A run commits after its appends, so a crash may duplicate jobs, and never loses one.
// Threads: one, which a run blocks.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>

#include "redrive/cluster.hpp"

namespace bellwether::redrive {

struct Terms {
  std::string group;
  // The jobs go to this topic instead of their own, unless the name is empty.
  std::string to = {};
  std::optional<std::uint64_t> limit = {};
  bool is_dry_run = false;
  // The run passes the letters without appending their jobs.
  bool discards = false;
  // The run appends although other groups get the jobs, too.
  bool accepts_other_readers = false;
};

struct Report {
  // Only a run that ends as `incomplete` or `done` has changed anything.
  enum class End : std::uint8_t { no_queue, cancelled, unprepared, refused, incomplete, done };

  End end = End::done;
  // The text says why a run has ended as `no_queue`, `unprepared` or `incomplete`.
  std::string error = {};
  std::string dead_letter_topic = {};
  // The text says why the jobs may reach another group, and is empty if they cannot.
  std::string doubt = {};
  std::uint64_t jobs = 0;
  std::uint64_t left_out = 0;
  // These letters were deleted before a run had passed them.
  std::uint64_t lost = 0;
  // The deleted letters include those of other groups, so `lost` is an upper bound.
  bool is_lost_a_bound = false;
};

// Each function may be empty.
struct Events {
  // The group has a dead-letter topic. The run is cancelled if this function returns false.
  std::function<bool()> confirm = {};
  // Another run has the claim. Without this function, the run fails instead of waiting.
  std::function<void()> on_waiting = {};
  // The run knows its doubt and the lost letters, and is about to pass the first letter.
  std::function<void(const Report&)> on_prepared = {};
  // The sentence names a job that is left out, and the reason.
  std::function<void(const std::string&)> on_left_out = {};
  // The run has passed `done` of the `expected` offsets of one partition.
  std::function<void(std::uint64_t done, std::uint64_t expected)> on_progress = {};
};

// A dry run is never refused, so that it can count the jobs.
Report run(Cluster& cluster, const Terms& terms, const Events& events);

}  // namespace bellwether::redrive
