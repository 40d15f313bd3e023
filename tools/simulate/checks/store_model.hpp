// simulate/checks/store_model.hpp: the key-value store as docs/internals/store.md describes it, written the simplest way and apart from
// the product's, which it is compared with. Only the structs and the encoding of commands are the product's.
// Cost:  each change of a run keeps a copy of it, so it is for stores of some dozen keys.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "checks/group_model.hpp"
#include "protocol/command.hpp"
#include "protocol/entry.hpp"
#include "protocol/key_range.hpp"
#include "protocol/key_record.hpp"
#include "protocol/outcome.hpp"
#include "state/store.hpp"

namespace bellwether::simulation {

class StoreModel {
 public:
  enum class Fate { ran, repeated, forgotten };
  struct Result {  // of one group
    Fate fate = Fate::ran;
    std::vector<Outcome> outcomes;
  };

  std::vector<Result> run(const Entry& entry);
  void run(const Batch& batch) {
    for (const txn::PlacedOperation& placed : batch.operations) consumer_groups_.run(placed.operation);
  }
  void pass_over_lost_revisions(const ResetCluster& reset);  // KV13
  void map_deletions() { maps_deletions_ = true; }

  // Returns in which way the product's store differs, or an empty text.
  std::string difference(const state::Store& store) const;
  Revision index_of(const KeyRange& range) const;                          // KV7
  bool has_changed_since(Revision revision, const KeyRange& range) const;  // as long as that is not compacted

  Revision revision() const { return revision_; }
  Revision compacted() const { return compacted_; }
  Sequence last_of(CallerId caller) const;  // 0: it is not known
  bool has_session(const SessionId& id) const { return sessions_.contains(id); }

 private:
  using Records = std::map<std::string, KeyRecord>;
  struct Caller {
    Sequence sequence = 0;
    std::vector<Outcome> outcomes;
  };
  class Transaction;

  Outcome run_one(const command::Command& command);
  Outcome run(const command::Transaction& asked);
  void end(const SessionId& id);
  void revoke(const command::Revoke& revocation);
  std::vector<std::string> keys_of(const SessionId& id) const;  // that it holds, or that are attached to it
  void compact(Revision upto, command::Compact::Cause cause);
  std::string difference_of_keys(const state::Store& store) const;

  Revision revision_ = 1;
  Revision compacted_ = 1;
  Revision compacted_explicitly_ = 1;
  Revision forgotten_deletion_ = 1;
  bool maps_deletions_ = false;
  // The clients use so few keys that the product's DeletionMap has to be exact.
  Records compacted_deletions_;
  Records present_;
  Records deleted_;          // when, until that is compacted
  Records compacted_state_;  // what was present at the compacted revision
  std::vector<KeyRecord> events_;
  std::map<SessionId, Session> sessions_;
  std::uint64_t opened_ = 0;
  std::map<std::string, Revision> delays_;  // since when nobody may acquire the key
  std::map<CallerId, Caller> callers_;
  std::set<std::string, std::less<>> revoked_;
  GroupModel consumer_groups_;
};

// Ranges whose indexes are compared and watched.
const std::vector<KeyRange>& watched_ranges();

}  // namespace bellwether::simulation
