// service/store_service.hpp: the front ends' interface to the key-value store and the consumer groups. It hides the core and the
// replicated log. Every function that reaches the store takes the client's grant, and checks it by service/rights.hpp.
// Errors:  an ErrorAnswer. With the code `unknown` a command may have been carried out; with any other code
//          it was not. `refused` means that the grant lacks a permission.
// Threads: the I/O thread. A callback may be called before the call returns.
#pragma once

#include <cstdint>
#include <expected>
#include <functional>
#include <memory>
#include <optional>
#include <type_traits>
#include <utility>
#include <vector>

#include "base/lifetime.hpp"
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

class KeyShares;

class StoreService {
 public:
  using OnOutcome = std::function<void(std::expected<Outcome, ErrorAnswer>)>;
  using OnStore = std::function<void(const std::expected<state::Store, ErrorAnswer>&)>;

  using OnRenewed = std::function<void(const std::expected<bool, ErrorAnswer>&)>;
  using OnTimeLeft = std::function<void(const std::expected<std::optional<std::uint64_t>, ErrorAnswer>&)>;

  enum class Freshness {
    // The read sees every write that was acknowledged before it began.
    latest,
    // The read sees every write that this member has acknowledged, and needs no leader.
    stale,
    // The read sees what this member has now. It never waits and never fails.
    present,
  };

  virtual ~StoreService() = default;

  // Runs the command exactly once, through whichever member leads. The strings that the command views need
  // not outlive the call. A session that it opens belongs to the name in the grant. If the requester
  // disconnects while a worker checks the permissions, nothing runs and `done` is not called.
  void run(const command::Command& command, const GrantPtr& grant, OnOutcome done,
           const Requester& requester = {});
  // Reads the store without blocking the I/O thread (docs/internals/calm.md, CA3), if the grant meets the
  // `need` of what the client will see.
  //   size(store)  returns the Cost of `look`, in logarithmic time, on the I/O thread.
  //   look(store)  returns the result, on any thread. A copy of the store never changes, and may be kept.
  //   done(result) gets a std::expected of the result or an ErrorAnswer, on the I/O thread.
  template <typename Size, typename Look, typename Done>
  void ask(Freshness freshness, const GrantPtr& grant, const Need& need, Size size, Look look, Done done,
           Requester requester = {});
  // Returns this member's current store, for the node's own work. The caller is responsible for the cost and for permissions.
  state::Store snapshot() {
    state::Store copy;
    read(Freshness::present, [&copy](const auto& present) { copy = *present; });
    return copy;
  }
  // Returns the cost of reading single keys, sessions or numbers without copying values.
  static Cost glance(const state::Store&) { return {.records = 1}; }
  virtual WorkService& workers() = 0;
  // Returns true if the store has changed by more than its limit since the copy was taken. A response that
  // still holds the copy is aborted then, because the copy keeps all replaced values in memory (CA9).
  virtual bool is_too_old(const state::Store&) const { return false; }
  // Returns true if this member is about to stop, so that a blocking query should not wait.
  virtual bool is_ending() const { return false; }
  // Returns the index of the last committed entry that changed the membership.
  virtual Index members_changed_at() const { return 0; }
  // Restarts the TTL of the session or lease (SE4). The result is false if it has expired.
  void renew(const SessionId& session, const GrantPtr& grant, OnRenewed done,
             const Requester& requester = {});
  // Reports the remaining TTL of the session or lease in milliseconds, or nullopt if it has expired. Only the leader knows the TTL.
  void ask_time_left(const SessionId& session, const GrantPtr& grant, OnTimeLeft done);
  // Calls `changed` whenever this member's store may have changed in the range, until the returned handle is
  // destroyed. No key is empty, so one_key("") stands for the sessions. Returns null if the grant may not
  // read the range.
  [[nodiscard]] Subscription watch(KeyRange range, const GrantPtr& grant, std::function<void()> changed);
  // Returns the highest revision that a client can have heard of from this member. A follower relays the outcome of a
  // write before its own store has the write.
  virtual Revision known_revision() { return snapshot().revision(); }
  // Returns how many commands the clients of this member have sent.
  std::uint64_t commands_received() const { return commands_received_; }
  // Returns the revision up to which all watches have been notified. It lags the store while notifications are in progress.
  virtual Revision told_upto() const { return 0; }
  // A compaction may drop events while their watches wait to be woken. Within `changed` of such a watch, this
  // function returns the last store that had the events, and the watch is woken again for later changes.
  // Otherwise it returns null.
  virtual const state::Store* store_before_compaction() const { return nullptr; }
  // Returns null if no prefix is limited in its keys (SH6).
  virtual KeyShares* shares() { return nullptr; }

 protected:
  // These functions run after the permission check. Front ends cannot call them, so none can skip the check or the cost estimate.
  virtual void run(const command::Command& command, OnOutcome done, const TraceParent& trace) = 0;
  virtual void read(Freshness freshness, OnStore done) = 0;
  virtual void renew(const SessionId& session, OnRenewed done) = 0;
  virtual void ask_time_left(const SessionId& session, OnTimeLeft done) = 0;
  virtual Subscription watch(KeyRange range, std::function<void()> changed) = 0;
  // This function serves as a TopicOfPartition. The empty name stands for all topics.
  virtual std::optional<std::string_view> topic_of(PartitionId) const { return std::string_view(); }

 private:
  using OnChecked = std::function<void(const std::optional<ErrorAnswer>&)>;
  void remove_group(std::string name, const GrantPtr& grant, OnOutcome done, const TraceParent& trace);
  void configure_group(const command::ConfigureGroup& change, const GrantPtr& grant, OnOutcome done,
                       const TraceParent& trace);
  void read_for(const GrantPtr& grant, const Need& need, Freshness freshness, OnStore done);
  void check_ownership(Freshness freshness, const GrantPtr& grant, const std::vector<SessionId>& used,
                       const Requester& requester, OnChecked done);

  std::uint64_t commands_received_ = 0;
};

template <typename Size, typename Look, typename Done>
void StoreService::ask(Freshness freshness, const GrantPtr& grant, const Need& need, Size size, Look look,
                       Done done, Requester requester) {
  using Seen = std::invoke_result_t<Look&, const state::Store&>;
  using Told = std::expected<Seen, ErrorAnswer>;
  auto use = [this, size = std::move(size), look = std::move(look), done = std::move(done),
              requester = std::move(requester), name = StepName::current()](const auto& store) mutable {
    name.begin();
    if (!store) return done(Told(std::unexpect, store.error()));
    if (workers().takes_at_once(size(*store))) return done(Told(std::in_place, look(*store)));
    workers().put_aside(
        [look = std::move(look), copy = *store]() mutable { return look(std::as_const(copy)); },
        [done = std::move(done)](Seen seen) mutable { done(Told(std::in_place, std::move(seen))); },
        std::move(requester));
  };
  read_for(grant, need, freshness, std::move(use));
}

}  // namespace bellwether::service
