#include "api/etcd/lock_calls.hpp"

#include <election.pb.h>
#include <lock.pb.h>

#include <memory>
#include <optional>
#include <string_view>

#include "api/etcd/candidate.hpp"
#include "api/etcd/errors.hpp"
#include "api/etcd/keys.hpp"
#include "api/etcd/lease_calls.hpp"
#include "api/etcd/observer.hpp"

namespace bellwether::etcd {
namespace {

// As in etcd, nobody renews the lease of a call that names none.
constexpr std::uint64_t unnamed_lease_ttl_ms = 60'000;

std::optional<Status> check_written(std::string_view key) {
  if (key.empty()) return errors::no_key;
  if (key.size() > key_bytes_max) return errors::too_large;
  return is_own_key(key) ? std::optional<Status>(errors::own_key) : std::nullopt;
}

}  // namespace

void LockCalls::admit(const std::string& name, std::int64_t lease, const Asker& asker,
                      std::function<void(LeaseId)> begin) {
  if (lease < 0) return asker.fail(errors::lease_not_found);
  const LeaseId id = lease == 0 ? drawn_lease_id() : static_cast<LeaseId>(lease);
  const std::string key = key_of_candidate(name, id);
  if (auto refused = check_written(key)) return asker.fail(*std::move(refused));
  // A call that would be refused half way is to leave no lease and no key behind.
  const command::Transaction whole{
      .operations = {command::Put{key}, command::Read{keys_of_candidates(name)}}};
  if (const auto why = service::refuse(asker.grant, &whole)) return asker.fail(status_of(*why));
  if (lease != 0) return begin(id);
  auto go_on = [asker, id, begin = std::move(begin)](const auto& outcome) {
    if (!outcome) return asker.fail(status_of(outcome.error()));
    outcome->verdict == Outcome::Verdict::done ? begin(id) : asker.fail(status_of(*outcome));
  };
  service_.store()->run(opening_of_lease(id, unnamed_lease_ttl_ms), asker.grant, std::move(go_on),
                        {.trace = asker.reply->requester().trace});
}

void LockCalls::lock(const Ptr<v3lockpb::LockRequest>& request, const Asker& asker) {
  auto on_won = [this, asker](const Candidate::Place& place, LeaseId, Revision revision) {
    v3lockpb::LockResponse response;
    headers_.fill(*response.mutable_header(), revision);
    response.set_key(place.key);
    asker.finish(response);
  };
  admit(request->name(), request->lease(), asker, [this, request, asker, on_won](LeaseId lease) {
    std::make_shared<Candidate>(*service_.store(), executor_, asker, request->name(), lease, on_won)
        ->begin(std::nullopt);
  });
}

void LockCalls::unlock(const Ptr<v3lockpb::UnlockRequest>& request, const Asker& asker) {
  if (auto refused = check_written(request->key())) return asker.fail(*std::move(refused));
  const command::Transaction transaction{.operations = {command::Delete{one_key(request->key())}}};
  answers_.from_command(asker, transaction, header_alone<v3lockpb::UnlockResponse>);
}

void LockCalls::campaign(const Ptr<v3electionpb::CampaignRequest>& request, const Asker& asker) {
  auto on_won = [this, request, asker](const Candidate::Place& place, LeaseId lease, Revision revision) {
    v3electionpb::CampaignResponse response;
    headers_.fill(*response.mutable_header(), revision);
    v3electionpb::LeaderKey& leader = *response.mutable_leader();
    leader.set_name(request->name());
    leader.set_key(place.key);
    leader.set_rev(static_cast<std::int64_t>(place.created));
    leader.set_lease(static_cast<std::int64_t>(lease));
    asker.finish(response);
  };
  admit(request->name(), request->lease(), asker, [this, request, asker, on_won](LeaseId lease) {
    std::make_shared<Candidate>(*service_.store(), executor_, asker, request->name(), lease, on_won)
        ->begin(request->value());
  });
}

// A key that is absent counts as created at the revision 0, at which nobody leads.
void LockCalls::proclaim(const Ptr<v3electionpb::ProclaimRequest>& request, const Asker& asker) {
  if (!request->has_leader()) return asker.fail(errors::no_leader_key);
  const v3electionpb::LeaderKey& leader = request->leader();
  if (auto refused = check_written(leader.key())) return asker.fail(*std::move(refused));
  if (leader.rev() <= 0) return asker.fail(errors::not_elected);
  if (leader.lease() < 0) return asker.fail(errors::lease_not_found);
  command::Put put{.key = leader.key(), .value = request->value(), .always = true};
  if (leader.lease() != 0) put.lease = static_cast<LeaseId>(leader.lease());
  const command::Transaction transaction{
      .operations = {put}, .compares = {is_created_at(leader.key(), static_cast<Revision>(leader.rev()))}};
  answers_.from_command(asker, transaction, [](const Outcome& outcome, const Stamp& stamp) -> Answer {
    if (!outcome.holds) return refusal(errors::not_elected);
    return header_alone<v3electionpb::ProclaimResponse>(outcome, stamp);
  });
}

void LockCalls::leader(const Ptr<v3electionpb::LeaderRequest>& request, const Asker& asker) {
  const KeyRange all = keys_of_candidates(request->name());
  answers_.from_store(
      asker, Freshness::latest, &all, [all](const state::Store& store) { return cost_of_leader(store, all); },
      [all](const state::Store& store, const Stamp& stamp) -> Answer {
        const KeyRecordPtr leader = leader_in(store, all);
        return leader ? leader_answer(*leader, store.revision(), stamp) : refusal(errors::nobody_elected);
      });
}

void LockCalls::resign(const Ptr<v3electionpb::ResignRequest>& request, const Asker& asker) {
  if (!request->has_leader()) return asker.fail(errors::no_leader_key);
  const v3electionpb::LeaderKey& leader = request->leader();
  if (auto refused = check_written(leader.key())) return asker.fail(*std::move(refused));
  const command::Transaction transaction{
      .operations = {command::Delete{one_key(leader.key())}},
      .compares = {is_created_at(leader.key(), static_cast<Revision>(leader.rev()))}};
  answers_.from_command(asker, transaction, header_alone<v3electionpb::ResignResponse>);
}

}  // namespace bellwether::etcd
