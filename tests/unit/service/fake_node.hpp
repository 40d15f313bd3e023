// A node whose store is there at once, without a cluster: for the tests of those who speak the protocols of its clients.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "idle_service.hpp"
#include "protocol/error_answer.hpp"
#include "service/store_service.hpp"

namespace bellwether::service {

class FakeStore : public StoreService {
 public:
  void run(const command::Command& command, OnOutcome done, const TraceParent&) override {
    run(command, std::move(done));
  }
  void run(const command::Command& command, OnOutcome done) {
    if (error) return done(std::unexpected(*error));
    if (is_full && command::may_grow(command))
      return done(std::unexpected(refusal(ErrorCode::store_full, "the store is full")));
    std::string bytes;
    command::write(bytes, command);
    const CommandGroup group{.count = 1, .bytes = static_cast<std::uint32_t>(bytes.size())};
    state::Store::Outcomes outcomes;
    store.run(1, Commands{{group}}, std::as_bytes(std::span(bytes)), &outcomes);
    done(outcomes.front().front());
    wake([this](const KeyRange& range) { return range.first.empty() || store.index_of(range) > told; });
    told = store.revision();
  }
  void read(Freshness freshness, OnStore done) override {
    if (before_next_read) std::exchange(before_next_read, nullptr)();
    asked = freshness;
    if (freshness != Freshness::present) asked_for_client = freshness;
    if (freshness == Freshness::present && own_copy) return done(*own_copy);
    if (error) return done(std::unexpected(*error));
    done(store);
  }
  Revision known_revision() override { return own_copy.value_or(store).revision(); }
  void renew(const SessionId& session, OnRenewed done) override {
    if (error) return done(std::unexpected(*error));
    if (on_renewal) on_renewal(session);
    done(store.sessions().find(session) != nullptr);
  }
  void ask_time_left(const SessionId& session, OnTimeLeft done) override {
    if (error) return done(std::unexpected(*error));
    const Session* found = store.sessions().find(session);
    std::optional<std::uint64_t> left;
    if (found != nullptr) left = time_left ? time_left(*found) : found->ttl_ms;
    done(left);
  }
  WorkService& workers() override { return *work; }
  bool is_too_old(const state::Store&) const override { return has_moved_on; }
  bool is_ending() const override { return ends; }
  Subscription watch(KeyRange range, std::function<void()> changed) override {
    auto kept = std::make_shared<Watch>(std::move(range), std::move(changed));
    watches.emplace_back(kept);
    return kept;
  }
  Revision told_upto() const override { return told; }
  const state::Store* store_before_compaction() const override { return overtaken ? &*overtaken : nullptr; }

  void wake_all() const {
    wake([](const KeyRange&) { return true; });
  }

  WorkService at_once;
  WorkService* work = &at_once;
  state::Store store;
  std::optional<state::Store> own_copy;  // of a member that is behind
  std::function<void()> before_next_read;
  std::function<void(const SessionId&)> on_renewal;
  std::function<std::uint64_t(const Session&)> time_left;
  std::optional<state::Store> overtaken;
  Revision told = 1;
  bool ends = false;
  bool is_full = false;
  std::optional<ErrorAnswer> error;
  std::optional<Freshness> asked;
  std::optional<Freshness> asked_for_client;
  bool has_moved_on = false;
  using Watch = std::pair<KeyRange, std::function<void()>>;
  std::vector<std::weak_ptr<Watch>> watches;

 private:
  template <typename IsWoken>
  void wake(const IsWoken& is_woken) const {
    for (const auto& one : std::vector(watches)) {
      const auto watch = one.lock();
      if (watch && is_woken(watch->first)) watch->second();
    }
  }
};

class FakeNode : public IdleService {
 public:
  Packet status() override {
    StatusAnswer answer;
    answer.cluster = "0123456789abcdef0123456789abcdef";
    answer.id = self;
    for (const NodeId id : {NodeId{1}, NodeId{2}}) {
      MemberStatus& member = answer.members.emplace_back();
      member.id = id;
      member.address = "127.0.0.1:800" + std::to_string(number(id));
      member.reachable = true;
    }
    if (change_status) change_status(answer);
    return answer;
  }
  Packet members() override {
    MemberStatus follower;
    follower.address = "127.0.0.1:8001";
    MemberStatus leading = follower;
    leading.address = "127.0.0.1:8002";
    leading.leads = has_leader;
    return MembersAnswer{{follower, leading}};
  }
  Packet leader() override {
    LeaderAnswer answer;
    if (has_leader) answer.leader = LeaderInfo{NodeId{2}, "127.0.0.1:8002"};
    return answer;
  }
  bool is_known_as(std::string_view) override { return true; }
  SyncState sync_state() const override { return sync; }
  WorkService& workers() override { return keys.workers(); }
  StoreService* store() override { return is_member ? &keys : nullptr; }

  void lose_cluster(Contact contact = Contact::no_leader) {
    waits().observe(contact, {});
    while (waits().notify_some()) continue;
  }

  NodeId self{1};
  bool is_member = true;
  bool has_leader = true;
  SyncState sync = SyncState::in_sync;
  std::function<void(StatusAnswer&)> change_status;
  FakeStore keys;
};

}  // namespace bellwether::service
