// state/sessions.hpp: the sessions and leases of the store, the keys that each of them holds or has attached to it, and the keys
// that nobody may acquire yet (docs/internals/store.md, SE1, SE7 and LO4). The leader measures time (replication/deadlines.hpp).
// Threads: none, no lock. Copying costs nothing.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "protocol/ids.hpp"
#include "protocol/session.hpp"
#include "state/history.hpp"
#include "state/tree.hpp"

namespace bellwether {
class FieldReader;
class FieldWriter;
}  // namespace bellwether

namespace bellwether::state {

struct LockDelay {
  std::string key;
  std::uint64_t ms = 0;
  Revision since = 0;
};

class Sessions {
 public:
  // These functions return null if there is no such session, or if the key has no active lock delay.
  const Session* find(const SessionId& id) const;
  const LockDelay* find_delay(std::string_view key) const;
  std::size_t size() const { return sessions_.size(); }
  // Returns how many keys are held or attached.
  std::size_t held() const { return held_.size(); }
  std::uint64_t opened() const { return opened_; }  // ended ones included

  void open(Session session);
  void end(const SessionId& id) { sessions_.erase(id); }
  void delay(LockDelay delay) { delays_.put(std::make_shared<const LockDelay>(std::move(delay))); }
  // Ends the key's lock delay. Returns false if that delay is no longer active.
  bool lift(std::string_view key, Revision since);
  // Records any change that the event makes to the holder or the lease of its key.
  void follow(const Event& event);

  // These functions call `visit` with each session or with each lease, in the order of their ids.
  template <typename Visit>
  void visit_sessions(const Visit& visit) const {
    sessions_.visit({.first = &first_session, .end = nullptr}, all, [&](const auto& session) {
      visit(*session);
      return true;
    });
  }
  template <typename Visit>
  void visit_leases(const Visit& visit) const {
    sessions_.visit({.first = nullptr, .end = &first_session}, all, [&](const auto& lease) {
      visit(*lease);
      return true;
    });
  }
  // Calls `visit` with each key that the session holds, or that is attached to the lease.
  template <typename Visit>
  void visit_held(const SessionId& id, const Visit& visit) const {
    visit_held_while(id, [&](const std::string& key) {
      visit(key);
      return true;
    });
  }
  // Does the same until `visit` returns false.
  template <typename Visit>
  void visit_held_while(const SessionId& id, const Visit& visit) const {
    const HeldOrder::Key first{id, {}};
    held_.visit({.first = &first, .end = nullptr}, all,
                [&](const HeldPtr& held) { return held->session == id && visit(held->key); });
  }
  // Calls `visit` with each key that is held, and the session that holds it.
  template <typename Visit>
  void visit_all_held(const Visit& visit) const {
    const HeldOrder::Key first{first_session, {}};
    held_.visit({.first = &first, .end = nullptr}, all, [&](const HeldPtr& held) {
      visit(held->session, held->key);
      return true;
    });
  }
  // These functions visit the sessions and leases after the first `opened` ones, or the delays that began after `revision`.
  template <typename Visit>
  void visit_opened_after(std::uint64_t opened, const Visit& visit) const {
    visit_newer(sessions_, opened, [&](const Session& session) {
      if (session.number > opened) visit(session);
    });
  }
  template <typename Visit>
  void visit_delayed_after(Revision revision, const Visit& visit) const {
    visit_newer(delays_, revision, [&](const LockDelay& delay) {
      if (delay.since > revision) visit(delay);
    });
  }
  // These overloads do the same from an id or a key on, until `visit` returns false. They return true if all were visited.
  template <typename Visit>
  bool visit_opened_after(std::uint64_t opened, const SessionId& first, const Visit& visit) const {
    return sessions_.visit(
        {.first = &first, .end = nullptr}, [&](const Newest& summary) { return summary.number > opened; },
        [&](const auto& session) { return session->number <= opened || visit(*session); });
  }
  template <typename Visit>
  bool visit_delayed_after(Revision revision, std::string_view first, const Visit& visit) const {
    return delays_.visit(
        {.first = &first, .end = nullptr}, [&](const Newest& summary) { return summary.number > revision; },
        [&](const auto& delay) { return delay->since <= revision || visit(*delay); });
  }

  void encode(FieldWriter& out) const;
  // Fills an empty table. Returns false if the encoding is invalid.
  bool decode(FieldReader& in, Revision revision);

 private:
  static constexpr SessionId first_session{1, 0};  // leases sort before it

  struct Newest {
    std::uint64_t number = 0;  // of a session, or the revision of a delay
  };
  static Newest newest(const Newest& left, const Newest& right) {
    return {std::max(left.number, right.number)};
  }

  struct SessionOrder {
    using Item = std::shared_ptr<const Session>;
    using Key = SessionId;
    using Summary = Newest;
    static Key key_of(const Item& session) { return session->id; }
    static Summary summary_of(const Item& session) { return {session->number}; }
    static Summary join(const Summary& left, const Summary& right) { return newest(left, right); }
  };
  struct DelayOrder {
    using Item = std::shared_ptr<const LockDelay>;
    using Key = std::string_view;
    using Summary = Newest;
    static Key key_of(const Item& delay) { return delay->key; }
    static Summary summary_of(const Item& delay) { return {delay->since}; }
    static Summary join(const Summary& left, const Summary& right) { return newest(left, right); }
  };
  struct Held {
    SessionId session;
    std::string key;
  };
  using HeldPtr = std::shared_ptr<const Held>;
  struct HeldOrder {
    using Item = HeldPtr;
    using Key = std::pair<SessionId, std::string_view>;
    struct Summary {};
    static Key key_of(const Item& held) { return {held->session, held->key}; }
    static Summary summary_of(const Item&) { return {}; }
    static Summary join(const Summary&, const Summary&) { return {}; }
  };

  static constexpr auto all = [](const auto&) { return true; };

  template <typename Items, typename Visit>
  static void visit_newer(const Items& items, std::uint64_t number, const Visit& visit) {
    items.visit(
        {}, [&](const Newest& summary) { return summary.number > number; },
        [&](const auto& item) {
          visit(*item);
          return true;
        });
  }

  void follow(const SessionId& before, const SessionId& after, const std::string& key);

  std::uint64_t opened_ = 0;
  Tree<SessionOrder> sessions_;
  Tree<HeldOrder> held_;
  Tree<DelayOrder> delays_;
};

}  // namespace bellwether::state
