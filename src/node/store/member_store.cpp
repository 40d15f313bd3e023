#include "node/store/member_store.hpp"

#include <algorithm>
#include <utility>

namespace bellwether::node {

void MemberStore::on_step() {
  const replication::Replica& replica = engine_.replica();
  if (!is_loaded_)
    is_loaded_ = replica.decided_state().members().has(self_) && replica.ran() == replica.decided();
  watches_.on_store(replica.store());
  reads_.on_step();
  relay_.on_step();
  renewals_.on_step();
  times_.on_step();
}

void MemberStore::end() {
  is_ending_ = true;
  watches_.wake_all();
}

Index MemberStore::members_changed_at() const {
  return engine_.replica().decided_state().members().changed_at();
}

Revision MemberStore::known_revision() {
  return std::max(engine_.replica().store().revision(), relay_.answered());
}

void MemberStore::read(Freshness freshness, OnStore done) {
  if (freshness == Freshness::latest) return reads_.read(std::move(done));
  if (freshness == Freshness::stale) return reads_.read_stale(relay_.answered(), std::move(done));
  done(engine_.replica().store());
}

// A snapshot brings a store that counts anew, so the difference may have either sign.
bool MemberStore::is_too_old(const state::Store& copy) const {
  const auto [less, more] =
      std::minmax({copy.history().changed_bytes(), engine_.replica().store().history().changed_bytes()});
  return more - less > engine_.replica().store_bytes_max();
}

std::optional<std::string_view> MemberStore::topic_of(PartitionId partition) const {
  const state::Topics& topics = engine_.replica().decided_state().logs();
  const state::Partition* found = topics.find(partition);
  if (found == nullptr) return std::nullopt;
  return topics.find(found->topic_id)->name;
}

void MemberStore::renew(const SessionId& session, OnRenewed done) {
  renewals_.add(session, [done = std::move(done)](const auto& left) {
    if (!left) return done(std::unexpected(left.error()));
    done(left->has_value());
  });
}

}  // namespace bellwether::node
