#include "api/etcd/watcher.hpp"

#include <etcd.pb.h>

#include <algorithm>
#include <cstddef>
#include <string_view>
#include <utility>

#include "api/etcd/costs.hpp"
#include "api/etcd/keys.hpp"
#include "api/etcd/past.hpp"

namespace bellwether::etcd {
namespace {

using etcdserverpb::WatchCreateRequest;
using etcdserverpb::WatchResponse;

constexpr std::size_t batch_bytes = 256 * 1024;           // unless one revision is larger
constexpr std::size_t fragment_bytes_max = 1'400 * 1024;  // of events; a response stays below 1.5 MiB

KeyRange keys_of(const WatchCreateRequest& request) {
  constexpr std::string_view all("\0", 1);
  return range_of(request.key().empty() ? all : std::string_view(request.key()), request.range_end());
}

}  // namespace

Selection::Selection(const WatchCreateRequest& request, std::int64_t id)
    : keys_(keys_of(request)), id_(id), has_fragments_(request.fragment()), has_previous_(request.prev_kv()) {
  for (const int filter : request.filters()) {
    if (filter == WatchCreateRequest::NOPUT) has_puts_ = false;
    if (filter == WatchCreateRequest::NODELETE) has_deletions_ = false;
  }
}

bool Selection::wants(const state::Event& event) const {
  return (event.after->is_deleted() ? has_deletions_ : has_puts_) && keys_.has(event.after->key);
}

std::size_t Selection::bytes_of(const state::Event& event) const {
  constexpr std::size_t bytes_beside = 100;  // numbers and lengths of an event, about
  const std::size_t before =
      has_previous_ && event.before ? event.before->key.size() + event.before->value.size() : 0;
  return bytes_beside + event.after->key.size() + event.after->value.size() + before;
}

// Calls `visit` with each event up to the end of the batch and with whether it is wanted, until `visit` returns false. Returns the
// last revision of the batch.
template <typename Visit>
Revision Selection::visit_batch(const state::Store& store, Revision next, const Visit& visit) const {
  Revision upto = store.revision();
  Revision last = 0;
  std::size_t bytes = 0;
  store.history().visit_after(next - 1, [&](const state::Event& event) {
    if (std::exchange(last, event.revision()) != event.revision() && bytes >= batch_bytes) {
      upto = event.revision() - 1;
      return false;
    }
    const bool is_wanted = wants(event);
    if (is_wanted) bytes += bytes_of(event);
    return visit(event, is_wanted);
  });
  return upto;
}

Cost Selection::cost_of_taking(const state::Store& store, Revision next) const {
  if (next <= store.compacted()) {
    const auto range = store.keys().summary_of_range(keys_);
    if (range.newest < next) return {.records = 1};
    return Cost{.records = range.keys} + copying(range.bytes) + cost_of_past(store, next, keys_);
  }
  Cost cost;
  visit_batch(store, next, [&](const state::Event& event, bool is_wanted) {
    cost += Cost{.records = 1} + copying(is_wanted ? bytes_of(event) : 0);
    return !is_counted_out(cost);
  });
  return cost;
}

// Returns true if the range's only compacted events from `next` on are puts at `next` itself, which the records
// still show (KV16). Go's client resumes at the revision of the last response, and not after it.
bool Selection::is_intact_from(const state::Store& store, Revision next) const {
  const auto then = keys_at(store, store.compacted(), keys_).summary_of_range(keys_);
  const bool has_survived = keys_.is_one_key() && then.keys == 1;
  return then.newest <= next && (has_survived || store.last_compacted_deletion(keys_) < next);
}

Revision Selection::earliest_start(const state::Store& store) const {
  if (store.compacted() == store.compacted_explicitly()) return store.compacted();
  return std::max(store.compacted(), store.last_compacted_deletion(keys_) + 1);
}

// A watch may begin at the compacted revision, as in etcd: what was put there is still among the records. Patroni reads all its keys
// and watches from the revision of that answer on, which is the compacted one if the store is new.
Selection::Batch Selection::take_compacted(const state::Store& store, Revision next,
                                           const Stamp& stamp) const {
  // The revision 1 is that of the empty store, and has no events.
  if (next == 1) return {.responses = {}, .upto = next};
  if (const Revision earliest = earliest_start(store); next < earliest && !is_intact_from(store, next))
    return {.responses = {}, .compacted = earliest};
  std::vector<state::Event> puts;
  for (KeyRecordPtr& record : put_at(store, next, keys_)) puts.push_back({std::move(record), nullptr});
  std::vector<const state::Event*> wanted;
  for (const state::Event& event : puts) {
    if (wants(event)) wanted.push_back(&event);
  }
  return write(wanted, store.compacted(), stamp);
}

Selection::Batch Selection::take(const state::Store& store, Revision next, const Stamp& stamp) const {
  if (next <= store.compacted()) return take_compacted(store, next, stamp);
  std::vector<const state::Event*> wanted;
  const Revision upto = visit_batch(store, next, [&](const state::Event& event, bool is_wanted) {
    if (is_wanted) wanted.push_back(&event);
    return true;
  });
  return write(wanted, upto, stamp);
}

Selection::Batch Selection::write(const std::vector<const state::Event*>& events, Revision upto,
                                  const Stamp& stamp) const {
  Batch batch{.responses = {}, .upto = upto};
  if (events.empty()) return batch;
  WatchResponse front;
  stamp.fill(*front.mutable_header(), upto);
  front.set_watch_id(id_);
  mvccpb::Event shown;
  for (auto first = events.begin(); first != events.end();) {
    auto end = first;
    std::size_t bytes = bytes_of(**end++);
    while (end != events.end() && (!has_fragments_ || bytes + bytes_of(**end) <= fragment_bytes_max))
      bytes += bytes_of(**end++);
    front.set_fragment(end != events.end());
    std::string& response = batch.responses.emplace_back();
    response.reserve(front.ByteSizeLong() + bytes);
    front.AppendToString(&response);
    for (; first != end; ++first) {
      const state::Event& event = **first;
      shown.Clear();
      if (event.after->is_deleted()) shown.set_type(mvccpb::Event::DELETE);
      fill(*shown.mutable_kv(), *event.after);
      if (has_previous_ && event.before && !event.before->is_deleted())
        fill(*shown.mutable_prev_kv(), *event.before);
      append_field(response, WatchResponse::kEventsFieldNumber, shown);
    }
  }
  return batch;
}

Watcher::Watcher(const WatchCreateRequest& request, std::int64_t id, const state::Store& store,
                 Revision arrival)
    : selection(std::make_shared<const Selection>(request, id)),
      reports_progress(request.progress_notify()),
      start_(static_cast<Revision>(std::max<std::int64_t>(request.start_revision(), 0))),
      next_(start_ > 0 ? start_ : arrival + 1) {
  add_changes(store, 0);
}

// A watch that was up to date has missed nothing up to `told`. That is also why no compaction can overtake it.
void Watcher::add_changes(const state::Store& store, Revision told) {
  if (unread_.empty()) {
    next_ = std::max(next_, told + 1);
    if (next_ <= store.revision()) unread_.push_back({next_, store});
    return;
  }
  Unread& last = unread_.back();
  if (store.revision() <= last.store.revision()) return;
  const bool has_all =
      store.compacted() < std::max(last.from, next_) || store.compacted() == last.store.compacted();
  if (has_all) {
    last.store = store;
  } else {
    unread_.push_back({std::max(last.store.revision(), told) + 1, store});
  }
}

// The store still has the puts of its compacted revision, but not the deletions. A client that was told to go on at that revision has
// to be served. Any other watch must not pass over a deletion silently.
bool Watcher::has_lost_events() const {
  const Revision compacted = source().compacted_explicitly();
  if (next_ != compacted) return next_ < compacted;
  return next_ != start_ && source().last_compacted_deletion(selection->keys()) == next_;
}

void Watcher::sent_upto(Revision revision) {
  next_ = revision + 1;
  while (!unread_.empty() && next_ > source().revision()) {
    unread_.erase(unread_.begin());
    if (!unread_.empty()) next_ = std::max(next_, unread_.front().from);
  }
}

}  // namespace bellwether::etcd
