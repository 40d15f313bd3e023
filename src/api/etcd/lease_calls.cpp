#include "api/etcd/lease_calls.hpp"

#include <etcd.pb.h>

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "api/etcd/errors.hpp"
#include "api/etcd/keys.hpp"
#include "api/etcd/with_leader.hpp"
#include "base/random_name.hpp"

namespace bellwether::etcd {
namespace {

constexpr std::uint64_t ms_per_s = 1'000;

std::int64_t seconds(std::uint64_t ms) { return static_cast<std::int64_t>(ms / ms_per_s); }

SessionId id_of(std::int64_t lease) { return session_of(static_cast<LeaseId>(lease)); }

Answer time_to_live_answer(const etcdserverpb::LeaseTimeToLiveRequest& request, const GrantPtr& grant,
                           std::optional<std::uint64_t> left_ms, const state::Store& store,
                           const Stamp& stamp) {
  etcdserverpb::LeaseTimeToLiveResponse response;
  stamp.fill(*response.mutable_header(), store.revision());
  response.set_id(request.id());
  response.set_ttl(-1);
  const Session* lease = left_ms ? store.sessions().find(id_of(request.id())) : nullptr;
  if (lease == nullptr) return response.SerializeAsString();
  response.set_ttl(seconds(std::min(*left_ms, lease->ttl_ms)));
  response.set_grantedttl(seconds(lease->ttl_ms));
  bool may_see_keys = true;
  if (request.keys()) {
    store.sessions().visit_held(lease->id, [&](const std::string& key) {
      may_see_keys = may_see_keys && service::may_see_key(grant, key);
      response.add_keys(key);
    });
  }
  return may_see_keys ? Answer(response.SerializeAsString()) : refusal(errors::permission_denied);
}

// etcd lists first the lease that ends first. Only the leader knows which one that is, so the shortest and oldest one stands for it.
std::string leases_answer(const state::Store& store, const Stamp& stamp) {
  std::vector<const Session*> leases;
  store.sessions().visit_leases([&](const Session& lease) { leases.push_back(&lease); });
  std::ranges::sort(leases, {}, [](const Session* lease) { return std::pair(lease->ttl_ms, lease->number); });
  etcdserverpb::LeaseLeasesResponse response;
  stamp.fill(*response.mutable_header(), store.revision());
  for (const Session* lease : leases) response.add_leases()->set_id(static_cast<std::int64_t>(lease->id.low));
  return response.SerializeAsString();
}

}  // namespace

LeaseId drawn_lease_id() {
  LeaseId id = no_lease;
  while (id == no_lease) id = random_number() & lease_id_max;
  return id;
}

command::Open opening_of_lease(LeaseId id, std::uint64_t ttl_ms) {
  Session lease;
  lease.id = session_of(id);
  lease.ttl_ms = ttl_ms;
  return {std::move(lease)};
}

void LeaseCalls::grant(const Ptr<etcdserverpb::LeaseGrantRequest>& request, const Asker& asker) {
  if (request->ttl() > seconds(lease_ttl_ms_max)) return asker.fail(errors::ttl_too_large);
  if (request->id() < 0)
    return asker.fail({Code::invalid_argument, "etcdserver: a lease ID must be positive"});
  const LeaseId id = request->id() == 0 ? drawn_lease_id() : static_cast<LeaseId>(request->id());
  const std::int64_t ttl = std::max(request->ttl(), seconds(lease_ttl_ms_min));
  const command::Command command = opening_of_lease(id, static_cast<std::uint64_t>(ttl) * ms_per_s);
  answers_.from_command(asker, command, [id, ttl](const Outcome& outcome, const Stamp& stamp) {
    etcdserverpb::LeaseGrantResponse response;
    stamp.fill(*response.mutable_header(), outcome.revision);
    response.set_id(static_cast<std::int64_t>(id));
    response.set_ttl(ttl);
    return response.SerializeAsString();
  });
}

void LeaseCalls::revoke(const Ptr<etcdserverpb::LeaseRevokeRequest>& request, const Asker& asker) {
  if (request->id() <= 0) return asker.fail(errors::lease_not_found);
  answers_.from_command(asker, command::End{id_of(request->id())},
                        header_alone<etcdserverpb::LeaseRevokeResponse>);
}

// Only the leader knows how much time is left.
void LeaseCalls::time_to_live(const Ptr<etcdserverpb::LeaseTimeToLiveRequest>& request, const Asker& asker) {
  auto tell = [this, request, asker, name = StepName::current()](Freshness freshness,
                                                                 std::optional<std::uint64_t> left_ms) {
    name.begin();
    // Nobody counts the keys of a lease, so it may have all.
    const auto size = [lists_keys = left_ms && request->keys()](const state::Store& store) {
      const auto all = lists_keys ? store.keys().summary() : state::KeyTree::Summary{};
      return Cost{.records = 1 + all.keys} + copying(std::min(all.bytes, all.keys * key_bytes_max));
    };
    auto look = [request, grant = asker.grant, left_ms](const state::Store& store, const Stamp& stamp) {
      return time_to_live_answer(*request, grant, left_ms, store, stamp);
    };
    answers_.from_store(asker, freshness, service::Deed::see_sessions, size, std::move(look));
  };
  if (request->id() <= 0) return tell(Freshness::present, std::nullopt);
  service_.store()->ask_time_left(id_of(request->id()), asker.grant, [tell, asker](const auto& left_ms) {
    left_ms ? tell(Freshness::latest, *left_ms) : asker.fail(status_of(left_ms.error()));
  });
}

void LeaseCalls::leases(const Ptr<etcdserverpb::LeaseLeasesRequest>&, const Asker& asker) {
  const auto size = [](const state::Store& store) { return Cost{.records = store.sessions().size()}; };
  answers_.from_store(asker, latest_if_led(service_), service::Deed::see_sessions, size, leases_answer);
}

}  // namespace bellwether::etcd
