// node/store/revocations.hpp: whose tokens a closed node refuses although they are genuine. The store has their names, so that they
// are the same at every member (docs/internals/security.md, SC17).
// Threads: the I/O thread.
#pragma once

#include <chrono>
#include <functional>
#include <memory>

#include "access/keyring.hpp"
#include "protocol/packets.hpp"
#include "service/service.hpp"
#include "service/store_service.hpp"

namespace bellwether::node {

class Revocations {
 public:
  // `keyring` is null at an open node, where nobody needs a token. `on_change` is called after the keyring has changed.
  Revocations(std::shared_ptr<access::Keyring> keyring, service::StoreService& store,
              std::function<void()> on_change)
      : keyring_(std::move(keyring)), store_(store), on_change_(std::move(on_change)) {}

  // Calls `done` with Done once this member refuses the name or, after an undo, accepts it; or with an ErrorAnswer.
  void revoke(const RevokeRequest& request, service::Service::OnAnswered done);
  // Calls `done` with Done once this node knows who was revoked while it was away, or with an ErrorAnswer.
  void learn(service::Service::OnAnswered done);
  void on_step(const state::Store& decided, bool has_leader);

 private:
  using Clock = std::chrono::steady_clock;

  void follow(const state::Store& store);

  std::shared_ptr<access::Keyring> keyring_;
  service::StoreService& store_;
  std::function<void()> on_change_;
  state::Revoked::Version known_;
  // on_step() begins no read before this time, which is max() while a read is in flight.
  Clock::time_point learns_from_;
};

}  // namespace bellwether::node
