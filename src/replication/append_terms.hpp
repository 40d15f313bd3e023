// replication/append_terms.hpp: what an append depends on, beside its messages.
#pragma once

#include <optional>
#include <string_view>

#include "protocol/append_key.hpp"
#include "protocol/ids.hpp"
#include "protocol/session.hpp"
#include "protocol/topic_change.hpp"

namespace bellwether::replication {

struct AppendTerms {
  // The messages are stored only if this lock is held.
  std::optional<HeldLock> lock = {};
  // The producer has to belong to the name of this client (P9).
  ClientName client = {};
  // The idempotency key has had this fingerprint while the client had no name.
  AppendKey former_key = no_key;
  // Null stands for `messages`. The destination outlives the call that takes these terms.
  const Destination* to = nullptr;
  // The leader creates a topic that does not exist, unless its options forbid that (LG5).
  bool may_make_topic = true;
  // A transactional batch of version 2 adds its partition by itself (TX4).
  bool adds_partition = false;
  std::string_view transactional_id = {};
  // See txn::Request::bearer.
  std::string_view bearer = {};
  // Dead letters may use a share of the kept space (S5).
  bool is_dead_letter = false;
  // The cluster has too many pending timers, and the batch is not known to only cancel some. Other topics ignore this.
  bool exceeds_timer_limit = false;
};

}  // namespace bellwether::replication
