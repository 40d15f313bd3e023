// api/etcd/watcher.hpp: one watch: a range of keys, and up to where its events were sent. It has no queue: what comes next is read
// from the history of the store when the client has room for it (docs/internals/store.md, WA1, WA2 and WA6).
// Threads: a Watcher belongs to the I/O thread. A Selection never changes, and any thread may use it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "api/etcd/headers.hpp"
#include "base/cost.hpp"
#include "base/lifetime.hpp"
#include "protocol/ids.hpp"
#include "protocol/key_range.hpp"
#include "state/store.hpp"

namespace etcdserverpb {
class WatchCreateRequest;
}  // namespace etcdserverpb

namespace bellwether::etcd {

// Which events a watch wants, and in which form.
class Selection {
 public:
  Selection(const etcdserverpb::WatchCreateRequest& request, std::int64_t id);

  // Some events, which are whole revisions.
  struct Batch {
    // There are several responses only if the watch takes fragments.
    std::vector<std::string> responses;
    // All events of the range up to this revision were sent before, or are in the batch.
    Revision upto = 0;
    // If this is not 0, the next events may be lost, and a new watch can begin at this revision.
    Revision compacted = 0;
  };
  // Returns the next events from the revision `next` on, which lies between the store's last explicit compaction and its revision.
  Batch take(const state::Store& store, Revision next, const Stamp& stamp) const;
  Cost cost_of_taking(const state::Store& store, Revision next) const;

  // Returns the earliest revision from which a watch that was cancelled as compacted is sure to be served.
  Revision earliest_start(const state::Store& store) const;

  const KeyRange& keys() const { return keys_; }

 private:
  Batch take_compacted(const state::Store& store, Revision next, const Stamp& stamp) const;
  bool is_intact_from(const state::Store& store, Revision next) const;
  bool wants(const state::Event& event) const;
  std::size_t bytes_of(const state::Event& event) const;
  template <typename Visit>
  Revision visit_batch(const state::Store& store, Revision next, const Visit& visit) const;
  Batch write(const std::vector<const state::Event*>& events, Revision upto, const Stamp& stamp) const;

  const KeyRange keys_;
  const std::int64_t id_;
  const bool has_fragments_;
  const bool has_previous_;
  bool has_puts_ = true;
  bool has_deletions_ = true;
};

class Watcher {
 public:
  // Without a revision in the request the watch begins behind the store's.
  Watcher(const etcdserverpb::WatchCreateRequest& request, std::int64_t id, const state::Store& store,
          Revision arrival);

  // The range may have changed in this store behind the revision `told`. The watch has been given all earlier changes.
  void add_changes(const state::Store& store, Revision told);
  bool is_behind() const { return !unread_.empty(); }
  // Returns the first revision that was not sent.
  Revision next() const { return next_; }
  // Returns the store from which a watch that is behind reads its next events.
  const state::Store& source() const { return unread_.front().store; }
  // Returns true if an explicit compaction has dropped the next events.
  bool has_lost_events() const;
  void sent_upto(Revision revision);
  // A watch that is behind lets go of its copies. What the present store has compacted is lost to it then.
  void go_on_with(const state::Store& present) { unread_.assign(1, {next_, present}); }

  const std::shared_ptr<const Selection> selection;
  const bool reports_progress;
  Subscription alarm;    // tells when the keys change
  bool is_quiet = true;  // since the last report of its progress
  bool owes_progress = false;
  bool is_in_line = false;

 private:
  struct Unread {
    Revision from = 0;
    state::Store store;
  };

  // This is the revision that the request names, or 0.
  const Revision start_;
  Revision next_;
  // There is one copy of the store, and one more for each compaction that has overtaken the watch. The range has no events between
  // the revision of one copy and `from` of the next one.
  std::vector<Unread> unread_;
};

}  // namespace bellwether::etcd
