#include "node/store/watches.hpp"

#include <algorithm>
#include <asio/post.hpp>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <utility>

#include "state/tree.hpp"

namespace bellwether::node {

// This is the part of a watch that a search reads, on any thread.
struct Watches::Watched {
  KeyRange range;
  // The number tells apart the watches that have the same first key.
  std::uint64_t number = 0;
  std::weak_ptr<Watch> watch;
};

// Watches are ordered by their first keys, and each part of the tree knows the greatest end among its ranges.
struct Watches::Order {
  using Item = std::shared_ptr<const Watched>;
  using Key = std::pair<std::string_view, std::uint64_t>;
  // As in a KeyRange, an empty end lies behind all keys.
  using Summary = const std::string*;

  static Key key_of(const Item& watched) { return {watched->range.first, watched->number}; }
  static Summary summary_of(const Item& watched) { return &watched->range.end; }
  static Summary join(Summary left, Summary right) {
    if (left == nullptr || right == nullptr) return left == nullptr ? right : left;
    return left->empty() || (!right->empty() && *right < *left) ? left : right;
  }
  static bool any(Summary) { return true; }
};

struct Watches::Table {
  state::Tree<Order> tree;
  std::uint64_t next_number = 0;
};

// A watch is in the table as long as it lives.
struct Watches::Watch {
  Watch(Wake on_change, const std::shared_ptr<Table>& all) : wake(std::move(on_change)), table(all) {}
  ~Watch() {
    if (const auto all = table.lock()) all->tree.erase(Order::key_of(watched));
  }
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  const Wake wake;
  const std::weak_ptr<Table> table;
  Order::Item watched;
  // The owner has looked at the store of this revision.
  Revision seen = 0;
};

// Finds the watches in whose ranges something has changed behind the revision `told`.
class Watches::Search {
 public:
  Search(const state::Tree<Order>& watches, const state::Store& store, Revision told)
      : watches_(watches), store_(store), told_(told) {}

  Cost cost() const {
    constexpr std::uint64_t counted_max = 1'000;
    const std::uint64_t events = count_events(counted_max + 1);
    return {.records = is_by_events(events) ? events : records_per_watch * watches_.size()};
  }

  // Returns nullopt if there are more than `found_max` of them.
  std::optional<Found> run(std::size_t found_max) const {
    Found found;
    const auto add = [&](const Order::Item& watched) {
      found.push_back(watched);
      return found.size() <= found_max;
    };
    const bool is_whole = is_by_events(count_events(records_per_watch * watches_.size()))
                              ? go_through_events(add)
                              : go_through_watches(add);
    return is_whole ? std::optional(std::move(found)) : std::nullopt;
  }

 private:
  // To ask the store's tree about a range takes as long as to find the watches of so many events.
  static constexpr std::uint64_t records_per_watch = 4;

  bool is_history_lost() const { return told_ < store_.compacted(); }
  bool is_by_events(std::uint64_t events) const {
    return !is_history_lost() && events < records_per_watch * watches_.size();
  }

  std::uint64_t count_events(std::uint64_t count_max) const {
    std::uint64_t count = 0;
    store_.history().visit_after(told_, [&](const state::Event&) { return ++count < count_max; });
    return count;
  }

  // The empty key stands for the sessions.
  template <typename Add>
  bool go_through_watches(const Add& add) const {
    return watches_.visit({}, Order::any, [&](const Order::Item& watched) {
      const bool has_changed = is_history_lost() ||
                               (watched->range.first.empty() && store_.sessions_index() > told_) ||
                               store_.keys().summary_of_range(watched->range).newest > told_;
      return !has_changed || add(watched);
    });
  }

  // A range that has any changed key has the least changed key from its beginning on. So each key needs to look only at the ranges
  // that begin behind the key before it.
  template <typename Add>
  bool go_through_events(const Add& add) const {
    Order::Key from;
    for (const std::string_view key : changed_keys()) {
      const Order::Key behind{key, std::numeric_limits<std::uint64_t>::max()};
      const auto reaches_key = [key](Order::Summary end) { return end->empty() || key < *end; };
      const auto look = [&](const Order::Item& watched) { return !watched->range.has(key) || add(watched); };
      if (!watches_.visit({.first = &from, .end = &behind}, reaches_key, look)) return false;
      from = behind;
    }
    return true;
  }

