#include "node/joining/service_reception.hpp"

#include <algorithm>
#include <utility>

#include "node/options/host_names.hpp"
#include "service/topic_service.hpp"

namespace bellwether::node {

void ServiceReception::hand_over_to(service::Service& member) {
  member_ = &member;
  member.set_audit_trail(audit_trail());
  member.offer_group_members(group_members());
  member.offer_job_queues(job_queues());
  for (const auto& waiting : std::exchange(waiting_, {})) {
    if (const auto joined = waiting.lock()) (*joined)();
  }
}

Packet ServiceReception::status() {
  return member_ != nullptr ? member_->status() : service::not_joined_yet();
}
Packet ServiceReception::members() {
  return member_ != nullptr ? member_->members() : service::not_joined_yet();
}
Packet ServiceReception::leader() {
  return member_ != nullptr ? member_->leader() : service::not_joined_yet();
}

std::vector<service::Service::Sighting> ServiceReception::elections() {
  return member_ != nullptr ? member_->elections() : std::vector<Sighting>();
}

std::vector<service::Service::Check> ServiceReception::readiness() {
  if (member_ != nullptr) return member_->readiness();
  return {{"leader", false, "no-leader", "this node has not joined a cluster yet"}};
}

bool ServiceReception::is_known_as(std::string_view host) {
  const bool is_own =
      std::ranges::any_of(own_names_, [&](const auto& name) { return is_same_host(name, host); });
  return is_own || (member_ != nullptr && member_->is_known_as(host));
}

void ServiceReception::learn_revoked(OnAnswered done) {
  if (member_ == nullptr) return done(service::not_joined_yet());
  member_->learn_revoked(std::move(done));
}

void ServiceReception::move_leader(NodeId member, OnAnswered done) {
  if (member_ == nullptr) return done(service::not_joined_yet());
  member_->move_leader(member, service::own_work, std::move(done));
}

Subscription ServiceReception::call_jobs(JobsRequest request, service::OnReply<JobsAnswer> done) {
  if (member_ == nullptr) return Service::call_jobs(std::move(request), std::move(done));
  return member_->call_jobs(std::move(request), service::own_work, std::move(done));
}

Subscription ServiceReception::when_member(std::function<void()> joined) {
  if (member_ != nullptr) return joined(), nullptr;
  std::erase_if(waiting_, [](const auto& waiting) { return waiting.expired(); });
  const auto kept = std::make_shared<std::function<void()>>(std::move(joined));
  waiting_.push_back(kept);
  return kept;
}

service::ShownAddresses ServiceReception::addresses_for(const service::ClientOrigin& client) {
  if (member_ == nullptr) return {};
  const Packet listed = member_->members();
  std::vector<PublishedAddresses::OfMember> all;
  for (const MemberStatus& one : std::get<MembersAnswer>(listed).members)
    all.push_back({one.address, member_->logs()->state_of(one.id).outside_address});
  return addresses_.shown_to(client, all);
}

}  // namespace bellwether::node
