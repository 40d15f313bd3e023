// state/callers.hpp: the outcomes of each caller's last batch of commands, so that a retried batch runs only once
// (docs/internals/store.md, KV5).
// Bounds:  callers_max callers. The caller whose last batch is the oldest in the replicated log is evicted first. No clock is used.
// Threads: none, no lock. Copying costs nothing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "protocol/ids.hpp"
#include "protocol/outcome.hpp"
#include "state/tree.hpp"

namespace bellwether {
class FieldReader;
class FieldWriter;
}  // namespace bellwether

namespace bellwether::state {

// A kept outcome has no records, and only the command's first failure. If `has_changed` is set, the command created `revision`.
struct KeptOutcome {
  Outcome::Verdict verdict = Outcome::Verdict::done;
  Revision revision = 0;
  bool has_changed = false;
  bool holds = true;
  FailedOperation failure;
  std::vector<Finding> findings;
};

struct Caller {
  CallerId id = no_caller;
  // The caller's last batch came in the entry at this index, and had this sequence number.
  Index active = 0;
  Sequence sequence = 0;
  std::vector<KeptOutcome> outcomes;
};

class Callers {
 public:
  static constexpr std::size_t callers_max = 4'096;

  // Returns null if the caller was evicted or never seen.
  const Caller* find(CallerId id) const;
  bool is_empty() const { return tree_.size() == 0; }
  // Replaces all that was known about the caller.
  void remember(Caller caller);

  void encode(FieldWriter& out) const;
  // Fills an empty table. Returns false if the encoding is invalid.
  bool decode(FieldReader& in, Index applied, Revision revision);

 private:
  using CallerPtr = std::shared_ptr<const Caller>;
  struct Order {
    using Item = CallerPtr;
    using Key = CallerId;
    struct Summary {  // the next caller to evict
      std::pair<Index, CallerId> oldest{std::numeric_limits<Index>::max(), no_caller};
    };
    static Key key_of(const Item& caller) { return caller->id; }
    static Summary summary_of(const Item& caller) { return {{caller->active, caller->id}}; }
    static Summary join(const Summary& left, const Summary& right) {
      return {std::min(left.oldest, right.oldest)};
    }
  };

  Tree<Order> tree_;
};

}  // namespace bellwether::state