  std::vector<std::string_view> changed_keys() const {
    std::vector<std::string_view> keys;
    if (store_.sessions_index() > told_) keys.emplace_back();
    store_.history().visit_after(told_, [&](const state::Event& event) {
      keys.emplace_back(event.after->key);
      return true;
    });
    // The many keys of a deletion by prefix are in order already.
    if (!std::ranges::is_sorted(keys)) std::ranges::sort(keys);
    return keys;
  }

  const state::Tree<Order>& watches_;
  const state::Store& store_;
  const Revision told_;
};

Watches::Watches(asio::io_context& io, service::WorkService& workers, Clock::duration turn)
    : io_(io), workers_(workers), turn_(turn), table_(std::make_shared<Table>()) {}

Subscription Watches::add(KeyRange range, Wake wake) {
  const auto watch = std::make_shared<Watch>(std::move(wake), table_);
  watch->watched = std::make_shared<const Watched>(Watched{std::move(range), table_->next_number++, watch});
  table_->tree.put(watch->watched);
  return watch;
}

std::size_t Watches::size() const { return table_->tree.size(); }

void Watches::on_store(const state::Store& now) {
  compacted_ = now.compacted();
  if (std::exchange(revision_, now.revision()) == now.revision()) return;
  if (!rounds_.empty()) return add_round(now);
  if (size() == 0) {
    told_ = revision_;
    return;
  }
  rounds_.push_back(now);
  const StepName caller = StepName::current();
  take_turn();
  caller.begin();
}

// A round that has not begun takes the new changes, too, unless the new store lacks the events that this round is to tell.
void Watches::add_round(const state::Store& now) {
  const std::size_t count = rounds_.size();
  if (count == rounds_max || (count > 1 && now.compacted() <= rounds_[count - 2].revision())) {
    rounds_.back() = now;
  } else {
    rounds_.push_back(now);
  }
}

// A watch that is woken may end other watches, which changes the table and not this copy of it.
void Watches::wake_all() {
  const state::Tree<Order> all = table_->tree;
  all.visit({}, Order::any, [](const Order::Item& watched) {
    if (const auto watch = watched->watch.lock()) watch->wake();
    return true;
  });
}

void Watches::take_turn() {
  name_.begin();
  if (!go_on(Clock::now() + turn_)) return;
  asio::post(io_, [this, alive = std::weak_ptr(table_)] {
    if (!alive.expired()) take_turn();
  });
}

// Returns true if the time is up before the work is. A worker's search takes the next turn by itself.
bool Watches::go_on(Clock::time_point end) {
  while (true) {
    if (!found_) search();
    if (!found_) return false;
    while (woken_ < found_->size()) {
      const auto watched = std::move((*found_)[woken_++]);
      wake(*watched);
      if (woken_ < found_->size() && Clock::now() >= end) return true;
    }
    told_ = rounds_.front().revision();
    rounds_.pop_front();
    found_.reset();
    woken_ = 0;
    if (rounds_.empty()) return false;
    if (Clock::now() >= end) return true;
  }
}

// A watch that is added from now on is not missed: its owner begins with the present store.
void Watches::search() {
  const Search here(table_->tree, rounds_.front(), told_);
  if (workers_.takes_at_once(here.cost())) found_ = here.run(found_at_once_max);
  if (found_) return;
  auto work = [watches = table_->tree, store = rounds_.front(), told = told_] {
    return Search(watches, store, told).run(watches.size());
  };
  // The turn is posted because a WorkService may call this function before put_aside() returns.
  auto done = [this](std::optional<Found> found) {
    asio::post(io_, [this, alive = std::weak_ptr(table_), found = std::move(found)]() mutable {
      if (alive.expired()) return;
      found_ = std::move(found);
      take_turn();
    });
  };
  workers_.put_aside(std::move(work), std::move(done),
                     {.is_gone = [alive = std::weak_ptr(table_)] { return alive.expired(); }});
}

// The owner looks at the present store, which is ahead of the round, unless a compaction has taken the round's events from it. A
// watch that is woken may end other watches, and may change the store.
void Watches::wake(const Watched& watched) {
  const state::Store& store = rounds_.front();
  const auto watch = watched.watch.lock();
  if (!watch || watch->seen >= store.revision()) return;
  if (compacted_ > std::max(told_, store.compacted())) overtaken_ = &store;
  watch->seen = overtaken_ != nullptr ? store.revision() : revision_;
  watch->wake();
  overtaken_ = nullptr;
}

}  // namespace bellwether::node
