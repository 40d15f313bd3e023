// node/store/watches.hpp: who is told when keys of the store change. A watch has no queue: it is woken, and its owner looks at
// the store (docs/internals/store.md, WA1, WA3 and WA5).
//
// Changes are told in rounds. A round searches for the watches of all that has changed since the last round, and wakes them in
// turns. What changes meanwhile belongs to the next round.
//
// Cost:    logarithmic for each changed key, or for each watch if these are fewer. A long search is a worker's (docs/internals/calm.md, CA16).
// Threads: the I/O thread.
#pragma once

#include <asio/io_context.hpp>
#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "base/lifetime.hpp"
#include "base/step_name.hpp"
#include "protocol/key_range.hpp"
#include "service/work_service.hpp"
#include "state/store.hpp"

namespace bellwether::node {

class Watches {
 public:
  using Wake = std::function<void()>;
  using Clock = std::chrono::steady_clock;

  // Each compaction that overtakes the rounds adds one. Beyond this number the compacted events are lost to the watches.
  static constexpr std::size_t rounds_max = 64;
  // Nobody knows beforehand how many watches one key has. The I/O thread leaves a search to a worker when it has found so many.
  static constexpr std::size_t found_at_once_max = 5'000;

  // Watches are woken for the time of one `turn`, at least one of them. Then the node's other work comes first.
  Watches(asio::io_context& io, service::WorkService& workers,
          Clock::duration turn = std::chrono::milliseconds(1));
  Watches(const Watches&) = delete;
  Watches& operator=(const Watches&) = delete;

  // Letting go of the result ends the watch.
  [[nodiscard]] Subscription add(KeyRange range, Wake wake);
  // The store may have changed since the last call.
  void on_store(const state::Store& now);
  // This takes no turns, because the node is about to end.
  void wake_all();
  std::size_t size() const;

  // StoreService explains these two.
  Revision told_upto() const { return told_; }
  const state::Store* store_before_compaction() const { return overtaken_; }

 private:
  struct Watch;
  struct Watched;
  struct Order;
  struct Table;
  class Search;
  using Found = std::vector<std::shared_ptr<const Watched>>;

  void add_round(const state::Store& now);
  void take_turn();
  bool go_on(Clock::time_point end);
  void search();
  void wake(const Watched& watched);

  asio::io_context& io_;
  service::WorkService& workers_;
  const Clock::duration turn_;
  const StepName name_{"watches"};
  const std::shared_ptr<Table> table_;
  // Each round has the store up to whose revision it tells. The first round is under way.
  std::deque<state::Store> rounds_;
  // The watches of the first round once the search is over, and how many of them have been woken.
  std::optional<Found> found_;
  std::size_t woken_ = 0;
  const state::Store* overtaken_ = nullptr;
  // These two are the present store's.
  Revision revision_ = 0;
  Revision compacted_ = 0;
  Revision told_ = 0;
};

}  // namespace bellwether::node
