// service/store_service.hpp: the store for those who speak the protocols of its clients: they know neither the core nor the log.
// Every way to the store takes the grant of the client, and is judged by service/rights.hpp.
// Errors:  an ErrorAnswer. With `unknown`, a command may have been carried out; with any other code it was not. `refused` says that
//          the grant is not enough.
// Threads: the I/O thread. Callbacks may be called at once.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <tl/expected.hpp>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/step_name.hpp"
#include "protocol/command.hpp"
#include "protocol/key_range.hpp"
#include "protocol/outcome.hpp"
#include "protocol/packets.hpp"
#include "protocol/session.hpp"
#include "service/rights.hpp"
#include "service/work_service.hpp"
#include "state/store.hpp"

namespace bellwether::service {

class StoreService {
 public:
  using OnOutcome = std::function<void(tl::expected<Outcome, ErrorAnswer>)>;
  using OnStore = std::function<void(const tl::expected<state::Store, ErrorAnswer>&)>;

  using OnRenewed =
      std::function<void(const tl::expected<bool, ErrorAnswer>&)>;  // false: the session is gone
  using OnTimeLeft =
      std::function<void(const tl::expected<std::optional<std::uint64_t>, ErrorAnswer>&)>;  // in ms

  enum class Freshness {
    latest,   // everything that was answered before the read began
    stale,    // at least what this member has answered; also without a leader
    present,  // what this member has at this moment; never waits and never fails
  };

  virtual ~StoreService() = default;

  // Carries the command out once, whoever leads. What it shows need not outlive the call. A session that it opens belongs to the
  // name in the grant. If the requester goes while a worker judges the command, nothing is carried out and `done` is not called.
  void run(const command::Command& command, const GrantPtr& grant, OnOutcome done,
           const Requester& requester = {});
  // Reads the store without holding up the node (docs/internals/calm.md, CA3), if the grant has the `need` of what the client will be shown.
  //   size(store)  returns the Cost of `look`, in logarithmic time, on the I/O thread
  //   look(store)  returns the result, here or on another thread. A copy of the store never changes, and may be kept
  //   done(result) gets a tl::expected of the result or an ErrorAnswer, on the I/O thread
  template <typename Size, typename Look, typename Done>
  void ask(Freshness freshness, const GrantPtr& grant, const Need& need, Size size, Look look, Done done,
           Requester requester = {});
  // The size of a look at single keys, sessions or numbers that copies no values.
  static Cost glance(const state::Store&) { return {.records = 1}; }
  virtual WorkService& workers() = 0;
  // Returns true if the store has changed by more than its limit since the copy was taken. An answer that still keeps the copy is
  // broken off then, because the copy keeps all that was replaced (CA9).
  virtual bool is_too_old(const state::Store&) const { return false; }
  // Whether this member stops in a moment, so that nothing is worth waiting for.
  virtual bool is_ending() const { return false; }
  // Gives the session or the lease its full time again (SE4).
  void renew(const SessionId& session, const GrantPtr& grant, OnRenewed done,
             const Requester& requester = {});
  // Tells how much of its TTL the session or the lease has left, or nullopt if it is gone. Only the leader knows.
  void ask_time_left(const SessionId& session, const GrantPtr& grant, OnTimeLeft done);
  // Calls `changed` whenever this member's store may have changed in the range, until what is returned is let go of. No key is
  // empty: one_key("") stands for the sessions. Returns null if the grant may not read the range.
  [[nodiscard]] std::shared_ptr<void> watch(KeyRange range, const GrantPtr& grant,
                                            std::function<void()> changed);
  // Up to this revision all watches were told of the changes in their ranges. While they are being told of newer ones it stays
  // behind the store.
  virtual Revision told_upto() const { return 0; }
  // A compaction may drop events while their watches wait to be woken. Within `changed` of such a watch this returns the last store
  // that had the events; the watch is woken again for later changes. Otherwise it returns null.
  virtual const state::Store* store_before_compaction() const { return nullptr; }

 protected:
  // These functions do what was allowed. Front ends cannot call them, so none forgets a right, or to say how much work it has.
  virtual void run(const command::Command& command, OnOutcome done, const TraceParent& trace) = 0;
  virtual void read(Freshness freshness, OnStore done) = 0;
  virtual void renew(const SessionId& session, OnRenewed done) = 0;
  virtual void ask_time_left(const SessionId& session, OnTimeLeft done) = 0;
  virtual std::shared_ptr<void> watch(KeyRange range, std::function<void()> changed) = 0;
  // Serves as a LogOfPart. The empty name stands for all logs.
  virtual std::optional<std::string_view> log_of(PartId) const { return std::string_view(); }

 private:
  using OnJudged = std::function<void(const std::optional<ErrorAnswer>&)>;
  void remove_reader(std::string name, const GrantPtr& grant, OnOutcome done, const TraceParent& trace);
  void read_for(const GrantPtr& grant, const Need& need, Freshness freshness, OnStore done);
  void judge_use(Freshness freshness, const GrantPtr& grant, const std::vector<SessionId>& used,
                 const Requester& requester, OnJudged done);
};

template <typename Size, typename Look, typename Done>
void StoreService::ask(Freshness freshness, const GrantPtr& grant, const Need& need, Size size, Look look,
                       Done done, Requester requester) {
  using Seen = std::invoke_result_t<Look&, const state::Store&>;
  using Told = tl::expected<Seen, ErrorAnswer>;
  auto use = [this, size = std::move(size), look = std::move(look), done = std::move(done),
              requester = std::move(requester), name = StepName::current()](const auto& store) mutable {
    name.begin();
    if (!store) return done(Told(tl::unexpect, store.error()));
    if (workers().takes_at_once(size(*store))) return done(Told(tl::in_place, look(*store)));
    workers().put_aside(
        [look = std::move(look), copy = *store]() mutable { return look(std::as_const(copy)); },
        [done = std::move(done)](Seen seen) mutable { done(Told(tl::in_place, std::move(seen))); },
        std::move(requester));
  };
  read_for(grant, need, freshness, std::move(use));
}

}  // namespace bellwether::service
